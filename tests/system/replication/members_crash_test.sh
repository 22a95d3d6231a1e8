#!/bin/bash
# A new replica is killed at each step while it joins, and the leader while the members change. Each
# time the same commands, repeated, bring the cluster to the new members.
# timeout: 240
# on disk
# shellcheck disable=SC2154 # variables of lib.sh
. "$(dirname "$0")/../lib/lib.sh"
. "$(dirname "$0")/../lib/chaos/lib.sh"
. "$(dirname "$0")/../lib/chaos/members.sh"

has_first_value() {   # id
  [[ $(rkv_at "$1" get first 2>/dev/null) == value ]]
}

RKVD=$BUILD/failpoints/rkvd
make_replicas 3
launch_all
expect_status 0 rkv_at 1 put first value
new=3

for failpoint in store_after_metadata@{1..9} start_after_identity@1 start_after_recovery@1 \
  start_after_listen@1 log_after_write@2 replica_after_apply@1 replica_after_apply@5 \
  replica_before_save@1 store_before_write@1; do
  step "a new replica is killed at $failpoint"
  old=$new new=$((new + 1))
  name_member "$new" 1 replace "$old"
  RKVD_FAILPOINTS=${failpoint%@*}=kill@${failpoint#*@} launch_new "$new" 1
  wait_until "$deadline" process_ended "$pid" || fail "$failpoint is not reached"
  launch_new "$new" 1
  await_member "$new" replace "$old"
  forget_member "$old"
  wait_until "$deadline" has_first_value "$new" || fail "replica $new lacks the first value"
done

step 'the leader is killed while members change'
for ((round = 1; round <= 6 * rounds; ++round)); do
  wait_for_leader
  killed=$leader
  ((++new))
  name_member "$new" "$((killed == 1 ? 2 : 1))" add
  launch_new "$new" "$((killed == 1 ? 2 : 1))"
  random_moment 150
  kill_replicas "$killed"
  launch_again "$killed"
  await_member "$new" add
  expect_status 0 "$RKV" -s "$(present_servers)" --timeout "$deadline" member remove "$new"
  forget_member "$new"
done
expect_equal_hashes
