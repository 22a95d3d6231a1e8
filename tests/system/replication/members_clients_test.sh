#!/bin/bash
# A client misses the replacement of all replicas that it knows. It learns the new members from a
# removed replica, also over a new connection.
# quick
# also with TLS
# shellcheck source=tests/system/lib/lib.sh
. "$(dirname "$0")/../lib/lib.sh"
# shellcheck source=tests/system/lib/coordination.sh
. "$(dirname "$0")/../lib/coordination.sh"
# shellcheck source=tests/system/lib/chaos/members.sh
. "$(dirname "$0")/../lib/chaos/members.sh"

start_cluster 1
expect_status 0 rkv_at 1 put color red
start_rkv watcher -s "${address_of_replica[1]}" watch color --initial
watcher=$pid
eventually has_lines watcher 1

step 'the only replica is replaced while the watcher is paused'
kill -STOP "$watcher"
add_member 2 1 add
expect_status 0 rkv_at 2 member remove 1
eventually says_removed 1
kill_replicas 1
launch_again 1
eventually says_removed 1
eventually rkv_at 2 put color blue

step 'the watcher follows'
kill -CONT "$watcher"
eventually grep -q blue watcher
