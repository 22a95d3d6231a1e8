#!/bin/bash
# rkv-etcd with many watchers and long lists: it shares and cancels polls, and counts a list once.
# needs: python3
# timeout: 200
# shellcheck disable=SC2154 # variables of the libraries
. "$(dirname "$0")/../lib/lib.sh"
. "$(dirname "$0")/../lib/coordination.sh"
. "$(dirname "$0")/etcd_lib.sh"

metrics=127.0.0.1:$(free_ports 1)
make_replicas 1 --replication paxos --http "$metrics"
launch_all
start_gateway 1 --memory-mb 16
check crowds "$gateway" "$metrics"
stop_gateway 1
