#!/bin/bash
# Restores values of 1,000 random characters into three replicas under load. Prints how long that
# takes, the longest time without a put, and the peak memory of each replica.
#
#     bash tests/bench/restore.sh [KEYS [OPTIONS OF RKVD...]]
# shellcheck disable=SC2154 # variables of the sourced file
set -uo pipefail
top=$(cd "$(dirname "$0")/../.." && pwd)
keys=${1:-1000000}
# shellcheck source=tests/system/lib/measured_cluster.sh
. "$top/tests/system/lib/measured_cluster.sh"
kv_r start "${@:2}" || exit 1
cd "$work" || exit 1
export RKV_REPLICAS=$work/replicas.conf

head -c $((keys * 750)) /dev/urandom | base64 -w 1000 | nl -n rz -w 9 | "$RKV" load - || exit 1
"$RKV" backup --consistency eventual all.dump || exit 1
"$RKV" bench mix --rate 2000 --duration 3600 >/dev/null 2>&1 &
load=$!
began=$SECONDS
"$RKV" restore --yes all.dump &
restore=$!
last_us=${EPOCHREALTIME//[.,]/} longest_us=0
while kill -0 "$restore" 2>/dev/null; do
  until "$RKV" put probe value >/dev/null 2>&1; do ((SECONDS < began + 3600)) || break; done
  now_us=${EPOCHREALTIME//[.,]/}
  longest_us=$((now_us - last_us > longest_us ? now_us - last_us : longest_us)) last_us=$now_us
  sleep 0.02
done
kill -KILL "$load"
wait "$load" 2>/dev/null
wait "$restore" || exit 1
echo "restored in $((SECONDS - began)) s; at most $((longest_us / 1000)) ms between two puts"
for lock in cluster/*/data/lock; do grep VmHWM "/proc/$(<"$lock")/status"; done
