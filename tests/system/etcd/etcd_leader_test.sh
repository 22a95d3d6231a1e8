#!/bin/bash
# rkv-etcd without a leader: the header hasleader, and raft_term.
# needs: python3
# shellcheck disable=SC2154 # variables of the libraries
. "$(dirname "$0")/../lib/lib.sh"
. "$(dirname "$0")/../lib/chaos/lib.sh"
. "$(dirname "$0")/../lib/coordination.sh"
. "$(dirname "$0")/etcd_lib.sh"

has_other_leader() {   # id
  has_leader && ((leader != $1))
}

step 'an election raises the term'
begin_replicas --replication paxos
wait_for_leader
first=$leader
kill_replicas "$first"
eventually has_other_leader "$first"
start_replicas "$first"
start_gateway 1

step 'no majority'
check leader lose_majority "$gateway" "${pid_of_replica[2]}" "${pid_of_replica[3]}"
stop_gateway 1

step 'the first replica of the gateway knows no leader, and the others serve'
kill_replicas 1
mapfile -t ports < <(free_ports 3)
awk -v ports="${ports[*]}" 'BEGIN { split(ports, port) } /^[0-9]/ { $4 = port[$1] } 1' \
  replicas.conf >lonely.conf
start_process lonely.log "$RKVD" --id 1 --replicas lonely.conf --data-dir lonely --create \
  --cluster-id "$cluster_id" --replication paxos
eventually grep -q 'has started' lonely.log
start_gateway 2
check leader keep_serving "$gateway"
stop_gateway 2
