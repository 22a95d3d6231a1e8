#!/bin/bash
# A lock with a value, beside rkv lock of 0.5.0 and the gateway's Lock, and across restores. The
# observer of the example shows no waiter, no former holder and no restored key.
# needs: g++ etcdctl curl
# timeout: 240
# shellcheck disable=SC2154 # variables of the libraries
. "$(dirname "$0")/../lib/lib.sh"
. "$(dirname "$0")/../lib/coordination.sh"
. "$(dirname "$0")/../etcd/etcd_lib.sh"
. "$(dirname "$0")/library_lib.sh"

lock=scheduler/leader
old_rkv=$RKV
! needs_release 'the other waiters are of 0.5.0' || old_rkv=$released_build/rkv
make_there install
build_program holder "$repository/tests/system/clients/library_holder.cc"
build_program election "$examples/election.cc"
begin_replicas --replication paxos
start_gateway 1
start_process observer.err bash -c 'exec "$@" >observer' - ./election "$servers"

start_holder() {   # name and value; sets $pid
  start_process "$1" ./holder "$servers" $lock "$1"
}
start_old_lock() {   # name; it holds the lock until there is a file NAME.end. Sets $pid
  start_process "$1" "$old_rkv" lock --ttl 3600 $lock -- \
    sh -c "echo holds; until [ -e $1.end ]; do sleep 0.05; done"
}
shows() {   # file, first word of its last line
  [[ -e $1 && $(tail -n 1 "$1") == "$2 "* ]]
}
# A new observer reads the present state, so one look is enough.
expect_leader() {   # name, or nobody
  local pid
  rm -f look
  start_process look.err bash -c 'exec "$@" >look' - ./election "$servers"
  eventually has_lines look 1
  end_processes "$pid"
  expect_match 'the leader' "$(head -n 1 look)" "^$1 "
  eventually shows observer "$1"
}
lease_of_oldest_key() {
  printf '%x' "$(json_field "$(ctl get --prefix $lock/ --sort-by CREATE --limit 1 -w json)" lease)"
}
expect_holds() {   # name
  eventually has_content "$1" holds
}

step 'the queue: librkv, 0.5.0, librkv that dies, the gateway, librkv'
start_holder first; first=$pid
expect_holds first
start_old_lock old
eventually key_count_is $lock/ 3
start_holder dead; dead=$pid
eventually key_count_is $lock/ 4
lease=$(ctl lease grant 3600 | cut -d' ' -f2)
start_process etcd curl -s --noproxy '*' "http://$gateway/v3/lock/lock" \
  -d "{\"name\": \"$(printf %s $lock | base64)\", \"lease\": \"$((16#$lease))\"}"
eventually key_count_is $lock/ 5
start_holder last; last=$pid
eventually key_count_is $lock/ 6
expect_leader first
expect_equal 'what the waiters say' "$(cat old dead etcd last)" ''

step 'the key of the value is in the queue of no other lock'
while read -r key; do
  expect_status 0 "$old_rkv" lock --no-wait "${key%@*}" -- true
done < <(rkv ls $lock/ | grep @)
expect_status 0 "$old_rkv" lock --no-wait scheduler -- true

step 'each gets the lock in its turn'
end_processes "$dead"
kill "$first"
expect_holds old
expect_leader nobody
touch old.end
eventually key_count_is $lock/ 3
expect_leader nobody   # the dead waiter is first now
expect_equal 'what the waiters say' "$(cat etcd last)" ''
expect_status 0 rkv lease revoke "$(lease_of_oldest_key)"
eventually grep -q '"key"' etcd
expect_leader nobody
expect_status 0 ctl lease revoke "$lease"
expect_holds last
expect_leader last

saved_lease=$(lease_of_oldest_key)
expect_status 0 rkv dump saved.dump
expect_status 0 ctl snapshot save saved.db

step 'a holder whose key is removed is no leader, although its value is still there'
expect_status 0 rkv del "$lock/$(lease_of_oldest_key)"
wait_for_end "$last"
expect_equal 'what it says' "$(<last)" $'holds\nlost'
key_count_is $lock/ 1 || fail 'the key of the value is gone'
expect_leader nobody
start_holder next; holder=$pid
expect_holds next
expect_leader next

# A dump gives the keys another lease. A snapshot keeps the lease and the revisions.
for file in saved.dump saved.db; do
  step "after the restore of $file, the restored holder keeps others out, and does not lead"
  expect_status 0 rkv restore --yes --no-backup $file
  wait_for_end "$holder"
  expect_equal 'the exit status of the holder' "$ended_with" 0
  key_count_is $lock/ 2 || fail "the restored keys are: $(rkv ls $lock/)"
  expect_leader nobody
  expect_status 1 "$old_rkv" lock --no-wait $lock -- true
  start_old_lock "old-$file"
  eventually key_count_is $lock/ 3
  start_holder "after-$file"; holder=$pid
  eventually key_count_is $lock/ 4
  expect_equal 'what the waiters say' "$(cat "old-$file" "after-$file")" ''
  eventually is_healthy "$gateway"
  [[ $(lease_of_oldest_key) != "$saved_lease" ]] || fail 'the old holder can renew its lease'
  expect_status 0 rkv lease revoke "$(lease_of_oldest_key)"
  expect_holds "old-$file"
  touch "old-$file.end"
  expect_holds "after-$file"
  expect_leader "after-$file"
done

expect_equal 'all leaders' "$(grep -v '^nobody' observer | cut -d' ' -f1 | xargs)" \
  'first last next after-saved.dump after-saved.db'
