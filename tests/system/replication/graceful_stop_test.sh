#!/bin/bash
# timeout: 240
# SIGTERM in the middle of a load: every call is answered or refused, no outcome stays unknown, and
# acknowledged writes are present after the next start.
# on disk
. "$(dirname "$0")/../lib/lib.sh"

mapfile -t ports < <(free_ports 2)
address=127.0.0.1:${ports[0]}

# Under paxos, a replica that has answered a read has applied every write that was acknowledged
# before.
answers() {
  "$RKV" -s "$address" --timeout 1 get absent >/dev/null 2>&1 || (($? == 1))
}

keys() {
  [[ $("$RKV" -s "$address" -w json status) =~ \"keys\":\ ([0-9]+) ]] && echo "${BASH_REMATCH[1]}"
}

start() {
  "$RKVD" --data-dir "data-$protocol" --replication "$protocol" --listen "$address" \
    --stop-timeout-ms 30000 2>>log &
  pid=$!
  wait_until "$deadline" answers || fail "no answer: $(tail -n 1 log)"
}

seq 0 299999 | awk '{ print "key-" $1 "\tvalue " $1 }' >lines

has_keys() {
  (($(keys) > $1))
}

stop_under_load() {   # round, [the address that the load uses]
  local round=$1 loader status acknowledged found
  start
  # The timeout must outlast a slow sync: a write that times out has an unknown outcome.
  "$RKV" -s "${2:-$address}" --timeout 4 load lines >loaded 2>errors &
  loader=$!
  wait_until "$deadline" has_keys $((before + 2000)) || fail 'the load does not get going'
  kill -TERM "$pid"
  wait "$pid"
  status=$?
  ((status == 0)) || fail "round $round: exit status $status after SIGTERM: $(tail -n 3 log)"
  wait "$loader"
  status=$?
  if ((status == 0)); then
    echo "round $round: the load ended before the stop"
    return
  fi
  ((status == 3)) || fail "round $round: the load ended with $status: $(head -n 3 errors)"
  [[ $(<loaded) =~ ^loaded\ ([0-9]+)\ keys ]] || fail "what is this: $(<loaded)"
  acknowledged=${BASH_REMATCH[1]}
  ((acknowledged > before)) && before=$acknowledged
  start
  found=$(keys)
  ((found == before)) || fail "round $round: $found keys, but $before were acknowledged"
  kill -TERM "$pid"
  wait "$pid" || fail "exit status $? after SIGTERM while idle"
}

for protocol in paxos forward; do
  step "replication $protocol"
  before=0
  for round in 1 2 3; do
    stop_under_load $round
  done
done

step 'calls that are on their way when the replica hangs up'
start_process relay.log python3 -B "$(dirname "$0")/late_calls_relay.py" "${ports[1]}" "${ports[0]}"
wait_until "$deadline" grep -qs listening relay.log || fail "$(<relay.log)"
stop_under_load 4 "127.0.0.1:${ports[1]}"

# Calls the procedure NULL again and again, over one connection.
chatter='
import socket, struct, sys
with socket.create_connection(("127.0.0.1", int(sys.argv[1]))) as server:
    while True:
        server.sendall(struct.pack(">11I", 0x80000028, 1, 0, 2, 536898422, 1, 0, 0, 0, 0, 0))
        if not server.recv(4096):
            break
        print("answered", flush=True)'

step 'a client that never falls silent'
start
rkvd=$pid
start_process chatter.log python3 -c "$chatter" "${ports[0]}"
wait_until "$deadline" grep -qs answered chatter.log || fail "$(<chatter.log)"
kill -TERM "$rkvd"
wait "$rkvd" || fail "exit status $? after SIGTERM"
expect_match 'the end of the log' "$(tail -n 1 log)" 'stopped: every call was answered'
echo ok
