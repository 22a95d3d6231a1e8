# shellcheck shell=bash disable=SC2034,SC2154 # what measurements use; $top, which they set
# A cluster of three replicas for measurements; to be sourced. It ends with the script. $work is a
# folder for files, and $ports has the three for clients first.
export RKVD=${BUILD:-$top/build}/rkvd RKV=${BUILD:-$top/build}/rkv
# shellcheck source=scripts/launcher/lib.sh
. "$top/scripts/launcher/lib.sh"
work=$(mktemp -d)
kv_r() { bash "$top/scripts/kv_r.sh" -f "$work/replicas.conf" -d "$work/cluster" "$@" >/dev/null; }
end() {
  kv_r stop
  rm -rf "$work"
}
trap end EXIT
mapfile -t ports < <(free_ports 6)
write_replicas_file "$work/replicas.conf" 3 "${ports[@]}"
