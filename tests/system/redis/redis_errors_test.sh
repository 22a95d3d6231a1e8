#!/bin/bash
# Replication redis: Redis is down, reads its data, is slow, full, read-only, wants a password, or
# has another version. The errors are clear, and rkvd goes on when Redis is back.
# needs: redis-server redis-cli python3
# timeout: 90
. "$(dirname "$0")/../lib/lib.sh"
. "$(dirname "$0")/redis_lib.sh"

mapfile -t ports < <(free_ports 4)
server=${ports[0]} gateway=${ports[1]} other=${ports[2]} second=${ports[3]}

step 'down'
start_gateway "$gateway" "127.0.0.1:$server" --request-timeout-ms 500
wait_for_refusal "no Redis server is the primary: 127.0.0.1:$server: Connection refused"
refused 'Connection refused' 3 get key
start_redis "$server"
serves "$gateway"
expect_status 0 at "$gateway" put key value
kill_redis "$server"
wait_for_refusal 'no Redis server is the primary'
start_redis "$server"
serves "$gateway"
expect_status 0 at "$gateway" get key
expect_equal 'the value' "$output" value

step 'it reads its data'
# Redis sleeps and answers after each key of a snapshot. The sleeps are few and long, because a
# busy machine lengthens each.
redis "$server" config set rdbcompression no >/dev/null
redis "$server" eval "for i = 1, 200 do redis.call('setrange', i, 1024, i) end" 0 >/dev/null
redis "$server" bgrewriteaof >/dev/null
has_snapshot() { [[ $(redis "$server" info persistence) == *aof_rewrite_in_progress:0* ]]; }
wait_until "$deadline" has_snapshot || fail 'Redis writes no snapshot'
kill_redis "$server"
delay_us=15000
start_redis "$server" --key-load-delay "$delay_us" --loading-process-events-interval-bytes 1024
serves "$gateway"
expect_match 'the log' "$(<"gateway.$gateway.log")" 'LOADING Redis is loading'

step 'slow'
kill -STOP "${redis_pid[$server]}"
refused 'has not answered|does not answer' 4 put key lost
refused 'has not answered|does not answer' 3 get key
kill -CONT "${redis_pid[$server]}"
serves "$gateway"
expect_status 0 at "$gateway" get key

step 'it hangs while a get waits'
for read in 'get key' 'get key other' 'get --prefix k'; do
  kill -STOP "${redis_pid[$server]}"
  # shellcheck disable=SC2086 # its words
  expect_status 3 at "$gateway" --timeout 1 $read
  wait_for_refusal 'does not answer'
  kill -CONT "${redis_pid[$server]}"
  serves "$gateway"
done

step 'out of memory: deletes and reads go on'
redis "$server" config set maxmemory 1 >/dev/null
wait_for_status 'reads work, writes do not: .*Redis takes no puts: its memory is full'
refused 'the memory of Redis is full' 3 put key 'another value'
expect_status 0 at "$gateway" get key
expect_status 0 at "$gateway" del key
expect_status 0 at "$gateway" status
expect_match 'the first line' "$error" 'writes do not: .*a write failed .*memory of Redis is full'
refused 'the memory of Redis is full' 3 health --write
redis "$server" config set maxmemory 0 >/dev/null
expect_status 0 at "$gateway" health --write
wait_for_status 'reads and writes work'
expect_status 0 at "$gateway" put key value

step 'too few replicas for it'
redis "$server" config set min-replicas-to-write 1 >/dev/null
refused 'NOREPLICAS Not enough good replicas' 3 put key 'another value'
redis "$server" config set min-replicas-to-write 0 >/dev/null
expect_status 0 at "$gateway" put key value

step 'read-only: it has become a replica'
start_redis "$other"
redis "$server" replicaof 127.0.0.1 "$other" >/dev/null
wait_for_refusal 'READONLY|it is a replica'
redis "$server" replicaof no one >/dev/null
serves "$gateway"

step 'its scripts are gone, and something else has written a key'
redis "$server" script flush >/dev/null
expect_status 0 at "$gateway" put key value
redis "$server" script flush >/dev/null
expect_status 0 at "$gateway" get --prefix k
expect_equal 'the keys' "$output" $'key\tvalue'
redis "$server" set rkv/foreign text >/dev/null
refused 'was not written by rkv' 7 get foreign
refused 'the data of foreign in Redis was not written by rkv' 7 put foreign value
refused 'the data of foreign in Redis was not written by rkv' 7 incr foreign
long_key=$(printf 'k%.0s' {1..5000})
redis "$server" zadd rkv:keys 0 "$long_key" >/dev/null
refused 'remove it from rkv:keys in Redis with ZREM' 7 get --prefix k
redis "$server" zrem rkv:keys "$long_key" >/dev/null
expect_status 0 at "$gateway" get --prefix k
expect_status 0 at "$gateway" get key

step 'a password'
redis "$server" config set requirepass secret >/dev/null
stop_gateway "$gateway"
start_gateway "$gateway" "127.0.0.1:$server"
wait_for_refusal 'NOAUTH Authentication required'
start_gateway "$second" "127.0.0.1:$server" --redis-password wrong
gateway=$second wait_for_refusal 'it refuses the password: WRONGPASS'
stop_gateway "$gateway"
RKVD_REDIS_PASSWORD=secret start_gateway "$gateway" "127.0.0.1:$server"
serves "$gateway"
stop_gateway "$gateway"
expect_equal 'the exit status after SIGTERM' "$ended_with" 0

step 'servers that answer wrongly, and another version'
mapfile -t ports < <(free_ports 1)
start_process wrong.log python3 "$(dirname "$0")/redis_wrong_server.py" "${ports[0]}" behaviour
start_gateway "$gateway" "127.0.0.1:${ports[0]}"
behave() { echo "$1" >behaviour.new && mv behaviour.new behaviour; }
behave twice
wait_for_refusal 'it answers without a command'
behave http
wait_for_refusal 'Protocol error'
for behaviour in outcome step; do
  behave "$behaviour"
  is_unreadable() { [[ $(at "$gateway" --timeout 1 incr key 2>&1) == *'rkvd cannot read'* ]]; }
  wait_until "$deadline" is_unreadable || fail "$behaviour: $(<"gateway.$gateway.log")"
done
stop_gateway "$gateway"
expect_equal 'the exit status after SIGTERM' "$ended_with" 0
behave old
start_gateway "$gateway" "127.0.0.1:${ports[0]}"
wait_for_refusal 'it is Redis 6.0.16, and rkvd needs 7.0 or later'
