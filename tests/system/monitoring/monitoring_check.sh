#!/bin/bash
# monitoring_check.sh [prometheus] [browser]: for make check-monitoring; by default both.
#
#     prometheus   promtool on the metrics and the alert rules; a real Prometheus on a cluster,
#                  with those rules and with rules on etcd's names
#     browser      the status page in headless Chromium. It writes screenshots to SHOTS, by default
#                  to build/shots
#
# As root, each has a network of its own, with loopback only.
set -uo pipefail
here=$(cd "$(dirname "${BASH_SOURCE[0]}")" && pwd)
export PYTHONPATH=$here/../lib
BUILD=$(realpath -m "${BUILD:-$here/../../../build}")
SHOTS=$(realpath -m "${SHOTS:-$BUILD/shots}")
export BUILD SHOTS RKVD=$BUILD/rkvd RKV=$BUILD/rkv RKVD_RPCBIND=off

declare -A programs_of=(
  [prometheus]='python3 prometheus promtool redis-server openssl'
  [browser]='python3 chromium chromedriver'
)

refuse() {
  echo "check-monitoring: $*" >&2
  exit 2
}

(($#)) || set -- prometheus browser
for name; do
  [[ -v programs_of[$name] ]] || refuse "there is no check '$name', only prometheus and browser"
  for program in ${programs_of[$name]}; do
    command -v "$program" >/dev/null ||
      refuse "$program is missing: run sh scripts/deps.sh check monitoring"
  done
done

alone=()
if ((EUID == 0)) && unshare --net true 2>/dev/null; then
  alone=(unshare --net sh -c 'ip link set lo up && exec "$@"' sh)
fi

status=0
for name; do
  folder=$(mktemp -d) || exit 1
  if env -C "$folder" "${alone[@]}" python3 -B "$here/monitoring_$name.py"; then
    rm -rf "$folder"
  else
    echo "FAILED: $name; its files are in $folder"
    status=1
  fi
done
((status != 0)) || echo 'passed: promtool, Prometheus and the status page'
exit "$status"
