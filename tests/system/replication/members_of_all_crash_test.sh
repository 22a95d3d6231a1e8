#!/bin/bash
# Replication 2pc and forward: a replica is killed at each step of a change of members: the one that
# drives it, another member, or the new one. Afterwards all have the old list or all have the new
# one, and the change can be made.
# timeout: 900
# shellcheck disable=SC2154 # variables of lib.sh
. "$(dirname "$0")/../lib/lib.sh"
. "$(dirname "$0")/../lib/chaos/members.sh"

# The lists of these members; one that is new, or was removed, does not tell.
lists_of() {   # ids...
  local id
  for id; do
    "$RKV" -s "${address_of_replica[id]}" --timeout 1 -w json member list 2>/dev/null |
      tr -d ' \n' && echo
  done
}

have_one_list() {   # ids...
  local lists
  lists=$(lists_of "$@" | sed 's/,"finished".*"slot"/,"slot"/' | grep .)
  (($(wc -l <<<"$lists") >= 2 && $(sort -u <<<"$lists" | wc -l) == 1))
}

arm() {   # id, failpoint=kill@hit
  kill_replicas "$1"
  RKVD=$BUILD/failpoints/rkvd RKVD_FAILPOINTS=$2 launch_again "$1"
  wait_until "$deadline" takes_a_put 1 || fail "replica 1 takes no put with $2"
}

# Starts the new replica again and again, as a service manager would: it ends if it cannot join.
keep_new_running() {
  ! process_ended "${pid_of_replica[new]}" || launch_new "$new" 2
}

has_ended() {   # id
  [[ $1 == "$new" ]] || keep_new_running
  process_ended "${pid_of_replica[$1]}"
}

begin_change() {   # servers
  start_process change.log "$RKV" -s "$1" --timeout "$deadline" member replace "$old" \
    "${address_of_replica[new]}:${peer_port_of_replica[new]}"
  change=$pid
}

has_change_ended() {
  keep_new_running
  process_ended "$change"
}

# On a slow machine the command may turn to replica 2 or give up, and so miss the failpoint. Then
# the next replacement tries again.
replace_with_a_kill() {   # id, or new; failpoint, hit
  local attempt is_reached
  for attempt in 1 2 3 4 5; do
    try_to_kill "$@"
    ((!is_reached)) || return 0
  done
  fail "$2 is not reached in $attempt replacements"
}

try_to_kill() {   # the same; sets $is_reached
  local killed=$1 old=$new
  ((++new))
  step "$1 is killed at $2, hit $3"
  note_member "$new"
  [[ $killed == new ]] || arm "$killed" "$2=kill@$3"
  begin_change "${address_of_replica[1]},${address_of_replica[2]}"
  if [[ $killed == new ]]; then
    killed=$new
    RKVD=$BUILD/failpoints/rkvd RKVD_FAILPOINTS="$2=kill@$3" launch_new "$new" 1
  else
    launch_new "$new" 2
  fi
  is_reached=1
  if ! wait_until "$deadline" has_ended "$killed"; then
    is_reached=0
    end_processes "${pid_of_replica[killed]}"
  fi
  if ((killed == new)); then launch_new "$new" 1; else launch_again "$killed"; fi
  wait_until "$deadline" have_one_list 1 2 "$old" ||
    fail "the members differ: $(lists_of 1 2 "$old")"
  wait_until "$deadline" has_change_ended || fail "the change does not end: $(<change.log)"
  wait "$change"
  # The command may have failed, because of the kill. Repeated, it succeeds.
  begin_change "$(present_servers)"
  wait_until "$((deadline + 5))" has_change_ended || fail "the change does not end: $(<change.log)"
  wait "$change" || fail "the change is not made: $(<change.log)"
  ! grep 'by another change' change.log || fail 'a change that has failed was reported as made'
  forget_member "$old"
  # The new replica may have been killed, and have started again only now.
  wait_until "$deadline" takes_a_put "$new" || fail "replica $new takes no put"
  expect_status 0 rkv_at "$new" --timeout "$deadline" put "by-$new" "$2"
  expect_equal 'the value elsewhere' "$(rkv_at 1 get "by-$new")" "$2"
}

log_of_new_says() {   # extended regular expression
  grep -qE "$1" "replicas/$new/log"
}

# After its restart with a state, a new replica waits for the member whose state that is, and does
# not begin anew with another one.
replace_with_a_slow_source() {
  local old=$new source
  ((++new))
  step "the source of a state is slow when replica $new starts again"
  name_member "$new" 1 replace "$old"
  RKVD=$BUILD/failpoints/rkvd RKVD_FAILPOINTS=newcomer_after_origin=kill launch_new "$new" 1
  wait_until "$deadline" log_of_new_says 'killed at' || fail "replica $new gets no state"
  wait_for_end "${pid_of_replica[new]}"
  source=$(sed -n 's/.* the state of replica \([0-9]*\) is complete$/\1/p' "replicas/$new/log" |
    tail -n 1)
  mv "replicas/$new/log" before.log
  pause_replica "$source"
  launch_new "$new" 1
  wait_until "$deadline" log_of_new_says 'replica [0-9]+ is up' || fail 'it meets nobody'
  for _ in {1..10}; do pause_briefly; done   # in which it may choose another member
  resume_replica "$source"
  await_member "$new" replace "$old"
  ! log_of_new_says 'sends its state' || fail "it began anew: $(<"replicas/$new/log")"
  forget_member "$old"
}

try_replication() {   # replication
  : >replicas.conf
  peer_port_of_replica=()
  make_replicas 3 --replication "$1"
  launch_all
  expect_status 0 rkv_at 1 put first value
  # After a first change, no replica needs the replicas file any more.
  add_member 4 1 replace 3
  forget_member 3
  new=4

  # A replica is named, joins, and gets its vote. Replica 1 drives the first and the last change,
  # and replica 2 the one between them.
  for hit in 1 2; do
    replace_with_a_kill 1 members_before_decision "$hit"
    replace_with_a_kill 1 members_after_decision "$hit"
    replace_with_a_kill 2 members_before_prepare "$hit"
    replace_with_a_kill 2 members_after_prepare "$hit"
  done
  for hit in 1 2 3; do
    replace_with_a_kill 1 members_after_adoption "$hit"
    replace_with_a_kill 2 members_before_adoption "$hit"
  done
  for failpoint in newcomer_before_restart members_before_prepare members_after_prepare \
    members_before_adoption; do
    replace_with_a_kill new "$failpoint" 1
  done
  replace_with_a_slow_source
  expect_equal 'the first value' "$(rkv_at "$new" get first)" value
  if [[ $1 == 2pc ]]; then
    expect_no_open_transactions
    expect_equal_hashes
  fi
  kill_replicas "${!pid_of_replica[@]}"
}

for replication in 2pc forward; do
  mkdir "$replication"
  cd "$replication" || exit 1
  test_directory=$PWD
  step "$replication"
  try_replication "$replication"
  cd ..
done
