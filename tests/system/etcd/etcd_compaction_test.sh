#!/bin/bash
# rkv-etcd compacts at the leader, and reads the history at a follower that learns of it later.
# needs: python3
# shellcheck disable=SC2154 # variables of the libraries
. "$(dirname "$0")/../lib/lib.sh"
. "$(dirname "$0")/../lib/chaos/lib.sh"
. "$(dirname "$0")/../lib/coordination.sh"
. "$(dirname "$0")/etcd_lib.sh"

begin_replicas --replication paxos
wait_for_leader
launch_gateway 1 -s "${address_of_replica[leader % 3 + 1]},${address_of_replica[leader]}"
wait_for_gateway 1
check compaction "${address_of_gateway[1]}"
stop_gateway 1
