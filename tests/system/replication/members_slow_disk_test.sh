#!/bin/bash
# Replication 2pc: a new replica gets its vote under load, while the disk of a member is slower than
# the longest pause of writes. It must have every write that was acknowledged meanwhile.
# timeout: 120
# shellcheck disable=SC2154 # variables of lib.sh
. "$(dirname "$0")/../lib/lib.sh"
. "$(dirname "$0")/../lib/chaos/lib.sh"
. "$(dirname "$0")/../lib/chaos/members.sh"

make_replicas 3 --replication 2pc
launch_all

step 'replica 4 joins, and ends before it has its vote'
name_member 4 1 add
RKVD=$BUILD/failpoints/rkvd RKVD_FAILPOINTS='newcomer_before_restart=kill' launch_new 4 1
wait_for_end "$pid"

step 'replica 2 needs 3.5 s to write a member list down'
kill_replicas 2
RKVD=$BUILD/failpoints/rkvd RKVD_FAILPOINTS='store_after_metadata=delay:3500' launch 2
wait_until "$deadline" takes_a_put 1 || fail 'replica 1 takes no put'
start_process load.log "$BUILD/tests" load register --history history --clients 6 --keys 60 \
  --read-percent 40 --pause-ms 5 --servers "${address_of_replica[1]}" --seconds 86400
load=$pid

step 'replica 4 gets its vote'
launch_again 4
await_member 4 add
cluster_size=4
stop_load
expect_linearizable history
expect_no_open_transactions
expect_equal_hashes
