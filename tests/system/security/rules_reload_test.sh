#!/bin/bash
# rkvd reloads its access rules when a link on their path is swapped, as in a volume of Kubernetes.
# An edit waits for SIGHUP, and `rkv status` says so.
# needs: python3
# shellcheck disable=SC2154 # variables of the libraries
. "$(dirname "$0")/../lib/lib.sh"
. "$(dirname "$0")/../lib/coordination.sh"

# As a kubelet does it: a new folder, a rename over the link, and the old folder goes.
swap_to() {   # the rules
  local old new
  old=$(readlink volume/..data) new=$(mktemp -d volume/..XXXXXX)
  echo "$1" >"$new/access"
  ln -s "${new#*/}" volume/..next
  mv -T volume/..next volume/..data
  [[ -z $old ]] || rm -r "volume/$old"
}

status_says() { [[ $(rkv status 2>&1) == *"$1"* ]]; }
status_lacks() { ! status_says "$1"; }
can_put() { rkv put "$1" value >/dev/null 2>&1; }
reloads_are() { (($(grep -c 'reloaded the access rules' replicas/1/log) == $1)); }
newer='newer than the rules in force'

mkdir volume
swap_to 'net 127.0.0.1 admin'
ln -s ..data/access volume/access
make_replicas 1 --access volume/access
launch_all
export RKV_SERVERS=$servers

step 'a swap takes a right away, also from a watch under way'
start_rkv watcher watch a/key
watcher=$pid
eventually sum_is watches 1
swap_to 'net 127.0.0.1 read,write b/'
expect_end "$watcher" 5 watcher
expect_status 5 rkv put a/key value
expect_status 0 rkv put b/key value

step 'a wrong file leaves the old rules in force, until the next swap'
swap_to 'net 127.0.0.1 everything'
eventually status_says 'failed to reload its access rules'
grep -q 'reload failed: .*/volume/access:1' replicas/1/log ||
  fail 'the log does not name the line'
expect_status 0 rkv put b/key value
swap_to 'net 127.0.0.1 read,write c/'
eventually can_put c/key
status_lacks 'access rules' || fail 'the problem stays'
expect_equal 'the failures' "$(grep -c 'reload failed' replicas/1/log)" 1

step 'a file that hangs holds up no call'
mkdir volume/..slow
echo 'net 127.0.0.1 read,write d/' >volume/..slow/access
# The lease blocks each open() of the file, and SIGIO tells of the first one.
start_process lease.log python3 -uc '
import fcntl, os, signal
signal.pthread_sigmask(signal.SIG_BLOCK, [signal.SIGIO])
fcntl.fcntl(os.open("volume/..slow/access", os.O_RDWR), fcntl.F_SETLEASE, fcntl.F_WRLCK)
print("held")
signal.sigwait([signal.SIGIO])
print("wanted")
signal.pause()'
holder=$pid
eventually grep -q held lease.log
ln -sfn ..slow volume/..data
eventually grep -q wanted lease.log
expect_status 0 rkv put c/key value
end_processes "$holder"
eventually can_put d/key

write_in_place() { echo "$1" >volume/access; }
rename_over_file() { echo "$1" >new && mv new volume/..data/access; }
rename_over_link() { echo "$1" >new && mv new volume/access; }
reloads=3
for edit in write_in_place rename_over_file rename_over_link; do
  step "$edit: the edit waits for SIGHUP"
  "$edit" "net 127.0.0.1 read,write $edit/"
  eventually status_says "$newer"
  expect_status 5 rkv put "$edit/key" value
  expect_status 0 rkv status
  sum_is security_problems 16 || fail "the counter is $(counters_named security_problems)"
  kill -HUP "${pid_of_replica[1]}"
  eventually reloads_are $((++reloads))
  expect_status 0 rkv put "$edit/key" value
  status_lacks "$newer" || fail 'the file is still newer'
done
expect_equal 'the warnings' "$(grep -c 'volume/access is newer' replicas/1/log)" 3
