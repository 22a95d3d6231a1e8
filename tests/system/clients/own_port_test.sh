#!/bin/bash
# The server is down, and the kernel gives the client the server's port. The client must not take
# its own socket for the server.
# needs: root unshare ip
# timeout: 60
# shellcheck disable=SC2154 # variables of lib.sh
[[ -n ${HAS_OWN_NETWORK:-} ]] || HAS_OWN_NETWORK=1 exec unshare --net bash "$0"
. "$(dirname "$0")/../lib/lib.sh"

port=40000
ip link set lo up || fail 'no loopback'
echo "$port $port" >/proc/sys/net/ipv4/ip_local_port_range || fail 'the range of ports stays'

for transport in udp tcp; do
  step "a write over $transport is known to have had no effect"
  expect_status 3 "$RKV" -t $transport -s 127.0.0.1:$port --timeout 1 put key value
  expect_match 'stderr' "$error" 'connection refused'
done
