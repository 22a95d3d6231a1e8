#!/bin/bash
# An empty cluster answers at the address of a member. Clients and gateways stay with the cluster
# while it serves, and follow when it is gone.
# also with TLS
# needs: etcdctl
# shellcheck disable=SC2154 # variables of the libraries
. "$(dirname "$0")/../lib/lib.sh"
. "$(dirname "$0")/../lib/coordination.sh"
. "$(dirname "$0")/../etcd/etcd_lib.sh"

begin_replicas --replication paxos
expect_status 0 rkv put color blue
to_rkvd=()
! with_tls || to_rkvd=(--ca "$RKV_TLS_CA" --cert "$RKV_TLS_CERT" --key "$RKV_TLS_KEY")
start_gateway 1 "${to_rkvd[@]}"
start_rkv watcher watch color --initial
watcher=$pid
mkfifo commands
rkv shell <commands >answers 2>&1 &
exec 7>commands
echo 'put by-shell 1' >&7
eventually has_lines answers 1
eventually has_lines watcher 1

step 'running clients stay, also if they have not seen the member go'
kill -STOP "$watcher" "${pid_of_gateway[1]}"
kill_replicas 1
start_process empty.log "$RKVD" --data-dir empty --listen "${address_of_replica[1]}"
empty=$pid
eventually is_serving 1
eventually rkv_at 2 put color green
kill -CONT "$watcher" "${pid_of_gateway[1]}"
echo 'put by-shell 2' >&7
eventually has_lines answers 2
expect_ctl OK put by-gateway 2
expect_ctl green get color --print-value-only
for key in by-shell by-gateway; do
  expect_status 0 rkv_at 2 get "$key"
  expect_equal "$key" "$output" 2
  expect_status 1 rkv_at 1 get "$key"
done
eventually has_lines watcher 2
expect_equal 'the changes' "$(cut -f 2- watcher)" $'put\tcolor\tblue\nput\tcolor\tgreen'
start_ctl changes watch color --rev "$(tail -n 1 watcher | cut -f 1)"
eventually grep -q green changes

# A busy machine may hold up the answers of the others for longer than a client waits.
sees_two_clusters() {   # arguments of rkv...
  rkv "$@" >said 2>&1
  (($? == 3)) && grep -q 'two clusters answer' said
}

step 'a new client refuses'
eventually sees_two_clusters get color
eventually sees_two_clusters del nothing
eventually sees_two_clusters backup all.dump

step 'status and health fail, whichever server comes first'
eventually sees_two_clusters -f replicas.conf status
eventually sees_two_clusters -s "${address_of_replica[2]}" -w json status
eventually sees_two_clusters -s "${address_of_replica[2]},${address_of_replica[1]}" health

step 'they follow a new cluster at the same addresses, also if a member is silent'
kill -STOP "$watcher" "${pid_of_gateway[1]}"
end_processes "$empty"
end_replicas
cluster_id=00112233445566778899aabbccddeeff launch_all
pause_replica 3
eventually rkv_at 1 put color red
kill -CONT "$watcher" "${pid_of_gateway[1]}"
echo 'get color' >&7
eventually grep -qx red answers
eventually grep -qw red watcher
eventually ctl get color
expect_ctl red get color --print-value-only

step 'a member that is not admitted does not keep a client from the cluster'
kill_replicas 3
rm -r replicas/3
launch 3
eventually grep -q 'replica 1 is down' replicas/3/log
expect_status 0 rkv -s "${address_of_replica[3]},${address_of_replica[1]}" get color
expect_equal 'the value' "$output" red
