#!/bin/bash
# While leaders and gateways are killed and paused, calls through three gateways are linearizable,
# and a watcher that goes from gateway to gateway sees each change once. A round has five faults.
# needs: python3
# timeout: 300
# shellcheck disable=SC2154 # variables of the libraries
. "$(dirname "$0")/../lib/lib.sh"
. "$(dirname "$0")/../lib/chaos/lib.sh"
. "$(dirname "$0")/../lib/coordination.sh"
. "$(dirname "$0")/etcd_lib.sh"

launch_beside() {   # id
  launch_gateway "$1" -s "${address_of_replica[$1]},$(others "$1" | addresses_of)"
}

addresses_of() {
  local ids id list=''
  read -ra ids
  for id in "${ids[@]}"; do list+=,${address_of_replica[id]}; done
  echo "${list:1}"
}

while_clients_run() {   # command...
  ! process_ended "$clients" || fail "the clients have ended: $(<clients.log)"
  "$@"
}

has_answers() {   # number
  (($(grep -c returned_us history) >= $1))
}

# Waits until the clients have had more answers, and the watcher has caught up.
expect_progress() {
  eventually while_clients_run has_answers $(($(grep -c returned_us history) + 100))
  expect_status 0 "$RKV" -s "${1:-$servers}" put h/mark $((++marks))
  eventually while_clients_run has_content mark "$marks"
}
marks=0

has_other_leader() {   # id
  has_leader && ((leader != $1))
}

kill_leader() {
  kill_replicas "$victim"
  expect_progress "$(others "$victim" | addresses_of)"
  launch "$victim"
}

pause_leader() {
  pause_replica "$victim"
  eventually has_other_leader "$victim"
  random_moment 500
  resume_replica "$victim"
}

kill_gateway() {
  ! process_ended "${pid_of_gateway[any]}" || fail "gateway $any has ended by itself"
  end_processes "${pid_of_gateway[any]}"
  random_moment 300
  launch_beside "$any"
}

# It comes back with old calls, and with an old idea of the revision.
pause_gateway() {
  kill -STOP "${pid_of_gateway[any]}"
  expect_status 0 rkv put unwatched 1
  random_moment 900
  kill -CONT "${pid_of_gateway[any]}"
}

kill_both() {
  kill_replicas "$victim"
  any=$victim kill_gateway
  launch "$victim"
}

begin_replicas --replication paxos
for id in 1 2 3; do launch_beside "$id"; done
for id in 1 2 3; do wait_for_gateway "$id"; done
touch history
start_process clients.log python3 -B "$repository/tests/system/etcd/history.py" \
  "${address_of_gateway[@]}"
clients=$pid
expect_progress

for _ in $(seq "$rounds"); do
  for fault in $(shuf -e kill_leader pause_leader kill_gateway pause_gateway kill_both); do
    wait_for_leader
    victim=$leader any=$(($(random_below 3) + 1))
    step "$fault"
    "$fault"
    wait_for_cluster
    for id in 1 2 3; do wait_for_gateway "$id"; done
    expect_progress
  done
done

step 'the watcher has seen each change once, and the history is linearizable'
kill -TERM "$clients"
wait_for_end "$clients"
((ended_with == 0)) || fail "the clients have ended with status $ended_with: $(<clients.log)"
echo "  $(<clients.log)"
expect_linearizable history
for id in 1 2 3; do stop_gateway "$id"; done
expect_equal_states
