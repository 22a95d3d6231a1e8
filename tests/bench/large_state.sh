#!/bin/bash
# One replica with more data than memory: it is filled, serves gets and puts of random keys, is
# killed, and starts again. The process may have 1 GiB (ulimit -d). Its files go to $TMPDIR.
#
#     bash tests/bench/large_state.sh [KEYS [BYTES OF A VALUE [SECONDS]]]     10000000 3200 1200
set -euo pipefail
top=$(cd "$(dirname "$0")/../.." && pwd)
build=${BUILD:-$top/build}
keys=${1:-10000000} value_bytes=${2:-3200} mixed_s=${3:-1200}
export RKV_SERVERS=127.0.0.1:${PORT:-17411}
work=$(mktemp -d)
server='' client=''

end_processes() {
  for pid in $client $server; do
    kill -KILL "$pid" || true
    wait "$pid" || true
  done 2>/dev/null
  server='' client=''
}
trap 'end_processes; rm -rf "$work"' EXIT

now_ms() {
  echo $((${EPOCHREALTIME/./} / 1000))
}

expect_server() {
  kill -0 "$server" 2>/dev/null || { tail -n 5 "$work/log" >&2 && exit 1; }
}

# Returns when a linearizable read has worked.
start_server() {
  (ulimit -d $((1 << 20)) && exec "$build/rkvd" --data-dir "$work/data" --listen "$RKV_SERVERS") \
    2>>"$work/log" &
  server=$!
  until "$build/rkv" --timeout 0.1 health >/dev/null 2>&1; do expect_server; done
}

figure() {   # its name in the status
  "$build/rkv" -w json status | sed -nE "s/^ *\"$1\": ([0-9]+),?\$/\\1/p" | head -n 1
}

peak() {
  awk '$1 == "VmHWM:" { printf "peak memory %d MiB\n", $2 / 1024 }' "/proc/$server/status"
}

start_server
"$build/rkv" bench mix --keys "$keys" --value-size "$value_bytes" --key-prefix k/ \
  --in-flight 256 --duration $((mixed_s + 600)) >"$work/bench" 2>&1 &
client=$!
SECONDS=0
until (($(figure keys) >= keys)); do
  expect_server
  kill -0 "$client" 2>/dev/null || { cat "$work/bench" >&2 && exit 1; }
  sleep 1
done
echo "filled in $SECONDS s; $(peak)"

reads=$(figure reads) writes=$(figure writes)
sleep "$mixed_s"
expect_server
echo "mixed load: $((($(figure reads) - reads) / mixed_s)) gets and" \
  "$((($(figure writes) - writes) / mixed_s)) puts a second; $(peak)"
"$build/rkv" status | grep cache
echo "on disk: $(du -sm "$work/data" | cut -f1) MiB"

end_processes
began_ms=$(now_ms)
start_server
echo "after kill -9: the first read in $(($(now_ms) - began_ms)) ms, with $(figure keys) keys"
