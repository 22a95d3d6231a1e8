#!/bin/bash
# kv_r.sh start --replication redis: three replicas, each with a Redis server and a Sentinel.
# needs: redis-server redis-cli
# timeout: 120
. "$(dirname "$0")/../lib/lib.sh"

prepare_cluster 3
state() { kv_r status | awk -v id="$1" '$1 == id { print $4, $5 }'; }
primary() { kv_r status | awk '$5 == "primary" { print substr($1, 2) }'; }

step 'a start without redis-server does not bind the directory to Redis'
mkdir programs
ln -s /usr/bin/* programs
rm -f programs/redis-server
PATH=$PWD/programs expect_status 1 kv_r start --replication redis
expect_match 'stderr' "$error" 'there is no redis-server'
[[ ! -e cluster/redis ]] || fail 'the directory is marked'
echo here >cluster/redis   # as version 0.1.0 left it
PATH=$PWD/programs expect_status 0 kv_r start
expect_status 0 kv_r stop
expect_status 0 kv_r clean

step 'a Sentinel whose port is taken is named'
port=$(awk '$1 == 2 { print $4 + 10000 }' replicas.conf)
start_process other.log redis-server --port "$port" --save ''
other=$pid
wait_until "$deadline" grep -q 'Ready to accept' other.log || fail 'the other server does not start'
expect_status 1 kv_r start --replication redis
expect_match 'stderr' "$error" "the Sentinel of replica 2 does not answer: .*port $port"
kill "$other"
wait_for_end "$other"

step 'start, use, stop, and start again with the same data'
expect_status 0 kv_r start --replication redis
[[ ! -e cluster/redis-password ]] || fail 'a cluster on loopback has a password'
expect_status 0 rkv_at 1 put key value
for id in 1 2 3; do
  expect_status 0 rkv_at "$id" get key --consistency sequential
done
expect_status 0 kv_r status
expect_equal 'the state' "$(state R1)" 'running, primary'
expect_equal 'the state' "$(state R2)" 'running, replica'
port=$(awk '$1 == 1 { print $4 + 10000 }' replicas.conf)
expect_match 'the patience of a Sentinel' "$(redis-cli -p "$port" sentinel master rkv | xargs)" \
  ' down-after-milliseconds 3000 '
expect_status 0 kv_r stop
expect_equal 'the state' "$(state 1) $(state R1)" 'stopped  stopped '
[[ -z $(pgrep -f "$test_directory/cluster/") ]] || fail 'a server is left behind'
expect_status 0 kv_r start
expect_status 0 rkv_at 2 get key
expect_equal 'the value' "$output" value

step 'kill the replica with the primary: the others go on, and it comes back as a copy'
first=$(primary)
expect_status 0 kv_r kill "$first"
other=$((first % 3 + 1))
wait_until "$deadline" takes_a_put "$other" || fail "no put: $(rkv_at "$other" put probe 1 2>&1)"
expect_status 0 rkv_at "$other" put key 'another value'
expect_status 0 kv_r restart "$first"
is_copy() { [[ $(state "R$first") == 'running, replica' ]]; }
wait_until "$deadline" is_copy || fail "it is no replica: $(kv_r status)"
expect_status 0 rkv_at "$first" get key
expect_equal 'the value' "$output" 'another value'

step 'status ends although a server is paused, or gives no answer'
expect_status 0 kv_r pause "$first"
expect_status 3 kv_r status
expect_match 'the status' "$output" "R$first [^R]* paused"
expect_status 1 kv_r start
expect_match 'stderr' "$error" "replica $first is paused"
expect_status 0 kv_r resume "$first"
port=$(awk -v id="$first" '$1 == id { print $4 }' replicas.conf)
expect_status 0 redis-cli -p "$port" client pause 600000 all
expect_status 0 kv_r status
expect_match 'the status' "$output" "R$first [^R]* running, no answer"
expect_status 0 kv_r kill "$first"

step 'refused: another replication with these data; clean removes them'
expect_status 1 kv_r start --replication paxos
expect_match 'stderr' "$error" 'is that of Redis'
expect_status 0 kv_r stop
expect_status 0 kv_r clean
[[ ! -e cluster ]] || fail "clean has left $(ls -A cluster)"

step 'with five replicas a write waits for a majority; and a Sentinel may answer as Valkey does'
prepare_cluster 5
mkdir valkey
printf '%s\n' '#!/bin/bash' "set -o pipefail; $(type -P redis-cli) \"\$@\" |" \
  '  sed s/^redis_mode:/server_mode:/' >valkey/redis-cli
chmod +x valkey/redis-cli
PATH=$PWD/valkey:$PATH expect_status 0 kv_r start --replication redis
wait_until "$deadline" takes_a_put 1 || fail "no put: $(kv_r status)"
for id in 4 5; do expect_status 0 kv_r kill $id; done
expect_status 0 rkv_at 1 put key 'at three'
expect_status 0 kv_r kill 3
! rkv_at 1 --timeout 3 put key 'at two' 2>/dev/null || fail 'two of five have taken a write'
