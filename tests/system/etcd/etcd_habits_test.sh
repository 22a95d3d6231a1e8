#!/bin/bash
# What the users of etcd expect of rkv-etcd: its version, options, checks of proxies, MoveLeader,
# and a snapshot of the last replica.
# needs: etcdctl python3
# shellcheck disable=SC2154 # variables of the libraries
. "$(dirname "$0")/../lib/lib.sh"
. "$(dirname "$0")/../lib/coordination.sh"
. "$(dirname "$0")/../lib/chaos/lib.sh"
. "$(dirname "$0")/etcd_lib.sh"

start_own_gateway() {   # id of its replica, options...
  servers=${address_of_replica[$1]} start_gateway "$@"
}

# A gateway leaves its replica for a moment if that could not serve a call.
are_at_own_replicas() {
  [[ $(ctl endpoint status | awk '{ printf "%s", $2 }') == 1,2,3, ]]
}

step 'a refusal shows an example'
for wrong in 'claimed-version 3.6 3.5.24' 'claimed-version 4.0.0 3.5.24' 'memory-mb 2X 2Gi' \
  'max-request-bytes 4194305 4Mi' 'max-request-bytes 1023 1Ki' 'tls-min-version 1.1 TLS1.2' \
  'watch-progress-notify-interval 99ms 100ms'; do
  read -r option value example <<<"$wrong"
  expect_status 2 "$RKV_ETCD" --check "--$option" "$value"
  expect_match 'the refusal' "$error" "--$option: $value .*$example"
done
expect_status 2 "$RKVD" --check --data-dir none --history-hours 1month
expect_match 'the refusal' "$error" '--history-hours 1month: .*7d'
expect_status 2 "$RKVD" --check --data-dir none --history-mb 5K
expect_status 2 rkv put --ttl 1h30 a b
expect_match 'the refusal' "$error" 1h30m

step 'sizes of Kubernetes, and times of Go'
begin_replicas --replication paxos --memory-mb 1Gi --history-hours 7d --election-ms 1s \
  --request-timeout-ms 2s
expect_status 0 rkv limit 8Gi
expect_status 0 rkv lock --wait 1m0s --ttl 1h30m job true

start_own_gateway 1
check habits version "$gateway" 3.6.14
check habits checks "$gateway"
check habits leases "$gateway"
check habits fragments "$gateway" $((1536 << 10))
start_own_gateway 2 --claimed-version 3.5.24 --max-request-bytes 10Ki \
  --watch-progress-notify-interval 100ms
check habits version "$gateway" 3.5.24
check habits requests "$gateway"
check habits fragments "$gateway" 10240
check habits progress "$gateway" 0.1
start_own_gateway 3 --watch-progress-notify-interval 7s
check habits progress "$gateway" 7

step 'etcdctl move-leader'
gateway=$(IFS=,; echo "${address_of_gateway[*]}")
for target in 1 2 3 3 1; do
  eventually are_at_own_replicas
  expect_status 0 ctl move-leader "$target"
  wait_for_leader
  expect_equal 'the leader' "$leader" "$target"
done
eventually are_at_own_replicas
for target in 0 9 100000002; do
  expect_match "a move to $target" "$(ctl move-leader "$target" 2>&1)" 'bad leader transferee'
done
check habits not_leader "${address_of_gateway[2]}"
kill_replicas 3
is_refused() { [[ $(ctl move-leader 3 2>&1) == *'bad leader transferee' ]]; }
gateway=${address_of_gateway[1]} eventually is_refused

step 'a snapshot without a majority, also after a restart of the last host'
gateway=${address_of_gateway[2]}
expect_status 0 rkv put --ttl 1h last word
expect_ctl $'last\nword' get last
! grep 'may be old' gateway-*.log || fail 'a snapshot of a healthy cluster may be old'
kill_replicas 1
expect_status 0 ctl snapshot save first.db
grep -q "may be old.* ${address_of_replica[2]} at revision" gateway-2.log || fail 'no warning'
check habits no_majority "$gateway"
for id in 1 2 3; do stop_gateway "$id"; done
kill -TERM "${pid_of_replica[2]}"
wait_for_end "${pid_of_replica[2]}"
launch 2
launch_gateway 2 -s "$servers"
eventually is_unhealthy "$gateway"
expect_status 0 ctl snapshot save second.db
for file in first.db second.db; do
  expect_status 0 rkv load --dry-run "$file"
  expect_match "$file" "$output" '^3 keys, .* 4 leases'
done
stop_gateway 2
