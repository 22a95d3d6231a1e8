#!/bin/bash
# The higher limits and release 0.2.0: a mixed cluster refuses them and keeps its way back. Later,
# the old rkv gets refusals that it understands, and the old rkvd does not open the directory.
# timeout: 300
# shellcheck disable=SC2154 # variables of the libraries
. "$(dirname "$0")/../lib/lib.sh"
# The released rkvd replaces a leader after one long turn, which a slow machine makes likely.
((${TIMEOUT_FACTOR:-1} == 1)) || export RKVD_ELECTION_MS=1000
. "$(dirname "$0")/../lib/coordination.sh"

needs_release 0.2.0 'a cluster of 0.2.0' || skip_test
new_rkvd=$RKVD old_rkvd=$released_build/rkvd
long_key=long/$(head -c 2000 /dev/zero | tr '\0' k)
plain_key=$(head -c 1024 /dev/zero | tr '\0' p)
head -c $((2 << 20)) /dev/urandom >long

old_rkv() {
  "$released_build/rkv" -s "$servers" "$@"
}

restart_as() {   # id, program
  kill_replicas "$1"
  RKVD=$2 start_replicas "$1"
  eventually all_connected
}

expect_refusal() {   # status, regular expression, arguments of the old rkv...
  expect_status "$1" old_rkv "${@:3}"
  expect_match "the refusal of ${*:3:2}" "$error" "$2"
}

RKVD=$old_rkvd start_cluster 3 --replication paxos
export RKV_SERVERS=$servers

step 'the new rkv at old replicas'
expect_status 0 rkv -w json put "$plain_key" v
expect_status 0 rkv get --at "$(json_field "${output//[[:space:]]/}" position)" "$plain_key"
expect_status 6 rkv put value @long
expect_match 'the refusal' "$error" 'the limit is 1048576 .*runs a version before 0.3.0'
expect_status 2 rkv limit

step 'a mixed cluster refuses the higher limits, and a replica can go back'
restart_as 1 "$new_rkvd"
restart_as 2 "$new_rkvd"
expect_status 6 rkv_at 1 put value @long
expect_match 'the refusal' "$error" 'the limit is 1048576 for now.*replica 3.* runs an older'
expect_status 2 rkv_at 1 limit 1G
expect_status 0 rkv_at 1 lease grant 100
restart_as 3 "$new_rkvd"
expect_status 0 rkv_at 3 incr counter
restart_as 3 "$old_rkvd"
expect_equal_hashes
restart_as 3 "$new_rkvd"

step 'the old rkv never gets a long value or key, and no listing with a hole'
expect_status 0 rkv -w json put value/1 short
first=$(json_field "${output//[[:space:]]/}" position)
expect_status 0 rkv put value/2 @long
expect_status 0 rkv put "$long_key" v
expect_refusal 6 'the value of value/2 has 2097152 bytes' get value/2
expect_refusal 6 'the value of value/2 has' get value/1 value/2
expect_refusal 6 'the value of value/2 has' get --prefix value/
expect_refusal 6 'the value of value/2 has' del --prev value/2
expect_refusal 6 'the key long/k.* has 2005 bytes' ls
expect_refusal 6 'has 2005 bytes' dump old.dump
expect_refusal 2 'the value of value/2 has' watch --prefix value/ --from-revision "$first"
expect_match 'the events before the long one' "$output" 'value/1.short$'
expect_status 0 old_rkv ls value/
expect_status 0 rkv dump new.dump
expect_refusal 2 'version 3 of the format' load new.dump
expect_status 0 old_rkv del --prefix long/
expect_status 0 old_rkv put value/2 short
expect_status 0 old_rkv dump old.dump

step 'the old rkvd refuses the directory'
kill_replicas 3
"$old_rkvd" --id 3 --replicas replicas.conf --data-dir replicas/3/data >refusal 2>&1 &&
  fail 'it has run'
expect_match 'the refusal' "$(<refusal)" 'upgrade rkvd'
