# shellcheck shell=bash disable=SC2154 # variables of lib.sh and of the tests
# Redis servers and gateways to them, for the tests of --replication redis; to be sourced after
# lib.sh.

declare -A redis_pid=() gateway_pid=()

# Starts a Redis server on this port, in a directory of its own, and waits until it answers.
start_redis() {   # port, options...
  local port=$1
  shift
  mkdir -p "redis.$port"
  start_process "redis.$port.log" redis-server --port "$port" --bind 127.0.0.1 \
    --dir "$PWD/redis.$port" --appendonly yes --save '' --repl-diskless-sync-delay 0 "$@"
  redis_pid[$port]=$pid
  wait_until "$deadline" redis_answers "$port" ||
    fail "Redis does not answer: $(<"redis.$port.log")"
}

redis() {   # port, arguments...
  local port=$1
  shift
  redis-cli -p "$port" "$@" 2>/dev/null
}
redis_answers() { [[ $(redis "$1" ping) =~ PONG|NOAUTH ]]; }
info() { redis "$1" info replication | tr -d '\r' | sed -n "s/^$2://p"; }
is_synced() { [[ $(info "$1" master_link_status) == up ]]; }

kill_redis() {   # port
  kill -KILL "${redis_pid[$1]}"
  wait_for_end "${redis_pid[$1]}"
}

# A primary and a replica that has its state.
start_redis_pair() {   # primary, replica, options...
  local primary=$1 replica=$2
  shift 2
  start_redis "$primary" "$@"
  start_redis "$replica" --replicaof "127.0.0.1 $primary" "$@"
  wait_until "$deadline" is_synced "$replica" || fail 'the Redis replica gets no state'
}

# Starts a gateway. It serves when takes_put says so.
start_gateway() {   # port, servers, options...
  local port=$1 servers=$2
  shift 2
  start_process "gateway.$port.log" "$RKVD" --replication redis --redis "$servers" \
    --listen "127.0.0.1:$port" "$@"
  gateway_pid[$port]=$pid
}

at() {   # port, arguments of rkv...
  local port=$1
  shift
  "$RKV" -s "127.0.0.1:$port" "$@"
}
takes_put() { at "$1" --timeout 2 put probe value >/dev/null 2>&1; }
serves() {   # port...
  local port
  for port; do
    wait_until "$deadline" takes_put "$port" ||
      fail "no put at $port: $(at "$port" --timeout 1 put probe value 2>&1) $(<"gateway.$port.log")"
  done
}

stop_gateway() {   # port
  kill -TERM "${gateway_pid[$1]}"
  wait_for_end "${gateway_pid[$1]}"
}

# These ask the gateway at the port $gateway.
refused() {   # pattern of the error, exit status, arguments of rkv...
  local pattern=$1 status=$2
  shift 2
  expect_status "$status" at "$gateway" --timeout 3 "$@"
  expect_match "stderr of rkv $*" "$error" "$pattern"
}
is_refused() {   # pattern
  ! error=$(at "$gateway" --timeout 3 put key value 2>&1) && [[ $error =~ $1 ]]
}
wait_for_refusal() {   # pattern
  wait_until "$deadline" is_refused "$1" || fail "a put says '$error' and not '$1'"
}
status_says() { output=$(at "$gateway" status 2>&1) || true; [[ $output =~ $1 ]]; }
wait_for_status() {   # pattern
  wait_until "$deadline" status_says "$1" || fail "status says '$output' and not '$1'"
}
