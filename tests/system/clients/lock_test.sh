#!/bin/bash
# rkv lock: the order of its waiters, signals, terminals, and the end of a command that has lost the
# lock.
# needs: script terminals setsid
# timeout: 240
# shellcheck disable=SC2154,SC2016 # variables of lib.sh, and of the commands that rkv runs
. "$(dirname "$0")/../lib/lib.sh"
. "$(dirname "$0")/../lib/chaos/lib.sh"
. "$(dirname "$0")/../lib/coordination.sh"
. "$(dirname "$0")/../lib/terminal.sh"

# Starts a holder whose command runs until a signal ends it. It has a child in another session. Sets
# $holder, $command and $child.
hold() {   # trap of the command for SIGTERM, options of rkv lock...
  rm -f pids
  start_rkv holder lock --linger 0 "${@:2}" job -- sh -c 'trap "$0" TERM
    setsid sh -c "echo $$ \$\$ >pids; exec sleep 600" & wait; wait' "$1"
  holder=$pid
  eventually has_lines pids 1
  read -r command child <pids
}

children_of() {   # pid
  grep -ls "^PPid:.$1\$" /proc/[0-9]*/status | awk -F / '{ print $3 }'
}

# Prints a process and its descendants.
family_of() {   # pid
  local each
  echo "$1"
  for each in $(children_of "$1"); do family_of "$each"; done
}

expect_group_gone() {
  eventually is_gone "$command"
  eventually is_gone "$child"
}

begin_replicas --replication paxos

step 'the exit status is that of the command'
expect_status 42 rkv lock job -- sh -c 'cat; echo "$RKV_LOCK_KEY" >&2; exit 42' <<<input
expect_equal 'the output' "$output" input
expect_match 'the key' "$error" '^job/[0-9a-f]+$'
expect_status 137 rkv lock job -- sh -c 'kill -9 $$'
expect_status 127 rkv lock job -- no-such-program
expect_status 126 rkv lock job -- ./replicas.conf
expect_status 2 rkv lock job
expect_status 2 rkv lock '' -- true
expect_status 2 rkv lock --ttl 0.5 job -- true
expect_status 3 rkv -s 127.0.0.1:1 lock job -- touch ran
[[ ! -e ran ]] || fail 'the command has run without the lock'
eventually sum_is leases 0

step 'options end at the first word of the command'
expect_status 0 rkv lock --ttl 5 job --wait 9 echo a --timeout 30 -s -- --help
expect_equal 'the output' "$output" 'a --timeout 30 -s -- --help'
expect_status 2 rkv lock -E 75 --wait 1 --no-wait job true
expect_status 75 rkv -s 127.0.0.1:1 lock -E 75 job true
expect_status 1 rkv lock -E 75 job false

step 'waiters are served in order, also if one leaves'
hold 'exit 9'
expect_status 1 rkv lock --no-wait job -- true
expect_status 1 rkv lock --wait 0.3 job -- true
expect_status 75 rkv lock --wait 0 -E 75 job -- true
expect_status 0 rkv lock --no-wait job/inner -- true
waiters=()
for number in 1 2 3 4; do
  start_rkv "waiter.$number" lock job -- sh -c 'echo "$0 $RKV_FENCE" >>order' "$number"
  waiters[number]=$pid
  eventually key_count_is job/ $((number + 1))
done
kill -TERM "${waiters[2]}"
expect_end "${waiters[2]}" 143 waiter.2
key_count_is job/ 4 || fail 'the waiter has not left the queue'
[[ ! -e order ]] || fail "a waiter has run: $(<order)"
kill -TERM "$holder"
expect_end "$holder" 9 holder
expect_group_gone
for number in 1 3 4; do expect_end "${waiters[number]}" 0 "waiter.$number"; done
expect_equal 'the order' "$(awk '{ print $1 }' order | xargs)" '1 3 4'
sort -cnuk 2 order || fail "the fences do not rise: $(<order)"

step 'what a command leaves behind is ended'
expect_status 0 rkv lock --linger 0.1 job -- sh -c 'trap "" TERM; setsid sleep 600 & echo $!'
is_gone "$output" || fail 'the process has outlived the lock'
expect_match 'the error' "$error" 'they get SIGTERM.*they get SIGKILL'

