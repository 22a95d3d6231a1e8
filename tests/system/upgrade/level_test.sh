#!/bin/bash
# The level of 0.6.0 waits for a member of 0.5.0, which can be removed or replaced. From then on,
# also after a restore, that release can neither open a directory nor join.
# timeout: 400
# shellcheck disable=SC2154 # variables of the libraries
. "$(dirname "$0")/../lib/lib.sh"
. "$(dirname "$0")/../lib/chaos/members.sh"
. "$(dirname "$0")/../lib/coordination.sh"
. "$(dirname "$0")/levels.sh"

needs_release 'members of 0.5.0 and the level' || skip_test
old_rkvd=$released_build/rkvd

start_mixed_cluster() {   # replication
  rm -rf replicas
  peer_port_of_replica=()
  make_replicas 3 --replication "$1"
  launch 1
  launch 2
  RKVD=$old_rkvd launch 3
  for id in 1 2 3; do eventually is_serving "$id"; done
}

expect_that_it_is_final() {   # consistency, the next id
  expect_levels "$level_060"
  expect_status 0 rkv_at 1 --consistency "$1" backup all.dump
  expect_status 0 rkv_at 1 --timeout "$deadline" restore --yes --no-backup all.dump
  eventually takes_a_put 1
  expect_levels "$level_060"
  name_member "$2" 1 add
  timeout "$deadline" "$old_rkvd" --join "${address_of_replica[1]}" --id "$2" --data-dir late \
    >late.log 2>&1
  expect_match 'the refusal' "$(<late.log)" 'too old for the cluster: upgrade it first'
  kill_replicas "${!pid_of_replica[@]}"
  sed -i "/^$2 /d" replicas.conf
  expect_refusal_by "$old_rkvd" 1
  rm -rf all.dump late
}

step 'paxos: a new cluster with such a member has the level of 0.5.0'
start_mixed_cluster paxos
expect_status 0 rkv_at 1 put --ttl 600 first key
expect_levels "$level_050"

step 'that member is lost, and replaced'
kill_replicas 3
eventually takes_a_put 1
expect_levels "$level_050"
unset 'pid_of_replica[3]'
add_member 4 1 replace 3
sed -i '/^3 /d' replicas.conf
expect_that_it_is_final linearizable 5

for replication in paxos 2pc forward; do
  step "$replication: that member is removed"
  start_mixed_cluster "$replication"
  eventually all_connected
  expect_status 0 "$RKV" -f replicas.conf status --all
  expect_match 'the status' "$output" 'replicas 1, 2: release 0.6.0, below the level of 0.6.0'
  expect_status 0 rkv_at 1 --timeout "$deadline" member remove 3
  forget_member 3
  expect_that_it_is_final eventual 4
done
