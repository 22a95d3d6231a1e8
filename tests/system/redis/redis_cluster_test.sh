#!/bin/bash
# Replication redis with a Redis Cluster of three primaries and replicas. What works; a shard is
# added while clients write, and their history stays linearizable; a primary is killed.
#
# KEYS=1000000 SLOTS=4096 TIMEOUT_FACTOR=4 has so many keys, and moves so many slots.
# needs: redis-server redis-cli
# timeout: 180
. "$(dirname "$0")/../lib/lib.sh"
. "$(dirname "$0")/redis_lib.sh"

keys=${KEYS:-3000} slots=${SLOTS:-1000}
mapfile -t ports < <(free_ports 9)
one=${ports[7]} two=${ports[8]}
for port in "${ports[@]:0:7}"; do
  start_redis "$port" --cluster-enabled yes --cluster-node-timeout 1000
done
addresses=("${ports[@]:0:6}")
redis-cli --cluster create "${addresses[@]/#/127.0.0.1:}" --cluster-replicas 1 --cluster-yes \
  >create.log 2>&1 || fail "no cluster: $(<create.log)"
is_whole() { [[ $(redis "$1" cluster info) == *cluster_state:ok* ]]; }
wait_until "$deadline" is_whole "${ports[0]}" || fail 'the Redis Cluster is not whole'
for port in "$one" "$two"; do
  start_process "gateway.$port.log" "$RKVD" --replication redis \
    --redis-cluster "127.0.0.1:${ports[0]},127.0.0.1:${ports[1]}" --listen "127.0.0.1:$port"
done
serves "$one" "$two"

step 'single keys, and transactions of one slot'
expect_status 0 at "$one" put name value
expect_status 0 at "$two" get name
expect_equal 'the value' "$output" value
expect_status 0 at "$two" incr n 5
expect_status 1 at "$one" put name other --if-absent
expect_status 0 at "$one" del name
expect_status 1 at "$two" del name
printf '%s\n' 'put {u7}/name Ann' 'put {u7}/mail ann@example.org' | at "$one" txn >/dev/null ||
  fail 'a transaction of one slot'
expect_status 0 at "$two" get '{u7}/name' '{u7}/mail'
expect_equal 'both' "$output" $'{u7}/name\tAnn\n{u7}/mail\tann@example.org'
printf '%s\n' 'put a 1' 'put b 2' >txn
expect_status 2 at "$one" txn <txn
expect_match 'stderr' "$error" 'of one slot of the Redis Cluster: give them a common part in braces'
expect_status 2 at "$one" get n --consistency sequential
expect_match 'stderr' "$error" 'needs paxos'

step 'listings are gathered'
began=$SECONDS
expect_status 0 "$BUILD/tests" speed "127.0.0.1:$one" fill "$keys"
echo "  $keys keys written in $((SECONDS - began)) s"
count() { at "$two" --timeout 60 get --prefix speed/ --count-only --consistency eventual; }
expect_equal 'the number of keys' "$(count)" "$keys"
at "$two" --timeout 60 get --prefix speed/ --keys-only --consistency eventual | sort >listed
seq 0 $((keys - 1)) | sed 's|^|speed/|' | sort | cmp listed - || fail 'the listing has other keys'
expect_equal 'a part of them' "$(at "$two" get --prefix speed/ --keys-only --limit 70 \
  --consistency eventual | sort -u | wc -l)" 70

# Long lines, so that only a few of them wait in the pipe when it is time to stop.
line() { printf '%-2000s\n' "$1"; }
commands() {   # client; until there is a file "stop"
  local i=0
  until [[ -e stop ]]; do
    case $((SRANDOM % 6)) in
      0 | 1) line "put key-$((SRANDOM % 40)) $1-$((++i))" ;;
      2) line "incr counter-$((SRANDOM % 9))" ;;
      3) line "del key-$((SRANDOM % 40))" ;;
      *) line "get key-$((SRANDOM % 40))" ;;
    esac
  done
}
export -f commands line

