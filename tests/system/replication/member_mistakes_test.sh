#!/bin/bash
# Member commands with the mistakes that people make, and the states that must have a way out.
# timeout: 240
# shellcheck disable=SC2154 # variables of lib.sh
. "$(dirname "$0")/../lib/lib.sh"
. "$(dirname "$0")/../lib/chaos/lib.sh"
. "$(dirname "$0")/../lib/chaos/members.sh"

member() {   # at, arguments...
  rkv_at "$1" --timeout "$deadline" member "${@:2}"
}

# The command must be refused. A refusal that may pass is retried until the timeout.
expect_refusal() {   # exit status, reason, at, arguments...
  expect_status "$1" rkv_at "$3" --timeout 1 member "${@:4}"
  expect_match 'the refusal' "$error" "$2"
}

sees_down() {   # at, id
  [[ $(statuses | grep "^{\"id\":$1,") == *"{\"id\":$2,\"up\":false"* ]]
}

full_address() {   # id
  awk -v id="$1" '$1 == id { print $2 ":" $3 ":" $4 }' replicas.conf
}

new_cluster() {   # count, rkvd options...
  ((${#pid_of_replica[@]} == 0)) || kill_replicas "${!pid_of_replica[@]}"
  rm -rf replicas
  pid_of_replica=() peer_port_of_replica=()
  make_replicas "$@"
}

step 'a cluster without any write takes member commands'
new_cluster 3
for id in 1 2 3; do launch "$id"; done
wait_until "$deadline" answer 1 2 3 || fail 'the cluster does not serve'
expect_status 0 member 1 move-leader
wait_for_leader

step 'a replicas file that does not count any more is named'
give_ports 9
nowhere=${address_of_replica[9]}:${peer_port_of_replica[9]}
cp replicas.conf right.conf
sed "s/^ *3 .*/3 127.0.0.1 ${port_of_replica[9]} ${peer_port_of_replica[9]}/" right.conf >wrong.conf
wait_until "$deadline" grep -q 'replicas of this cluster are now' replicas/3/log ||
  fail 'replica 3 does not learn the list'
expect_equal_states
kill_replicas 3
cp wrong.conf replicas.conf
launch 3
wait_until "$deadline" grep -qE "replicas.conf is ignored: .* rkv member move 3 $nowhere" \
  replicas/3/log || fail 'the file is ignored without a word'
cp right.conf replicas.conf
wait_for_cluster

step 'a member that runs is not moved, and no address is given twice'
wait_for_leader
for at in 1 2; do
  expect_refusal 3 'answers at its present address' "$at" move "$leader" "$nowhere"
done
expect_refusal 2 'replica 2 has this address' 1 add "$(full_address 2)"
expect_refusal 2 'replica 2 has this address' 1 replace 3 "$(full_address 2)"

step 'a member that answers at the new address too is moved'
second=$(full_address 2)
expect_status 0 member 1 move 2 "localhost:${second#*:}"
expect_status 0 member 1 move 2 "$second"

step 'a member that is down cannot lead, and a wrong move of it is taken back'
kill_replicas 3
for at in 1 2; do wait_until "$deadline" sees_down "$at" 3 || fail 'replica 3 is not missed'; done
expect_refusal 3 'replica 3 is down, and cannot lead' 1 move-leader 3
expect_status 0 member 1 move 3 "$nowhere"
expect_status 0 member 1 move 3 "$(full_address 3)"
launch 3
wait_for_cluster

for replication in paxos 2pc; do
  step "a replica was lost before an upgrade from the first 0.1.0, $replication"
  new_cluster 3 --replication "$replication"
  mkdir replicas
  tar xJf "$repository/tests/system/upgrade/released/$(commit_of 0.1.0-first)-$replication.tar.xz" \
    -C replicas
  launch 1
  launch 2
  wait_until "$deadline" rkv_at 1 member list >/dev/null 2>&1 || fail 'there is no list'
  wait_until "$deadline" grep -q 'replica 2 is up' replicas/1/log || fail 'they do not meet'
  lost=()
  [[ $replication == paxos ]] || lost=(--lost)
  expect_refusal 3 "If it is lost: rkv member remove 3${lost[*]/#/ }" 1 add "$nowhere"
  sed -i '/^ *3 /d' replicas.conf
  add_member 4 1 replace 3 "${lost[@]}"
  expect_equal_states
done

step '2pc: a member that has prepared its removal serves no read, also after a restart'
new_cluster 3 --replication 2pc
launch_all
expect_status 0 rkv_at 3 put color old
kill_replicas 1
RKVD=$BUILD/failpoints/rkvd RKVD_FAILPOINTS=members_before_decision=kill launch 1
wait_until "$deadline" takes_a_put 1 || fail 'replica 1 takes no put'
start_process remove.log "$RKV" -s "${address_of_replica[1]}" --timeout "$deadline" member remove 3
removal=$pid
wait_for_end "${pid_of_replica[1]}"
end_processes "$removal"
refuses_as_leaving() { [[ $(rkv_at 3 --timeout 1 get color 2>&1) == *'3 leaves this cluster'* ]]; }
refuses_as_leaving || fail 'replica 3 does not refuse the read'
kill_replicas 3
launch 3
wait_until "$deadline" refuses_as_leaving || fail 'replica 3 has forgotten that it leaves'
launch 1
wait_until "$deadline" takes_a_put 3 || fail 'the change that was not decided is not dropped'

step '2pc: two lost replicas lead to one command'
new_cluster 4 --replication 2pc
launch_all
expect_status 0 rkv_at 3 put color old
kill_replicas 3 4
for id in 3 4; do wait_until "$deadline" sees_down 1 "$id" || fail "$id is not missed"; done
for id in 3 4; do expect_refusal 3 'rkvd --recover-alone' 1 remove "$id" --lost; done

step '2pc: a removed replica remembers that it was told so'
launch 4
expect_status 0 member 1 remove 3 --lost
expect_status 0 rkv_at 1 --timeout "$deadline" put color new
# After a start, the members do not meet the removed one any more. They only refuse it.
kill_replicas 1 2 4
for id in 1 2 4; do launch "$id"; done
launch 3
wait_until "$deadline" grep -q 'does not serve: replica 3 was removed' replicas/3/log ||
  fail 'replica 3 is not told'
kill_replicas 1 2 3 4
: >replicas/3/log
launch 3
wait_until "$deadline" grep -q 'does not serve: replica 3 was removed' replicas/3/log ||
  fail 'replica 3 has forgotten its removal'
expect_status 3 rkv_at 3 --timeout 1 get color
