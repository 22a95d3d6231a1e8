#!/bin/bash
# Replication 2pc and forward: a new replica that is slow, dies, or gets a damaged state does not
# stop the writes. Replicas of the last release can send their state, and can join.
# timeout: 300
# shellcheck disable=SC2154 # variables of lib.sh
. "$(dirname "$0")/../lib/lib.sh"
. "$(dirname "$0")/../lib/chaos/members.sh"

log_says() {   # id, extended regular expression
  grep -qE "$2" "replicas/$1/log"
}

expect_log() {   # id, extended regular expression
  wait_until "$deadline" log_says "$@" || fail "replica $1 does not log '$2'"
}

put_keys() {   # at, prefix, count, size
  seq "$3" | awk -v prefix="$2" -v size="$4" '{
      value = ""
      while (length(value) < size) value = value sprintf("%08x", rand() * 2 ^ 31)
      print prefix $1 "\t" value
    }' >"$2.keys"
  expect_status 0 rkv_at "$1" --timeout "$deadline" load "$2.keys"
}

new_cluster() {   # replication
  ((${#pid_of_replica[@]} == 0)) || kill_replicas "${!pid_of_replica[@]}"
  rm -rf replicas
  pid_of_replica=() peer_port_of_replica=()
  make_replicas 2 --replication "$1"
  launch_all
  put_keys 1 first 300 1000
}

# The new replica is stopped between its fetch and its load, for as long as these writes take.
writes_go_on_during_the_load() {
  name_member 3 1 add
  RKVD=$BUILD/failpoints/rkvd RKVD_FAILPOINTS=newcomer_after_origin=kill launch_new 3 1
  wait_for_end "$pid"
  put_keys 2 meanwhile 300 10000
  expect_status 0 rkv_at 1 del first1
  : >replicas/3/log
  launch_again 3
  await_member 3 add
  ! log_says 3 'sends its state' || fail 'it has fetched the whole state again'
  expect_values_at 3 meanwhile.keys
  expect_status 1 rkv_at 3 get first1
}

a_dead_newcomer_ends_the_pause() {
  name_member 4 1 add
  RKVD=$BUILD/failpoints/rkvd RKVD_FAILPOINTS=newcomer_before_vote=kill launch_new 4 1
  wait_for_end "$pid"
  wait_until "$deadline" grep -q 'gets no vote yet: the new replica is down' replicas/[123]/log ||
    fail 'the pause does not end because the new replica is down'
  expect_status 0 rkv_at 2 --timeout "$deadline" put color blue
  expect_status 0 rkv_at 2 --timeout "$deadline" member remove 4
  unset 'pid_of_replica[4]'
}

# A start writes the first table under forward.
a_damaged_sender_is_left() {
  local table
  kill -TERM "${pid_of_replica[1]}"
  wait_for_end "${pid_of_replica[1]}"
  launch 1
  wait_for_cluster
  expect_equal_hashes
  table=$(find replicas/1/data/store -name '*.sst' -printf '%s %p\n' | sort -n | tail -n 1)
  printf 'rotten rotten rotten' |
    dd of="${table#* }" bs=1 seek=$((${table%% *} / 3)) conv=notrunc status=none
  name_member 3 1 add
  launch_new 3 1
  await_member 3 add
  expect_values_at 3 first.keys
  if log_says 3 'replica 1 sends'; then expect_log 3 'the state of replica 2 is complete'; fi
}

for replication in 2pc forward; do
  step "$replication: writes go on while a new replica loads the state"
  new_cluster "$replication"
  writes_go_on_during_the_load
  step "$replication: a new replica that dies in the pause ends it, and can be removed"
  a_dead_newcomer_ends_the_pause
  step "$replication: a damaged state is fetched from another member"
  new_cluster "$replication"
  a_damaged_sender_is_left
done

needs_release 'a new replica joins released members, and a released one joins' || exit 0
old_rkvd=$released_build/rkvd
RKVD=$old_rkvd new_cluster 2pc
name_member 3 1 add
RKVD=$BUILD/failpoints/rkvd RKVD_FAILPOINTS=newcomer_after_origin=kill launch_new 3 1
wait_for_end "$pid"
put_keys 2 meanwhile 10 10
launch_again 3
await_member 3 add
expect_values_at 3 meanwhile.keys
kill_replicas 1
launch_again 1
wait_until "$deadline" takes_a_put 1 || fail 'replica 1 takes no put'
name_member 4 1 add
RKVD=$old_rkvd launch_new 4 1
await_member 4 add
expect_values_at 3 first.keys
