#!/bin/bash
# Requests per second through rkvd, and of redis-benchmark at the same Redis, which has a replica:
#
#     bash tests/bench/redis_speed/measure.sh [SECONDS]
#
# Each figure is the middle one of three, and all take turns. As root it runs in a network of its
# own.
set -uo pipefail
top=$(cd "$(dirname "$0")/../../.." && pwd)
build=${BUILD:-$top/build} seconds=${1:-3}
if ((EUID == 0)) && [[ -z ${IN_NETWORK:-} ]]; then
  IN_NETWORK=1 exec unshare --net sh -c 'ip link set lo up && exec bash "$@"' sh "$0" "$seconds"
fi
work=$(mktemp -d)
pids=()
end() {
  ((${#pids[@]} == 0)) || kill "${pids[@]}"
  wait
  rm -rf "$work"
}
trap end EXIT
# shellcheck source=scripts/launcher/lib.sh
. "$top/scripts/launcher/lib.sh"

mapfile -t ports < <(free_ports 3)
mkdir "$work/1" "$work/2"
redis-server --port "${ports[0]}" --dir "$work/1" --appendonly yes --save '' >/dev/null &
pids+=($!)
redis-server --port "${ports[1]}" --dir "$work/2" --appendonly yes --save '' \
  --repl-diskless-sync-delay 0 --replicaof 127.0.0.1 "${ports[0]}" >/dev/null &
pids+=($!)
RKVD_RPCBIND=off "$build/rkvd" --replication redis --listen "127.0.0.1:${ports[2]}" \
  --redis "127.0.0.1:${ports[0]},127.0.0.1:${ports[1]}" 2>"$work/log" &
pids+=($!)
takes_a_put() { "$build/rkv" -s "127.0.0.1:${ports[2]}" put probe value >/dev/null 2>&1; }
wait_until 20 takes_a_put || { echo "rkvd does not serve: $(<"$work/log")" >&2; exit 1; }

benchmark() {   # set or get, connections, requests of one connection at once, requests
  redis-benchmark -p "${ports[0]}" -t "$1" -d 64 -r 10000 -c "$2" -P "$3" -n "$4" --csv |
    tail -n 1 | cut -d '"' -f 4 | cut -d . -f 1
}
middle() { sort -n | awk '{ line[NR] = $1 } END { print line[int((NR + 1) / 2)] }'; }

for in_flight in 256 1; do
  for run in 1 2 3; do
    for what in put get; do
      "$build/tests" speed "127.0.0.1:${ports[2]}" $what $in_flight "$seconds" \
        >>"$work/rkvd.$what.$in_flight"
    done
    for what in set get; do
      benchmark $what $in_flight 1 $((in_flight == 1 ? 20000 : 100000)) \
        >>"$work/redis.$what.$in_flight"
      benchmark $what 8 32 1000000 >>"$work/pipelined.$what"
    done
  done
  printf '%4d in flight   rkvd put %7d  get %7d   redis-benchmark set %7d  get %7d\n' $in_flight \
    "$(middle <"$work/rkvd.put.$in_flight")" "$(middle <"$work/rkvd.get.$in_flight")" \
    "$(middle <"$work/redis.set.$in_flight")" "$(middle <"$work/redis.get.$in_flight")"
done
printf 'redis-benchmark, 8 connections with 32 requests at once:   set %7d  get %7d\n' \
  "$(middle <"$work/pipelined.set")" "$(middle <"$work/pipelined.get")"
