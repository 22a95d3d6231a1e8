#!/bin/bash
# When the reader of the output has gone, a watch that prints ends. Commands with other work go on.
# shellcheck disable=SC2154,SC2016 # variables of the libraries, and of the commands that rkv runs
. "$(dirname "$0")/../lib/lib.sh"
. "$(dirname "$0")/../lib/coordination.sh"

# Sets $pid. The output is a pipe, whose only reader is descriptor 3.
start_piped() {   # name, command...
  mkfifo "$1"
  "${@:2}" </dev/null >"$1" 2>"$1.err" 3<&- &
  pid=$!
  exec 3<"$1"
}

read_and_leave() {
  read -rt "$deadline" line <&3 || fail 'no line comes'
  expect_match 'the line' "$line" $'\tput\tstate\t'
  exec 3<&-
}

begin_replicas --replication paxos
expect_status 0 rkv put state ready

step 'a watch ends although no key changes'
start_piped plain env --default-signal=PIPE rkv watch state --initial
read_and_leave
expect_end "$pid" 141 plain
expect_equal 'its errors' "$(<plain.err)" ''

step 'it says why if SIGPIPE is ignored'
start_piped ignoring env --ignore-signal=PIPE rkv watch state --initial
read_and_leave
expect_end "$pid" 7 ignoring
expect_equal 'its errors' "$(<ignoring.err)" 'rkv: standard output: Broken pipe'

step 'a reader may leave after the last line of --count'
start_piped counted rkv watch state --initial --count 1
read_and_leave
expect_end "$pid" 0 counted

step 'a watch with a command, a lock and a kept lease go on'
lease=$(rkv lease grant 600)
start_piped keeper rkv lease renew --keep "$lease"
keeper=$pid
start_piped watcher rkv watch state --initial --count 2 -- sh -c 'echo "$(cat)" >>values'
watcher=$pid
start_piped holder rkv lock job -- sh -c ': >held; until [ -e done ]; do sleep 0.1; done'
holder=$pid
exec 3<&-
eventually test -e held
eventually has_content values ready
expect_status 0 rkv put state next
expect_end "$watcher" 0 watcher
touch 'done'
expect_end "$holder" 0 holder
kill -TERM "$keeper"
expect_end "$keeper" 143 keeper

step 'a watch also ends while no replica answers'
start_piped lonely env --default-signal=PIPE rkv watch state --initial
eventually read -t 0 -u 3
kill_replicas 1 2 3
read_and_leave
expect_end "$pid" 141 lonely
