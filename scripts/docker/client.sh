#!/bin/bash
# rkv-client NAME: five puts, gets and deletes, then the commands of stdin, all in one rkv shell.
# Every operation is a line on stdout: when it began, how long it took, the command and its result.
# $RKV_SERVERS names the replicas, with commas between them, and $RKV_TRANSPORT says how to ask.
set -uo pipefail

name=${1:?a name for the client}
quoted=\'${name//\'/\'\\\'\'}\'
[[ ! $name =~ ^[a-zA-Z0-9][a-zA-Z0-9_.-]*$ ]] || quoted=$name

first_commands() {
  local i
  for i in 1 2 3 4 5; do echo "put $quoted/$i value-$i"; done
  for i in 1 2 3 4 5; do echo "get $quoted/$i"; done
  for i in 1 2 3 4 5; do echo "del $quoted/$i"; done
}

rkv shell --timed --init <(first_commands)
status=$?
# A command that fails, such as the get of a missing key, is a line of the log and nothing more.
((status <= 8)) || exit "$status"
