#!/bin/bash
# A cluster of 0.5.0 is upgraded replica by replica under load: paxos loses no operation, and 2pc
# refuses writes meanwhile but applies none partly. Clients of both releases keep a lease, hold a
# lock and watch a key all the time. Replicas go back to 0.5.0 until the last one is upgraded, and
# only then does the level of 0.6.0 follow. The cluster is new, or has data of the first release.
# The released programs are built from the history of the repository (make check does it).
# timeout: 600
# shellcheck disable=SC2154 # variables of lib.sh
. "$(dirname "$0")/../lib/lib.sh"
. "$(dirname "$0")/../lib/chaos/lib.sh"
. "$(dirname "$0")/../lib/chaos/members.sh"
. "$(dirname "$0")/../lib/coordination.sh"
. "$(dirname "$0")/levels.sh"

needs_release 'the upgrade of a released cluster' || skip_test
# The load is at most 500 increments a second. The released rkvd is built without optimization, so
# on a busy machine it could never catch up with two present replicas at their full speed.
# make check-upgrade builds an optimized one, and sets FULL_LOAD.
pause_s=0.016
[[ -z ${FULL_LOAD:-} ]] || pause_s=0 released_build=$released_build/optimized
old_rkvd=$released_build/rkvd old_rkv=$released_build/rkv
present_rkvd=$RKVD
declare -A rkv_of=([released]=$old_rkv [present]=$RKV)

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

# ---- what clients hold --------------------------------------------------------------------------

ttl_s=$((6 * ${TIMEOUT_FACTOR:-1}))
declare -A holder=()   # pids, by the name of their output
declare -A lease_of=()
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
  changes=0
  rm -f release
  expect_status 0 rkv_at 1 put watched 0
  for version in released present; do
    expect_status 0 "${rkv_of[$version]}" -s "$servers" lease grant "$ttl_s"
    lease=$output lease_of[$version]=$output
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
  local version name id
  expect_status 0 rkv_at "$1" put watched $((++changes))
  for version in released present; do
    eventually has_seen_each_change_once "$version"
    expect_status 0 rkv_at "$1" get "leased/$version"
    expect_status 1 rkv_at "$1" lock --no-wait "lock/$version" -- true
    for id in $(all_ids); do
      expect_status 0 rkv_at "$id" --timeout "$deadline" lease renew "${lease_of[$version]}"
    done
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

# The commands that could have left something in a data directory.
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

# ---- the upgrade --------------------------------------------------------------------------------

# Clients of the present version retry each increment of the load until it succeeds.
begin_load() {
  start_process counters.log "$BUILD/tests" exactly-once counters --servers "$servers" \
    --clients 8 --pause $pause_s --seconds 86400 --timeout $((60 * ${TIMEOUT_FACTOR:-1})) \
    --to-the-end
  counters=$pid
}

end_load() {
  kill -TERM "$counters" || fail "the counters have ended by themselves: $(<counters.log)"
  wait_for_end "$counters"
  ((ended_with == 0)) || fail "the counters ended with status $ended_with: $(<counters.log)"
  sed 's/^/  /' counters.log
  expect_equal 'increments that failed' "$(grep -c '^not acknowledged' counters.log)" 0
}

start_old_cluster() {   # replication, and the commit whose sample it has, if any
  step "a cluster of 0.5.0 is upgraded under load: $*"
  rm -rf replicas counters.log
  make_replicas 3 --replication "$1"
  mkdir replicas
  (($# == 1)) || tar xJf "$repository/tests/system/upgrade/released/$2-$1.tar.xz" -C replicas
  RKVD=$old_rkvd
  launch_all
  begin_load
}

# Replica 1 is upgraded already.
upgrade_the_others() {
  restart_with 2 "$present_rkvd"
  expect_levels "$level_050"
  restart_with 3 "$present_rkvd"
  expect_levels "$level_060"
  end_holding
  end_load
}

finish() {
  expect_equal_states
  # shellcheck disable=SC2046 # its words
  kill_replicas $(all_ids)
  expect_refusal_by "$old_rkvd" 3
}

start_old_cluster paxos
begin_holding
for id in 1 2; do restart_with "$id" "$present_rkvd"; done
use_trace_undo_and_purge
for id in 1 2; do restart_with "$id" "$old_rkvd"; done
expect_equal 'the key of the undo' "$("$old_rkv" -s "$servers" get undone)" kept
restart_with 1 "$present_rkvd"
upgrade_the_others
add_member 4 1 add
cluster_size=4
finish

# The members of 0.5.0 must learn of the level from the log. Otherwise they would know no lease.
start_old_cluster paxos "$(commit_of 0.1.0-first)"
expect_levels 0
restart_with 1 "$present_rkvd"
expect_levels "$level_050"
begin_holding
upgrade_the_others
finish

start_old_cluster paxos "$(commit_of 0.1.0-first)"
begin_holding
expect_levels "$level_of_leases"
restart_with 1 "$present_rkvd"
expect_levels "$level_050"
upgrade_the_others
finish

start_old_cluster 2pc
for program in "$present_rkvd" "$old_rkvd" "$present_rkvd"; do
  for id in 1 2; do restart_with "$id" "$program"; done
done
restart_with 3 "$present_rkvd"
expect_levels "$level_060"
end_load
finish