step 'a shard is added under load'
clients=()
for id in 1 2 3 4; do
  # shellcheck disable=SC2016 # for the other shell
  start_process "shell.$id.log" bash -c 'exec "$@" < <(commands "$0")' "$id" \
    "$RKV" -s "127.0.0.1:${ports[7 + id % 2]}" --history "history.$id" shell
  clients+=("$pid")
done
redis-cli --cluster add-node "127.0.0.1:${ports[6]}" "127.0.0.1:${ports[0]}" >add.log 2>&1 ||
  fail "no new server: $(<add.log)"
knows_all() { (($(redis "$1" cluster nodes | grep -c connected) == 7)); }
for port in "${ports[@]:0:7}"; do
  wait_until "$deadline" knows_all "$port" || fail "$port does not know the new server"
  wait_until "$deadline" is_whole "$port" || fail "the Redis Cluster is not whole for $port"
done
began=$SECONDS
redis-cli --cluster reshard "127.0.0.1:${ports[0]}" --cluster-from all --cluster-yes \
  --cluster-to "$(redis "${ports[6]}" cluster myid)" --cluster-slots "$slots" >reshard.log 2>&1 ||
  fail "no slots have moved: $(tail -n 3 reshard.log)"
touch stop
echo "  $slots slots moved in $((SECONDS - began)) s"
for pid in "${clients[@]}"; do wait_for_end "$pid"; done
expect_status 0 "$BUILD/tests" check-history history.?
printf '  %s\n' "$output"
expect_equal 'the number of keys' "$(count)" "$keys"
(($(redis "${ports[6]}" dbsize) > 100)) || fail 'the new server has no keys'

# A gateway may learn of moved slots before it is asked for one of their keys. So the load above
# need not meet a redirection, but this step must.
step 'calls for a slot that is half moved wait, and end at its new server'
key='{moves}' from=${ports[1]} to=${ports[6]}   # the slot of this key is of the second primary
slot=$(redis "$from" cluster keyslot "$key")
set_slot() {   # port, state, port of the server that the state names
  expect_equal "setslot $2" \
    "$(redis "$1" cluster setslot "$slot" "$2" "$(redis "$3" cluster myid)")" OK
}
has_redirected() { [[ $(redis "$from" info errorstats) == *errorstat_ASK:* ]]; }
redirections() { json_field "$(at "$one" -w json status | json_objects)" redis_redirections; }
expect_status 0 at "$one" incr "$key"
before=$(redirections)
set_slot "$to" importing "$from"
set_slot "$from" migrating "$to"
mapfile -t moved < <(redis "$from" cluster getkeysinslot "$slot" "$keys")
expect_equal 'migrate' "$(redis "$from" migrate 127.0.0.1 "$to" '' 0 10000 keys "${moved[@]}")" OK
expect_equal 'resetstat' "$(redis "$from" config resetstat)" OK
start_process incr.log "$RKV" -s "127.0.0.1:$one" --timeout "$deadline" incr "$key"
wait_until "$deadline" has_redirected || fail 'no call was redirected'
set_slot "$to" node "$to"
set_slot "$from" node "$to"
wait_for_end "$pid"
# "Partly applied", because the new server has no replica to confirm the write.
((ended_with == 8)) || fail "the incr: $(<incr.log)"
(($(redirections) > before)) || fail 'the gateway has counted no redirection'
expect_status 0 at "$two" get "$key"
expect_equal 'the value' "$output" 2

step 'kill -9 of a primary: its replica takes over'
kill_redis "${ports[0]}"
takes_all() {
  local i
  for i in {1..40}; do
    at "$one" --timeout 3 put "after-$i" failover >/dev/null 2>&1 || (($? == 8)) || return 1
  done
}
wait_until "$deadline" takes_all || fail "a put says: $(at "$one" --timeout 3 put after-1 x 2>&1)"
expect_equal 'the number of keys' "$(count)" "$keys"
