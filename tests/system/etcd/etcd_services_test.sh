#!/bin/bash
# The services Lock and Election, probes at the client port, and the calls of a nightly job.
# needs: etcdctl python3
# shellcheck disable=SC2154 # variables of the libraries
. "$(dirname "$0")/../lib/lib.sh"
. "$(dirname "$0")/../lib/coordination.sh"
. "$(dirname "$0")/etcd_lib.sh"

begin_replicas --replication paxos
start_gateway 1
check services "$gateway"

step 'the lock of the service excludes rkv lock'
expect_status 1 rkv lock --no-wait job -- true

start_gateway 2
check locks "${address_of_gateway[1]}" "$gateway" "${pid_of_gateway[2]}"
stop_gateway 2
gateway=${address_of_gateway[1]}

step 'a nightly job'
expect_status 0 ctl defrag
expect_status 0 ctl alarm disarm
expect_match 'the advice' "$(ctl member remove 1 2>&1)" 'use rkv member'
grep -q "a call of the kind 'Cluster' is refused" gateway-1.log || fail 'the log does not say it'

step 'without a majority, only the serializable health holds'
kill_replicas 2 3
eventually is_unhealthy "$gateway"
expect_match 'readyz' "$(http_get "$gateway" /readyz)" '^HTTP/1.1 503'
expect_match 'livez' "$(http_get "$gateway" /livez)" '^HTTP/1.1 200'
expect_match 'the health' "$(http_get "$gateway" '/health?serializable=true')" '^HTTP/1.1 200'
stop_gateway 1
