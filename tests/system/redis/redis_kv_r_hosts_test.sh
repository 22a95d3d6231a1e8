#!/bin/bash
# kv_r.sh under redis on three hosts, with --ssh and by hand. Each host has its own network and
# disk. A script stands in for ssh. A process namespace ends all servers with the test.
# needs: root unshare nsenter ip redis-server redis-cli
# timeout: 400
if [[ -z ${KV_R_TEST_INSIDE:-} ]]; then
  KV_R_TEST_INSIDE=1 exec unshare --net --mount --pid --fork --kill-child --mount-proc bash "$0"
fi
# shellcheck source=tests/system/lib/lib.sh
. "$(dirname "$0")/../lib/lib.sh"
# shellcheck source=tests/system/redis/redis_kv_r_lib.sh
. "$(dirname "$0")/redis_kv_r_lib.sh"

network=192.0.2 password=disk-2/state/redis-password
export KV_R_SSH_COMMAND="bash '$PWD/ssh'"
launcher=(bash "$repository/scripts/kv_r.sh" -f "$PWD/replicas.conf" -d "$PWD/disk/state")

kv_r() { "${launcher[@]}" --ssh "$@"; }
at_host() { nsenter -t "$(<"host-$1.pid")" --net --mount "${@:2}"; }
by_hand() { at_host "$1" "${launcher[@]}" "${@:2}"; }
has_namespaces() { [[ $(<"/proc/$1/comm") == tail ]]; }

on_each_host() {   # numbers, arguments of kv_r.sh...
  local number
  for number in $1; do
    expect_status 0 by_hand "$number" "${@:2}"
  done
}

has_value() {   # id
  [[ $(REDISCLI_AUTH=$(<"$password") redis-cli -h "$network.$1" -p 7412 get rkv/key) == *' value' ]]
}

expect_all_data() {
  local id
  for id in 1 2 3; do
    wait_until "$deadline" has_value "$id" || fail "the Redis of replica $id has no copy"
    wait_until "$deadline" takes_a_put "$id" || fail "no put: $(rkv_at "$id" put probe 1 2>&1)"
    cmp -s "$password" "disk-$id/state/redis-password" || fail "host $id has another password"
  done
  expect_private "$password" disk-[123]
}

cat >ssh <<END
echo "\$*" >>'$PWD/ssh-arguments'
[[ ! -e '$PWD'/down-\${1##*.} ]] || exit 255
exec env -i "PATH=\$PATH" nsenter -t "\$(<'$PWD'/host-\${1##*.}.pid)" --net --mount sh -c "\$2"
END
mkdir disk disk-{1,2,3}
ip link set lo up
ip link add bridge type bridge || fail 'ip link add: is there no bridge in this kernel?'
ip address add "$network.10/24" dev bridge
ip link set bridge up
for id in 1 2 3; do
  start_process "host-$id.log" unshare --net --mount tail -f /dev/null
  echo "$pid" >"host-$id.pid"
  wait_until "$deadline" has_namespaces "$pid" || fail "host $id has no namespaces"
  ip link add "port-$id" type veth peer name eth0 netns "$pid" || fail 'ip link add'
  ip link set "port-$id" master bridge up
  at_host "$id" ip link set lo up
  at_host "$id" ip address add "$network.$id/24" dev eth0
  at_host "$id" ip link set eth0 up
  at_host "$id" mount --bind "$PWD/disk-$id" "$PWD/disk" || fail 'mount --bind'
  echo "$id $network.$id 7411 7412" >>replicas.conf
  address_of_replica[id]=$network.$id:7411
done

step '--ssh: a cluster is created on all hosts or on none, with one password'
touch down-3
expect_status 1 kv_r start --replication redis
expect_match 'stderr' "$error" 'all hosts are needed'
expect_equal 'the files' "$(find disk-[123] -type f)" ''
rm down-3
RKVD_REDIS_PASSWORD=of-the-user expect_status 0 kv_r start --replication redis
expect_status 0 rkv_at 3 put key value
expect_all_data
expect_equal 'the primary' "$(primary)" 1
expect_on_no_command_line "$password"

step '--ssh: the host of a copy loses its disk, and gets data and password again'
expect_status 0 kv_r stop
rm -r disk-3/state
expect_status 0 kv_r start
expect_all_data

step '--ssh: the host of the primary loses its disk; nothing starts, and the advice keeps the data'
expect_status 0 kv_r stop
rm -r disk-1/state
expect_status 1 kv_r start --replication redis
expect_match 'stderr' "$error" 'replica 1 is the primary of Redis and has lost its data'
advice=$error
expect_status 3 kv_r status
[[ $output != *running* ]] || fail "something runs: $output"
expect_status 1 kv_r promote 1
error=$advice follow_advice
expect_all_data

step '--ssh: restart refuses a primary without data, and its advice keeps the data'
first=$(primary)
rm -r "disk-$first/state/$first/data"
expect_status 1 kv_r restart "$first"
expect_match 'stderr' "$error" "replica $first is the primary of Redis and has lost its data"
follow_advice
expect_all_data
! grep -qF -f "$password" -e of-the-user ssh-arguments || fail 'ssh had a password as an argument'
expect_status 0 kv_r stop
expect_status 0 kv_r clean --yes
expect_equal 'the files' "$(find disk-[123] -type f)" ''

step 'by hand: the first host makes the password, and the others need it'
expect_status 1 by_hand 2 start --replication redis
expect_match 'stderr' "$error" "started on $network.1 first"
expect_status 0 by_hand 1 start --replication redis
expect_match 'stdout' "$output" 'Copy .*redis-password'
expect_status 1 by_hand 2 start --replication redis
expect_match 'stderr' "$error" 'copy redis-password'
for id in 2 3; do
  install -D -m 644 disk-1/state/redis-password "disk-$id/state/redis-password"
done
on_each_host '2 3' start --replication redis
expect_status 0 rkv_at 3 put key value
expect_all_data

step 'by hand: the first host loses its disk and begins a new cluster, which nobody copies'
on_each_host '1 2 3' stop
rm -r disk-1/state
on_each_host '1 2' start --replication redis
is_refused() { grep -q 'Unable to AUTH to MASTER' disk-2/state/2/redis.log; }
wait_until "$deadline" is_refused || fail "host 2 does not try: $(<disk-2/state/2/redis.log)"
has_value 2 || fail 'host 2 has lost its copy'
on_each_host 1 stop
on_each_host 1 clean --yes

step 'by hand: with the old password it is refused as the primary, and joins after promote'
install -D "$password" disk-1/state/redis-password
expect_status 1 by_hand 1 start --replication redis
expect_match 'stderr' "$error" "has lost its data.*on $network.2 first.*promote 2"
on_each_host '2 1 3' stop
on_each_host '2 1 3' promote 2
on_each_host '2 1 3' start --replication redis
expect_all_data
