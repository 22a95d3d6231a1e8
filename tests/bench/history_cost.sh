#!/bin/bash
# Counts the instructions of a put of 128 bytes at a single replica, with a full history and without
# one. It counts the main thread, which serves the calls and applies the writes; the others work by
# the clock. So the machine need not be idle. Needs valgrind, and a minute for each value:
#
#     bash tests/bench/history_cost.sh [MB...]      values of --history-mb (64 0); "none" leaves the
#                                                   option out, for an older program in $RKVD
#
# With PROFILES=DIRECTORY it keeps callgrind's files there.
set -euo pipefail
top=$(cd "$(dirname "$0")/../.." && pwd)
rkvd=${RKVD:-${BUILD:-$top/build}/rkvd}
rkv=${RKV:-${BUILD:-$top/build}/rkv}
# shellcheck source=scripts/launcher/lib.sh
. "$top/scripts/launcher/lib.sh"
readonly puts_before=400000   # 64 MiB hold 310,000
readonly puts_counted=100000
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

fail() {
  echo "history_cost.sh: $1" >&2
  cat "$work"/*.log >&2
  exit 1
}

applied() {
  "$rkv" -s "$address" -w json status 2>/dev/null | grep -o '"applied": [0-9]*' | tr -dc 0-9
}

# Lets the client run up to a revision. Prints the one at which the replica has come to rest.
put_until() {
  local before='' now
  kill -CONT "$client"
  until now=$(applied) && ((now >= $1)); do
    kill -0 "$server" "$client" 2>/dev/null || fail 'the replica or the client has ended'
    sleep 0.3
  done
  kill -STOP "$client"
  until [[ $now == "$before" ]]; do
    before=$now
    sleep 0.2
    now=$(applied)
  done
  echo "$now"
}

measure() {   # MiB
  local history=(--history-mb "$1") out=${PROFILES:-$work}/callgrind.$1 ports first last
  [[ $1 != none ]] || history=()
  mapfile -t ports < <(free_ports 2)
  address=127.0.0.1:${ports[0]}
  rm -rf "$work/data"
  valgrind --tool=callgrind --instr-atstart=no --separate-threads=yes --callgrind-out-file="$out" \
    "$rkvd" --data-dir "$work/data" --listen "$address" --peer-listen "127.0.0.1:${ports[1]}" \
    --rpcbind off --compare-s 0 "${history[@]}" >"$work/rkvd.log" 2>&1 &
  server=$!
  until "$rkv" -s "$address" put started yes >/dev/null 2>&1; do
    kill -0 "$server" 2>/dev/null || fail 'the replica does not start'
  done
  "$rkv" -s "$address" --timeout 60 bench put --value-size 128 --keys 10000 --key-prefix history/ \
    --in-flight 256 --connections 1 --duration 3600 >"$work/client.log" 2>&1 &
  client=$!
  first=$(put_until "$puts_before")
  callgrind_control --instr=on "$server" >"$work/control.log" 2>&1
  last=$(put_until $((first + puts_counted)))
  callgrind_control --dump "$server" >"$work/control.log" 2>&1
  end_processes
  awk -v mb="$1" -v puts=$((last - first)) \
    '/^totals:/ { printf "%12s %12.0f\n", mb, $2 / puts }' "$out.1-01"
}

(($# > 0)) || set -- 64 0
printf '%12s %12s\n' --history-mb instructions
for mb in "$@"; do measure "$mb"; done
