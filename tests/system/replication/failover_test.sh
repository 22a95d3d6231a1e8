#!/bin/bash
# Measures how long writes and linearizable reads stop after a kill -9 of the leader, and after it
# hangs: five replicas with 64 calls under way, CHAOS_KILLS (3) times each. With 30 or more the
# limits below must hold; with fewer, every outage must end.
# timeout: 120
. "$(dirname "$0")/../lib/lib.sh"
. "$(dirname "$0")/../lib/chaos/lib.sh"

kills=${CHAOS_KILLS:-3}
enough=30
kill_p50_max_ms=300
kill_p99_max_ms=500
hang_max_ms=1600

# Each line of MOMENTS has a time in microseconds since 1970, and the replica that failed then.
# Prints for each the milliseconds until the end of the longest gap that had begun by then, or began
# within the next 50 ms, because earlier answers may still arrive. Reads must go on at all others.
outages() {   # moments, gaps, writes|reads
  awk -v kind="$3" 'FNR == NR {
      if (($3 == 0) == (kind == "writes")) { begin[++count] = $1; end[count] = $2; at[count] = $3 }
      next
    }
    {
      longest = 0; over = $1
      for (i = 1; i <= count; ++i) {
        if (at[i] != $2 && end[i] > $1 && begin[i] < $1 + 5e4 && end[i] - begin[i] > longest) {
          longest = end[i] - begin[i]; over = end[i]
        }
      }
      printf "%.0f\n", (over - $1) / 1000
    }' "$2" "$1" | sort -n
}

# Prints p50, p99 and the maximum of the outages, and sets $p50, $p99 and $max.
summarize() {   # name, writes|reads
  local numbers count
  mapfile -t numbers < <(outages moments gaps "$2")
  count=${#numbers[@]}
  p50=${numbers[(count - 1) / 2]} p99=${numbers[(count * 99 + 99) / 100 - 1]} max=${numbers[-1]}
  echo "$1: $count times, milliseconds without $2: p50 $p50, p99 $p99, max $max"
}

other_leader() {
  has_leader && [[ $leader != "$old" ]]
}

# A hung leader is killed in the end. If it went on, the others would wait longer for the next one.
fail_leaders() {   # kill_replicas|pause_replica
  local i
  rm -f moments
  start_load register --history /dev/null --read-percent 50 --clients 64 --keys 64 --pinned \
    --timeout-ms 2000 --gaps gaps
  for ((i = 1; i <= kills; ++i)); do
    wait_for_leader
    random_moment 1000
    old=$leader
    echo "${EPOCHREALTIME/./} $old" >>moments
    "$1" "$old"
    wait_until "$deadline" other_leader || fail "nobody follows replica $old: $(statuses)"
    # shellcheck disable=SC2046 # its words
    wait_until "$deadline" answer $(others "$old") || fail "reads do not go on: $(statuses)"
    end_processes "${pid_of_replica[old]}"
    paused=''
    launch "$old"
    wait_for_cluster
  done
  stop_load
}

make_replicas 5
launch_all

step "kill -9 of the leader, $kills times"
fail_leaders kill_replicas
grep -q "asks for an election: replica $old is down" replicas/*/log ||
  fail 'no log says why the election began'
for kind in writes reads; do
  summarize 'kill -9' $kind
  ((kills < enough || (p50 <= kill_p50_max_ms && p99 <= kill_p99_max_ms))) ||
    fail "the limits are p50 $kill_p50_max_ms ms and p99 $kill_p99_max_ms ms"
done

step "the leader hangs, $kills times"
fail_leaders pause_replica
for kind in writes reads; do
  summarize hang $kind
  ((kills < enough || max <= hang_max_ms)) || fail "the limit is $hang_max_ms ms"
done
expect_equal_states
