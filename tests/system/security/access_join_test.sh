#!/bin/bash
# Who may join a cluster. Runs in a network of its own, with addresses that are not loopback.
# needs: root unshare ip python3 openssl
# timeout: 180
if [[ -z ${IN_OWN_NETWORK:-} ]]; then
  IN_OWN_NETWORK=1 exec unshare --net bash "$0" "$@"
fi
. "$(dirname "$0")/../lib/lib.sh"

ip link set lo up
for host in 1 2 3; do ip address add "192.0.2.$host/32" dev lo; done
# A program that does not choose its address calls the first replica from the host of the new one.
ip route replace local 192.0.2.1 dev lo table local src 192.0.2.2
exec python3 -B "$(dirname "$0")/access_join.py" "$@"
