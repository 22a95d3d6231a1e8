#!/bin/bash
# The events of a Txn come in the order of its steps at the gateway, and in that of their keys from
# kv.x.
# shellcheck disable=SC2154 # variables of the libraries
. "$(dirname "$0")/../lib/lib.sh"
. "$(dirname "$0")/../lib/coordination.sh"
. "$(dirname "$0")/etcd_lib.sh"

begin_replicas --replication paxos
start_gateway 1
rkv put old one >/dev/null
rkv put old two >/dev/null
replaced=$(field_of modified get old)

step 'a watch that waits'
check order "$gateway" write

step 'rkv watch keeps the order of keys'
expect_status 0 rkv watch --prefix o/ --from-revision "$replaced" --count 2
expect_equal 'the keys' "$(awk '{ print $3 }' <<<"$output" | xargs)" 'o/complete o/data'

step 'the history on disk, also when a purge has rewritten it'
stop_cluster
start_replicas 1 2 3
check order "$gateway" read
expect_status 0 rkv purge --yes "$replaced"
stop_cluster
start_replicas 1 2 3
check order "$gateway" read
stop_gateway 1
