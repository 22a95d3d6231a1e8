#!/bin/bash
# The first lease of an upgraded cluster needs all members. rkv-etcd says so, and not "no leader".
# needs: etcdctl
# shellcheck disable=SC2154 # variables of the libraries
. "$(dirname "$0")/../lib/lib.sh"
. "$(dirname "$0")/../lib/coordination.sh"
. "$(dirname "$0")/etcd_lib.sh"

names_the_cause() {   # arguments of etcdctl...
  [[ $(ctl "$@" 2>&1) == *'rkv: the first use of this feature needs all members'* ]]
}

without_level begin_replicas --replication paxos
start_gateway 1
kill_replicas 3
eventually takes_a_put 1
eventually names_the_cause lease grant 60
eventually names_the_cause compaction 1

step 'the member is back'
start_replicas 3
eventually all_connected
expect_status 0 ctl lease grant 60
stop_gateway 1
