#!/bin/bash
# RangeStream of rkv-etcd.
# needs: python3
# shellcheck disable=SC2154 # variables of the libraries
. "$(dirname "$0")/../lib/lib.sh"
. "$(dirname "$0")/../lib/coordination.sh"
. "$(dirname "$0")/etcd_lib.sh"

begin_replicas --replication paxos
start_gateway 1 --memory-mb 64Mi
check range_stream "$gateway"
stop_gateway 1
