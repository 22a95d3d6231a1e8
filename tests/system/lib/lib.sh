# shellcheck shell=bash disable=SC2034 # variables that the tests use
# Shared by the system tests; to be sourced. A test runs in an empty directory of its own.
# tests/run.py sets $BUILD, $RKVD and $RKV; without it, the programs of build/ are used.
set -uo pipefail

repository=$(cd "$(dirname "${BASH_SOURCE[0]}")/../../.." && pwd)
# shellcheck source=scripts/launcher/lib.sh
. "$repository/scripts/launcher/lib.sh"

export BUILD=${BUILD:-$repository/build}
export RKVD=${RKVD:-$BUILD/rkvd} RKV=${RKV:-$BUILD/rkv}
export RKVD_RPCBIND=off   # replicas of tests are not registered with this machine's rpcbind
export PYTHONPATH=$repository/tests/system/lib${PYTHONPATH:+:$PYTHONPATH}
test_directory=$PWD
last_port_file=$PWD/.last-port   # for free_ports
[[ -z $(ls -A) ]] || { echo 'a system test runs in an empty directory; see tests/run.py'; exit 1; }

# Seconds. Generous, because it is reached only after an error.
deadline=$((20 * ${TIMEOUT_FACTOR:-1}))

# Whether the programs are built with a sanitizer, which makes them slower and larger.
sanitized() {
  grep -qE '__[at]san_init' "$RKVD"
}

# Fails with a sanitizer, and tests/run.py then counts the step as skipped.
needs_plain_build() {   # the step
  sanitized || return 0
  echo "SKIPPED: $1: not with a sanitizer"
  return 1
}

step() {
  echo "- $*"
}

fail() {
  local id how
  echo "FAILED: $*"
  for id in "${!pid_of_replica[@]}"; do
    how=''
    if process_ended "${pid_of_replica[id]}"; then
      wait "${pid_of_replica[id]}" 2>/dev/null
      how=", which ended with status $?"
    fi
    echo "== the end of the log of replica $id$how"
    tail -n 12 "$test_directory/replicas/$id/log"
  done
  if [[ -d $test_directory/cluster ]]; then
    kv_r logs
  fi
  exit 1
}

# Whether a command succeeds in time. The last attempt begins after the limit, so a slow attempt
# fails no test. TIMEOUT_FACTOR multiplies the limit.
holds_within() {   # milliseconds, command...
  local began_us=${EPOCHREALTIME/./}
  local end_us=$((began_us + $1 * 1000 * ${TIMEOUT_FACTOR:-1}))
  until "${@:2}"; do
    ((began_us <= end_us)) || return 1
    pause_briefly
    began_us=${EPOCHREALTIME/./}
  done
}

# ---- releases -----------------------------------------------------------------------------------

# Prints the commits of the releases in tests/releases.txt, from one of them on.
commits_since() {   # name
  awk -v name="$1" '$1 == name { found = 1 } found { print $2 }' "$repository/tests/releases.txt"
}

commit_of() {   # name
  commits_since "$1" | sed -n 1p
}

# Sets $released_commit, and $released_build to the folder where make check puts rkv and rkvd of
# the last release. If git lacks the commit, it fails, and tests/run.py counts the step as skipped.
needs_release() {   # the step
  released_commit=$(commits_since 0.1.0 | tail -n 1)
  released_build=$repository/build/released/$released_commit
  if ! git -C "$repository" cat-file -e "$released_commit" 2>/dev/null; then
    echo "SKIPPED: $1: needs the commit $released_commit"
    return 1
  fi
  step "$1"
}

# Ends a test that has skipped its only step.
skip_test() {
  exit 77
}

# ---- exit statuses and output -------------------------------------------------------------------

# Runs a command, with its stdout in $output and its stderr in $error. Fails the test if the exit
# status is another one.
expect_status() {   # status, command...
  local expected=$1 status
  shift
  "$@" >"$test_directory/.stdout" 2>"$test_directory/.stderr"
  status=$?
  # bash drops null bytes, and warns of that.
  { output=$(<"$test_directory/.stdout") error=$(<"$test_directory/.stderr"); } 2>/dev/null
  ((status == expected)) ||
    fail "exit status $status instead of $expected: ${*:0:12}"$'\n'"$output"$'\n'"$error"
}

expect_equal() {   # what, value, expected
  [[ $2 == "$3" ]] || fail "$1 is '$2' instead of '$3'"
}

expect_match() {   # what, value, extended regular expression
  [[ $2 =~ $3 ]] || fail "$1 does not match '$3': $2"
}

# The text must be one line.
expect_one_line() {   # what, value
  [[ -n $2 && $2 != *$'\n'* ]] || fail "$1 should be one line: $2"
}

# ---- a single rkvd ------------------------------------------------------------------------------

