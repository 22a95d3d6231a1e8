#!/bin/bash
# Kills a process at every failpoint in turn while it writes: acknowledged writes must be present
# afterwards. The phases are: a log alone, the creation of a replica, a single replica, one replica
# of a paxos cluster, and one of a 2pc cluster. Each failpoint must be reached in one of them.
# Phases whose processes wait for one another run at the same time.
# timeout: 660
. "$(dirname "$0")/../lib/lib.sh"
. "$(dirname "$0")/../lib/chaos/lib.sh"

failpoint_rkvd=$BUILD/failpoints/rkvd
# Those of a state that goes from one replica to another are those of state_transfer_test, those of
# a damaged state of damage_test, and those of a change of members of members_of_all_crash_test.
# history_test has those of the history, and memory_test those of reads from disk.
# live_restore_crashes_test has those of a restore, and purge_test that of a purge.
mapfile -t all_failpoints < <(RKVD_FAILPOINTS=list "$failpoint_rkvd" |
  grep -vE '^(import|export|damage|members|newcomer|history|reader|restore)_')
writes=40          # in each round
later_hit_max=25   # in later rounds a failpoint kills at a random hit from 2 to this one
unreliable_rounds=3

# The failpoints of a phase, as a regular expression.
in_log='^(disk|log)_'
in_making='^(disk|log|start|store)_'
in_replica='^(client|disk|log|replica|start|store)_'
in_cluster='^(client|log|peers|replica)_'
in_two_phase_commit='^(log|peers|replica|twopc)_'

# ---- rounds -------------------------------------------------------------------------------------

# In a round, a failpoint kills a process once, and the remaining data is checked. The round
# succeeds if the failpoint was reached, and fails the test if the data is wrong.

declare -A reached=()

# Runs a round for the first hit of each failpoint of a phase. For failpoints that are reached this
# way, runs more rounds at random later hits, if there is time for that: CHAOS_ROUNDS (1) rounds in
# all.
rounds() {   # regular expression, function, regular expression of those that are left out (none)
  local failpoint hit kills=0 i
  for failpoint in "${all_failpoints[@]}"; do
    [[ $failpoint =~ $1 ]] || continue
    [[ ! $failpoint =~ ${3:-^$} ]] || continue
    "$2" "$failpoint" 1 || continue
    reached[$failpoint]=1
    ((++kills))
    for ((i = 1; i < ${CHAOS_ROUNDS:-1}; ++i)); do
      hit=$((2 + RANDOM % (later_hit_max - 1)))
      ! "$2" "$failpoint" "$hit" || ((++kills))
    done
  done
  echo "  $kills kills"
  ((kills > 0)) || fail "no failpoint of $1 was reached"
}

killed_at() {   # failpoint, log
  grep -qx "killed at failpoint $1" "$2"
}

# ---- a log alone --------------------------------------------------------------------------------

log_last=0   # the last slot that was reported as durable

write_log() {   # RKVD_FAILPOINTS; sets $status
  local slot
  RKVD_FAILPOINTS=$1 "$BUILD/tests" log-writer log >slots 2>log-writer.log
  status=$?
  slot=$(tail -n 1 slots)
  ((${slot:-0} <= log_last)) || log_last=$slot
  expect_status 0 "$BUILD/tests" log-writer log "$log_last"
}

kill_log() {   # failpoint, hit
  write_log "$1=kill@$2" 2>/dev/null   # bash reports there which process was killed
  if killed_at "$1" log-writer.log; then
    expect_equal "the exit status after $1=kill@$2" "$status" 137
  else
    expect_equal "the exit status without $1 at hit $2" "$status" 0
    return 1
  fi
}

# The disk fails: the log must report it once and end.
fail_log() {   # failpoint, hit
  write_log "$1=fail@$2"
  ((status != 0)) || return 1
  expect_equal "the exit status after $1=fail@$2" "$status" 1
  expect_one_line 'what log_writer says' "$(<log-writer.log)"
  expect_match 'what log_writer says' "$(<log-writer.log)" \
    'cannot be (made|written|synced|renamed|removed)'
}

