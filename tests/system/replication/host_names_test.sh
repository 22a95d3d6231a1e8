#!/bin/bash
# Host names of the replicas file that can be resolved only after the start: the replicas find one
# another soon afterwards. A name server that does not answer for one name holds up no other.
# needs: root unshare mount python3
# timeout: 120
# shellcheck disable=SC2154 # variables of lib.sh
[[ -n ${HOST_NAMES_INSIDE:-} ]] || HOST_NAMES_INSIDE=1 exec unshare --mount bash "$0"
. "$(dirname "$0")/../lib/lib.sh"

soon=$((15 * ${TIMEOUT_FACTOR:-1}))   # names are looked up every 30 s without a reason

echo '127.0.0.1 localhost' >hosts
mount --bind hosts /etc/hosts || fail 'mount'

echo 'nameserver 127.0.0.1' >resolv.conf
mount --bind resolv.conf /etc/resolv.conf || fail 'mount'

step 'the names are not known at the start'
make_replicas 3
sed -i -E 's/^([123]) [^ ]+/\1 host-\1.test/' replicas.conf
for id in 1 2 3; do
  read -r client_port peer_port < <(awk -v id="$id" '$1 == id { print $3, $4 }' replicas.conf)
  rkvd_options=(--listen "127.0.0.1:$client_port" --peer-listen "127.0.0.1:$peer_port")
  launch "$id"
done
names_the_host() {
  grep -q 'replica 2 is down: .*host-2.test' replicas/1/log
}
wait_until "$deadline" names_the_host || fail 'replica 1 does not say which host it cannot find'

step 'the name server does not answer: who has a name that is known is found'
start_process silent.log python3 -c "import signal, socket
server = socket.socket(socket.AF_INET, socket.SOCK_DGRAM)
server.bind(('127.0.0.1', 53))
print('silent', flush=True)
signal.pause()"
name_server=$pid
wait_until "$deadline" grep -q silent silent.log || fail "no name server: $(<silent.log)"
printf '127.0.0.1 host-%s.test\n' 1 3 >>hosts
wait_until "$soon" grep -q 'replica 3 is up' replicas/1/log ||
  fail "replica 1 does not find replica 3: $(<replicas/1/log)"
! grep -q 'replica 2 is up' replicas/1/log || fail 'replica 2 was found without a name'

step 'they are known now'
kill "$name_server"
wait_for_end "$name_server"
echo '127.0.0.1 host-2.test' >>hosts
deadline=$soon wait_for_cluster