step 'a job that forks all the time is ended'
echo 'echo >>hops; [ -e enough ] || setsid sh ./hop &' >hop
start_rkv holder lock --ttl 3 job -- sh -c 'sh ./hop; sh ./hop; exec sleep 600'
eventually has_lines hops 20
guard=$(children_of "$pid")
end_processes "$pid"
wait_until "$deadline" is_gone "$guard" || { touch enough; fail 'the job goes on'; }
hops=$(wc -l <hops)
expect_status 0 rkv lock job -- true
touch enough
expect_equal 'the number of forks' "$(wc -l <hops)" "$hops"

# The next holder reports whether the old command is still there.
next_holder=(rkv lock job -- sh -c '! grep -qs "^State:.[^ZX]" "/proc/$0/status" "/proc/$1/status"')

step 'the command dies with rkv'
hold '' --ttl 3
end_processes "$holder"
expect_status 0 "${next_holder[@]}" "$command" "$child"

step 'it dies with all processes that have the name or the command line of rkv'
hold '' --ttl 3
mapfile -t named < <(for each in $(family_of "$holder"); do
  ! grep -qaE 'rkv|lock' "/proc/$each/comm" "/proc/$each/cmdline" || echo "$each"
done)
expect_equal 'these processes' "${named[*]}" "$holder"
kill -KILL "${named[@]}"
expect_status 0 "${next_holder[@]}" "$command" "$child"

step 'it dies with the guard'
hold ''
kill -KILL "$(children_of "$holder")"
expect_status 0 "${next_holder[@]}" "$command" "$child"
expect_end "$holder" 4 holder
expect_match 'the error' "$(<holder.err)" 'guard process has died'

step 'it dies in time while rkv is stopped'
hold '' --ttl 3
kill -STOP "$holder"
expect_status 0 "${next_holder[@]}" "$command" "$child"
kill -CONT "$holder"
expect_end "$holder" 4 holder

step 'it is ended when the lease is revoked'
hold 'echo told; exit 0' --ttl 4
expect_status 0 rkv lease revoke "$(field_of lease get --prefix job/)"
expect_end "$holder" 4 holder
expect_equal 'what the command says' "$(<holder)" told
expect_group_gone

step 'it is ended when the cluster does not answer, even if it ignores SIGTERM'
hold '' --ttl 3
kill -STOP "${pid_of_replica[@]}"
expect_group_gone
expect_end "$holder" 4 holder
expect_match 'the error' "$(<holder.err)" 'lock is lost: it could not be renewed in time'
kill -CONT "${pid_of_replica[@]}"

step 'it goes on when the leader dies'
hold 'exit 0'
wait_for_leader
kill_replicas "$leader"
lease=$(field_of lease get --prefix job/)
is_renewed() { [[ $(field_of left lease show "$lease") == 9.[5-9]* ]]; }
is_aged() { ! is_renewed; }
eventually is_aged
eventually is_renewed
kill -TERM "$holder"
expect_end "$holder" 0 holder

step 'the command has the terminal'
start_on_terminal "env --default-signal rkv lock job -- \
  sh -c 'echo ready; read line; echo got \$line; exec sleep 600'"
expect_on_screen ready
type_keys 'hello\n'
expect_on_screen 'got hello'
type_keys '\003'
leave 130
key_count_is job/ 0 || fail 'the lock is not released'

step 'Ctrl-C stops a script, whether the command has the terminal or not'
for first in : 'read line'; do
  echo "rkv lock job -- sh -c '$first; echo ready; exec sleep 600'; touch went-on" >calls-rkv
  start_on_terminal 'exec env --default-signal bash calls-rkv'
  type_keys '\n'
  expect_on_screen ready
  type_keys '\003'
  leave 130
  [[ ! -e went-on ]] || fail 'the script has gone on'
  key_count_is job/ 0 || fail 'the lock is not released'
done

step 'Ctrl-Z stops the command and rkv, and fg continues both'
start_on_terminal 'env --default-signal bash --norc -i'
type_keys "rkv lock --ttl 600 job -- sed -u 's/^/got /;2q'\none\n"
expect_on_screen 'got one'
type_keys '\032'
expect_on_screen Stopped
type_keys 'fg; exit\n'
expect_on_screen 'rkv lock'
type_keys 'two\n'
expect_on_screen 'got two'
leave 0