# ---- a single replica ---------------------------------------------------------------------------

mapfile -t ports < <(free_ports 14)
address=127.0.0.1:${ports[0]}   # the next one is for peers; two clusters have six each
answers() { "$RKV" -s "$address" --timeout 2 get absent >/dev/null 2>&1 || (($? == 1)); }
answers_or_ended() { process_ended "$pid" || answers; }

# Starts rkvd and waits until it answers or has ended.
start_rkvd() {   # program, directory, RKVD_FAILPOINTS
  : >rkvd.log
  start_process rkvd.log env ${3:+"RKVD_FAILPOINTS=$3"} "$1" --data-dir "$2" \
    --listen "$address" --peer-listen "127.0.0.1:${ports[1]}"
  wait_until "$deadline" answers_or_ended || fail "rkvd does not answer: $(<rkvd.log)"
}

end_rkvd() {
  process_ended "$pid" || kill -KILL "$pid" 2>/dev/null
  wait_for_end "$pid"
}

round=0   # every round has keys of its own

# Puts keys at a replica, and adds the acknowledged ones to the file `recent`.
write_keys() {   # address
  local i
  ((++round))
  for ((i = 1; i <= writes; ++i)); do
    echo "put key-$round-$i value-$round-$i"
  done >puts
  # There is one line for each key: an answer or a failure.
  "$RKV" -s "$1" --timeout 5 shell <puts 2>&1 | paste -d ' ' puts - |
    awk '$4 == "ok" { print $2, $3 }' >>recent
}

# Makes a replica save its state by asking for a state hash. By itself it saves the state when the
# writes are some seconds old, and is killed then; for a later hit it would take as long again.
save_state() {   # address, failpoint, hit, command that tells whether the replica was killed
  "$RKV" -s "$1" --timeout 5 status --state-hash >/dev/null 2>&1
  [[ $2 != replica_*_save || $3 != 1 ]] || wait_until "$deadline" "${@:4}"
}

# Adds the recent keys to the file `acknowledged`.
keep_recent() {
  cat recent >>acknowledged
  : >recent
}

expect_values() {   # address, file of keys and values
  local wrong
  sed 's/^\([^ ]*\) .*/get \1/' "$2" >gets
  wrong=$("$RKV" -s "$1" --timeout 10 shell <gets 2>&1 | paste -d ' ' "$2" - |
    awk '$2 != $3 || NF != 3' | head -n 3)
  [[ -z $wrong ]] || fail "acknowledged (key, value), and read at $1: $wrong"
}

# Waits until it answers; until then nothing is acknowledged. The next start must begin anew, also
# without the file that marks an unfinished directory: release 59fe9ec did not make one.
kill_new_replica() {   # failpoint, hit
  rm -rf new
  start_rkvd "$failpoint_rkvd" new "$1=kill@$2"
  end_rkvd
  killed_at "$1" rkvd.log || return
  local marked
  for marked in yes no; do
    [[ $marked == yes ]] || rm -f new/unfinished
    cp -r new again
    start_rkvd "$RKVD" again
    ! process_ended "$pid" || fail "rkvd does not start after $1, marked: $marked: $(<rkvd.log)"
    end_rkvd
    rm -r again
  done
}

check_replica() {   # the failpoint that was armed
  start_rkvd "$RKVD" data
  ! process_ended "$pid" || fail "rkvd does not start after $1: $(<rkvd.log)"
  expect_values "$address" recent
  keep_recent
  end_rkvd
}

kill_replica() {   # failpoint, hit
  local status=0
  start_rkvd "$failpoint_rkvd" data "$1=kill@$2"
  process_ended "$pid" || write_keys "$address"
  process_ended "$pid" || save_state "$address" "$1" "$2" process_ended "$pid"
  end_rkvd
  killed_at "$1" rkvd.log || status=1
  check_replica "$1=kill@$2"
  return $status
}