start_process() {   # log, command...; sets $pid
  local log=$1
  shift
  "$@" </dev/null >>"$log" 2>&1 &
  pid=$!
}

# Whether a process that this shell has started has ended. The shell knows that by itself; the
# number may belong to another program by now, so nothing must be sent to it.
process_ended() {
  local fields=()
  # /proc shows a running child without a fork. The fields are pid, name, state and parent.
  { read -ra fields <"/proc/$1/stat"; } 2>/dev/null
  [[ ${fields[2]:-Z} == [ZX] || ${fields[3]} != "$BASHPID" ]] || return 1
  [[ $'\n'$(jobs -pr)$'\n' != *$'\n'"$1"$'\n'* ]]
}

# Waits for the end of a process that start_process has started; its exit status is in $ended_with.
# The timeout is longer than usual, because the process may have only just begun its work.
wait_for_end() {   # pid
  wait_until $((3 * deadline)) process_ended "$1" || fail "process $1 does not end"
  wait "$1" 2>/dev/null
  ended_with=$?
}

# Ends those that still run, with kill -9.
end_processes() {   # pid...
  local process
  for process; do
    process_ended "$process" || kill -KILL "$process" 2>/dev/null
  done
  wait "$@" 2>/dev/null
  true
}

# Whether the replicas get SIGTERM after a success, so that a sanitizer can report leaks.
stops_at_end=0

end_all() {
  local status=$? process
  trap '' INT TERM HUP
  ((status != 0)) || ! made_small || expect_rest
  ((status != 0 || !stops_at_end)) || stop_cluster
  for process in $(jobs -pr); do end_processes "$process"; done
  if [[ -d $test_directory/cluster ]]; then
    kv_r stop >/dev/null || ((status)) || status=1
  fi
  exit "$status"
}
trap end_all EXIT
trap 'exit 1' INT TERM HUP

# ---- TLS and access rules -----------------------------------------------------------------------

# With WITH_TLS=1, every rkvd of a test requires TLS at both ports, and knows clients only by their
# certificates. Every client is the operator. The settings are in the environment, so they also hold
# for replicas that kv_r.sh or a recipe starts.
with_tls() {
  [[ ${WITH_TLS:-} == 1 ]]
}

# Has ca.pem, and NAME.pem and NAME.key for the clients that the rules name.
tls_directory=$test_directory/.tls

require_tls() {
  local tls=$tls_directory name
  # shellcheck source=tests/system/lib/tls_lib.sh
  . "$repository/tests/system/lib/tls_lib.sh"
  mkdir "$tls"
  make_root "$tls/ca"
  make_root "$tls/peer-ca"
  make_certificate "$tls/server" "$tls/ca" IP:127.0.0.1,DNS:localhost
  make_certificate "$tls/peer" "$tls/peer-ca" IP:127.0.0.1,DNS:localhost
  for name in operator app; do make_certificate "$tls/$name" "$tls/ca" "DNS:$name"; done
  printf '%s\n' 'name operator admin' 'name app read,write app/' >"$tls/access"
  export RKVD_TLS=require RKVD_CA=$tls/ca.pem RKVD_CERT=$tls/server.pem RKVD_KEY=$tls/server.key \
    RKVD_PEER_TLS=require RKVD_PEER_CA=$tls/peer-ca.pem RKVD_PEER_CERT=$tls/peer.pem \
    RKVD_PEER_KEY=$tls/peer.key RKVD_ACCESS=$tls/access \
    RKV_TLS_CA=$tls/ca.pem RKV_TLS_CERT=$tls/operator.pem RKV_TLS_KEY=$tls/operator.key
}
! with_tls || require_tls

made_small() {
  [[ ${MADE_SMALL:-} == 1 ]]
}
# shellcheck source=tests/system/lib/made_small.sh
! made_small || . "$repository/tests/system/lib/made_small.sh"

# ---- the launcher of clusters -------------------------------------------------------------------
# Replicas are children of the test. The data and the log of replica ID are in replicas/ID.

declare -a pid_of_replica=()
declare -a rkvd_options=()   # of each later launch
declare -a rkvd_prefix=()    # a command that runs rkvd
declare -a host_process=()   # by id: a process in the network of the replica, if it has its own
paused=''                    # id of the paused replica
cluster_id=$(od -An -N16 -tx1 /dev/urandom | tr -d ' \n')

# The ports of the next cluster, those for clients first; by default free ones. For tests that run
# several clusters at once, because a free port may be taken before it is used.
cluster_ports=()

