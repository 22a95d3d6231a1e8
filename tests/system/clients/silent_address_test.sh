#!/bin/bash
# A host name has two addresses, and only one of them answers: rkv tries both, over UDP too.
# needs: root unshare mount python3
# timeout: 60
# shellcheck disable=SC2154 # variables of lib.sh
[[ -n ${HOST_NAMES_INSIDE:-} ]] || HOST_NAMES_INSIDE=1 exec unshare --mount bash "$0"
. "$(dirname "$0")/../lib/lib.sh"

printf '%s\n' '127.0.0.1 localhost' '127.0.0.1 two.test' '127.0.0.2 two.test' >hosts
mount --bind hosts /etc/hosts || fail 'mount'
port=$(free_ports 1)

# Takes datagrams, and answers none. It refuses connections.
silent_server='
import signal, socket, sys
taker = socket.socket(socket.AF_INET, socket.SOCK_DGRAM)
taker.bind((sys.argv[1], int(sys.argv[2])))
print("ready", flush=True)
signal.pause()'
is_silent() { grep -q ready silent.log; }
answers() { "$RKV" -s "$serving:$port" put key "$serving" >/dev/null 2>&1; }

for pair in '127.0.0.1 127.0.0.2' '127.0.0.2 127.0.0.1'; do
  read -r serving silent <<<"$pair"
  step "$serving answers, $silent does not"
  start_process rkvd.log "$RKVD" --data-dir "data-$serving" --listen "$serving:$port"
  rkvd=$pid
  start_process silent.log python3 -c "$silent_server" "$silent" "$port"
  wait_until "$deadline" is_silent || fail "the silent server: $(<silent.log)"
  wait_until "$deadline" answers || fail "rkvd does not answer: $(<rkvd.log)"
  for transport in udp tcp; do
    expect_status 0 "$RKV" -t "$transport" -s "two.test:$port" get key
    expect_equal "the value over $transport" "$output" "$serving"
  done
  for process in "$rkvd" "$pid"; do
    kill -KILL "$process"
    wait_for_end "$process"
  done
done
