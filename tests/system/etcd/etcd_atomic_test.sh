#!/bin/bash
# Each error and each header of rkv-etcd fits one state of the store.
# needs: python3
# shellcheck disable=SC2154 # variables of the libraries
. "$(dirname "$0")/../lib/lib.sh"
. "$(dirname "$0")/../lib/chaos/lib.sh"
. "$(dirname "$0")/../lib/coordination.sh"
. "$(dirname "$0")/etcd_lib.sh"

begin_replicas --replication paxos
wait_for_leader
servers=${address_of_replica[leader]} start_gateway 1
servers=${address_of_replica[leader % 3 + 1]} start_gateway 2
check atomic guarded_puts "$gateway"
check atomic bad_revisions "$gateway"
check atomic headers "$gateway" "${address_of_gateway[1]}"
stop_gateway 1
stop_gateway 2
end_replicas

make_replicas 1 --replication paxos
launch_all
port=$(free_ports 1)
start_process relay.log python3 -B "$repository/tests/system/etcd/lossy_relay.py" "$port" "$servers"
wait_until "$deadline" rkv -s "127.0.0.1:$port" health &>/dev/null || fail "$(<relay.log)"
servers=127.0.0.1:$port start_gateway 3
check atomic retried_compaction "$gateway"
has_content relay.log 'an answer is lost' || fail "the relay has lost no answer: $(<relay.log)"
stop_gateway 3
