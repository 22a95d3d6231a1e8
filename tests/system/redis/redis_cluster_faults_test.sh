#!/bin/bash
# Replication redis with a Redis Cluster whose slots are half moved, whose servers leave, and whose
# replicas do not confirm.
# needs: redis-server redis-cli
# timeout: 180
# shellcheck disable=SC2154 # variables of lib.sh
. "$(dirname "$0")/../lib/lib.sh"
. "$(dirname "$0")/redis_lib.sh"

id_of() { redis "$1" cluster myid; }
expect_ok() { expect_equal "$*" "$(redis "$@")" OK; }
is_whole() { [[ $(redis "$1" cluster info) == *cluster_state:ok* ]]; }
knows() { [[ $(redis "$1" cluster nodes) == *"$(id_of "$2")"* ]]; }

# Two servers, of which the first has all slots.
start_cluster() {   # options of Redis...
  mapfile -t ports < <(free_ports 5)
  first=${ports[0]} second=${ports[1]} gateway=${ports[2]}
  local options=(--cluster-enabled yes --cluster-allow-replica-migration no "$@")
  start_redis "$first" --cluster-port "${ports[3]}" "${options[@]}"
  start_redis "$second" --cluster-port "${ports[4]}" "${options[@]}"
  expect_ok "$first" cluster addslotsrange 0 16383
  expect_ok "$first" cluster meet 127.0.0.1 "$second" "${ports[4]}"
  wait_until "$deadline" is_whole "$first" || fail 'the cluster is not whole'
  wait_until "$deadline" is_whole "$second" || fail 'the second server does not join'
  wait_until "$deadline" knows "$first" "$second" || fail 'the servers do not meet'
}

start_cluster_gateway() {   # servers, options...
  start_process "gateway.$gateway.log" "$RKVD" --replication redis --listen "127.0.0.1:$gateway" \
    --redis-cluster "$@"
  gateway_pid[$gateway]=$pid
  serves "$gateway"
}

move_keys() { expect_ok "$first" migrate 127.0.0.1 "$second" '' 0 10000 keys "$@"; }
give_slot() {   # slot, port of its new owner, port of the former one
  expect_ok "$2" cluster setslot "$1" node "$(id_of "$2")"
  expect_ok "$3" cluster setslot "$1" node "$(id_of "$2")"
}

step 'a slot is half moved, and redirections name no host: no key reads as absent'
start_cluster --cluster-preferred-endpoint-type unknown-endpoint
start_cluster_gateway "127.0.0.1:$first" --redis-copies 0 --request-timeout-ms 500
expect_status 0 at "$gateway" put '{a}stays' 100
expect_status 0 at "$gateway" put '{a}moves' 200
slot=$(redis "$first" cluster keyslot '{a}')
expect_ok "$second" cluster setslot "$slot" importing "$(id_of "$first")"
expect_ok "$first" cluster setslot "$slot" migrating "$(id_of "$second")"
mapfile -t keys < <(redis "$first" cluster getkeysinslot "$slot" 100 | grep -v stays)
move_keys "${keys[@]}"
for call in 'incr {a}stays' 'put {a}stays 1 --if-absent' 'get {a}stays {a}moves'; do
  # shellcheck disable=SC2086 # its words
  expect_status 3 at "$gateway" --timeout 2 $call
  expect_match 'stderr' "$error" "slot of the key is moving.*redis-cli --cluster fix"
done
at "$gateway" --timeout 3 dump --consistency eventual >/dev/null 2>&1 && fail 'a dump succeeds'
# The short timeout is for the refusals. A get must first connect to the second server.
stop_gateway "$gateway"
start_cluster_gateway "127.0.0.1:$first" --redis-copies 0
for expected in stays=100 moves=200; do
  expect_status 0 at "$gateway" get "{a}${expected%=*}"
  expect_equal 'the value' "$output" "${expected#*=}"
done
move_keys 'rkv/{a}stays'
give_slot "$slot" "$second" "$first"
expect_status 0 at "$gateway" incr '{a}stays'
expect_equal 'the sum' "$output" 101

step 'a server leaves while the gateway is stopped, and becomes a cluster of its own'
kill -STOP "${gateway_pid[$gateway]}"
expect_ok "$second" flushall
expect_ok "$first" cluster forget "$(id_of "$second")"
expect_ok "$second" cluster reset soft   # it keeps its id
expect_ok "$first" cluster addslots "$slot"
expect_ok "$second" cluster addslotsrange 0 16383
wait_until "$deadline" is_whole "$second" || fail 'no second cluster'
is_idle() { redis "$second" client list | grep -qE ' idle=([4-9]|[1-9][0-9]+) '; }
wait_until "$deadline" is_idle || fail 'the gateway has no connection there'
kill -CONT "${gateway_pid[$gateway]}"
is_left_alone() {   # with a put and a get at each attempt
  expect_status 0 at "$gateway" put "{a}$SRANDOM" value
  expect_status 0 at "$gateway" get probe
  (($(redis "$second" client list | wc -l) == 1))
}
wait_until "$deadline" is_left_alone || fail 'the gateway stays connected to the former server'
expect_equal 'the keys in the other cluster' "$(redis "$second" dbsize)" 0

step 'a replica hangs: writes are partly applied, and share their WAITs'
start_cluster --cluster-node-timeout 60000
expect_ok "$second" cluster replicate "$(id_of "$first")"
wait_until "$deadline" is_synced "$second" || fail 'the replica gets no state'
start_cluster_gateway "127.0.0.1:$first" --answer-timeout-ms 3000 --request-timeout-ms 20000
is_waiting() { [[ $(redis "$first" info clients) == *blocked_clients:1* ]]; }
start_put() { start_process "put.$1.log" "$RKV" -s "127.0.0.1:$gateway" --timeout 60 put "$1" x; }
kill -STOP "${redis_pid[$second]}"
expect_ok "$first" config resetstat
puts=()
for key in 1 2 3 4 5 6; do
  start_put "$key"
  puts+=("$pid")
  wait_until "$deadline" is_waiting || fail 'no WAIT'
done
for pid in "${puts[@]}"; do
  wait_for_end "$pid"
  expect_equal 'the exit status of a put' "$ended_with" 8
done
expect_match 'the number of WAITs' "$(redis "$first" info commandstats)" 'cmdstat_wait:calls=[23],'

step 'a WAIT that ends with an error confirms nothing'
start_put unblocked
wait_until "$deadline" is_waiting || fail 'no WAIT'
blocked=$(redis "$first" client list | sed -n 's/^id=\([0-9]*\) .* flags=b .*/\1/p')
expect_equal 'unblocked' "$(redis "$first" client unblock "$blocked" error)" 1
wait_for_end "$pid"
expect_equal 'the exit status of the put' "$ended_with" 8

step 'the replica takes over, although the options name only the primary'
kill -CONT "${redis_pid[$second]}"
serves "$gateway"
has_gateway() { (($(redis "$second" client list type normal | wc -l) == 3)); }
wait_until "$deadline" has_gateway || fail 'the gateway does not know the replica'
kill_redis "$first"
expect_ok "$second" cluster failover takeover
has_probe() { at "$gateway" --timeout 1 get probe >/dev/null 2>&1; }
wait_until "$deadline" has_probe || fail "$(at "$gateway" --timeout 1 get probe 2>&1)"
