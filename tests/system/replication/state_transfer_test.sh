#!/bin/bash
# A replica that has missed more writes than any log keeps fetches the whole state of another one by
# itself. Either side may be killed at each step.
# timeout: 600
# also made small
# shellcheck disable=SC2154 # variables of lib.sh
. "$(dirname "$0")/../lib/lib.sh"
. "$(dirname "$0")/../lib/chaos/lib.sh"

rounds_of_writes=0

# Writes more than the logs keep while replica 3 is down, and waits until they are truncated. A log
# keeps its present segment of 16 MiB, and one old one.
leave_behind() {
  local i
  kill_replicas 3
  ((++rounds_of_writes))
  for i in {1..38}; do
    head -c 1000000 /dev/zero | tr '\0' "${i:0:1}" >value
    expect_status 0 "$RKV" -s "$servers" put "large $((i % 6))" - <value
  done
  expect_status 0 "$RKV" -s "$servers" put round "$rounds_of_writes"
  wait_until "$deadline" have_truncated || fail "the logs are not truncated: $(statuses)"
}

# A hash has the states saved now.
have_truncated() {
  local object cut
  while IFS= read -r object; do
    cut=$(json_field "$object" cut) || continue
    ((cut + 4 > $(json_field "$object" applied))) || return 1
  done < <(statuses --state-hash)
}

serves_again() {
  [[ $(rkv_at 3 get round 2>/dev/null) == "$rounds_of_writes" ]]
}

make_replicas 3 --log-keep-mb 1
launch_all

step 'a replica that was away for long serves again'
leave_behind
launch 3
wait_until "$deadline" serves_again || fail 'replica 3 does not serve'
expect_match 'its log' "$(cat replicas/3/log)" 'the state of replica . is complete'
expect_equal_hashes
[[ ! -e replicas/3/data/received ]] || fail 'received files are left'

step 'its vote counts: another one may fail'
kill_replicas 2
expect_status 0 "$RKV" -s "$servers" --timeout "$deadline" put after 1
launch 2
wait_for_cluster

RKVD=$BUILD/failpoints/rkvd
mapfile -t failpoints < <(RKVD_FAILPOINTS=list "$RKVD" | grep -E '^(import|export)_')
((${#failpoints[@]} > 5)) || fail 'there are no failpoints'
for failpoint in "${failpoints[@]}"; do
  step "a kill at $failpoint"
  leave_behind
  killed=3
  if [[ $failpoint == export_* ]]; then
    # The only one that replica 3 can ask.
    killed=1
    kill_replicas 1 2
    launch 3
  fi
  RKVD_FAILPOINTS=$failpoint=kill@1 launch "$killed"
  wait_until "$deadline" process_ended "${pid_of_replica[killed]}" ||
    fail "$failpoint is not reached"
  launch "$killed"
  ((killed == 3)) || launch 2
  wait_until "$deadline" serves_again || fail 'replica 3 does not serve'
  expect_equal_hashes
done
