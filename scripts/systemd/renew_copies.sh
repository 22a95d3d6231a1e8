#!/bin/bash
# For rkv-certificates.service, as root. Runs copy_keys.sh again for each running unit of rkv, with
# the folder that the unit names. The servers notice changed certificates by themselves.
set -uo pipefail

property() {   # unit, name
  systemctl show --property="$2" --value "$1"
}

units=$(systemctl list-units --plain --no-legend --state=running 'rkvd*.service' \
  'rkv-etcd*.service' | cut -d' ' -f1) || exit
command_pattern='copy_keys\.sh (/[^;]*) ;'
status=0
for unit in $units; do
  [[ $(property "$unit" ExecStartPre) =~ $command_pattern ]] || continue
  folder=${BASH_REMATCH[1]} runtime=/run/$(property "$unit" RuntimeDirectory)
  [[ -d $runtime/tls ]] || continue
  if ! RUNTIME_DIRECTORY=$runtime "${0%/*}/copy_keys.sh" "$folder" --at-rest; then
    echo "$unit keeps its old copy of $folder" >&2
    status=1
  fi
done
exit "$status"
