#!/bin/bash
# kv_r.sh under redis, off loopback: a new cluster gets a password, and an older one stays as it is.
# needs: root unshare ip redis-server redis-cli
# timeout: 180
if [[ -z ${KV_R_TEST_INSIDE:-} ]]; then
  KV_R_TEST_INSIDE=1 exec unshare --net bash "$0"
fi
# shellcheck source=tests/system/lib/lib.sh
. "$(dirname "$0")/../lib/lib.sh"
# shellcheck source=tests/system/redis/redis_kv_r_lib.sh
. "$(dirname "$0")/redis_kv_r_lib.sh"

host=192.0.2.1 password=cluster/redis-password
ip link set lo up
ip address add "$host/32" dev lo || fail 'ip address add'
for id in 1 2 3; do
  echo "$id $host 74${id}1 74${id}2" >>replicas.conf
  address_of_replica[id]=$host:74${id}1
done
umask 022

expect_pings() {   # answer
  local port
  for port in {,1}74{1,2,3}2; do
    expect_match "the answer at $port" "$(redis-cli -h "$host" -p "$port" ping 2>&1)" "$1"
  done
}

expect_value() {   # id
  expect_status 0 rkv_at "$1" get key
  expect_equal 'the value' "$output" value
}

step 'servers and Sentinels ask for the password, and the gateways know it'
expect_status 0 kv_r start --replication redis
expect_equal 'stderr' "$error" ''
expect_pings NOAUTH
REDISCLI_AUTH=$(<"$password") expect_pings '^PONG'
expect_status 0 rkv_at 1 put key value
expect_on_no_command_line "$password"
cp "$password" first-password

step 'a failover works, and the files that the servers write anew stay private'
expect_status 0 kv_r kill 1
wait_until "$deadline" takes_a_put 2 || fail "no put: $(rkv_at 2 put probe 1 2>&1)"
expect_status 0 kv_r restart 1
is_copy() { [[ $(kv_r status | grep '^R1') == *replica ]]; }
wait_until "$deadline" is_copy || fail "it is no replica: $(kv_r status)"
expect_value 1
expect_private "$password" cluster

step 'the password outlives the loss of its file and of a folder'
expect_status 0 kv_r stop
rm -r "$password" cluster/1
expect_status 0 kv_r start
cmp -s "$password" first-password || fail 'the password has changed'
expect_pings NOAUTH
expect_value 1
expect_private "$password" cluster

step 'a damaged file is refused'
expect_status 0 kv_r stop
echo 'two words' >"$password"
expect_status 1 kv_r start
expect_match 'stderr' "$error" 'redis-password does not have 64'

step 'a cluster without a password, as version 0.1.0 made it, starts with a warning'
rm "$password"
sed -i -E '/requirepass|masterauth|auth-pass|^user /d; s/^protected-mode yes/protected-mode no/' \
  cluster/*/*.conf
rm -r cluster/1
expect_status 0 kv_r start
expect_one_line 'stderr' "$error"
expect_match 'stderr' "$error" 'have no password'
expect_pings '^PONG'
expect_value 1

step 'clean removes the password, and the next cluster has another one'
expect_status 0 kv_r stop
expect_status 0 kv_r clean --yes
expect_status 0 kv_r start --replication redis
! cmp -s "$password" first-password || fail 'the password is the same'
expect_pings NOAUTH
expect_status 0 kv_r stop
expect_status 0 kv_r clean --yes
[[ ! -e cluster ]] || fail "clean has left $(ls -A cluster)"

step 'hosts of loopback that share their ports find one another, and get no password'
printf '127.0.0.%s\n' 1 2 3 >replicas.conf
address_of_replica[2]=127.0.0.2:7411
expect_status 0 kv_r start --replication redis
[[ ! -e $password ]] || fail 'there is a password'
expect_status 0 rkv_at 2 put key value
expect_status 0 kv_r stop
