#!/bin/bash
# What `rkv status` and `rkv member` say about a replica that is down, or has lost its disk.
# shellcheck disable=SC2154 # variables of the libraries
. "$(dirname "$0")/../lib/lib.sh"
. "$(dirname "$0")/../lib/coordination.sh"

states_are() {   # of the members, with commas between them
  [[ $(rkv_at 2 member list | sed -nE 's/^[0-9] +[^ ]+ +[0-9]+ +//p' | paste -sd,) == "$1" ]]
}

all_have_noticed() {
  [[ $("$RKV" -f replicas.conf status 2>&1) == \
    *'seen by 2, 3, for '*': replica 1 has a new disk'*'a problem: replica 1 has a new disk'* ]]
}

expect_one_culprit() {
  local all=$output$'\n'$error
  expect_equal "the lines with advice in '$all'" "$(grep -c 'member replace 1' <<<"$all")" 1
  ! grep -E 'replica [23] is down|caught up|no replica answers' <<<"$all" ||
    fail "this is not true: $all"
}

for replication in 2pc paxos; do
  step "$replication: a member that is down"
  start_cluster 3 --replication "$replication"
  states_are 'votes,votes,votes' || fail "$(rkv_at 2 member list)"
  kill_replicas 1
  eventually states_are 'votes (down),votes,votes'

  step "$replication: it is created again with an empty disk"
  rm -r replicas/1/data
  launch 1
  eventually states_are 'votes (refused),votes,votes'
  eventually all_have_noticed
  expect_status 0 "$RKV" -f replicas.conf status
  expect_one_culprit
  expect_status 3 rkv_at 1 status
  expect_one_culprit
  expect_match 'the verdict' "$error" 'name another replica'
done

step 'a removal says how a host comes back'
expect_status 0 rkv_at 2 member remove 1
expect_match 'the output' "$output" 'runs with --name, it joins again.*--join or revoke'
expect_status 0 rkv_at 2 -w json member remove 3
[[ $output != *--name* ]] || fail "the JSON has the note: $output"
