#!/bin/bash
# Every command of rkv works at a cluster that requires TLS and has access rules, and is refused
# without TLS or without a certificate. The list comes from `rkv help`, so a new command fails this
# test until it is run here. Options name the files: no call can take them from the environment.
# needs: openssl
# timeout: 240
# shellcheck disable=SC2154,SC2016 # variables of lib.sh, and of the commands that rkv runs
WITH_TLS=1
. "$(dirname "$0")/../lib/lib.sh"
. "$(dirname "$0")/../lib/chaos/members.sh"
. "$(dirname "$0")/../lib/coordination.sh"

declare -A was_run=()
ttl_s=$((4 * ${TIMEOUT_FACTOR:-1}))

# Prints each command on a line. A command whose first argument is one of several fixed words, as in
# "lease grant|renew", has a line for each word.
all_commands() {
  local name choices
  for name in $(rkv help | sed -nE 's/^  ([a-z-]+) .*/\1/p; /^Also:/s/Also:|[,.]//gp'); do
    choices=$(rkv help "$name" | sed -nE "1s/^Usage: rkv $name ([a-z-]+(\|[a-z-]+)+)( .*)?\$/\1/p")
    if [[ -z $choices ]]; then
      echo "$name"
    else
      tr '|' '\n' <<<"$choices" | sed "s/^/$name /"
    fi
  done
}

# Sets $files to the options of a client of lib.sh.
call_as() {   # app or operator
  files=(--ca "$tls_directory/ca.pem" --cert "$tls_directory/$1.pem" --key "$tls_directory/$1.key")
}

# The command must succeed with the files. Sets $output.
expect_works() {   # command, arguments...
  expect_status 0 timeout $((3 * deadline)) rkv "${files[@]}" "$@"
  was_run[$1]=1 was_run["$1 ${2:-}"]=1
}

expect_refused() {   # command, arguments...
  expect_status 5 timeout $((3 * deadline)) rkv "$@"
  expect_status 5 timeout $((3 * deadline)) rkv --ca "$tls_directory/ca.pem" "$@"
}

expect_needs_files() {   # command, arguments...
  expect_refused "$@"
  expect_works "$@"
}

expect_value() {   # key, value
  expect_works get "$1"
  expect_equal "the value of $1" "$output" "$2"
}

address_for_member() {   # id
  echo "${address_of_replica[$1]}:${peer_port_of_replica[$1]}"
}

begin_replicas --replication paxos
unset "${!RKV_TLS_@}"
call_as app

step 'keys, with rights on a prefix only'
expect_needs_files put app/a 1
expect_status 5 rkv "${files[@]}" put other 1
expect_needs_files incr app/a
expect_needs_files append app/a 0
expect_needs_files get app/a
expect_equal 'the value' "$output" 20
echo 'put app/b 2' >put.txn
expect_needs_files txn put.txn
expect_needs_files ls app/
expect_equal 'the keys' "$output" $'app/a\napp/b'
expect_needs_files del app/b
expect_needs_files watch app/a --initial --count 1
expect_match 'the change' "$output" $'\tput\tapp/a\t20$'
expect_status 5 rkv shell <<<'get app/a'
expect_works shell <<<$'put app/b 3\nget app/b'
expect_equal 'the answers' "$output" $'ok version 1\n3'
expect_needs_files bench mix --key-prefix app/bench/ --keys 20 --operations 200

step 'dump and load'
expect_needs_files dump --prefix app/ app.dump
printf 'app/%s\t%s\n' a loaded c loaded >keys.tsv
expect_needs_files load keys.tsv
expect_value app/c loaded
expect_needs_files load --replace app.dump
expect_value app/a 20
expect_status 1 rkv "${files[@]}" get app/c
expect_works shell <<<'load keys.tsv'
expect_value app/c loaded

step 'the history'
expect_works put app/c wrong
expect_needs_files log app/c
expect_needs_files undo --yes --prefix app/ "$(awk 'END { print $2 }' <<<"$output")"
expect_value app/c loaded
expect_needs_files du app/ --since 1h

step 'a lock and a kept lease outlive their time to live'
expect_needs_files lease grant "$ttl_s"
lease=$output
expect_works put --lease "$lease" app/leased kept
start_rkv keeper "${files[@]}" lease renew --keep "$lease"
keeper=$pid
expect_refused lock app/lock -- true
expect_works lock --ttl "$ttl_s" app/lock -- sleep $((2 * ttl_s))
expect_value app/leased kept
expect_needs_files lease renew "$lease"
expect_needs_files lease show "$lease"
expect_needs_files lease revoke "$lease"
expect_end "$keeper" 1 keeper

step 'the cluster'
expect_needs_files status
expect_match 'the verdict' "$error" 'reads and writes work'
expect_needs_files health
expect_needs_files replicas
expect_needs_files limit
expect_works whoami
expect_match 'the rights' "$output" 'app/'
expect_works version

step 'completion asks the cluster for keys'
for shell in bash zsh fish; do expect_works completion "$shell"; done
completes_key() {   # it waits only briefly for an answer
  [[ $(rkv completion -- words "rkv ${files[*]} get app/a") == app/a ]]
}
eventually completes_key

step 'what needs more rights'
expect_status 5 rkv "${files[@]}" member move-leader 2
call_as operator
expect_needs_files demo
expect_needs_files trace get app/a
expect_needs_files purge --yes
expect_works backup all.dump
expect_needs_files restore --yes all.dump
expect_needs_files health --write
expect_needs_files lease list
expect_needs_files member move-leader 2

step 'members'
RKV_SERVERS=${address_of_replica[1]}   # a server that is down would hide a refusal
give_ports 3 4 5
kill_replicas 3
expect_needs_files member move 3 "$(address_for_member 3)"
launch_new 3 1
expect_needs_files member add "$(address_for_member 4)" --no-wait
launch_new 4 1
expect_works member add "$(address_for_member 4)"
expect_needs_files member replace 3 "$(address_for_member 5)" --no-wait
launch_new 5 1
expect_works member replace 3 "$(address_for_member 5)"
expect_needs_files member remove 4
expect_needs_files member list
expect_equal 'the voters' "$(awk '$4 == "votes" { print $1 }' <<<"$output" | xargs)" '1 2 5'

step 'no command is left out'
mapfile -t commands < <(all_commands)
for command in put 'lease grant' 'member move-leader'; do
  printf '%s\n' "${commands[@]}" | grep -xF "$command" >/dev/null ||
    fail "the list from rkv help lacks '$command': ${commands[*]}"
done
for command in "${commands[@]}"; do
  [[ -n ${was_run[$command]:-} ]] || fail "this test does not run rkv $command"
done