# Sets $address_of_replica and $port_of_replica by id, and $servers. Writes replicas.conf.
prepare_cluster() {   # count
  local id ports=("${cluster_ports[@]}")
  ((${#ports[@]} > 0)) || mapfile -t ports < <(free_ports $((2 * $1)))
  write_replicas_file "$test_directory/replicas.conf" "$1" "${ports[@]}"
  address_of_replica=('') port_of_replica=('')
  for ((id = 1; id <= $1; ++id)); do
    port_of_replica[id]=${ports[id - 1]}
    address_of_replica[id]=127.0.0.1:${ports[id - 1]}
  done
  cluster_size=$1
  servers=$(IFS=,; echo "${address_of_replica[*]:1}")
}

# Prepares this many replicas on 127.0.0.1, without starting them.
make_replicas() {   # count, rkvd options...
  prepare_cluster "$1"
  rkvd_options=("${@:2}")
  pid_of_replica=()
}

all_ids() {
  seq 1 "$cluster_size"
}

# Starts a replica without waiting, and creates it if it has no data. Sets $pid.
launch() {   # id
  local id=$1 folder=$test_directory/replicas/$1 create=() enter=()
  mkdir -p "$folder/data"
  [[ -n $(ls -A "$folder/data") ]] || create=(--create --cluster-id "$cluster_id")
  [[ -z ${host_process[id]:-} ]] || enter=(nsenter -t "${host_process[id]}" --net)
  start_process "$folder/log" "${enter[@]}" "${rkvd_prefix[@]}" "$RKVD" --id "$id" \
    --replicas "$test_directory/replicas.conf" --data-dir "$folder/data" \
    "${create[@]}" "${rkvd_options[@]}"
  pid_of_replica[id]=$pid
}

launch_all() {
  local id
  for id in $(all_ids); do launch "$id"; done
  wait_for_cluster
  ! made_small || make_cluster_large
}

# Starts replicas, and waits until each answers reads. They write no key, and $pid stays.
start_replicas() {   # id...
  local id pid
  for id; do launch "$id"; done
  for id; do
    wait_until "$deadline" is_serving "$id" || fail "replica $id does not serve: $(statuses)"
  done
}

# Starts a new cluster in place of the present one, and waits until all replicas are connected.
start_cluster() {   # count, rkvd options...
  stop_cluster
  rm -rf "${test_directory:?}/replicas"
  cluster_id=$(od -An -N16 -tx1 /dev/urandom | tr -d ' \n')
  make_replicas "$@"
  # shellcheck disable=SC2046 # its words
  start_replicas $(all_ids)
  wait_until "$deadline" all_connected || fail 'the replicas do not find one another'
  stops_at_end=1
  ! made_small || make_cluster_large
}

# Ends the replicas that run with SIGTERM. Their data stays.
stop_cluster() {
  local process running=()
  ! made_small || expect_budgets "${!pid_of_replica[@]}"
  for process in "${pid_of_replica[@]}"; do
    process_ended "$process" || running+=("$process")
  done
  ((${#running[@]} > 0)) || return 0
  kill -CONT "${running[@]}"
  kill -TERM "${running[@]}"
  paused=''
  wait_until "$deadline" have_ended "${running[@]}" || {
    end_processes "${running[@]}"
    fail 'a replica does not end after SIGTERM'
  }
  wait "${running[@]}" 2>/dev/null
}

have_ended() {   # pid...
  local process
  for process; do process_ended "$process" || return 1; done
}

# Ends several replicas at once with kill -9.
kill_replicas() {   # id...
  local id processes=() ended=()
  ! made_small || expect_budgets "$@"
  for id; do
    processes+=("${pid_of_replica[id]}")
    ! process_ended "${pid_of_replica[id]}" || ended+=("$id")
  done
  ((${#ended[@]} == 0)) || fail "ended by themselves: replicas ${ended[*]}"
  end_processes "${processes[@]}"
}

pause_replica() {   # id
  local process=${pid_of_replica[$1]}
  kill -STOP "$process" || fail "replica $1 has ended by itself"
  wait_until "$deadline" grep -q '^State:[[:space:]]*[Tt]' "/proc/$process/status" ||
    fail "replica $1 does not pause"
  paused=$1
}

resume_replica() {   # id
  kill -CONT "${pid_of_replica[$1]}" || fail "replica $1 has ended by itself"
  paused=''
}

# For tests of kv_r.sh itself, after prepare_cluster. Its replicas are in cluster/ID.
kv_r() {
  bash "$repository/scripts/kv_r.sh" -f "$test_directory/replicas.conf" \
    -d "$test_directory/cluster" "$@"
}

# ---- calls to a cluster -------------------------------------------------------------------------

# Runs rkv against one replica.
rkv_at() {   # id, arguments...
  local id=$1
  shift
  "$RKV" -s "${address_of_replica[id]}" "$@"
}

# The status of every replica that is not paused, as JSON objects, one on each line.
# shellcheck disable=SC2120 # most callers have no options
statuses() {   # options of rkv status...
  "$RKV" -f <(awk -v paused="$paused" '$1 != paused' "$test_directory/replicas.conf") \
    --timeout 1 -w json status "$@" 2>/dev/null | json_objects
}

is_serving() {   # id
  rkv_at "$1" --timeout 1 health >/dev/null 2>&1
}

accepts_probe() {   # id
  rkv_at "$1" --timeout 2 put probe "$1" >/dev/null 2>&1
}

# Waits until every replica has accepted a write. They need not do so at one moment: under 2pc a
# write needs all roles of all replicas, and a test may have them fail all the time.
wait_for_cluster() {
  local id
  for id in $(all_ids); do
    wait_until "$deadline" accepts_probe "$id" || fail "replica $id takes no write: $(statuses)"
  done
}

# Whether every replica accepts a write and is connected to all others. A write alone does not show
# that, because replication paxos works without some replicas.
all_connected() {
  local id
  for ((id = 1; id <= cluster_size; ++id)); do
    rkv_at "$id" put connected "$id" >/dev/null 2>&1 || return 1
  done
  (($("$RKV" -f "$test_directory/replicas.conf" -w json status 2>/dev/null |
    grep -oE '"up": *true' | wc -l) == cluster_size * (cluster_size - 1)))
}

# Gets each key of a file at a replica, and fails unless it has the value of the file.
expect_values_at() {   # id, file with lines of a key, a blank or tab, and a value
  local wrong
  wrong=$(awk '{ print "get", $1 }' "$2" | rkv_at "$1" shell 2>&1 |
    diff <(sed 's/^[^[:blank:]]*.//' "$2") -) ||
    fail "replica $1 does not have the values of $2: ${wrong:0:1000}"
}

takes_a_put() {   # id
  rkv_at "$1" put probe value >/dev/null 2>&1
}

# The objects of rkv's JSON list, one on each line, without white space outside of strings.
json_objects() {
  # rkv prints each field on a line of its own, and indents the objects of the list by two blanks.
  awk '/^\[?\]?$/ { next }
    /^  },$/ { print "}"; next }
    { sub(/^ +/, ""); sub(/": /, "\":"); printf "%s", $0 }
    END { print "" }'
}

# A field of such an object: a number, true, false, null, or the text between the quotes of a
# string.
json_field() {   # object, name
  if [[ $1 =~ [{,]\"$2\":(\"([^\"]*)\"|[^,}]*) ]]; then
    if [[ ${BASH_REMATCH[1]} == \"* ]]; then
      echo "${BASH_REMATCH[2]}"
    else
      echo "${BASH_REMATCH[1]}"
    fi
  else
    return 1
  fi
}

# Whether all replicas answer and, under 2pc, none holds a lock for a transaction or has a
# transaction that not all have acknowledged: the fields are those of `rkv status`. The answers are
# in $open.
no_open_transactions() {
  open=$("$RKV" -f "$test_directory/replicas.conf" --timeout 1 -w json status 2>/dev/null |
    json_objects)
  (($(grep -cE '"voting":0,"prepared":0,"unfinished":0,"in_doubt_count":0,' <<<"$open") ==
    cluster_size))
}

# Fails unless this is true within a second.
expect_no_open_transactions() {
  local open=''
  holds_within 1000 no_open_transactions || fail "transactions are open, or in doubt: $open"
}

# Sets $hashes to the state hashes of all replicas. Under paxos, where a replica may lag some writes
# behind another, fails if they are not all for the same position.
take_hashes() {
  local object hash positions=() replication=''
  hashes=()
  expect_status 0 "$RKV" -f "$test_directory/replicas.conf" --timeout 30 -w json status --state-hash
  while IFS= read -r object; do
    hash=$(json_field "$object" state_hash) || fail "no state_hash in $object"
    [[ $hash =~ ^[0-9a-f]{32}$ ]] || fail "this is not a state hash: '$hash' in $object"
    hashes+=("$hash")
    positions+=("$(json_field "$object" state_hash_position)")
    replication=$(json_field "$object" replication)
  done < <(json_objects <<<"$output")
  expect_equal 'the number of hashes' "${#hashes[@]}" "$cluster_size"
  [[ $replication != paxos ]] || (($(printf '%s\n' "${positions[@]}" | sort -u | wc -l) == 1))
}

# Fails unless all replicas have the same state hash. Under 2pc, a participant applies a write after
# its client has the reply. So the hashes are taken when no transaction is open.
expect_equal_hashes() {
  local hashes open=''
  [[ $(statuses) != *'"replication":"2pc"'* ]] || wait_until "$deadline" no_open_transactions ||
    fail "transactions are open, or in doubt: $open"
  wait_until "$deadline" take_hashes || fail "the replicas do not get to the same position: $output"
  expect_equal 'the number of different hashes' \
    "$(printf '%s\n' "${hashes[@]}" | sort -u | wc -l)" 1
}
