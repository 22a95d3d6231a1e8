#!/bin/bash
# A released cluster is upgraded replica by replica under load: paxos loses no operation, and 2pc
# refuses writes meanwhile but applies none partly. Clients of both versions use it all the time.
# One replica goes back to the release first. Leases are refused until the last one is upgraded.
# The released programs are built from the history of the repository (make check does it).
# timeout: 400
# shellcheck disable=SC2154 # variables of lib.sh
. "$(dirname "$0")/lib.sh"
. "$(dirname "$0")/chaos/lib.sh"
. "$(dirname "$0")/chaos/members.sh"

released=${RELEASED:-02d8c1b}
old=$repository/build/released/$released
old_rkvd=$old/rkvd old_rkv=$old/rkv
present_rkvd=$RKVD

# Stops a replica and starts it with another rkvd. The released rkv must be served there.
restart_with() {   # id, rkvd
  kill -TERM "${pid_of_replica[$1]}"
  wait_for_end "${pid_of_replica[$1]}"
  RKVD=$2
  launch "$1"
  wait_for_cluster
  expect_equal "get of the released rkv at replica $1" \
    "$("$old_rkv" -s "${address_of_replica[$1]}" get probe)" "$cluster_size"
}

# Sets $features and $cluster_features to these counters of a replica. Fails if it has not both.
read_features() {   # id
  local status pattern='"counters":(\{[^}]*\})'
  features='' cluster_features=''
  status=$(statuses --all | grep "^{\"id\":$1,")
  [[ $status =~ $pattern ]] || return 1
  local numbers=${BASH_REMATCH[1]}
  features=$(json_field "$numbers" features) &&
    cluster_features=$(json_field "$numbers" cluster_features)
}

cluster_has_own_features() {   # id
  read_features "$1" && [[ $features =~ ^[1-9][0-9]*$ && $cluster_features == "$features" ]]
}

# Replica 1 is upgraded, and replica 3 is not.
expect_no_leases_yet() {
  expect_status 3 rkv_at 1 --timeout "$deadline" lease grant 600
  expect_match 'the reason' "$error" 'needs all members, with version 0.2.0 .*replica [23]'
  expect_status 3 rkv_at 3 put --ttl 600 leased x
  expect_match 'the reason' "$error" 'runs an older version'
  expect_status 0 rkv_at 3 -w json get probe
  expect_status 0 rkv_at 1 --timeout "$deadline" watch probe --initial --count 1
}

# The released rkv reads a key with a lease, but the released rkvd can be no member any more.
expect_leases() {
  expect_status 0 rkv_at 2 --timeout "$deadline" put --ttl 600 leased x
  expect_equal 'get of the released rkv' "$("$old_rkv" -s "$servers" get leased)" x
  kill_replicas 3
  ! timeout "$deadline" "$old_rkvd" --data-dir replicas/3/data --replicas replicas.conf --id 3 \
    >refusal.log 2>&1 || fail 'the released rkvd has served'
  expect_match 'its refusal' "$(<refusal.log)" 'identity cannot be read by this version'
  launch 3
  wait_for_cluster
}

# Replaces the released rkvd by the present one, at one replica after another. The cluster has no
# features until the last one has them.
upgrade_all() {
  local id upgraded
  for id in $(all_ids); do
    restart_with "$id" "$present_rkvd"
    ((id < cluster_size)) || break
    for upgraded in $(seq 1 "$id"); do
      wait_until "$deadline" read_features "$upgraded" ||
        fail "replica $upgraded names no features: $(statuses --all)"
      expect_equal "cluster_features at replica $upgraded of a mixed cluster" "$cluster_features" 0
    done
    [[ $replication != paxos ]] || expect_no_leases_yet
  done
  for id in $(all_ids); do
    wait_until "$deadline" cluster_has_own_features "$id" ||
      fail "replica $id has features '$features' and cluster_features '$cluster_features'"
  done
}

# Clients of the present version retry each increment of the load until it succeeds.
for replication in paxos 2pc; do
  step "a cluster of $released is upgraded under load, $replication"
  rm -rf replicas counters.log
  make_replicas 3 --replication "$replication"
  RKVD=$old_rkvd
  launch_all
  start_process counters.log "$BUILD/tests" exactly-once counters --servers "$servers" \
    --clients 8 --seconds 86400 --timeout $((60 * ${TIMEOUT_FACTOR:-1})) --to-the-end
  counters=$pid
  restart_with 1 "$present_rkvd"
  restart_with 1 "$old_rkvd"
  upgrade_all
  [[ $replication != paxos ]] || expect_leases
  kill -TERM "$counters" || fail "the counters have ended by themselves: $(<counters.log)"
  wait_for_end "$counters"
  ((ended_with == 0)) || fail "the counters ended with status $ended_with: $(<counters.log)"
  sed 's/^/  /' counters.log
  expect_equal 'increments that failed' "$(grep -c '^not acknowledged' counters.log)" 0
  if [[ $replication == paxos ]]; then
    add_member 4 1 add
    cluster_size=4
  fi
  expect_equal_states
  # shellcheck disable=SC2046 # its words
  kill_replicas $(all_ids)
done
