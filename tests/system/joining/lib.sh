# shellcheck shell=bash
# Gives a test a network and mounts of its own, as network.py needs them. It is sourced first.
[[ -n ${HAS_OWN_MOUNTS:-} ]] || HAS_OWN_MOUNTS=1 exec unshare --net --mount bash "$0" "$@"
# shellcheck source=tests/system/lib/lib.sh
. "$(dirname "${BASH_SOURCE[0]}")/../lib/lib.sh"

run_cases() {   # program in this folder, names of cases...
  exec python3 -B "$repository/tests/system/joining/$1" "${@:2}"
}
