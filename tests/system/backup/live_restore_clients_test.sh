#!/bin/bash
# rkv restore as people use it: the question, packed files and pipes, and etcd's files. Running
# clients and a gateway go on, and watches and locks end.
# needs: terminals setsid gzip etcd etcdctl python3
# timeout: 360
# also with TLS
# shellcheck disable=SC2154 # variables of the libraries
. "$(dirname "$0")/../lib/lib.sh"
. "$(dirname "$0")/../lib/coordination.sh"
. "$(dirname "$0")/../etcd/etcd_lib.sh"
. "$(dirname "$0")/../lib/running_clients.sh"
. "$(dirname "$0")/../lib/terminal.sh"

expect_color() {   # value
  expect_equal 'the color' "$(rkv get color)" "$1"
  expect_status 0 rkv put color later
}

restore() {   # file
  expect_status 0 rkv restore --yes --no-backup "$1"
}

answer() {   # command line, keys, exit status
  start_on_terminal "$1"
  expect_on_screen 'is a dump.*replaces all data.*Locks.*Type yes'
  type_keys "$2"
  leave "$3"
}

begin_replicas
eventually all_connected
expect_status 0 rkv put color saved
expect_status 0 rkv backup all.dump
expect_color saved

gateway_files=()
if with_tls; then
  step 'it needs the right admin'
  gateway_files=(--ca "$RKV_TLS_CA" --cert "$RKV_TLS_CERT" --key "$RKV_TLS_KEY")
  expect_status 5 rkv --cert "$tls_directory/app.pem" --key "$tls_directory/app.key" \
    restore --yes all.dump
  expect_match 'stderr' "$error" 'admin.*nothing was changed'
fi

step 'only a yes at a terminal replaces the data'
expect_status 2 setsid --wait rkv restore all.dump <<<yes
expect_match 'stderr' "$error" 'no terminal.*--yes'
for keys in 'no\n' '\n' '\004'; do answer 'rkv restore all.dump' "$keys" 3; done
expect_color later
for line in 'rkv restore all.dump' 'gzip <all.dump | rkv restore -'; do
  answer "$line" 'yes\n' 0
  expect_on_screen 'Saved 3 keys in rkv-before-restore-.*Restored 3 keys'
  expect_color saved
done

step 'a yes is for the cluster that was shown'
start_on_terminal 'rkv restore all.dump'
expect_on_screen 'Type yes'
restore <(cat all.dump)
expect_color saved
type_keys 'yes\n'
leave 3
expect_on_screen 'another cluster'
expect_color later

step 'clients and a gateway go on; a watch and a lock end'
start_rkv plain watch color
plain=$pid
start_rkv initial watch color --initial
initial=$pid
eventually sum_is watches 2
start_rkv holder lock --ttl 60 job -- sh -c 'echo >held; exec sleep 600'
holder=$pid
eventually has_lines held 1
start_clients "$servers"
expect_of_clients 'put client earlier' '^ok'
start_gateway 1 "${gateway_files[@]}"
expect_ctl later get color --print-value-only
start_ctl etcd-watch watch color --rev "$(field_of modified get color)"
eventually grep -q later etcd-watch
gzip -k all.dump
restore all.dump.gz
expect_end "$plain" 3 plain
expect_match 'the reason' "$(<plain.err)" 'another cluster answers now'
eventually grep -q saved initial
expect_end "$holder" 4 holder
expect_match 'the reason' "$(<holder.err)" 'the lock is lost'
expect_status 0 rkv lock --no-wait job -- true
expect_that_clients_go_on paxos color saved
eventually grep -q compacted etcd-watch
wait_for_gateway 1
expect_ctl saved get color --print-value-only
end_clients
end_processes "$initial"

step "etcd's files keep their keys, versions, revisions and leases"
start_etcd
etcd_pid=$pid
check snapshot fill "$etcd"
check snapshot state "$etcd" >state.etcd
gateway=$etcd expect_status 0 ctl snapshot save snapshot.db
expect_status 2 rkv restore --yes etcd/member/snap/db
expect_match 'stderr' "$error" 'a running etcd has it open'
kill -TERM "$etcd_pid"
wait_for_end "$etcd_pid"
gzip -1 -k snapshot.db
has_state_of_etcd() {
  (check snapshot state "$gateway") 2>&1 | cmp -s - state.etcd
}
for file in snapshot.db etcd/member/snap/db snapshot.db.gz -; do
  restore "$file" < <(cat snapshot.db)
  expect_match 'the report' "$output" "is etcd's data of revision .* 3 leases"
  [[ $file != */db ]] || expect_match 'the warning' "$error" 'has no checksum'
  eventually has_state_of_etcd
  expect_ctl OK put color later
done
expect_equal_hashes

step 'a snapshot is refused if it is cut off or has a line behind it, and without paxos'
expect_status 2 rkv restore --yes <(head -c 100000 snapshot.db)
expect_match 'stderr' "$error" 'it is cut off'
expect_status 2 rkv restore --yes <(cat snapshot.db; echo 'Snapshot saved')
expect_match 'stderr' "$error" 'text behind it'
expect_color later
stop_gateway 1
end_replicas
begin_replicas --replication 2pc
expect_status 2 rkv restore --yes snapshot.db
expect_match 'stderr' "$error" 'needs replication paxos'
