#!/bin/bash
# While leaders are killed and paused, 20 processes take one lock in turn, and a watcher sees
# exactly the changes that were made. Each round has 100 turns and 10,000 changes.
# timeout: 300
# shellcheck disable=SC2154,SC2016 # variables of lib.sh, and of the commands that rkv runs
. "$(dirname "$0")/../lib/lib.sh"
. "$(dirname "$0")/../lib/chaos/lib.sh"
. "$(dirname "$0")/../lib/coordination.sh"

holders=20 turns=$((5 * rounds)) changes=$((10000 * rounds))

# Kills or pauses the leader, and brings it back.
hit_leader() {
  local victim
  wait_for_leader
  victim=$leader
  if ((++faults % 2 == 0)); then
    kill_replicas "$victim"
    random_moment 300
    launch "$victim"
  else
    pause_replica "$victim"
    eventually has_other_leader "$victim"
    resume_replica "$victim"
  fi
  wait_for_cluster
}
faults=0

has_other_leader() {   # id
  has_leader && ((leader != $1))
}

# Each turn reads the count and writes it back, so two holders at once would lose a turn.
cat >turn.sh <<'END'
echo "begin $RKV_FENCE" >>journal
count=$(rkv get count) || exit 9
printf '%s\n' "if created $RKV_LOCK_KEY = $RKV_FENCE" then "put count $((count + 1))" |
  rkv txn >/dev/null || exit 9
echo "end $RKV_FENCE" >>journal
END

take_turns() {
  for _ in $(seq "$turns"); do rkv lock --ttl "$deadline" turn -- sh turn.sh || return; done
}

# Overwrites 500 keys again and again, in step with the turns.
make_changes() {
  local part parts=$((changes / 500))
  for part in $(seq "$parts"); do
    seq 500 | sed "s|.*|watched/&\t$part|" | rkv load - >/dev/null || return
    wait_until $((5 * deadline)) has_lines journal $((2 * holders * turns * part / parts)) || return
  done
}

begin_replicas --replication paxos
expect_status 0 rkv put count 0
start_rkv seen watch --prefix watched/ --count $((changes + 1))
watcher=$pid
eventually sum_is watches 1
eventually rkv lock turn -- true

step "$((holders * turns)) turns and $changes changes"
touch journal
start_process workers.log make_changes
workers=("$pid")
for _ in $(seq "$holders"); do
  start_process workers.log take_turns
  workers+=("$pid")
done
for worker in "${workers[@]}"; do
  until process_ended "$worker"; do hit_leader; done
  wait "$worker" || fail "a worker has ended with $?: $(<workers.log)"
done
echo "  $faults faults"

step 'the turns did not overlap'
expect_equal 'the count' "$(rkv get count)" $((holders * turns))
expect_equal 'the turns in the journal' \
  "$(paste - - <journal | awk '$1 == "begin" && $3 == "end" && $2 == $4 && $2 > last {
    last = $2; ++turns } END { print turns }')" $((holders * turns))

step 'the watcher has each change once, in order'
expect_status 0 rkv put watched/end 1
expect_end "$watcher" 0 seen
expect_equal 'the changes that follow on the one before' \
  "$(awk '$1 >= revision && $2 == "put" && $4 == ++value[$3] { revision = $1; ++right }
    END { print right }' seen)" $((changes + 1))
expect_match 'the last change' "$(tail -n 1 seen)" watched/end
expect_equal_states
