#!/bin/bash
# A released cluster is upgraded replica by replica under load: paxos loses no operation, and 2pc
# refuses writes meanwhile but applies none partly. Clients of both versions use it all the time.
# A replica goes back to the release in between. If the release has leases, a lease, a lock and a
# watch last through it all. Otherwise leases are refused until the last replica is upgraded.
# All replicas can go back to a release with leases, also after trace, undo and purge were used.
# The released programs are built from the history of the repository (make check does it).
# timeout: 400
# shellcheck disable=SC2154 # variables of lib.sh
. "$(dirname "$0")/../lib/lib.sh"
. "$(dirname "$0")/../lib/chaos/lib.sh"
. "$(dirname "$0")/../lib/chaos/members.sh"
. "$(dirname "$0")/../lib/coordination.sh"

needs_release last 'the upgrade of a released cluster' || skip_test
# The load is at most 500 increments a second. The released rkvd is built without optimization, so
# on a busy machine it could never catch up with two present replicas at their full speed.
# make check-upgrade builds an optimized one, and sets FULL_LOAD.
pause_s=0.016
[[ -z ${FULL_LOAD:-} ]] || pause_s=0 released_build=$released_build/optimized
old_rkvd=$released_build/rkvd old_rkv=$released_build/rkv
present_rkvd=$RKVD
declare -A rkv_of=([released]=$old_rkv [present]=$RKV)

is_from_0_1() {
  [[ $("$old_rkvd" --version) == *' 0.1.0'* ]]
}

# Stops a replica and starts it with another rkvd. The released rkv must be served there.
restart_with() {   # id, rkvd
  kill -TERM "${pid_of_replica[$1]}"
  wait_for_end "${pid_of_replica[$1]}"
  RKVD=$2
  launch "$1"
  wait_for_cluster
  expect_equal "get of the released rkv at replica $1" \
    "$("$old_rkv" -s "${address_of_replica[$1]}" get probe)" "$cluster_size"
  ! is_holding || expect_still_held "$1"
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

# ---- from a release with leases -----------------------------------------------------------------

ttl_s=$((6 * ${TIMEOUT_FACTOR:-1}))
declare -A holder=()   # pids, by the name of their output
changes=0

is_holding() {
  ((${#holder[@]} > 0))
}

start_holder() {   # version, name, arguments of rkv...
  "${rkv_of[$1]}" -s "$servers" "${@:3}" </dev/null >"$1-$2" 2>"$1-$2.err" &
  holder[$1-$2]=$!
}

# The rkv of each version keeps a lease, holds a lock and watches a key.
begin_holding() {
  local version lease
  expect_status 0 rkv_at 1 put watched 0
  for version in released present; do
    expect_status 0 "${rkv_of[$version]}" -s "$servers" lease grant "$ttl_s"
    lease=$output
    start_holder "$version" lease lease renew --keep "$lease"
    expect_status 0 rkv_at 1 put --lease "$lease" "leased/$version" x
    start_holder "$version" lock lock --ttl "$ttl_s" "lock/$version" -- \
      sh -c 'echo held; until [ -e release ]; do sleep 0.2; done'
    start_holder "$version" watch watch watched --initial
    eventually has_content "$version-lock" held
    eventually has_lines "$version-watch" 1
  done
}

has_seen_each_change_once() {   # version
  [[ $(awk '{ print $NF }' "$1-watch") == "$(seq 0 "$changes")" ]]
}

expect_still_held() {   # id of the replica to ask
  local version name
  expect_status 0 rkv_at "$1" put watched $((++changes))
  for version in released present; do
    eventually has_seen_each_change_once "$version"
    expect_status 0 rkv_at "$1" get "leased/$version"
    expect_status 1 rkv_at "$1" lock --no-wait "lock/$version" -- true
  done
  for name in "${!holder[@]}"; do
    ! process_ended "${holder[$name]}" || fail "$name has ended: $(<"$name.err")"
  done
}

# A lease that nobody renews must end, and the kept ones must outlive it.
end_holding() {
  local version
  expect_status 0 rkv_at 1 put --ttl "$ttl_s" unrenewed x
  RKV_SERVERS=$servers eventually key_count_is unrenewed 0
  expect_still_held 1
  touch release
  for version in released present; do
    expect_end "${holder[$version-lock]}" 0 "$version-lock"
    expect_status 0 rkv_at 1 lock --no-wait "lock/$version" -- true
  done
  end_processes "${holder[@]}"
  holder=()
}

# The commands of 0.4.0 that could have left something in a data directory.
use_trace_undo_and_purge() {
  local revision
  expect_status 0 rkv_at 1 trace put undone kept
  expect_match 'the trace' "$output" 'call +put undone'
  expect_status 0 rkv_at 1 put undone mistake
  expect_status 0 rkv_at 1 -w json get undone
  revision=$(json_field "$(tr -d ' \n' <<<"$output")" modified)
  expect_status 0 rkv_at 2 --timeout "$deadline" undo --yes "$revision"
  expect_still_held 3   # the watchers are now beyond what the purge compacts
  expect_status 0 rkv_at 3 --timeout "$deadline" purge --yes "$revision"
}

# Replaces the present rkvd by the released one at all replicas, and upgrades them again.
go_back_and_forth() {
  local id
  for id in $(all_ids); do restart_with "$id" "$old_rkvd"; done
  expect_equal 'the key of the undo' "$("$old_rkv" -s "$servers" get undone)" kept
  upgrade_all
}

# ---- from 0.1.0 ---------------------------------------------------------------------------------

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

# The cluster has no features until the last replica has them.
expect_no_features_yet() {   # id of the last upgraded replica
  local id
  for id in $(seq 1 "$1"); do
    wait_until "$deadline" read_features "$id" ||
      fail "replica $id names no features: $(statuses --all)"
    expect_equal "cluster_features at replica $id of a mixed cluster" "$cluster_features" 0
  done
  [[ $replication != paxos ]] || expect_no_leases_yet
}

# ---- the upgrade --------------------------------------------------------------------------------

# Replaces the released rkvd by the present one, at one replica after another.
upgrade_all() {
  local id
  for id in $(all_ids); do
    restart_with "$id" "$present_rkvd"
    if is_from_0_1 && ((id < cluster_size)); then expect_no_features_yet "$id"; fi
  done
  for id in $(all_ids); do
    wait_until "$deadline" cluster_has_own_features "$id" ||
      fail "replica $id has features '$features' and cluster_features '$cluster_features'"
  done
}

# Clients of the present version retry each increment of the load until it succeeds.
for replication in paxos 2pc; do
  step "a cluster of $released_commit is upgraded under load, $replication"
  rm -rf replicas counters.log
  make_replicas 3 --replication "$replication"
  RKVD=$old_rkvd
  launch_all
  start_process counters.log "$BUILD/tests" exactly-once counters --servers "$servers" \
    --clients 8 --pause $pause_s --seconds 86400 --timeout $((60 * ${TIMEOUT_FACTOR:-1})) \
    --to-the-end
  counters=$pid
  [[ $replication != paxos ]] || is_from_0_1 || begin_holding
  restart_with 1 "$present_rkvd"
  restart_with 1 "$old_rkvd"
  upgrade_all
  if is_from_0_1; then
    [[ $replication != paxos ]] || expect_leases
  elif [[ $replication == paxos ]]; then
    use_trace_undo_and_purge
    go_back_and_forth
    end_holding
  else
    restart_with 2 "$old_rkvd"   # the upgrade alone does not close the way back
    restart_with 2 "$present_rkvd"
  fi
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