# The disk fails: rkvd must log the reason and end.
fail_replica() {   # failpoint, hit
  local status
  start_rkvd "$failpoint_rkvd" data "$1=fail@$2"
  process_ended "$pid" || write_keys "$address"
  process_ended "$pid" || save_state "$address" "$1" "$2" process_ended "$pid"
  end_rkvd
  status=$ended_with
  ((status == 137)) ||
    expect_match "what rkvd says after $1=fail@$2" "$(<rkvd.log)" 'cannot (be )?[a-z]+'
  check_replica "$1=fail@$2"
  ((status == 1)) || expect_equal "the exit status without $1 at hit $2" "$status" 137
  ((status == 1))
}

# ---- a cluster ----------------------------------------------------------------------------------

write_at_all() {
  local id
  for id in 2 1 3; do
    write_keys "${address_of_replica[id]}"
  done
}

replication=paxos   # of the cluster

# Under 2pc, soon after a replica is back, transactions that were in doubt without it must have the
# same outcome at all replicas, even if their writes were not acknowledged.
check_cluster() {   # the failpoint that was armed
  local id
  wait_for_cluster
  if [[ $replication == 2pc ]]; then
    expect_no_open_transactions
    expect_equal_hashes
  fi
  for id in 1 2 3; do
    expect_values "${address_of_replica[id]}" recent
  done
  keep_recent
}

# Restarts a replica, with or without failpoints.
restart_replica() {   # id, RKVD_FAILPOINTS (none)
  end_processes "${pid_of_replica[$1]}"
  if [[ -n ${2:-} ]]; then
    RKVD=$failpoint_rkvd RKVD_FAILPOINTS=$2 launch "$1"
  else
    launch "$1"
  fi
}

# Whether a replica answers or has ended.
is_up_or_ended() {   # id
  process_ended "${pid_of_replica[$1]}" || rkv_at "$1" --timeout 1 status >/dev/null 2>&1
}

# Writes at a replica. Succeeds if a write was acknowledged, or if replica 2 has ended.
writes_or_ended() {   # id
  local before
  before=$(<recent)
  write_keys "${address_of_replica[$1]}"
  [[ $(<recent) != "$before" ]] || process_ended "${pid_of_replica[2]}"
}

kill_one_of_cluster() {   # failpoint, hit
  local id
  : >replicas/2/log
  restart_replica 2 "$1=kill@$2"
  wait_until "$deadline" is_up_or_ended 2 || fail "replica 2 does not answer with $1=kill@$2"
  # 2pc refuses writes until all replicas are connected. A refused write reaches no failpoint.
  for id in 2 1 3; do
    wait_until "$deadline" writes_or_ended "$id" || fail "replica $id takes no write with $1"
  done
  restart_replica 2
  check_cluster "$1=kill@$2"
  killed_at "$1" replicas/2/log
}

# At all replicas some messages and answers are lost, and some syncs take long.
unreliable_cluster() {
  local id name line="seed=$RANDOM;disk_before_sync=delay:10%20;store_before_write=delay:10%20"
  for name in peers_before_send peers_before_request peers_before_answer client_before_answer; do
    line+=";$name=fail%5"
  done
  for id in 1 2 3; do restart_replica "$id" "$line"; done
  for id in 1 2 3; do
    wait_until "$deadline" is_up_or_ended "$id" || fail "replica $id does not answer with $line"
  done
  write_at_all
  for id in 1 2 3; do restart_replica "$id"; done
  check_cluster "$line"
}

# ---- steps --------------------------------------------------------------------------------------

