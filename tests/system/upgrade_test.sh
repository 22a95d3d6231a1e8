#!/bin/bash
# A released cluster is upgraded replica by replica under load: paxos loses no operation, and 2pc
# refuses writes meanwhile but applies none partly. Clients of both versions use it all the time.
# One replica goes back to the release first.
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
