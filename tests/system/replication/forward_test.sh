#!/bin/bash
# Replication forward does not hide that its replicas may differ.
# timeout: 90
# also with TLS
# shellcheck disable=SC2154 # variables of lib.sh
. "$(dirname "$0")/../lib/lib.sh"

start_cluster 3 --replication forward --compare-s 1

step 'rkv refuses a linearizable read that the user has asked for'
expect_status 0 rkv_at 1 get connected
RKV_CONSISTENCY=linearizable expect_status 0 rkv_at 1 get connected
expect_status 2 rkv_at 1 get --consistency linearizable connected
expect_match 'stderr' "$error" 'forward has no linearizable reads'
expect_status 2 rkv_at 1 shell <<<'get --consistency linearizable connected'
expect_equal 'stdout' "$output" ''

compared() { json_field "$(statuses | head -n 1)" states_compared; }
has_compared() { (($(compared) >= $1)); }
reports_difference() { [[ $(rkv_at 2 status 2>&1) == *'different keys or values'* ]]; }
reports_nothing() { ! reports_difference; }

step 'equal replicas report nothing, also between writes'
enough=$(($(compared) + 3))
for number in {1..20}; do expect_status 0 rkv_at $((number % 3 + 1)) put "key/$number" value; done
wait_until "$deadline" has_compared "$enough" || fail "they do not compare: $(statuses)"
expect_status 1 grep 'different keys' replicas/1/log

step 'a write that one replica has missed is reported, until the key is written again'
miss_a_write() {
  pause_replica 3
  rkv_at 1 put missed first >/dev/null 2>&1
  local status=$?
  kill_replicas 3
  paused=''
  start_replicas 3
  wait_until "$deadline" all_connected && ((status == 8))
}
wait_until "$deadline" miss_a_write || fail 'no write is partly applied'
wait_until "$deadline" reports_difference || fail "no report: $(rkv_at 2 status 2>&1)"
expect_status 0 rkv_at 2 put missed second
wait_until "$deadline" reports_nothing || fail "the report stays: $(rkv_at 2 status 2>&1)"
