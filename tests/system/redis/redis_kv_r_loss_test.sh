#!/bin/bash
# kv_r.sh under redis, when directories are lost: an empty primary must not empty the copies.
# needs: redis-server redis-cli
# timeout: 300
# shellcheck source=tests/system/lib/lib.sh
. "$(dirname "$0")/../lib/lib.sh"
# shellcheck source=tests/system/redis/redis_kv_r_lib.sh
. "$(dirname "$0")/redis_kv_r_lib.sh"

prepare_cluster 3
redis() { redis-cli -p "$(awk -v id="$1" '$1 == id { print $4 }' replicas.conf)" "${@:2}"; }
has_salary() { [[ $(redis "$1" get rkv/salary) == *" $salary" ]]; }

put_salary() {   # value, the replicas that run...
  local id
  salary=$1
  wait_until "$deadline" takes_a_put "$2" || fail "replica $2 takes no put"
  expect_status 0 rkv_at "$2" put salary "$salary"
  for id in "${@:2}"; do
    wait_until "$deadline" has_salary "$id" || fail "the Redis of replica $id lacks the write"
  done
}

expect_all_data() {
  local id
  for id in 1 2 3; do
    expect_status 0 rkv_at "$id" get salary
    expect_equal "the value at replica $id" "$output" "$salary"
    wait_until "$deadline" has_salary "$id" || fail "the Redis of replica $id has no copy"
  done
}

expect_refusal() {   # the primary, command...
  local before
  before=$(kv_r status)
  expect_status 1 kv_r "${@:2}"
  expect_match 'stderr' "$error" "replica $1 is the primary of Redis and has lost its data"
  expect_equal 'the status' "$(kv_r status)" "$before"
}

step 'a cluster with the files that version 0.1.0 writes starts'
mkdir cluster
echo here >cluster/redis
first_port=$(awk '$1 == 1 { print $4 }' replicas.conf)
for id in 1 2 3; do
  port=$(awk -v id="$id" '$1 == id { print $4 }' replicas.conf)
  mkdir -p "cluster/$id/data"
  printf '%s\n' "port $port" 'bind 127.0.0.1' 'protected-mode yes' "dir \"$PWD/cluster/$id/data\"" \
    'appendonly yes' 'save ""' 'repl-diskless-sync-delay 0' >"cluster/$id/redis.conf"
  ((id == 1)) || echo "replicaof 127.0.0.1 $first_port" >>"cluster/$id/redis.conf"
  printf '%s\n' "port $((port + 10000))" 'bind 127.0.0.1' 'protected-mode yes' \
    "dir \"$PWD/cluster/$id\"" 'sentinel resolve-hostnames yes' \
    "sentinel monitor rkv 127.0.0.1 $first_port 2" 'sentinel down-after-milliseconds rkv 3000' \
    'sentinel failover-timeout rkv 5000' >"cluster/$id/sentinel.conf"
  start_process "redis-$id.log" redis-server "cluster/$id/redis.conf"
  wait_until "$deadline" redis "$id" ping &>/dev/null || fail 'Redis does not answer'
  redis "$id" shutdown
  wait_for_end "$pid"
done
expect_status 0 kv_r start
expect_equal 'stderr' "$error" ''
put_salary 4000 1 2 3

step 'the data of the primary is lost: start and restart refuse, and their advice keeps the data'
expect_status 1 kv_r promote 2
expect_match 'stderr' "$error" 'stop all replicas first'
expect_status 0 kv_r stop
rm -r cluster/1/data
expect_refusal 1 start
expect_status 1 kv_r promote 1
expect_match 'stderr' "$error" 'replica 1 has no data'
mkdir -p cluster/1/data/lost+found
expect_refusal 1 restart 1
follow_advice
expect_all_data

step 'the whole folder of replica 1 is lost, which is a copy now: it gets the data again'
first=$(primary)
expect_status 0 kv_r stop
rm -r cluster/1
expect_status 0 kv_r start
expect_all_data
expect_equal 'the primary' "$(primary)" "$first"

step 'restart gives a copy its data again, and leaves a primary without files running'
rm -r cluster/1/data
expect_status 0 kv_r restart 1
expect_all_data
rm -r "cluster/$first/data"
expect_refusal "$first" restart "$first"

step 'after a failover, that former primary comes back as a copy'
expect_status 0 kv_r kill "$first"
put_salary 5000 1 $((5 - first))
expect_status 0 kv_r restart "$first"
expect_all_data

step 'the folder of a new primary is lost, and the former one is out of date: it is not advised'
old=$(primary)
# A Sentinel that still leads the last failover would not vote on the next one.
all_sentinels_watch() {   # id
  local file port
  port=$(awk -v id="$1" '$1 == id { print $4 }' replicas.conf)
  for file in cluster/[123]/sentinel.conf; do
    [[ $(redis-cli -p "$(awk '$1 == "port" { print $2 }' "$file")" info sentinel) == \
      *"status=ok,address=127.0.0.1:$port,"* ]] || return 1
  done
}
wait_until "$deadline" all_sentinels_watch "$old" || fail 'the last failover does not end'
mapfile -t others < <(seq 3 | grep -vx "$old")
expect_status 0 kv_r kill "$old"
put_salary 6000 "${others[@]}"
new=$(primary)
expect_status 0 kv_r stop
rm -r "cluster/$new"
expect_refusal "$new" start
expect_match 'stderr' "$error" "promote $((6 - old - new))"
follow_advice
expect_all_data

step 'all conf files are lost: nobody knows the primary'
expect_status 0 kv_r stop
rm cluster/*/*.conf
expect_status 1 kv_r start
expect_match 'stderr' "$error" 'names the primary'
follow_advice
expect_all_data

step 'all data is lost: start says so, and its advice begins an empty cluster'
expect_status 0 kv_r stop
rm -r cluster/[123]
expect_status 1 kv_r start
expect_match 'stderr' "$error" 'all replicas have lost'
follow_advice
put_salary 7000 1 2 3

step 'the whole folder of replica 1 is lost while it is the first primary'
expect_status 0 kv_r stop
rm -r cluster/1
expect_refusal 1 start
follow_advice
expect_all_data
