#!/bin/bash
# The demos of kv_r.sh: installs what is missing, builds, and shows a cluster at work. It runs
# in a temporary directory and with ports of its own. Every command is shown as it is typed.
set -uo pipefail
repository=$(readlink -f "$(dirname "$(readlink -f "$0")")/../..")
# shellcheck source=scripts/launcher/lib.sh
. "$repository/scripts/launcher/lib.sh"
directory='' own_replica=''

# As typed, and also where the file has lost its mode, as out of some archives.
kv_r.sh() {
  bash "$repository/scripts/kv_r.sh" "$@"
}

fail() {
  echo >&2
  echo "demo: $1" >&2
  if [[ -d $directory/cluster ]]; then
    kv_r.sh logs >&2
  fi
  exit 1
}

stop_own_replica() {
  [[ -z $own_replica ]] || { kill "$own_replica" && wait "$own_replica"; } 2>/dev/null
  own_replica=''
}

end() {
  local status=$?
  trap '' INT TERM HUP
  stop_own_replica
  if [[ -d $directory/cluster ]]; then
    KV_R_TIMEOUT=5 kv_r.sh stop
  fi
  rm -rf "$directory"
  exit $status
}

say() {
  printf '\n%s\n' "$@"
}

# Shows a command and what it prints; stops the demo if its exit status is another than expected.
show() {   # expected exit status, command...
  local expected=$1 status typed='' word
  shift
  for word; do
    [[ $word != *' '* ]] || word="'$word'"
    typed+=" $word"
  done
  say "\$$typed"
  "$@" 2>&1
  status=$?
  ((status == expected)) || fail "exit status $status instead of $expected of:$typed"
  ((status == 0)) || echo "(exit status $status)"
}

# The fields of this name in what the replicas say, those that do not answer left out.
fields() {   # name, arguments of rkv...
  local name=$1
  shift
  rkv -w json "$@" 2>/dev/null | sed -nE "s/^ *\"$name\": \"?([^\",]*)\"?,?\$/\1/p"
}

has_no_leader() {
  [[ $(fields leader status | head -n 1) == null ]]
}

states_are_equal() {
  [[ $(fields state_hash status --state-hash | sort | uniq -c) =~ ^\ *5\ [0-9a-f]{32}$ ]]
}

start_cluster() {   # number of replicas, options of rkvd...
  mapfile -t ports < <(free_ports $((2 * $1)))
  write_replicas_file "$RKV_REPLICAS" "$1" "${ports[@]}"
  first=127.0.0.1:${ports[0]} second=127.0.0.1:${ports[1]}
  say "$1 replicas run on this machine, in a directory that is removed in the end."
  say "\$ export PATH=$repository/scripts:$repository/build:\$PATH"
  say "\$ export RKV_REPLICAS=$RKV_REPLICAS KV_R_DIR=$KV_R_DIR"
  show 0 cat "$RKV_REPLICAS"
  show 0 kv_r.sh start "${@:2}"
}

demo_paxos() {
  local id address value
  start_cluster 5
  show 0 kv_r.sh status

  say 'Each replica is an ONC RPC server. rpcinfo takes its port as two bytes behind the address.'
  if command -v rpcinfo >/dev/null; then
    show 0 rpcinfo -T tcp -a "127.0.0.1.$((ports[0] / 256)).$((ports[0] % 256))" 536898422
  else
    say 'This machine lacks rpcinfo, which is in the package rpcbind.'
  fi

  say 'What is put at one replica is there at every other.'
  show 0 rkv -s "$first" put greeting hello
  for id in 2 3 4 5; do
    address=127.0.0.1:${ports[id - 1]}
    show 0 rkv -s "$address" get greeting
    value=$(rkv -s "$address" get greeting)
    [[ $value == hello ]] || fail "replica $id has '$value' instead of 'hello'"
  done
  show 0 rkv status --state-hash

  say 'Paxos at work: the leader sends "accept" to all. Three votes on disk make the value chosen.'
  show 0 rkv trace put color blue

  say 'Two of the five are killed. The other three are a majority: reads and writes go on.'
  show 0 kv_r.sh kill 4
  show 0 kv_r.sh kill 5
  show 3 kv_r.sh status
  show 0 rkv -s "$first" put greeting 'good morning'
  show 0 rkv -s "$second" get greeting

  say 'A third is killed. Two replicas are no quorum, so they refuse the write and say why.'
  show 0 kv_r.sh kill 3
  wait_until 10 has_no_leader || fail 'replica 1 has a leader although three of five are dead'
  show 3 rkv -s "$first" put greeting 'good night'

  say 'They come back, and learn what they have missed.'
  for id in 3 4 5; do
    show 0 kv_r.sh restart "$id"
  done
  show 0 rkv -s "127.0.0.1:${ports[4]}" get greeting
  wait_until 10 states_are_equal || fail 'the replicas do not come to the same state'
  show 0 rkv status --state-hash
}

