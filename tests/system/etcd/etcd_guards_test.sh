#!/bin/bash
# rkv-etcd answers bad input with errors, and bad clients cost it bounded memory.
# needs: python3
# timeout: 300
# shellcheck disable=SC2154 # variables of the libraries
. "$(dirname "$0")/../lib/lib.sh"
. "$(dirname "$0")/../lib/coordination.sh"
. "$(dirname "$0")/etcd_lib.sh"

make_replicas 1 --replication paxos
launch_all
start_gateway 1
check bad_input "$gateway"
stop_gateway 1

# Without the guards, each client would take several times as much.
growth_mb=128
needs_plain_build "the bound of $growth_mb MB" || growth_mb=100000
start_gateway 2 --memory-mb 16
check guards "$gateway" "${pid_of_gateway[2]}" "$growth_mb"
stop_gateway 2

growth_mb=332   # twice --memory-mb, and 300 for the calls at rkv
needs_plain_build "the bound of $growth_mb MB" || growth_mb=100000
start_gateway 3 --memory-mb 16
check held_calls "$gateway" "${pid_of_gateway[3]}" "$growth_mb" "${pid_of_replica[1]}"
stop_gateway 3