step 'an ordinary rkvd arms no failpoints, and says so'
((${#all_failpoints[@]} >= 20)) || fail "these are too few failpoints: ${all_failpoints[*]}"
expect_status 2 env RKVD_FAILPOINTS=list "$RKVD" --data-dir none
expect_one_line 'stderr' "$error"
expect_match 'stderr' "$error" 'RKVD_FAILPOINTS.*no failpoints'

step 'a failpoint that is not there'
expect_status 2 env RKVD_FAILPOINTS=no_such_place=kill "$failpoint_rkvd" --data-dir none
expect_one_line 'stderr' "$error"
expect_match 'stderr' "$error" 'no_such_place'
[[ ! -e none ]] || fail 'rkvd has begun with a wrong RKVD_FAILPOINTS'

# ---- phases -------------------------------------------------------------------------------------

declare -a phases=() pid_of_phase=()

# Runs a function in a process and a directory of its own. The file `reached` there lists the
# failpoints that it has reached.
start_phase() {   # function
  mkdir "$1"
  (
    cd "$1" || exit 1
    test_directory=$PWD
    trap end_all EXIT
    trap 'exit 1' INT TERM HUP
    : >recent >acknowledged
    "$1"
    printf '%s\n' "${!reached[@]}" >reached
  ) >"$1.out" 2>&1 &
  phases+=("$1")
  pid_of_phase+=("$!")
}

end_phases() {
  local status=$? phase
  for phase in "${pid_of_phase[@]}"; do
    process_ended "$phase" || kill -TERM "$phase"
    wait "$phase"
  done
  (exit "$status")
  end_all
}
trap end_phases EXIT

# Waits for all phases, and prints their output.
finish_phases() {
  local i failed=''
  for i in "${!phases[@]}"; do
    wait "${pid_of_phase[i]}" || failed+=" ${phases[i]}"
    grep -vE 'line [0-9]+: +[0-9]+ Killed ' "${phases[i]}.out"   # bash reports there which process
                                                                 # was killed
  done
  pid_of_phase=()
  [[ -z $failed ]] || fail "these phases:$failed"
}

a_log() {
  step 'a log: killed'
  mkdir log
  rounds "$in_log" kill_log
  step 'a log: the disk fails'
  rounds '^disk_before_' fail_log
  echo "  $log_last slots"
}

a_single_replica() {
  a_log
  step 'a replica that is made: killed before it answers'
  rounds "$in_making" kill_new_replica
  step 'a single replica: killed while it writes'
  rounds "$in_replica" kill_replica
  step 'a single replica: the disk fails'
  rounds '^(disk|store)_before_' fail_replica
  start_rkvd "$RKVD" data
  expect_values "$address" acknowledged
  end_rkvd
  echo "  $(wc -l <acknowledged) acknowledged writes are there"
}

# Kills one replica of a cluster at each failpoint; then messages are lost.
a_cluster() {   # replication, first of its ports, the regular expressions of rounds
  local i id
  replication=$1
  cluster_ports=("${ports[@]:$2:6}")
  step "a replica of a cluster of $replication: killed while all write"
  make_replicas 3 --replication "$replication"
  launch_all
  rounds "$3" kill_one_of_cluster "${4:-}"
  step "a cluster of $replication: messages and answers are lost"
  for ((i = 0; i < unreliable_rounds; ++i)); do
    unreliable_cluster
  done
  echo "  $(wc -l <acknowledged) acknowledged writes are there"
  for id in 1 2 3; do
    expect_values "${address_of_replica[id]}" acknowledged
  done
  expect_equal_hashes
}

a_cluster_of_paxos() {
  a_cluster paxos 2 "$in_cluster" '_(decision|vote|acknowledgement)$'
}

a_cluster_of_2pc() {
  a_cluster 2pc 8 "$in_two_phase_commit"
}

start_phase a_single_replica
start_phase a_cluster_of_paxos
start_phase a_cluster_of_2pc
finish_phases

step 'each failpoint was reached'
for phase in "${phases[@]}"; do
  while read -r failpoint; do reached[$failpoint]=1; done <"$phase/reached"
done
missing=()
for failpoint in "${all_failpoints[@]}"; do
  [[ -n ${reached[$failpoint]:-} ]] || missing+=("$failpoint")
done
((${#missing[@]} == 0)) || fail "no phase has reached ${missing[*]}"
