#!/bin/bash
# rkvd must open the data directories, dumps and keys in Redis of each release without loss.
# tests/system/upgrade/released/write_directories.sh writes them.
# needs: redis-server redis-cli
# timeout: 360
# on disk
# shellcheck disable=SC2154 # variables of lib.sh
. "$(dirname "$0")/../lib/lib.sh"
. "$(dirname "$0")/../lib/chaos/members.sh"
. "$(dirname "$0")/../redis/redis_lib.sh"
. "$(dirname "$0")/released/keys.sh"

kept=$repository/tests/system/upgrade/released

# Whether every replica has a state with this hash.
all_have_hash() {   # state hash
  (($(statuses --state-hash | grep -cF "\"state_hash\":\"$1\"") == cluster_size))
}

# Starts the replicas of a sample whose members have changed. Their directories have the addresses.
launch_members() {
  local id host port
  cp replicas/replicas.conf replicas.conf
  while read -r id host port _; do
    address_of_replica[id]=$host:$port
    launch_again "$id"
  done < <(grep '^ *[0-9]' replicas.conf)
}

check_directories() {   # commit, replication
  local id
  rm -rf replicas replicas.conf
  make_replicas 3 --replication "$2"
  mkdir replicas
  # The files get the present time: rkvd removes a history file that is older than --history-hours.
  tar xJf "$kept/$1-$2.tar.xz" --touch -C replicas || fail 'the sample cannot be unpacked'
  if [[ -f replicas/replicas.conf ]]; then
    launch_members
  else
    for id in $(all_ids); do launch "$id"; done
  fi
  wait_until "$deadline" all_have_hash "$(<replicas/state_hash)" ||
    fail "not every replica has the state $(<replicas/state_hash): $(statuses --state-hash)"
  for id in "${!pid_of_replica[@]}"; do
    wait_until "$deadline" accepts_probe "$id" || fail "replica $id takes no write: $(statuses)"
    expect_keys "$2" "${address_of_replica[id]}"
  done
  ! has_leases "$1" "$2" || expect_leases "${address_of_replica[1]}"
  if has_large "$1" "$2"; then
    expect_large "${address_of_replica[1]}"
    expect_history_and_limit "${address_of_replica[1]}"
  fi
  ! has_restore "$1" "$2" || expect_restore_counts_and_times "${address_of_replica[1]}"
  ! has_steps "$1" "$2" || expect_steps_and_former_ids "${address_of_replica[1]}"
  kill_replicas "${!pid_of_replica[@]}"
}

# The dump of the sample that was unpacked last.
check_dump() {   # commit, replication
  rm -rf replicas/[0-9]
  make_replicas 1
  launch_all
  expect_status 0 rkv_at 1 load replicas/dump
  expect_keys "$2" "${address_of_replica[1]}"
  ! has_leases "$1" "$2" || expect_leases "${address_of_replica[1]}"
  ! has_large "$1" "$2" || expect_large "${address_of_replica[1]}"
  kill_replicas 1
}

for released in $(commits_since 0.1.0-first); do
  for replication in paxos 2pc forward; do
    step "the data directories and the dump of $released, $replication"
    check_directories "$released" "$replication"
    check_dump "$released" "$replication"
  done
done

pid_of_replica=()
for released in $(commits_since 0.1.0); do
  step "the keys of $released in Redis"
  read -rd '' redis_port gateway_port < <(free_ports 2)
  mkdir "redis.$redis_port"
  cp "$kept/$released-redis.rdb" "redis.$redis_port/dump.rdb"
  start_redis "$redis_port" --appendonly no
  start_gateway "$gateway_port" "127.0.0.1:$redis_port" --redis-allow-no-persistence
  serves "$gateway_port"
  expect_keys redis "127.0.0.1:$gateway_port"
  expect_status 0 at "$gateway_port" -w json get kept/1
  expect_match 'a key that was put twice' "$output" '"version": *2[^0-9]'
done
