#!/bin/bash
# The events of a Txn come in the order of its steps at the gateway, and in that of their keys from
# kv.x. Release 0.4.0 reads the history that has the steps.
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
check order "$gateway" steps
expect_status 0 rkv purge --yes "$replaced"
stop_cluster
start_replicas 1 2 3
check order "$gateway" steps

if needs_release 0.4.0 'replicas go back to 0.4.0, and return'; then
  stop_cluster
  RKVD=$released_build/rkvd start_replicas 1 2 3
  check order "$gateway" keys
  stop_gateway 1
  stop_cluster
  start_replicas 1 2 3
  start_gateway 1
  check order "$gateway" steps

  step 'the first replica has the feature, but only those of 0.4.0 have the history'
  stop_gateway 1
  stop_cluster
  RKVD=$released_build/rkvd start_replicas 2 3
  RKVD_HISTORY_MB=0 start_replicas 1
  start_gateway 1
  check order "$gateway" keys
fi
stop_gateway 1
