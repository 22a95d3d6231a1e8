#!/bin/bash
# Writes the samples of a release that tests/system/upgrade/released_data_test.sh reads, with the
# programs of that release (build.sh). Run it once for a release. It creates these files beside
# itself:
#
#   COMMIT-REPLICATION.tar.xz   the data of three replicas, their replicas.conf, a dump of their
#                               state, and its hash. The members have changed, and large values
#                               have files of their own. Under paxos, a log has a reused file.
#                               From 0.2.0 on it has leases: one in the state, one only in the log.
#                               From 0.3.0 on it has a history, a long key and value, and a limit.
#                               From 0.4.0 on it was restored, and has counts and times.
#                               From 0.5.0 on it has former ids, and the steps of events
#   COMMIT-redis.rdb            the data of a Redis server that a gateway has written to
#
#   write_directories.sh COMMIT DIRECTORY     DIRECTORY as given to build.sh
set -u
commit=$1 programs=$(realpath "$2")
here=$(realpath "$(dirname "$0")")
work=$(mktemp -d) && cd "$work" || exit 1
# shellcheck source=../lib.sh
. "$here/../../lib/lib.sh"
# shellcheck source=../chaos/lib.sh
. "$here/../../lib/chaos/lib.sh"
# shellcheck source=../chaos/members.sh
. "$here/../../lib/chaos/members.sh"
# shellcheck source=../redis_lib.sh
. "$here/../../redis/redis_lib.sh"
. "$here/keys.sh"
RKVD=$programs/rkvd RKV=$programs/rkv

# A member list has the ports in it, so the test must use the same ones. These are below the range
# from which Linux chooses.
first_port=17410
give_ports() {   # id...
  local id
  for id; do
    port_of_replica[id]=$((first_port + 2 * id))
    peer_port_of_replica[id]=$((first_port + 2 * id + 1))
    address_of_replica[id]=127.0.0.1:${port_of_replica[id]}
  done
}

# Whether replica 1 has a batch in a file that was another segment before (src/store/FORMAT.txt):
# the header has version 2, and the first batch has a later sequence than that of any other file.
writes_to_reused_file() {
  local file
  for file in replicas/1/data/log/*.log; do
    echo "$(od -An -j520 -N8 -tu8 --endian=big "$file") $(od -An -j15 -N1 -tu1 "$file")"
  done | sort -n | tail -n 1 | grep -q ' 2$'
}

# The checksums of a full log cannot be compressed, so only one replica of one sample has one.
fill_log() {
  local count
  for count in {1..200}; do
    expect_status 0 rkv_at 1 put filler - < <(head -c 1000000 /dev/zero)
    ! writes_to_reused_file || break
  done
  writes_to_reused_file || fail "the log has no reused file after $count puts"
  expect_status 0 rkv_at 1 del filler
}

# Afterwards the replica must have a file of large values, and a write that is only in its log.
restart() {   # id
  kill -TERM "${pid_of_replica[$1]}"
  wait_for_end "${pid_of_replica[$1]}"
  launch_again "$1"
  wait_until "$deadline" accepts_probe "$1" || fail "replica $1 takes no write"
  compgen -G "replicas/$1/data/store/*.blob" >/dev/null || fail "replica $1 has no large value"
}

for replication in paxos 2pc forward; do
  step "$replication"
  rm -rf replicas
  give_ports 1
  cluster_ports=("${port_of_replica[1]}" "${peer_port_of_replica[1]}")
  make_replicas 1 --replication "$replication"
  [[ $replication != paxos ]] || rkvd_options+=(--log-keep-mb 1)
  launch_all
  ! has_restore "$commit" "$replication" || restore_keys "${address_of_replica[1]}"
  [[ $replication != paxos ]] || fill_log
  write_keys "$replication" "${address_of_replica[1]}"
  ! has_leases "$commit" "$replication" || write_leases state "${address_of_replica[1]}"
  ! has_large "$commit" "$replication" || write_large "${address_of_replica[1]}"
  ! has_steps "$commit" "$replication" || write_steps "${address_of_replica[1]}"
  # A replica that sends its state to a new one writes its large values to files first.
  give_ports 2 3 4
  add_member 2 1 add
  add_member 3 1 add
  add_member 4 1 replace 2
  forget_member 2
  cluster_size=3
  for id in 1 3 4; do restart "$id"; done
  ! has_leases "$commit" "$replication" || write_leases log "${address_of_replica[1]}"
  expect_equal_states
  json_field "$(statuses --state-hash | head -n 1)" state_hash >replicas/state_hash
  consistency=linearizable
  [[ $replication == paxos ]] || consistency=eventual
  expect_status 0 rkv_at 1 --consistency "$consistency" dump replicas/dump
  kill_replicas 1 3 4
  [[ $replication != paxos ]] || writes_to_reused_file || fail 'the log has left its reused file'
  if has_restore "$commit" "$replication"; then
    compgen -G 'replicas/1/data/store/counts/*.counts' >/dev/null || fail 'there are no counts'
  fi
  rm -r replicas/2 replicas/[134]/log replicas/[134]/data/store/LOG*
  cp replicas.conf replicas
  tar cJf "$here/$commit-$replication.tar.xz" --sparse --owner=0 --group=0 --sort=name -C replicas .
done

step redis
pid_of_replica=()
mapfile -t ports < <(free_ports 2)
start_redis "${ports[0]}"
start_gateway "${ports[1]}" "127.0.0.1:${ports[0]}"
serves "${ports[1]}"
write_keys redis "127.0.0.1:${ports[1]}"
expect_equal 'the answer to SAVE' "$(redis "${ports[0]}" save)" OK
cp "redis.${ports[0]}/dump.rdb" "$here/$commit-redis.rdb"
end_processes "${gateway_pid[@]}" "${redis_pid[@]}"
rm -rf "$work"
