#!/bin/bash
# Replicas and client share a network of 50 Mbit/s while values of 1 MB are loaded. That takes time,
# but the leader must stay leader, and no replica may lose a connection.
# needs: root unshare ip tc
# alone
[[ -n ${SLOW_NETWORK_INSIDE:-} ]] ||
  SLOW_NETWORK_INSIDE=1 exec unshare --net --pid --fork --kill-child --mount-proc bash "$0"
. "$(dirname "$0")/../lib/lib.sh"

ip link set lo mtu 1500 up || fail 'there is no loopback'
tc qdisc add dev lo root tbf rate 50mbit burst 32k latency 50ms || fail 'the network is not slow'

elections() {
  "$RKV" -f replicas.conf -w json status | grep -oE '"elections": *[0-9]+' | grep -oE '[0-9]+$' |
    sort -n | tail -n 1
}

start_cluster 3
elections=$(elections)
[[ -n $elections ]] || fail 'status does not count elections'

step 'a load of 20 values of 1 MB'
mkdir values
for ((i = 0; i < 20; ++i)); do
  head -c 1000000 /dev/urandom >"values/$i"
done
expect_status 0 "$RKV" -f replicas.conf load values
expect_match 'the result' "$output$error" 'loaded 20 keys, 0 errors'
expect_equal 'the number of elections' "$(elections)" "$elections"
if grep -E 'is down: .*no answer within' replicas/*/log; then
  fail 'a replica was taken for dead'
fi
