#!/bin/bash
# Replication 2pc: a replica is lost for good while the others are in doubt about a write that it
# coordinates. `member remove --lost` says what became of the write, and that is what clients find.
# timeout: 60
# shellcheck disable=SC2154 # variables of lib.sh
. "$(dirname "$0")/../lib/lib.sh"
. "$(dirname "$0")/../lib/chaos/lib.sh"

# Starts a replica again. It is killed when it first reaches the failpoint.
arm() {   # id, failpoint
  kill_replicas "$1"
  RKVD=$BUILD/failpoints/rkvd RKVD_FAILPOINTS=$2=kill launch "$1"
  wait_until "$deadline" answer "$1" || fail "replica $1 does not answer"
}

was_killed() {   # id
  process_ended "${pid_of_replica[$1]}"
}

# Asks this replica alone. A wait for a paused one would last until the coordinator gives up.
has_voted() {   # id
  grep "^$1 " replicas.conf >alone.conf
  [[ $("$RKV" -f alone.conf --timeout 1 -w json status 2>/dev/null) =~ '"prepared": 1' ]]
}

status_of_the_others() {
  "$RKV" -s "${address_of_replica[2]},${address_of_replica[3]}" --timeout 1 status 2>&1
}

is_in_doubt() {   # key, the replicas that are
  [[ $(status_of_the_others) == *"key $1 is in doubt at $2, for"* ]]
}

member() {   # arguments of rkv member...
  "$RKV" -s "${address_of_replica[2]}" --timeout "$deadline" member "$@"
}

# The rest of the cluster has this value, and no lock is left.
expect_outcome() {   # key, what `rkv get` prints
  local id
  for id in 2 3; do
    expect_match "$1 at replica $id" "$(rkv_at "$id" --timeout "$deadline" get "$1" 2>&1)" "$2"
  done
  expect_status 0 rkv_at 3 --timeout "$deadline" put "$1" again
  expect_equal 'the next value' "$(rkv_at 2 get "$1")" again
}

begin() {
  make_replicas 3 --replication 2pc
  launch_all
}

end() {
  unset 'pid_of_replica[1]'
  sed -i '/^1 /d' replicas.conf
  cluster_size=2
  expect_equal_hashes
  kill_replicas 2 3
  rm -r replicas
}

step 'all others have voted for the write: it is committed'
begin
arm 1 twopc_before_decision
start_process put.log "$RKV" -s "$servers" --timeout "$deadline" put voted yes
put=$pid
wait_until "$deadline" was_killed 1 || fail "no write was decided: $(<put.log)"
wait_until "$deadline" is_in_doubt voted '2, 3' || fail "not in doubt: $(status_of_the_others)"
expect_status 0 member remove 1 --lost
expect_match 'what the command says' "$output" 'in doubt.*voted: committed'
expect_outcome voted yes
wait_for_end "$put"
expect_equal "the exit status of the client: $(<put.log)" "$ended_with" 0
end

# Loses replica 1 while only replica 2 has voted for its write. On a slow machine replica 1 may give
# the write up before that: then its client or replica 2 knows the outcome, and the test retries.
leave_unvoted_write() {   # key
  pause_replica 3
  : >put.log
  start_process put.log "$RKV" -s "${address_of_replica[1]}" --timeout 2 put "$1" yes
  local put=$pid
  wait_until "$deadline" has_voted_or_ended "$put" || fail 'replica 2 has not voted'
  kill_replicas 1 3
  paused=''
  wait_for_end "$put"
  [[ $(<put.log) != *'replica 3 is down'*'nothing happened'* ]] || return 1
  wait_until "$deadline" has_outcome_or_doubt "$1" || fail "not in doubt: $(status_of_the_others)"
  is_in_doubt "$1" 2
}

has_voted_or_ended() {   # process of the client
  has_voted 2 || process_ended "$1"
}

has_outcome_or_doubt() {   # key
  is_in_doubt "$1" 2 || { answer 2 && ! has_voted 2; }
}

step 'one has not voted, so it can tell the other one that nothing of the write happened'
begin
attempt=1
until leave_unvoted_write "unvoted$attempt"; do
  ((++attempt <= 10)) || fail 'replica 1 has given up every write'
  step "attempt $attempt"
  launch 1
  launch 3
  wait_for_cluster
done
expect_equal "the exit status of the client: $(<put.log)" "$ended_with" 4
launch 3
expect_status 0 member remove 1 --lost
expect_outcome "unvoted$attempt" 'no such key'
end

step '"nothing happened" is final: it needs another replica that knows of the abort'
begin
pause_replica 3
expect_status 3 rkv_at 1 --timeout 4 incr refused
expect_match 'stderr' "$error" 'nothing happened'
kill_replicas 1
resume_replica 3
expect_status 0 member remove 1 --lost
expect_outcome refused 'no such key'
end

step 'without such a replica, the outcome is unknown'
begin
pause_replica 2
pause_replica 3
rkv_at 1 --timeout 6 incr unknown >incr.log 2>&1
told=$?
kill_replicas 1
resume_replica 2
resume_replica 3
expect_status 0 member remove 1 --lost
# On a slow machine, replica 1 may find the others down before the write begins.
if grep -q 'is down.*nothing happened' incr.log; then
  expect_outcome unknown 'no such key'
else
  expect_equal "the exit status of the client: $(<incr.log)" "$told" 4
fi
end
