#!/bin/bash
# etcd's snapshot goes into rkv and out again, with all keys, versions, revisions and leases.
# needs: curl etcd etcdctl openssl python3
# timeout: 300
# shellcheck disable=SC2154 # variables of the libraries
. "$(dirname "$0")/../lib/lib.sh"
. "$(dirname "$0")/../lib/coordination.sh"
. "$(dirname "$0")/etcd_lib.sh"

revision_at() {   # address
  json_field "$(gateway=$1 ctl get none -w json)" revision
}

expect_state_at() {   # address, file
  check snapshot state "$1" >state.now
  diff "$2" state.now >state.diff || fail "the state at $1 differs: $(head -c 1000 state.diff)"
}

expect_refused_restore() {   # file, regular expression, options of rkvd...
  expect_status 2 timeout "$deadline" "$RKVD" --data-dir refused --restore "$1" \
    --listen "127.0.0.1:$(free_ports 1)" "${@:3}"
  expect_match 'the refusal' "$error" "$2"
}

step 'a snapshot of etcd'
start_etcd
etcd_pid=$pid
check snapshot fill "$etcd"
check snapshot state "$etcd" >state.etcd
gateway=$etcd expect_status 0 ctl snapshot save in.db
old_revision=$(revision_at "$etcd")
expect_refused_restore etcd/member/snap/db 'a running etcd has it open'
gateway=$etcd ctl get '' --prefix -w json >export.json
expect_status 0 curl --disable -fsS "http://$etcd/v3/maintenance/alarm" \
  -d '{"action":"ACTIVATE","alarm":"CORRUPT","memberID":1}'
kill -TERM "$etcd_pid"
wait_for_end "$etcd_pid"

step 'a dry run needs no server'
keys=$(grep -vc '^lease' state.etcd)
expect_status 0 rkv -s 127.0.0.1:1 load --dry-run in.db
expect_match 'the report' "$output" "^$keys keys, .* 3 leases, at revision $old_revision: all fits"
expect_match 'the losses' "$error" 'users, roles.* are not kept'
expect_status 0 rkv load --dry-run etcd/member/snap/db
expect_match "the report of a member's file" "$output$error" "^$keys keys, .*has no checksum"
expect_match 'its warnings' "$error" 'the alarm CORRUPT'
printf 'a\t1\n%04097d\t2\n' 0 >misfit.tsv
expect_status 2 rkv load --dry-run misfit.tsv
expect_match 'the report' "$error$output" 'has 4097 bytes.*2 keys, .*: 1 error'

step 'wrong files are refused'
head -c 100000 in.db >cut.db
cp in.db changed.db
printf x | dd of=changed.db bs=1 seek=20000 conv=notrunc status=none
gzip <cut.db >cut.db.gz
expect_refused_restore cut.db 'it is cut off'
expect_refused_restore changed.db 'SHA-256'
expect_refused_restore cut.db.gz 'it is cut off'
expect_refused_restore - 'SHA-256' < <(cat changed.db)
expect_refused_restore export.json "restore the file of 'etcdctl snapshot save'"
expect_refused_restore in.db 'needs replication paxos' --replication 2pc

step 'three replicas restore it, and keep it over a restart'
begin_replicas --restore "$PWD/in.db"
start_gateway 1
expect_state_at "$gateway" state.etcd
check snapshot watch "$gateway" "$((old_revision + 1))"
expect_match 'a renewal' "$(ctl lease keep-alive --once 7)" 'keepalived with TTL\(3007\)'
kill_replicas 1 2 3
start_replicas 1 2 3
wait_for_gateway 1
expect_state_at "$gateway" state.etcd
expect_equal_hashes

step 'the gateway makes a snapshot, for etcdctl and over JSON'
expect_ctl OK put k/001 'written in rkv'
expect_ctl 1 del k/002
check snapshot state "$gateway" >state.rkv
expect_status 0 ctl snapshot save out.db
check snapshot save "$gateway" json.db
expect_equal 'the sizes' "$(wc -c <json.db)" "$(wc -c <out.db)"
expect_ctl OK put late 'after the snapshot'
last_revision=$(revision_at "$gateway")
end_replicas

step 'etcd restores it, above all revisions of rkv; it compacts and defragments'
rm -r etcd
expect_status 0 etcdctl snapshot restore out.db --data-dir etcd --name one \
  --initial-cluster one=http://127.0.0.1:2380 --initial-advertise-peer-urls http://127.0.0.1:2380
start_etcd
expect_state_at "$etcd" state.rkv
check snapshot watch "$etcd" "$((last_revision + 1))"
gateway=$etcd expect_ctl OK put late again
gateway=$etcd expect_status 0 ctl compact --physical "$(revision_at "$etcd")"
gateway=$etcd expect_status 0 ctl defrag
gateway=$etcd expect_ctl 1 del late
expect_state_at "$etcd" state.rkv

step 'rkvd restores it too; the gateway goes on'
begin_replicas --restore "$PWD/json.db" --keep-leases
start_gateway 2
expect_state_at "$gateway" state.rkv
check snapshot watch "$gateway" "$((last_revision + 1))"
end_replicas

step 'a load keeps values and leases, and must be told that revisions fall'
begin_replicas
expect_status 2 rkv load in.db
expect_match 'the refusal' "$error" "at revision $old_revision, .*rkv restore.*--new-revisions"
expect_status 2 rkv load - <in.db
expect_match 'the refusal' "$error" 'a snapshot of etcd: .* a regular file'
key_count_is k/ 0 || fail 'a refused load has written'
start_gateway 3 --spool-dir "$PWD"
expect_ctl 1 del probe
expect_status 0 ctl snapshot save empty.db
expect_match 'an empty snapshot' "$(rkv load --dry-run empty.db 2>&1)" '0 keys, 0 bytes, 0 leases'
for _ in 1 2; do expect_status 0 rkv load --new-revisions in.db; done
without_revisions() {
  sed -E "s/\('(create_revision|mod_revision|version)', '[0-9]+'\)//g"
}
check snapshot state "$gateway" | without_revisions | diff - <(without_revisions <state.etcd) ||
  fail 'the loaded keys differ'
end_replicas

step 'read on all keys is enough for a backup, also with the lease of another name'
require_tls
printf '%s\n' 'name operator admin' 'name app read ""' >"$tls_directory/access"
begin_replicas
lease=$(rkv lease grant 4321)
expect_status 0 rkv put --lease "$lease" held value
start_gateway 4 --ca "$tls_directory/ca.pem" --cert "$tls_directory/app.pem" \
  --key "$tls_directory/app.key"
expect_status 0 ctl snapshot save foreign.db
for prefix in '' held; do
  RKV_TLS_CERT=$tls_directory/app.pem RKV_TLS_KEY=$tls_directory/app.key \
    rkv dump ${prefix:+--prefix "$prefix"} | grep 4321000 || fail "no TTL in a dump of '$prefix'"
done
end_replicas
begin_replicas --restore "$PWD/foreign.db"
start_gateway 5 --ca "$RKV_TLS_CA" --cert "$RKV_TLS_CERT" --key "$RKV_TLS_KEY"
expect_match 'the restored lease' "$(check snapshot state "$gateway")" 'lease -?[0-9]+ 4321$'
key_count_is held 1 || fail 'the key of the lease is lost'
