#!/bin/bash
# rkv as process 1 of a container: signals end it with the usual status, and it reaps orphans.
# needs: root unshare
# shellcheck disable=SC2154,SC2016 # variables of the libraries, and of the commands that rkv runs
. "$(dirname "$0")/../lib/lib.sh"
. "$(dirname "$0")/../lib/coordination.sh"

# A background job of a script ignores SIGINT.
container=(env --default-signal=INT unshare --pid --fork --kill-child --mount-proc)

children_of() {   # pid
  cat "/proc/$1"/task/*/children
}

# Sets $pid, which ends with the status of process 1, and $first, the pid of that process here.
start_container() {   # name, arguments of rkv...
  : >"$1"
  "${container[@]}" rkv "${@:2}" <&3 >"$1" 2>"$1.err" &
  pid=$!
  eventually has_started_command
}

has_started_command() {
  read -r first _ <<<"$(children_of "$pid")"
  [[ -n $first && -n $(children_of "$first") ]]
}

has_orphans() {   # number, with zombies
  (($(children_of "$first" | wc -w) == $1 + 1))
}

has_waiters() {   # number, with the holder
  key_count_is job/ "$1"
}

begin_replicas --replication paxos
mkfifo input
exec 3<>input   # an input that never ends
expect_status 0 rkv put state ready
lease=$(rkv lease grant 600)

step 'input, output and exit status are those of the command'
expect_status 0 "${container[@]}" rkv put piped - <<<value
expect_status 0 "${container[@]}" rkv get piped
expect_equal 'the value' "$output" value
expect_status 1 "${container[@]}" env --ignore-signal=CHLD rkv get absent
expect_status 42 "${container[@]}" rkv lock job -- sh -c 'exit 42'

step 'SIGTERM and SIGINT end each command'
for command in 'watch state' "lease renew --keep $lease" shell 'put key -' 'load -' \
  'bench get --keys 1 --rate 1 --duration 600'; do
  for signal in TERM INT; do
    # shellcheck disable=SC2086 # its words
    start_container long $command
    kill -s "$signal" "$first"
    expect_end "$pid" $((128 + $(kill -l "$signal"))) long
  done
done

step 'a lock is released, whether rkv holds it or waits for it'
start_container holder lock --ttl 600 job -- sh -c 'echo held; exec sleep 600'
holder=$pid first_of_holder=$first
eventually has_content holder held
start_container waiter lock --ttl 600 job -- true
eventually has_waiters 2
kill -TERM "$first"
expect_end "$pid" 143 waiter
kill -TERM "$first_of_holder"
expect_end "$holder" 143 holder
has_waiters 0 || fail "keys are left: $(rkv ls job/)"

step 'orphans are reaped, also while no event comes'
mkfifo release
start_container orphans watch state --initial -- sh -c '(cat release; echo ended) &'
eventually has_orphans 1
: >release
eventually has_content orphans ended
eventually has_orphans 0
kill -TERM "$first"
expect_end "$pid" 143 orphans

step 'the command of a watch gets the signal, and rkv waits for it'
start_container job watch state --initial -- sh -c '
  trap "echo tidied; exit" TERM; echo running; while :; do sleep 0.1; done'
eventually has_content job running
kill -TERM "$first"
expect_end "$pid" 143 job
expect_equal 'the output of the command' "$(<job)" $'running\ntidied'
