#!/bin/bash
# rkv-etcd and a real etcd give the same answers to random requests, and to large ones.
# etcd/oracle.py names the known differences. ETCD_SEEDS (4) is the number of random sequences, and
# ETCD_FIRST_SEED (1) the seed of the first.
# needs: etcd python3
# timeout: 300
# shellcheck disable=SC2154 # variables of the libraries
. "$(dirname "$0")/../lib/lib.sh"
. "$(dirname "$0")/../lib/coordination.sh"
. "$(dirname "$0")/etcd_lib.sh"

begin_replicas --replication paxos
start_gateway 1
start_etcd
check differential "$etcd" "$gateway" "${ETCD_FIRST_SEED:-1}" "${ETCD_SEEDS:-4}"
check pages "$etcd" "$gateway"
stop_gateway 1
