#!/bin/bash
# Too many replicas are lost for good. One that is left becomes the only replica of a new cluster,
# with every write that it has voted for, and serves. The command shows which directory is the
# newest. Nothing may change before the user has confirmed.
# timeout: 180
# shellcheck disable=SC2154 # variables of lib.sh
. "$(dirname "$0")/../lib/lib.sh"
. "$(dirname "$0")/../lib/chaos/members.sh"
. "$(dirname "$0")/../lib/running_clients.sh"

new_cluster() {   # count, rkvd options...
  rm -rf replicas
  make_replicas "$@"
  launch_all
}

files_of() {   # id
  find "replicas/$1/data" -type f ! -name lock -printf '%p %s %T@\n' | sort
}

# Asks about a directory, and says no. Sets $keys and $position.
look_at() {   # id
  local before
  before=$(files_of "$1")
  expect_status 1 "$RKVD" --recover-alone --data-dir "replicas/$1/data" <<<no
  expect_equal 'stderr' "$error" 'rkvd: not confirmed; nothing changed'
  expect_match 'what it says' "$output" \
    "^Replica $1 of cluster [0-9a-f]{32}, replication [a-z2]+: ([0-9]+) keys? at position ([0-9]+)"
  keys=${BASH_REMATCH[1]} position=${BASH_REMATCH[2]}
  expect_equal 'the files after a no' "$(files_of "$1")" "$before"
}

recover() {   # id
  expect_status 0 "$RKVD" --recover-alone --yes --data-dir "replicas/$1/data"
  expect_match 'what it says' "$output" 'It is the only replica of cluster [0-9a-f]{32} now'
}

serve_alone() {   # id, rkvd options...
  start_process "replicas/$1/log" "$RKVD" --data-dir "replicas/$1/data" "${@:2}"
  pid_of_replica=()
  pid_of_replica[$1]=$pid
  wait_until "$deadline" accepts_probe "$1" || fail "replica $1 does not serve alone"
}

serve_at_old_address() {   # id
  serve_alone "$1" --listen "${address_of_replica[$1]}"
}

for replication in paxos 2pc forward; do
  step "$replication: it keeps every write, and running clients go on"
  new_cluster 3 --replication "$replication"
  start_clients "$servers"
  expect_of_clients 'put client earlier' '^ok'
  [[ $replication != paxos ]] || kill_replicas 3
  expect_status 0 rkv_at 1 shell < <(seq -f 'put key/%g value' 50)
  [[ $replication == paxos ]] || kill_replicas 3
  kill_replicas 1 2
  look_at 2
  expect_equal 'the keys that it shows' "$keys" 52
  expect_status 2 "$RKVD" --data-dir replicas/2/data --listen "${address_of_replica[2]}"
  recover 2
  for start in first second; do
    serve_at_old_address 2
    expect_equal "the keys after its $start start" "$(rkv_at 2 --consistency eventual get \
      --prefix key/ --count-only)" 50
    expect_above 'a new revision' "$(modified_at "${address_of_replica[2]}" probe)" $((1 << 40))
    expect_that_clients_go_on "$replication" key/50 value
    kill_replicas 2
  done
  end_clients
  expect_status 2 "$RKVD" --recover-alone --yes --data-dir replicas/2/data
  expect_match 'stderr' "$error" 'holds a single replica already'

  step "$replication: it takes a new member, and serves alone again when that is lost"
  give_ports 2 3
  serve_alone 2 --listen "${address_of_replica[2]}" \
    --peer-listen "127.0.0.1:${peer_port_of_replica[2]}"
  rm -rf replicas/3
  add_member 3 2 add
  expect_equal 'a value at the new member' "$(rkv_at 3 get key/50)" value
  kill_replicas 2 3
  for id in 2 3; do
    recover "$id"
    expect_match 'what it says' "$output" "at port ${port_of_replica[id]} of 127.0.0.1"
    serve_alone "$id"
    expect_equal 'the replicas' "$(rkv_at "$id" replicas | grep -vc '^#')" 1
    kill_replicas "$id"
  done
done

