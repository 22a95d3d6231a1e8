#!/bin/bash
# Writes per second while a replica fetches the state of another one, and how long it takes until it
# serves again:
#
#     bash tests/bench/state_transfer/measure.sh [MIB_PER_SECOND [MIB_OF_STATE]]
#
# The first argument is --state-mb-per-s. As root it runs in a network of its own.
set -uo pipefail
top=$(cd "$(dirname "$0")/../../.." && pwd)
rate=${1:-40} size=${2:-1024}
if ((EUID == 0)) && [[ -z ${IN_NETWORK:-} ]]; then
  IN_NETWORK=1 exec unshare --net sh -c 'ip link set lo up && exec bash "$@"' sh "$0" "$rate" \
    "$size"
fi
# shellcheck source=tests/system/lib/measured_cluster.sh
. "$top/tests/system/lib/measured_cluster.sh"
kv_r start --log-keep-mb 16 --state-mb-per-s "$rate" || exit 1

put() {   # seconds, value size, options...
  "$RKV" -f "$work/replicas.conf" -w json bench put --duration "$1" --value-size "$2" "${@:3}"
}
per_second() {   # seconds (all): the mean of the first ones
  python3 -c 'import json, sys
parts = json.load(sys.stdin)["over_time"]
parts = [part for part in parts if part["from_second"] < int(sys.argv[1])]
print(round(sum(part["operations_per_second"] for part in parts) / len(parts)))' "${1:-1000000}"
}
has_all() {
  local keys
  keys=$("$RKV" -s "127.0.0.1:${ports[0]}" -w json status 2>/dev/null |
    sed -n 's/.*"keys": \([0-9]*\).*/\1/p' | head -n 1)
  ((${keys:-0} >= size * 64))
}
serves() { "$RKV" -s "127.0.0.1:${ports[2]}" --timeout 1 put served yes >/dev/null 2>&1; }

# Keys stay when the bench is killed.
"$RKV" -f "$work/replicas.conf" bench put --duration 3600 --value-size 16384 --in-flight 32 \
  --keys $((size * 64)) --key-prefix state- >/dev/null 2>&1 &
filling=$!
wait_until 600 has_all || exit 1
kill -KILL "$filling"
wait "$filling" 2>/dev/null
before=$(put 15 1024 --in-flight 64 | per_second)
kv_r kill 3
# More than the logs keep: a quarter of the state, and a few segments.
last_segment() { find "$work" -path '*/1/data/log/*.log' -printf '%f\n' | sort | tail -n 1; }
segment=$(last_segment)
wanted=$(printf '%016d.log' $((10#${segment%.log} + size / 64 + 8)))
while [[ $(last_segment) < $wanted ]]; do put 5 1024 --in-flight 64 >/dev/null || exit 1; done
began=$SECONDS
KV_R_TIMEOUT=300 kv_r restart 3 &
put 90 1024 --in-flight 64 >"$work/meanwhile" &
meanwhile=$!
wait_until 300 serves || exit 1
took=$((SECONDS - began))
wait "$meanwhile"
during=$(per_second "$took" <"$work/meanwhile")
echo "$size MiB of state at $rate MiB/s: serves again after $took s;" \
  "writes per second: $before before, $during meanwhile, $((100 * during / before)) %"
