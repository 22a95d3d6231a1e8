#!/bin/bash
# A replica is identified by more than its number. A replica whose disk was lost and created again,
# an old copy of a data directory, a second process, and a replicas file with missing lines must do
# no harm: no acknowledged write is lost, and each reports why it does not serve.
# timeout: 120
# shellcheck disable=SC2154 # variables of lib.sh
. "$(dirname "$0")/../lib/lib.sh"
. "$(dirname "$0")/../lib/chaos/lib.sh"

# Whether a replica reports a problem in STATUS that matches the expression.
has_trouble() {   # id, extended regular expression
  local all
  all=$(rkv_at "$1" -w json status --timeout 2 2>/dev/null)
  all=$(json_objects <<<"$all")
  grep "^{\"id\":$1," <<<"$all" | grep -qE "\"trouble\":\"[^\"]*$2"
}

expect_trouble() {   # id, extended regular expression
  wait_until "$deadline" has_trouble "$@" ||
    fail "replica $1 does not say '$2': $(rkv_at "$1" status 2>&1)"
}

for replication in paxos 2pc; do
  step "$replication: a disk that was lost is not taken for the old one"
  rm -rf replicas
  make_replicas 3 --replication "$replication"
  launch_all
  expect_status 0 rkv_at 1 put x old
  expect_status 0 rkv_at 2 put x new
  kill_replicas 3
  rm -r replicas/3/data
  launch 3
  expect_trouble 3 'replica 3 has a new disk'
  expect_status 3 rkv_at 3 get x
  expect_match 'stderr' "$error" 'replica 3 has a new disk'
  expect_equal 'x at a replica that was there' "$(rkv_at 1 get x)" new
  # shellcheck disable=SC2046 # its words
  kill_replicas $(all_ids)
done

step 'an old copy of a data directory never serves again'
rm -rf replicas
make_replicas 3
launch_all
kill_replicas 3
cp -r replicas/3/data copy
launch 3
wait_for_cluster
expect_status 0 rkv_at 3 put x new
kill_replicas 3
rm -r replicas/3/data
cp -r copy replicas/3/data
launch 3
expect_trouble 3 'this data directory is an old copy'
kill_replicas 3
launch 3
expect_trouble 3 'this data directory is an old copy'
expect_equal 'x at the others' "$(rkv_at 1 get x)" new

step 'a replicas file without the others does not start a cluster of one'
kill_replicas 1
head -n 1 replicas.conf >alone.conf
expect_status 2 "$RKVD" --id 1 --replicas alone.conf --data-dir replicas/1/data
expect_match 'stderr' "$error" 'alone.conf .* it lacks replica 2 3'

step 'what exists may be created again'
expect_status 2 "$RKVD" --id 1 --replicas replicas.conf --data-dir replicas/1/data --create \
  --cluster-id 00000000000000000000000000000000
start_process again.log "$RKVD" --id 1 --replicas replicas.conf --data-dir replicas/1/data \
  --create --cluster-id "$cluster_id"
pid_of_replica[1]=$pid
wait_until "$deadline" rkv_at 1 get x >value 2>&1 || fail "replica 1 does not serve: $(<again.log)"
expect_equal 'x at replica 1' "$(tail -n 1 value)" new
