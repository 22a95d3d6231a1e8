#!/bin/bash
# Roles of all five replicas fail, each for a tenth of the time, while clients write at all replicas
# (rkvd --fail). Acknowledged writes must be present, and all replicas must reach the same state.
#
# Under paxos nearly every operation must succeed within the 10 s of its timeout while all acceptors
# fail, then all proposers, all learners, and every role. The clients retry, as rkv does. They must,
# because elections can fail for seconds here. After 1.5 s without a leader, a replica refuses calls
# at once.
#
# Under 2pc a write needs every replica: it succeeds if all roles run when it comes, and is refused
# at once otherwise, so the number of successes says nothing. There all coordinators fail, then all
# participants, and both.
#
# CHAOS_ROUNDS (1): rounds over all roles. ROLE_SECONDS (4): duration of the load for each role.
# TIMEOUT_FACTOR stretches that default, and the times of the failures.
# timeout: 240
. "$(dirname "$0")/../lib/lib.sh"
. "$(dirname "$0")/../lib/chaos/lib.sh"

seconds=${ROLE_SECONDS:-$((4 * ${TIMEOUT_FACTOR:-1}))}
up_seconds=${TIMEOUT_FACTOR:-1}   # on average
down_seconds=$((up_seconds / 10)).$((up_seconds % 10))
((seconds >= 60)) && up_seconds=10 down_seconds=1

field() {   # name
  json_field "$output" "$1"
}

# Number of role failures at all replicas.
role_failures() {
  "$RKV" -f replicas.conf -w json status | json_objects |
    sed -n 's/.*"role_failures":\([0-9]*\).*/\1/p' | awk '{ sum += $1 } END { print sum + 0 }'
}

fail_roles() {   # replication, role...
  local replication=$1 role succeeded needed=50 retry=()
  shift
  step "$replication, roles of all replicas fail: $*"
  rm -rf replicas record
  rkvd_options=(--replication "$replication" --fail-seed "$SRANDOM")
  for role; do rkvd_options+=(--fail "$role:$up_seconds:$down_seconds"); done
  [[ $replication == 2pc ]] || retry=(--retry)
  launch_all
  expect_status 0 "$BUILD/tests" load record --record record --servers "$servers" --clients 20 \
    --pause-ms 5 --timeout-ms 10000 --seconds "$seconds" "${retry[@]}"
  echo "  load: ${output%%,\"servers\"*}}"
  succeeded=$(field acknowledged)
  [[ $replication == 2pc ]] || needed=$(($(field operations) * 95 / 100))
  ((succeeded >= needed && succeeded > 0)) || fail "$succeeded operations succeeded, not $needed"
  failures=$(role_failures)
  echo "  roles were stopped $failures times"
  ((failures >= 5)) || fail 'too few roles have failed to say anything'
  grep -qE "the $1 (is|was) stopped|$1.*stop" replicas/1/log replicas/2/log replicas/3/log ||
    fail 'no log says that a role was stopped'

  # Without failures, so that all states can be compared.
  # shellcheck disable=SC2046 # its words
  kill_replicas $(all_ids)
  rkvd_options=()
  launch_all
  [[ $replication != 2pc ]] || expect_no_open_transactions
  expect_equal_states
  expect_record record
  # shellcheck disable=SC2046
  kill_replicas $(all_ids)
}

step 'what --fail does not take'
for wrong in acceptor acceptor:0:1 acceptor:1:x leader:10:1; do
  expect_status 2 "$RKVD" --data-dir none --fail "$wrong"
  expect_one_line "stderr of --fail $wrong" "$error"
done

make_replicas 5
for ((round = 1; round <= rounds; ++round)); do
  fail_roles paxos acceptor
  fail_roles paxos proposer
  fail_roles paxos learner
  fail_roles paxos acceptor proposer learner
  fail_roles 2pc coordinator
  fail_roles 2pc participant
  fail_roles 2pc coordinator participant
done
