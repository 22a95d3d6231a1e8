#!/bin/bash
# Replication redis: the Redis primary is killed under load, and its replica promoted. The rest of
# the history is in order, and every client that had seen a lost write was told. Once with copies,
# and once with a replica that had been cut off.
# needs: redis-server redis-cli
# timeout: 180
. "$(dirname "$0")/../lib/lib.sh"
. "$(dirname "$0")/redis_lib.sh"

commands() {   # client, how many
  local i
  for ((i = 0; i < $2; ++i)); do
    case $((SRANDOM % 8)) in
      0 | 1 | 2) echo "put key-$((SRANDOM % 6)) $1-$i" ;;
      3) echo "del key-$((SRANDOM % 6))" ;;
      4) echo "get key-$((SRANDOM % 6))" ;;
      *) echo "get key-$((SRANDOM % 6)) --consistency sequential" ;;
    esac
  done
}

lines() { cat "$1".? 2>/dev/null | wc -l; }
has_lines() { (($(lines "$1") >= $2)); }

# Starts clients that make 3000 calls each; their pids are in $clients.
start_clients() {   # history
  local id
  clients=()
  for id in 1 2 3 4; do
    commands "$id" 3000 >"commands.$id"
    start_process "$1.$id.log" bash -c 'exec "$@" <"$0"' "commands.$id" \
      "$RKV" -s "127.0.0.1:${gateways[id % 2]}" --timeout 20 --history "$1.$id" shell
    clients+=("$pid")
  done
}

check_losses() {   # history, port of the present primary
  for pid in "${clients[@]}"; do wait_for_end "$pid"; done
  expect_status 0 python3 "$(dirname "$0")/redis_losses.py" "$(redis "$2" get rkv:lost)" "$1" "$1".?
  losses=$output
  printf '  %s\n' "$losses"
  expect_status 0 "$BUILD/tests" check-history "$1"
  printf '  %s\n' "$output"
}

has_epoch() { [[ -n $(redis "$1" get rkv:epoch) ]]; }

start_world() {   # options of the gateways...
  mapfile -t ports < <(free_ports 4)
  primary=${ports[0]} replica=${ports[1]} gateways=("${ports[2]}" "${ports[3]}")
  start_redis_pair "$primary" "$replica"
  for port in "${gateways[@]}"; do
    start_gateway "$port" "127.0.0.1:$primary,127.0.0.1:$replica" "$@"
  done
  serves "${gateways[@]}"
  wait_until "$deadline" has_epoch "$replica" || fail 'the replica gets no writes'
  at "${gateways[0]}" del probe >/dev/null
}

step 'every write waits for a copy: kill -9 of the primary, promotion of the replica'
start_world
start_clients copied
wait_until "$deadline" has_lines copied 3000 || fail 'the clients do not get on'
kill_redis "$primary"
redis "$replica" replicaof no one >/dev/null
check_losses copied "$replica"
expect_match 'the losses' "$losses" '^0 acknowledged'

step 'no write waits, and the replica was cut off before the primary was killed'
start_world --redis-copies 0
start_clients cut
wait_until "$deadline" has_lines cut 2000 || fail 'the clients do not get on'
redis "$replica" replicaof no one >/dev/null
wait_until "$deadline" has_lines cut 4000 || fail 'the clients do not get on'
kill_redis "$primary"
check_losses cut "$replica"
expect_match 'the losses' "$losses" '^[1-9][0-9]* acknowledged writes are lost, and 4 clients'
expect_match 'the log' "$(<"gateway.${gateways[0]}.log")" \
  "the Redis primary is 127.0.0.1:$replica.*Redis has lost writes: the primary 127.0.0.1:$replica"

step 'after a loss, a client is told once, whatever it calls next'
told=0
for call in 'incr n' 'get n m' 'get --prefix n' 'put n 2'; do
  # The last client has written at a former primary whose revisions are ahead of the store's.
  [[ $call == put* ]] && ahead=1000000 || ahead=0
  redis "$replica" incrby rkv:position "$ahead" >/dev/null
  mkfifo "calls.$((++told))"
  start_process "told.$told.log" bash -c 'exec "$@" <"$0"' "calls.$told" \
    "$RKV" -s "127.0.0.1:${gateways[0]}" shell
  exec {calls}>"calls.$told"
  echo "put mark-$told x" >&"$calls"
  wait_until "$deadline" grep -qs 'ok version' "told.$told.log" || fail 'the client does not write'
  # Redis forgets that write, as in a failover.
  redis "$replica" decrby rkv:position $((ahead + 1)) >/dev/null
  ((ahead > 0)) || redis "$replica" set rkv:epoch '1 other' >/dev/null
  expect_status 0 at "${gateways[1]}" put n 1
  printf '%s\n' "$call" "$call" "$call" >&"$calls"
  exec {calls}>&-
  wait_for_end "$pid"
  expect_equal "notices of '$call'" "$(grep -c 'has lost writes' "told.$told.log")" 1
done

step 'the former primary comes back: it is not used, and status says what to do'
start_redis "$primary"
says_what_to_do() {
  at "${gateways[0]}" status 2>&1 |
    grep -q "127.0.0.1:$primary is a primary too, with older data: make it a replica"
}
wait_until "$deadline" says_what_to_do || fail "status: $(at "${gateways[0]}" status 2>&1)"
expect_status 0 at "${gateways[0]}" put after failover
expect_equal 'what the former primary has' "$(redis "$primary" get rkv/after)" ''
redis "$primary" replicaof 127.0.0.1 "$replica" >/dev/null
has_copy() { [[ $(redis "$primary" get rkv/after) == *failover ]]; }
wait_until "$deadline" has_copy || fail 'the former primary gets no state'
is_well() { at "${gateways[0]}" status 2>&1 | grep -q 'reads and writes work'; }
wait_until "$deadline" is_well || fail "status: $(at "${gateways[0]}" status 2>&1)"