step 'it refuses while another member may serve'
new_cluster 3
kill_replicas 1 3
before=$(files_of 1)
refusal="replica 2 at ${address_of_replica[2]} may still serve.*--ignore-running-members"
expect_refusal() {
  expect_status 1 "$RKVD" --recover-alone --yes --data-dir replicas/1/data
  expect_match 'stderr' "$error" "$refusal"
  [[ $error != *'replica 3'* ]] || fail "it names a member that is down: $error"
  expect_equal 'the files after the refusal' "$(files_of 1)" "$before"
}
expect_refusal
pause_replica 2
expect_refusal
resume_replica 2
kill_replicas 2
echo 'net 192.0.2.1 admin' >rules
rkvd_options=(--access rules --peer-tls off)
launch 2
is_denied() { [[ $(rkv_at 2 --timeout 1 get key 2>&1) == *denied* ]]; }
wait_until "$deadline" is_denied || fail 'replica 2 does not start with rules'
expect_refusal

step 'but not for a drill on a copy, nor for a member of another cluster or a removed one'
cp -r replicas/1/data copy
expect_status 0 "$RKVD" --recover-alone --yes --ignore-running-members --data-dir copy
kill_replicas 2
start_process other.log "$RKVD" --data-dir other --listen "${address_of_replica[2]}"
other=$pid
wait_until "$deadline" accepts_probe 2 || fail 'the other cluster does not serve'
recover 1
end_processes "$other"
new_cluster 3
expect_status 0 rkv_at 1 member remove 3
is_removed() { [[ $(rkv_at 3 --timeout 1 health 2>&1) == *removed* ]]; }
wait_until "$deadline" is_removed || fail 'replica 3 does not learn of its removal'
kill_replicas 1 2
recover 1
kill_replicas 3

step 'the position shows the newest directory, also if another replica ran last'
new_cluster 3 --epoch-s 1
kill_replicas 3
expect_status 0 rkv_at 1 shell < <(seq -f 'put key/%g value' 50)
start_clients "$servers"
age_clients 1
kill_replicas 1 2
launch 3
wait_until "$deadline" rkv_at 3 replicas >/dev/null 2>&1 || fail 'replica 3 does not start'
kill_replicas 3
look_at 3
lagging=$position
look_at 1
expect_above 'the position of replica 1' "$position" $((lagging + 50))

step 'clients go on at a replica that lacks what they have seen'
recover 3
serve_at_old_address 3
expect_that_clients_go_on paxos probe 3
end_clients
kill_replicas 3

step 'a directory without its log serves what its state has'
rm -r replicas/2/data/log
recover 2
expect_match 'what it says' "$output" 'Its log is damaged, and writes in it are lost: it is gone'
serve_at_old_address 2
kill_replicas 2

step 'a change of members that only the log has does not bring the others back'
new_cluster 3
name_member 4 1 add
kill_replicas 3   # the put then needs the vote of replica 1
expect_status 0 rkv_at 1 put after change
kill_replicas 1 2
recover 1
serve_alone 1
expect_equal 'the last value' "$(rkv_at 1 get after)" change
expect_equal 'the replicas' "$(rkv_at 1 replicas | grep -vc '^#')" 1
kill_replicas 1

step '2pc: a write in doubt happens once, wherever the command is killed'
new_cluster 3 --replication 2pc
expect_status 0 rkv_at 1 incr counter
expect_no_open_transactions
pause_replica 3
start_process doubt.log "$RKV" -s "${address_of_replica[1]}" incr counter
writer=$pid
has_voted() { [[ $(statuses | grep '^{"id":2,') == *'"prepared":1,'* ]]; }
wait_until "$deadline" has_voted || fail "replica 2 does not vote: $(statuses)"
kill_replicas 1 2 3
paused=''
end_processes "$writer"
look_at 2
expect_match 'what it says' "$output" 'It has 1 write in doubt'
for failpoint in store_after_metadata store_before_flush store_after_write disk_after_sync; do
  # 137: killed. The shell says so on stderr.
  RKVD_FAILPOINTS=$failpoint=kill expect_status 137 "$BUILD/failpoints/rkvd" --recover-alone --yes \
    --data-dir replicas/2/data
  expect_status 2 "$RKVD" --id 2 --replicas replicas.conf --data-dir replicas/2/data
  expect_match "a start after $failpoint" "$error" 'half recovered: repeat rkvd --recover-alone'
done
recover 2
serve_at_old_address 2
expect_equal 'the counter' "$(rkv_at 2 get counter)" 2
