#!/bin/bash
# etcdctl works on rkv-etcd, over gRPC.
# needs: etcdctl
# quick
# shellcheck disable=SC2154 # variables of the libraries
. "$(dirname "$0")/../lib/lib.sh"
. "$(dirname "$0")/../lib/coordination.sh"
. "$(dirname "$0")/etcd_lib.sh"

# Prints the id of a new lease.
grant() {   # seconds
  ctl lease grant "$1" | awk '{ print $2 }'
}

is_missing() {   # key
  local found
  found=$(ctl get "$1") && [[ -z $found ]]
}

begin_replicas --replication paxos
start_gateway 1

step 'a lease that is kept alive, and one that is not'
kept=$(grant "$((deadline / 3))")
start_ctl renewals lease keep-alive "$kept"
keeper=$pid
expect_ctl OK put --lease "$kept" kept 1
expect_ctl OK put --lease "$(grant "$((deadline / 3 + 1))")" expires 1

step 'put, get and del, on the keys that rkv has'
expect_ctl OK put fruit/a apple
expect_status 0 rkv put fruit/b banana
expect_equal 'the value for rkv' "$(rkv get fruit/a)" apple
expect_ctl $'fruit/a\napple\nfruit/b\nbanana' get --prefix fruit/
expect_ctl $'fruit/b\nbanana' get --prefix fruit/ --order DESCEND --limit 1 --consistency s
old=$(json_field "$(ctl get fruit/a -w json)" mod_revision)
expect_ctl $'OK\nfruit/a\napple' put --prev-kv fruit/a apricot
expect_ctl apple get fruit/a --rev "$old" --print-value-only
expect_ctl 1 del fruit/b
expect_ctl 0 del fruit/b

step txn
swap=$'value("fruit/a") = "apricot"\n\nput fruit/a avocado\n\nget fruit/a\n\n'
expect_ctl $'SUCCESS\n\nOK' txn <<<"$swap"
expect_ctl $'FAILURE\n\nfruit/a\navocado' txn <<<"$swap"

step watch
start_ctl seen watch --prefix fruit/ --rev "$old"
eventually has_lines seen 15
expect_ctl OK put fruit/c cherry
eventually has_content seen "$(printf '%s\n' PUT fruit/a apple PUT fruit/b banana \
  PUT fruit/a apricot DELETE fruit/b '' PUT fruit/a avocado PUT fruit/c cherry)"
end_processes "$pid"

step compaction
new=$(json_field "$(ctl get fruit/c -w json)" mod_revision)
expect_ctl "compacted revision $new" compaction "$new"
expect_status 1 ctl get fruit/a --rev "$old"
expect_match 'the error' "$error" 'Error: etcdserver: mvcc: required revision has been compacted'
expect_status 5 ctl watch fruit/a --rev "$old"
expect_match 'the error' "$error" 'required revision has been compacted'

step lease
lease=$(grant 600)
expect_ctl OK put --lease "$lease" leased 1
expect_match 'the time to live' "$(ctl lease timetolive --keys "$lease")" \
  'granted with TTL\(600s\), remaining\([0-9]{3}s\), attached keys\(\[leased\]\)'
expect_match 'the leases' "$(ctl lease list)" "$lease"
expect_ctl "lease $lease keepalived with TTL(600)" lease keep-alive --once "$lease"
expect_ctl "lease $lease revoked" lease revoke "$lease"
expect_ctl '' get leased
expect_ctl "lease $lease already expired" lease timetolive "$lease"
expect_status 1 ctl put --lease "$lease" leased 1
expect_match 'the error' "$error" 'Error: etcdserver: requested lease not found'

step 'lock: the second holder waits for the first'
start_ctl first lock turn
holder=$pid
eventually has_lines first 1
start_ctl second lock turn echo mine
eventually key_count_is turn/ 2
expect_equal 'the output of the second' "$(<second)" ''
kill -TERM "$holder"
wait_for_end "$pid"
expect_equal 'the second' "$ended_with $(<second)" '0 mine'

step 'elect: the second candidate follows the first'
start_ctl anna elect chair anna
holder=$pid
eventually grep -qx anna anna
start_ctl ben elect chair ben
start_ctl observed elect --listen chair
eventually grep -qx anna observed
eventually key_count_is chair/ 2
expect_equal 'the output of the second' "$(<ben)" ''
kill -TERM "$holder"
eventually grep -qx ben ben
eventually grep -qx ben observed

step 'members, health and status'
expect_status 0 ctl member list
expect_match 'the members' "$output" "started, .*http://$gateway"
expect_status 0 ctl endpoint health
expect_match 'the health' "$output$error" "$gateway is healthy"
expect_status 0 ctl endpoint status
expect_match 'the status' "$output" "^$gateway, [0-9a-f]+, 3\.6\.[0-9]+, "
expect_ctl '' user list
expect_ctl '' role list
expect_status 1 ctl role add reader
expect_match 'the error' "$error" Unimplemented

step 'the lease that is kept alive outlives the longer one'
eventually is_missing expires
expect_ctl $'kept\n1' get kept
end_processes "$keeper"
stop_gateway 1
