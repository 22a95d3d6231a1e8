#!/bin/bash
# 0.0.0.0 and [::] keep their family, and the logs of rkvd and rkv-etcd say so.
# needs: root unshare ip curl
# shellcheck disable=SC2154 # variables of the libraries
[[ -n ${IN_OWN_NETWORK:-} ]] || IN_OWN_NETWORK=1 exec unshare --net bash "$0"
ip link set lo up
. "$(dirname "$0")/../lib/lib.sh"
. "$(dirname "$0")/../lib/coordination.sh"

answers() {   # address
  curl --disable -fs --noproxy '*' --max-time "$deadline" -X OPTIONS "http://$1/readyz"
}

start_process rkvd.log "$RKVD" --data-dir data --rpcbind off --listen 0.0.0.0:7411 --http '*:8411'
start_process gateway.log "$BUILD/rkv-etcd" --listen 0.0.0.0:2379 --http '*:8412'
for port in 2379 8411 8412; do eventually answers "127.0.0.1:$port"; done
for log in rkvd.log gateway.log; do
  expect_one_line "the hint in $log" "$(grep IPv "$log")"
  grep -q -e '--listen 0.0.0.0:.* is IPv4 only; the host \* ' "$log" || fail "$(<"$log")"
done

[[ -n $(ip -6 address show lo) ]] || { echo 'SKIPPED: [::]: needs IPv6'; exit; }
start_process six.log "$BUILD/rkv-etcd" --listen '[::]:2479'
for port in 2479 8411 8412; do eventually answers "[::1]:$port"; done
grep -q 'IPv6 only' six.log || fail "$(<six.log)"
expect_status 7 answers 127.0.0.1:2479
expect_status 7 answers '[::1]:2379'
