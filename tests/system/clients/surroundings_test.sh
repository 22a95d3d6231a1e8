#!/bin/bash
# Name servers, readers of logs and the link of a client are slow or gone; certificates are renewed.
# needs: root unshare mount ip tc ss python3 openssl redis-server
# timeout: 400
[[ -n ${SURROUNDINGS_INSIDE:-} ]] || SURROUNDINGS_INSIDE=1 exec unshare --net --mount bash "$0" "$@"
. "$(dirname "$0")/../lib/lib.sh"

ip link set lo mtu 1500 up || fail 'there is no loopback'
printf 'nameserver 127.0.0.53\noptions timeout:30\n' >resolv.conf
mount --bind resolv.conf /etc/resolv.conf || fail 'mount'
exec python3 -B "$(dirname "$0")/surroundings.py" "$@"
