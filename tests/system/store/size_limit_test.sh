#!/bin/bash
# rkv limit: all replicas refuse the same writes, a delete frees room at once, and the limit
# outlives a change of leader, a compaction, a restart and a recovery.
# needs: etcd
# also made small
# shellcheck disable=SC2154 # variables of the libraries
. "$(dirname "$0")/../lib/lib.sh"
. "$(dirname "$0")/../lib/coordination.sh"
. "$(dirname "$0")/../etcd/etcd_lib.sh"

head -c 10000 /dev/zero >value

expect_limit() {   # regular expression
  expect_status 0 rkv limit
  expect_match 'the size' "$output" "$1"
}

expect_full() {
  expect_status 6 rkv put one/more @value
  expect_match 'the refusal' "$error" "the store has .* of 100.0 KiB.*delete keys.*'rkv limit'"
}

status_says() {   # regular expression
  rkv status 2>/dev/null | grep -qE "$1"
}

# The sizes below are exact, so there is no ballast. In its place, the cache holds next to nothing.
! made_small || export RKVD_THRESHOLD_DIVISOR=100000
MADE_SMALL=0 begin_replicas --replication paxos
expect_limit '^[0-9]+ bytes, no limit$'
eventually all_connected
expect_status 0 rkv del --from a

step 'what people type'
for word in 50 0 lots 5X 1.5.G 1e3K 9999999T; do
  expect_status 2 rkv limit "$word"
  expect_match 'the refusal' "$error" "such as 500M or 50G; 'none'"
done
for word in 1.5g '1.5 GiB' 1536MB; do
  expect_status 0 rkv limit "$word"
  expect_equal 'the answer' "$output" '0 bytes of 1.5 GiB (0 %)'
done

step 'status warns from 80 % on'
expect_status 0 rkv limit 100K
for i in 0 1 2 3 4 5 6 7; do expect_status 0 rkv put "key/$i" @value; done
expect_status 0 rkv -w json limit
expect_equal 'the size' "$(json_field "${output//[[:space:]]/}" size_bytes)" $((8 * (10005 + 64)))
eventually status_says '^the data has 78.6 KiB of 100.0 KiB \(78 %\)$'
for i in 8 9; do expect_status 0 rkv put "key/$i" @value; done
eventually status_says '^warning: the data has 98.3 KiB of 100.0 KiB \(98 %\)'

step 'at the limit new keys are refused, and longer values have a twentieth more'
expect_full
expect_status 0 rkv append key/0 "$(printf '%05000d' 0)"
expect_status 6 rkv append key/0 "$(printf '%05000d' 0)"
expect_status 6 rkv lease grant 10
expect_status 0 rkv put key/1 @value
expect_limit 'new keys are refused$'

step 'the gateway answers as etcd does'
start_gateway 1
expect_status 1 ctl put one/more v
expect_match 'the refusal' "$error" 'etcdserver: mvcc: database space exceeded'
grep -q 'the store has .* of 100.0 KiB' gateway-1.log || fail 'the log does not name the limit'
expect_status 1 ctl lease grant 10
expect_match 'the refusal' "$error" 'database space exceeded'
expect_status 0 ctl compact 1
expect_full
stop_gateway 1

step 'after the loss of the leader, a delete makes room for the next put'
leader=$(json_field "$(statuses | head -n 1)" leader)
kill_replicas "$leader"
expect_full
expect_status 0 rkv del key/0
expect_status 0 rkv put key/0 @value
start_replicas "$leader"
expect_equal_hashes

step 'the limit outlives a restart of all, and a recovery from one replica'
stop_cluster
start_replicas 1 2 3
expect_full
expect_equal_hashes
stop_cluster
expect_status 0 "$RKVD" --data-dir replicas/1/data --recover-alone --yes
start_process replicas/1/log "$RKVD" --data-dir replicas/1/data --listen "${address_of_replica[1]}"
pid_of_replica=([1]=$pid)
eventually is_serving 1
expect_full

step 'load --replace frees room before it takes any'
expect_status 0 rkv backup full.dump
expect_status 0 rkv del --from key/0 --to key/5
expect_status 0 rkv put key/5 short
expect_status 0 rkv put last @value
for _ in 1 2 3 4 5; do expect_status 0 rkv append key/9 @value; done
expect_full
expect_status 0 rkv load --replace full.dump
expect_match 'the totals' "$output" '^put 7 keys, removed 1, left 3 as they were'
keys_and_hash() { tail -n 1 | cut -d , -f 1,2; }
expect_equal 'the keys' "$(rkv backup | keys_and_hash)" "$(keys_and_hash <full.dump)"
expect_status 0 rkv limit none
expect_status 0 rkv put one/more @value

step 'the other replications show the size, and have no limit'
start_cluster 3 --replication 2pc
RKV_SERVERS=$servers
expect_limit '^[0-9]+ bytes, no limit$'
expect_status 2 rkv limit 1G
expect_match 'the refusal' "$error" paxos
