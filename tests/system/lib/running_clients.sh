# shellcheck shell=bash disable=SC2154 # what tests/system/lib/lib.sh sets
# Clients that outlive their cluster: a shell of the present rkv, and one of the released rkv. To be
# sourced after tests/system/lib/lib.sh.

declare -A input_of_client=() process_of_client=()

client_names=(present)
! needs_release 'a client of the last release runs too' || client_names+=(released)

start_clients() {   # servers
  local name program input
  for name in "${client_names[@]}"; do
    program=$RKV
    [[ $name == present ]] || program=$released_build/rkv
    rm -f "$name.in"
    mkfifo "$name.in"
    exec {input}<>"$name.in"
    : >"$name.out"
    "$program" -s "$1" --timeout "$deadline" shell <"$name.in" >>"$name.out" 2>&1 &
    input_of_client[$name]=$input process_of_client[$name]=$!
  done
}

end_clients() {
  local input
  end_processes "${process_of_client[@]}"
  for input in "${input_of_client[@]}"; do exec {input}>&-; done
}

# Each client runs a command, and must print a line that matches.
expect_of_clients() {   # command, extended regular expression
  local name
  for name in "${client_names[@]}"; do
    : >"$name.out"
    echo "$1" >&"${input_of_client[$name]}"
    wait_until $((2 * deadline)) test -s "$name.out" || fail "the $name client does not answer"
    expect_match "the answer of the $name client to '$1'" "$(<"$name.out")" "$2"
  done
}

expect_that_clients_go_on() {   # replication, a key that exists, its value
  local consistency=linearizable
  [[ $1 != paxos ]] || consistency=sequential
  [[ $1 != forward ]] || consistency=eventual
  expect_of_clients "get --consistency $consistency $2" "^$3\$"
  expect_of_clients 'put client later' '^ok'
}

# Has the clients write until the cluster, which runs with --epoch-s 1, is at epoch 2. The
# sequences of such clients are too far ahead for epoch 0.
age_clients() {   # replica id
  wait_until "$deadline" is_at_epoch_2 "$1" || fail 'the epoch does not grow'
  expect_of_clients 'put client earlier' '^ok'
}

is_at_epoch_2() {   # replica id
  rkv_at "$1" put client earlier >/dev/null &&
    python3 -B -c 'import sys; sys.path.insert(0, sys.argv[1]); import kv_client
sys.exit(kv_client.KvClient("127.0.0.1", int(sys.argv[2])).session() >> 32 < 2)' \
      "$repository/tests/system/lib" "${port_of_replica[$1]}"
}

# Prints the revision of the last write of a key.
modified_at() {   # address, key
  "$RKV" -s "$1" -w json get "$2" | sed -n 's/^ *"modified": *\([0-9]*\).*/\1/p'
}

expect_above() {   # what, number, lower number
  [[ $2 =~ ^[0-9]+$ && $3 =~ ^[0-9]+$ ]] || fail "$1: '$2' or '$3' is no number"
  (($2 > $3)) || fail "$1 is $2, and not above $3"
}
