#!/bin/bash
# How three replicas and a client share the processors of a machine, in percent, for each work of
# `make bench`. Needs root and perf (Debian's linux-perf):
#
#     bash tests/bench/profile/measure.sh
set -uo pipefail
top=$(cd "$(dirname "$0")/../../.." && pwd)
if [[ -z ${IN_NETWORK:-} ]]; then
  IN_NETWORK=1 exec unshare --net sh -c 'ip link set lo up && exec bash "$@"' sh "$0"
fi
# shellcheck source=tests/system/lib/measured_cluster.sh
. "$top/tests/system/lib/measured_cluster.sh"
kv_r start || exit 1

# The idle process is "swapper". Threads of rkvd have names of their own.
shares() {
  perf report -i "$work/samples" --no-children -g none -s comm,dso -t, 2>/dev/null | awk -F, '
    /^ *[0-9]/ { sub(/%/, "", $1); gsub(/ /, "", $2)
                 share[$2 == "swapper" ? 1 : $2 == "rkv" ? 4 : $3 ~ /kernel/ ? 2 : 3] += $1 }
    END { printf "%8.0f %8.0f %8.0f %8.0f\n", share[1], share[2], share[3], share[4] }'
}

printf '%-38s %8s %8s %8s %8s\n' '' idle kernel rkvd client
measure() {   # name, arguments of rkv bench...
  "$RKV" -f "$work/replicas.conf" bench "${@:2}" --duration 10 >"$work/bench" &
  client=$!
  sleep 3   # until the rate is steady
  perf record -q -a -F 499 -o "$work/samples" -- sleep 5 >"$work/perf" 2>&1 || cat "$work/perf" >&2
  wait "$client" || cat "$work/bench" >&2
  printf '%-38s %s\n' "$1" "$(shares)"
}
measure 'linearizable reads, 256 in flight' get --in-flight 256 --connections 30
measure 'writes of 128 bytes, 256 in flight' put --in-flight 256 --connections 30 --value-size 128
measure 'writes of 128 bytes, 16 in flight' put --in-flight 16 --connections 16 --value-size 128
measure 'writes of 1 KiB, 64 in flight' put --in-flight 64 --connections 30 --value-size 1024
measure 'writes of 16 KiB, 64 in flight' put --in-flight 64 --connections 30 --value-size 16384
