#!/bin/bash
# rkv-etcd reloads its rules and users when a link on their path is swapped, as in a volume of
# Kubernetes. An edit waits for SIGHUP, and the log and the metrics say so.
# needs: etcdctl openssl
# shellcheck disable=SC2154 # variables of the libraries
. "$(dirname "$0")/../lib/lib.sh"
. "$(dirname "$0")/../lib/coordination.sh"
. "$(dirname "$0")/etcd_lib.sh"

swap_to() {   # volume, text of its file
  local new
  new=$(mktemp -d "$1/..XXXXXX")
  echo "$2" >"$new/file"
  ln -s "${new#*/}" "$1/..next"
  mv -T "$1/..next" "$1/..data"
}

line_of() { echo "$1:$(openssl passwd -6 "of $1")"; }
can_put() { ctl --user "$1:of $1" put "$2" value >/dev/null 2>&1; }
problems_are() {
  http_get "$gateway" /metrics | grep -x "rkv_etcd_security_problems $1" >/dev/null
}

umask 077
mkdir rules users
ann=$(line_of ann) bob=$(line_of bob)
swap_to rules $'user ann read,write a/\nuser bob read,write b/'
swap_to users "$ann"
ln -s ..data/file rules/file
ln -s ..data/file users/file
make_replicas 1 --replication paxos
launch_all
export RKV_SERVERS=$servers
start_gateway 1 --access rules/file --users users/file

step 'a swap of the users'
! can_put bob b/key || fail 'bob logs in without a line'
swap_to users "$ann"$'\n'"$bob"
eventually grep -q 'reloaded the access rules and the users' gateway-1.log
can_put bob b/key || fail 'bob cannot write'

step 'a swap of the rules takes a right away, also from a watch under way'
start_ctl watcher --user 'ann:of ann' watch a/key
watcher=$pid
sees_a_put() { rkv put a/key value >/dev/null && grep -q PUT watcher; }
eventually sees_a_put
swap_to rules 'user bob read,write b/'
wait_for_end "$watcher"
expect_match 'the end of the watch' "$(<watcher)" 'canceled'
! can_put ann a/key || fail 'ann still writes'

step 'a wrong file leaves the old ones in force, until the next swap'
swap_to users nonsense
eventually problems_are 2
grep -q 'reload failed: users/file:1' gateway-1.log || fail 'the log does not name the line'
can_put bob b/key || fail 'bob cannot write'
swap_to users "$bob"
eventually problems_are 0

step 'an edit waits for SIGHUP'
echo 'user bob read,write c/' >rules/file
eventually problems_are 16
grep -q 'is newer than what is in force' gateway-1.log || fail 'the log does not say it'
! can_put bob c/key || fail 'the edit is in force'
kill -HUP "${pid_of_gateway[1]}"
eventually problems_are 0
can_put bob c/key || fail 'the edit is not in force'
stop_gateway 1
