#!/bin/bash
# Members come and go under load: 1 replica becomes 3, then 5. Each of the first five is replaced,
# until none is left. The history must be linearizable. Clients that retry lose nothing.
# timeout: 240
# quick
# shellcheck disable=SC2154 # variables of lib.sh
. "$(dirname "$0")/../lib/lib.sh"
. "$(dirname "$0")/../lib/chaos/lib.sh"
. "$(dirname "$0")/../lib/chaos/members.sh"

# Its clients have heard that it is not a member, and ask it which replicas are.
has_answered_all() {   # id
  [[ $("$RKV" -s "${address_of_replica[$1]}" -w json status 2>/dev/null | tr -d ' ') == \
    *'"writes_waiting":0'* ]]
}

step 'a single replica becomes a cluster of three'
: >replicas.conf
give_ports {1..10}
note_member 1
mkdir -p replicas/1
start_process replicas/1/log "$RKVD" --data-dir "$test_directory/replicas/1/data" \
  --listen "${address_of_replica[1]}" --peer-listen "127.0.0.1:${peer_port_of_replica[1]}"
pid_of_replica[1]=$pid
wait_until "$deadline" takes_a_put 1 || fail 'replica 1 takes no put'
expect_status 0 rkv_at 1 put first value
add_member 2 1 add
add_member 3 1 add
cluster_size=3
expect_equal 'the value at a new replica' "$(rkv_at 3 get first)" value
kill_replicas 1
expect_status 0 rkv_at 3 --timeout "$deadline" put without 1
expect_status 0 "$RKV" -s "$(present_servers)" replicas
expect_match 'the new replicas file' "$output" \
  "3 +127.0.0.1 +${port_of_replica[3]} +${peer_port_of_replica[3]}"

step 'a replica that was away starts without a replicas file'
launch_again 1
wait_for_cluster

step 'from three to five, and each of them is replaced, under load'
# These clients follow the members by themselves. Those of the load know all addresses.
start_process once.log "$BUILD/tests" exactly-once counters --servers "$(present_servers)" \
  --servers-later "${address_of_replica[10]}" --clients 8 --seconds 3600 --timeout "$deadline"
counters=$pid
servers=$(IFS=,; echo "${address_of_replica[*]}")
start_process load.log "$BUILD/tests" load register --history history --clients 12 --keys 6 \
  --read-percent 40 --pause-ms 5 --servers "$servers" --seconds 86400
load=$pid
add_member 4 1 add
add_member 5 2 add
cluster_size=5
for old in 1 2 3 4 5; do
  new=$((old + 5))
  add_member "$new" "$((new - 1))" replace "$old"
  wait_until "$deadline" says_removed "$old" || fail "replica $old serves"
  wait_until "$deadline" has_answered_all "$old" || fail "clients wait at replica $old"
  forget_member "$old"
done
stop_load
expect_linearizable history
kill -TERM "$counters"
wait_for_end "$counters"
expect_equal "the exit status of the counters: $(<once.log)" "$ended_with" 0
expect_match 'the counters' "$(<once.log)" ' unknown 0 '
! grep 'not acknowledged' once.log || fail 'an increment failed'
sed 's/^/  /' once.log
expect_equal_hashes
expect_equal 'the first value' "$(rkv_at 10 get first)" value

step 'the leader moves, and five replicas become three'
wait_for_leader
target=$((leader == 10 ? 9 : 10))
expect_status 0 "$RKV" -s "$(present_servers)" member move-leader "$target"
wait_for_leader
expect_equal 'the leader' "$leader" "$target"
for id in 6 7; do
  expect_status 0 "$RKV" -s "$(present_servers)" member remove "$id"
  forget_member "$id"
done
cluster_size=3
kill_replicas 8
expect_status 0 "$RKV" -s "$(present_servers)" --timeout "$deadline" put after all
expect_status 3 "$RKV" -s "${address_of_replica[9]}" member remove 10
expect_match 'stderr' "$error" 'no majority would be left'

step 'a replica was away while all others were replaced, and has another address now'
launch_again 8
wait_until "$deadline" takes_a_put 8 || fail 'replica 8 takes no put'
kill_replicas 9
for old in 8 10; do
  new=$((old == 8 ? 11 : 12))
  add_member "$new" "$((old == 8 ? 10 : 11))" replace "$old"
  forget_member "$old"
done
sed -i '/^9 /d' replicas.conf
unset 'pid_of_replica[9]'
give_ports 9
note_member 9
expect_status 0 "$RKV" -s "$(present_servers)" --timeout "$deadline" member move 9 \
  "${address_of_replica[9]}:${peer_port_of_replica[9]}"
launch_new 9 12
serves_at_new_address() { [[ $(rkv_at 9 get after 2>/dev/null) == all ]]; }
wait_until "$deadline" serves_at_new_address || fail 'replica 9 does not serve at its new address'
expect_equal_hashes

step 'a removed replica that wakes up serves nobody'
launch_again 7
wait_until "$deadline" says_removed 7 || fail 'replica 7 serves'
expect_equal 'the others' "$("$RKV" -s "$(present_servers)" get after)" all

step 'one of them goes on alone'
kill_replicas 7 9 11 12
expect_status 0 "$RKVD" --recover-alone --yes --data-dir "$test_directory/replicas/12/data"
launch_again 12
wait_until "$deadline" takes_a_put 12 || fail 'replica 12 takes no put'
expect_equal 'the last value' "$(rkv_at 12 get after)" all
expect_equal 'the replicas' "$(rkv_at 12 replicas | grep -vc '^#')" 1
