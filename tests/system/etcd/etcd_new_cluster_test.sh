#!/bin/bash
# Another cluster takes the place of the first one. rkv-etcd cancels its watches, and goes on.
# needs: etcdctl python3
# shellcheck disable=SC2154 # variables of the libraries
. "$(dirname "$0")/../lib/lib.sh"
. "$(dirname "$0")/../lib/coordination.sh"
. "$(dirname "$0")/etcd_lib.sh"

changes=0

put_keys() {   # count
  seq -f 'key/%g' "$1" | while read -r key; do rkv_at 1 put "$key" "$changes" >/dev/null; done
}

revision() {
  json_field "$(ctl get key -w json)" revision
}

# Sets $watcher and $old, the last revision.
begin_watch() {
  expect_ctl OK put key/last old
  old=$(revision)
  rm -f seen
  start_ctl seen watch --prefix key/ --rev "$old"
  watcher=$pid
  eventually has_lines seen 3
}

# The gateway is paused, so that it meets the new cluster with all its keys.
replace_cluster() {   # number of keys, rkvd options...
  kill -STOP "${pid_of_gateway[1]}"
  end_replicas
  ((++changes))
  rkvd_options=(--replication paxos "${@:2}")
  launch_all
  put_keys "$1"
  kill -CONT "${pid_of_gateway[1]}"
}

has_noticed() {
  (($(grep -c 'another cluster answers' gateway-1.log) == changes))
}

expect_compacted() {
  wait_for_end "$watcher"
  expect_match 'the end of the watch' "$(<seen)" 'has been compacted'
  expect_equal 'the number of its events' "$(grep -c PUT seen)" "$1"
}

expect_service() {
  wait_for_gateway 1
  expect_ctl OK put fresh "$changes"
  expect_ctl "$changes" get fresh --consistency s --print-value-only
  has_noticed || fail "the log has not $changes changes: $(<gateway-1.log)"
}

new_id() {
  cluster_id=$(od -An -N16 -tx1 /dev/urandom | tr -d ' \n')
}

make_replicas 1 --replication paxos
launch_all
start_gateway 1

step 'another id, and higher revisions'
begin_watch
new_id
replace_cluster $((old + 20))
expect_compacted 1
expect_service

step 'the same id, and lower revisions; the old compaction is forgotten'
expect_status 0 ctl compaction "$(revision)"
begin_watch
replace_cluster 5
expect_compacted 1
expect_service
expect_ctl "$changes" get fresh --rev "$(revision)" --print-value-only

step 'a client that comes later with a revision of the old cluster'
rm seen
start_ctl seen watch --prefix key/ --rev "$old"
watcher=$pid
expect_compacted 0

step 'the same id, no key and no client'
replace_cluster 0
eventually has_noticed
expect_service

step 'a restore'
begin_watch
expect_status 0 rkv_at 1 backup saved.dump
new_id
replace_cluster 0 --restore "$test_directory/saved.dump"
expect_compacted 1
expect_service
expect_ctl old get key/last --print-value-only
! grep history gateway-1.log || fail 'a replica with a history is reported'
stop_gateway 1