only_participant_is_stopped() {
  local status
  status=$(rkv status 2>/dev/null) &&
    [[ $status == *'has stopped the participant'* && $status != *' is down'* ]]
}

demo_2pc() {
  start_cluster 3 --replication 2pc

  say 'A commit: replica 1 coordinates. The others vote, and it writes its decision to disk.'
  show 0 rkv -s "$first" trace put color blue

  say 'Replica 3 comes back with its participant stopped. So it can only vote no.'
  show 0 kv_r.sh kill 3
  # kv_r.sh would wait for this replica to serve.
  local command=(rkvd --data-dir "$KV_R_DIR/3/data" --replicas "$RKV_REPLICAS" --id 3
    --fail participant:0.001:1000000)
  say "\$ ${command[*]} &"
  "${command[@]}" 2>>"$KV_R_DIR/3/log" &
  own_replica=$!
  wait_until 20 only_participant_is_stopped || fail 'the participant of replica 3 does not stop'

  say 'An abort: one no is enough, and the client gets the reason.'
  show 3 rkv -s "$first" trace put color red

  say 'Replica 2 has voted yes, but it still has the old value.'
  show 0 rkv -s "$second" get color
  show 0 rkv status
  stop_own_replica
}

# Adds 1 to the counter, and says which acceptors were stopped at its reply. Keeps the first such
# trace. Fails until there is enough to show.
count_once() {
  local trace stopped status
  trace=$(rkv trace incr counter)
  status=$?
  ((status != 3)) || return 1   # nothing has happened, and rkv has said why
  ((status == 0)) || fail "exit status $status of: rkv trace incr counter"
  stopped=$(awk '$3 == "stop" { stopped[$2] } $3 == "start" { delete stopped[$2] }
    $5 == "reply" { for (id in stopped) print id; exit }' <<<"$trace" | sort | paste -s -d ' ')
  echo "${trace%%$'\n'*}${stopped:+   stopped acceptors: $stopped}"
  [[ -z $stopped || -n $kept_trace ]] || kept_trace=$trace
  ((++increments >= 20)) && [[ -n $kept_trace ]]
}

demo_acceptors() {
  local increments=0 kept_trace=''
  say 'Each acceptor runs for 3 s on average, stops for 0.5 s, and starts again from its disk.'
  start_cluster 5 --fail acceptor:3:0.5

  say 'Writes go on, because three acceptors are a quorum. Each line is one "rkv incr counter".'
  wait_until 40 count_once || fail 'too few writes have worked, or none has met a stopped acceptor'

  say 'This is the trace of the first write that has met a stopped acceptor.'
  say $'$ rkv trace incr counter\n'"$kept_trace"
  show 0 rkv status --events

  wait_until 10 counter_is "$increments" || fail "the counter is not $increments"
  say "The counter is $increments after $increments writes: none is lost, and none counts twice."
}

counter_is() {
  [[ $(rkv get counter) == "$1" ]]
}

name=${1:-paxos}
[[ -r /proc/self/cmdline ]] || fail 'this needs /proc: mount -t proc proc /proc'
sh "$repository/scripts/deps.sh" build || exit 1
PATH=$PATH:/usr/sbin:/sbin
# The demo goes on without rpcinfo if it cannot be installed.
[[ $name != paxos ]] || command -v rpcinfo >/dev/null || sh "$repository/scripts/deps.sh" demo
echo "Building in $repository; the first time takes some minutes."
make --silent -C "$repository" build/rkvd build/rkv || fail 'make failed'

directory=$(mktemp -d "${TMPDIR:-/tmp}/rkv-demo.XXXXXX") || exit 1
trap end EXIT
trap 'exit 1' INT TERM HUP

# What the user has set is for another cluster.
unset "${!RKV_@}" "${!RKVD_@}" "${!KV_R_@}" RKV RKVD
export PATH="$repository/scripts:$repository/build:$PATH"
export RKV_REPLICAS="$directory/replicas.conf" KV_R_DIR="$directory/cluster"

"demo_$name"
show 0 kv_r.sh stop
say 'That was the demo. There are three: kv_r.sh demo paxos, 2pc and acceptors. Next: docs/put.txt'
