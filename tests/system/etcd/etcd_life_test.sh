#!/bin/bash
# The options of rkv-etcd, its start and its stop, and clusters that are down or unsuitable.
# needs: etcdctl python3
# shellcheck disable=SC2154 # variables of the libraries
. "$(dirname "$0")/../lib/lib.sh"
. "$(dirname "$0")/../lib/coordination.sh"
. "$(dirname "$0")/etcd_lib.sh"

expect_refusal() {   # exit status, a pattern of the reason, arguments...
  expect_status "$1" timeout "$deadline" "$RKV_ETCD" "${@:3}"
  expect_match "the error of ${*:3}" "$error" "$2"
}

make_replicas 3 --replication paxos
listen=(--listen "127.0.0.1:$(free_ports 1)")

step 'options and their mistakes'
expect_status 0 "$RKV_ETCD" --help
for option in listen advertise memory-mb connections-max log-level; do
  expect_match 'the help' "$output" "--$option"
done
expect_status 0 "$RKV_ETCD" --version
expect_match 'the version' "$output" '^rkv-etcd [0-9]'
expect_refusal 2 nothing -s "$servers" "${listen[@]}" --nothing
expect_refusal 2 . -s "$servers" "${listen[@]}" word
expect_refusal 2 . -s "$servers" "${listen[@]}" -f replicas.conf
expect_refusal 2 missing.conf -f missing.conf "${listen[@]}"
expect_refusal 2 99999 -s 127.0.0.1:99999 "${listen[@]}"
expect_refusal 2 listen -s "$servers" --listen
for value in '' 127.0.0.1:99999 127.0.0.1:port http://127.0.0.1:2379; do
  expect_refusal 2 listen -s "$servers" --listen "$value"
done
for mistake in memory-mb={0,-1,1X,99999999999999999999} connections-max={0,-1,many} \
  log-level=loud advertise=127.0.0.1:2379; do
  expect_refusal 2 "${mistake%=*}" -s "$servers" "${listen[@]}" "--$mistake"
done
RKV_ETCD_MEMORY_MB=many expect_refusal 2 'memory-mb|MEMORY_MB' -s "$servers" "${listen[@]}"

step 'a cluster that comes up after the gateway'
launch_gateway 1 -f replicas.conf --advertise http://127.0.0.1:1,http://127.0.0.1:2
gateway=${address_of_gateway[1]}
eventually is_unhealthy "$gateway"
check life no_leader "$gateway"
expect_match 'the version' "$(http_get "$gateway" /version)" '"etcdserver":"3\.6\.[0-9]+"'
launch_all
wait_for_gateway 1
expect_ctl OK put key 1
expect_match 'the members' "$(ctl member list)" 'http://127.0.0.1:1.*http://127.0.0.1:2'

step 'a port that is taken'
expect_refusal 1 "$gateway" -s "$servers" --listen "$gateway"

step 'a restart of all replicas: a watch goes on, and a lease stays'
lease=$(ctl lease grant 600 | awk '{ print $2 }')
start_process seen python3 -B "$repository/tests/system/etcd/life.py" follow "$gateway" \
  "$(json_field "$(ctl get key -w json)" mod_revision)"
watcher=$pid
eventually has_lines seen 1
kill_replicas 1 2 3
eventually is_unhealthy "$gateway"
launch_all
wait_for_gateway 1
expect_ctl OK put --lease "$lease" key 2
eventually has_content seen $'1\n2'
end_processes "$watcher"
stop_gateway 1
end_replicas

step 'options from variables; --connections-max'
make_replicas 1 --replication paxos
launch_all
RKV_ETCD_CONNECTIONS_MAX=5 start_gateway 2
check life connections "$gateway" 5
stop_gateway 2

step 'SIGTERM: streams end, and a call under way is answered'
start_gateway 3
check life stop "$gateway" "${pid_of_gateway[3]}" "${pid_of_replica[1]}"
wait_for_end "${pid_of_gateway[3]}"
expect_equal 'the exit status' "$ended_with" 0
expect_equal 'the value' "$(rkv_at 1 get last)" words
end_replicas

step 'a replica without a history is reported after a write'
! grep history gateway-[123].log || fail 'a replica with a history is reported'
make_replicas 1 --history-mb 0
launch_all
start_gateway 5
expect_status 0 rkv_at 1 put key value
eventually grep -q 'replica 1 keeps no history.*--history-mb' gateway-5.log
stop_gateway 5
end_replicas

step 'a cluster with 2pc, at the start of the gateway and later'
make_replicas 1 --replication 2pc
launch_gateway 4 -s "$servers"
eventually is_unhealthy "${address_of_gateway[4]}"
launch_all
expect_refusal 2 paxos -s "$servers" --listen "127.0.0.1:$(free_ports 1)"
wait_for_end "${pid_of_gateway[4]}"
expect_match 'the end of the gateway' "$ended_with $(<gateway-4.log)" '^2 .*paxos'
