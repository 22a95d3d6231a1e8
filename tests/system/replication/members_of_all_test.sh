#!/bin/bash
# Replication 2pc and forward, where each write needs every member: 1 replica becomes 3, and 2 of
# them leave, under load. A lost disk is replaced. A removed replica that wakes up serves nobody.
# timeout: 240
# quick
# shellcheck disable=SC2154 # variables of lib.sh
. "$(dirname "$0")/../lib/lib.sh"
. "$(dirname "$0")/../lib/chaos/lib.sh"
. "$(dirname "$0")/../lib/chaos/members.sh"

member() {   # arguments of rkv member...
  "$RKV" -s "$(present_servers)" --timeout "$deadline" member "$@"
}

start_single() {   # id, replication
  note_member "$1"
  mkdir -p "replicas/$1"
  start_process "replicas/$1/log" "$RKVD" --data-dir "$test_directory/replicas/$1/data" \
    --replication "$2" --listen "${address_of_replica[$1]}" \
    --peer-listen "127.0.0.1:${peer_port_of_replica[$1]}"
  pid_of_replica[$1]=$pid
  wait_until "$deadline" takes_a_put "$1" || fail "replica $1 takes no put"
}

# Every client retries what was refused, so nothing may fail in the end. Under forward a retry is
# another write, and so only a refusal is retried.
begin_load() {   # replication
  local servers
  servers=$(IFS=,; echo "${address_of_replica[*]}")
  if [[ $1 == 2pc ]]; then
    start_process once.log "$BUILD/tests" exactly-once counters --servers "$(present_servers)" \
      --servers-later "$servers" --clients 6 --seconds 3600 --timeout "$deadline"
    counters=$pid
  fi
  start_process load.log "$BUILD/tests" load register --history history --clients 6 --keys 6 \
    --read-percent 40 --pause-ms 5 --servers "$servers" --seconds 86400
  load=$pid
}

end_load() {   # replication
  stop_load
  [[ $1 == 2pc ]] || return 0
  expect_linearizable history
  kill -TERM "$counters"
  wait_for_end "$counters"
  expect_equal "the exit status of the counters: $(<once.log)" "$ended_with" 0
  ! grep 'not acknowledged' once.log || fail 'an increment failed'
  sed 's/^/  /' once.log
}

try_replication() {   # replication
  local id
  : >replicas.conf
  pid_of_replica=()
  address_of_replica=() port_of_replica=() peer_port_of_replica=()
  give_ports {1..5}

  step "$1: a single replica becomes a cluster of three"
  start_single 1 "$1"
  expect_status 0 rkv_at 1 put first value
  begin_load "$1"
  add_member 2 1 add
  add_member 3 2 add
  cluster_size=3
  expect_equal 'the value at a new replica' "$(rkv_at 3 get first)" value
  expect_status 2 rkv_at 1 member move-leader 2
  expect_match 'stderr' "$error" 'paxos'

  step "$1: each of the first two leaves, one by a replacement"
  expect_status 0 member remove 1
  wait_until "$deadline" says_removed 1 || fail 'replica 1 serves'
  forget_member 1
  add_member 4 2 replace 2
  wait_until "$deadline" says_removed 2 || fail 'replica 2 serves'
  forget_member 2
  cluster_size=2
  end_load "$1"
  if [[ $1 == 2pc ]]; then
    expect_no_open_transactions
    expect_equal_hashes
  fi

  step "$1: a replica whose disk is lost is replaced"
  kill_replicas 3
  expect_status 3 "$RKV" -s "${address_of_replica[4]}" --timeout 4 member remove 3
  expect_match 'stderr' "$error" 'replica 3 is down.* --lost'
  name_member 5 4 replace 3 --lost
  expect_status 0 rkv_at 4 --timeout "$deadline" put without 3
  launch_new 5 4
  await_member 5 add
  unset 'pid_of_replica[3]'
  sed -i '/^3 /d' replicas.conf
  expect_equal 'the first value' "$(rkv_at 5 get first)" value
  expect_status 0 rkv_at 5 put after lost
  expect_equal 'a value of the other one' "$(rkv_at 4 get after)" lost

  step "$1: a removed replica that wakes up serves nobody"
  launch_again 3
  wait_until "$deadline" says_removed 3 || fail 'replica 3 serves'
  forget_member 3

  step "$1: a replica moves, and one is left alone"
  kill_replicas 5
  sed -i '/^5 /d' replicas.conf
  unset 'pid_of_replica[5]'
  give_ports 5
  note_member 5
  expect_status 0 member move 5 "${address_of_replica[5]}:${peer_port_of_replica[5]}"
  launch_new 5 4
  wait_until "$deadline" takes_a_put 5 || fail 'replica 5 takes no put at its new address'
  expect_status 0 member remove 4
  forget_member 4
  expect_status 0 rkv_at 5 --timeout "$deadline" put alone yes
  kill_replicas 5
  launch_again 5
  wait_until "$deadline" takes_a_put 5 || fail 'replica 5 takes no put alone'
  expect_equal 'the first value' "$(rkv_at 5 get first)" value
  kill_replicas 5
}

for replication in 2pc forward; do
  mkdir "$replication"
  cd "$replication" || exit 1
  test_directory=$PWD
  try_replication "$replication"
  cd ..
done
