#!/bin/bash
# A replica whose state is damaged gets the state of another one by itself, and keeps its number:
# after bytes of a table were flipped while it was stopped or while it runs, and after it has missed
# a write. Without an equal majority the replicas say so, and go on.
# needs: python3
# timeout: 600
# also made small
# shellcheck disable=SC2154 # variables of lib.sh
. "$(dirname "$0")/../lib/lib.sh"
. "$(dirname "$0")/../lib/chaos/lib.sh"

python=(env PYTHONDONTWRITEBYTECODE=1 python3)

# A field of STATUS that rkv does not print.
trouble_of() {   # id
  (cd "$repository/tests/system/lib" && "${python[@]}" -c '
import sys
from kv_client import KvClient
with KvClient("127.0.0.1", int(sys.argv[1]), repeats=False) as client:
    print(client.status().trouble)' "${port_of_replica[$1]}") 2>/dev/null
}

# Flips a bit in every 100 bytes of the files of a replica's data that match.
damage_files() {   # id, pattern
  "${python[@]}" - "replicas/$1/data" "$2" <<'PYTHON'
import pathlib, sys

files = sorted(pathlib.Path(sys.argv[1]).glob(sys.argv[2]))
if not files:
    sys.exit("there is no such file")
for path in files:
    content = bytearray(path.read_bytes())
    for place in range(0, len(content), 100):
        content[place] ^= 0x10
    # In place, because a running replica has the file open.
    with path.open("r+b") as file:
        file.write(content)
PYTHON
}

serves() {   # id
  [[ $(rkv_at "$1" get last 2>/dev/null) == "$last" ]]
}

write_last() {
  last=$RANDOM
  expect_status 0 "$RKV" -s "$servers" --timeout "$deadline" put last "$last"
}

log_says() {   # id, extended regular expression
  grep -qE "$2" "replicas/$1/log"
}

has_compared() {   # id, more than this many times
  local count
  count=$(json_field "$(statuses | grep "^{\"id\":$1,")" states_compared)
  ((${count:-0} > $2))
}

make_replicas 3 --compare-s 1
launch_all
for i in {1..200}; do echo "put key-$i $(printf '%0200d' "$i")"; done >puts
expect_status 0 "$RKV" -s "$servers" shell <puts

step 'tables are damaged while the replica is stopped'
write_last
expect_equal_hashes   # writes all states to the disks
incarnation=$(json_field "$(statuses | grep '^{"id":2,')" incarnation)
kill_replicas 2
damage_files 2 'store/*.sst'
write_last
launch 2
wait_until "$deadline" serves 2 || fail 'replica 2 does not serve'
log_says 2 'is damaged.*; the replica keeps its log, and gets the state of another one' ||
  fail 'it does not say why'
expect_equal_hashes
(($(json_field "$(statuses | grep '^{"id":2,')" incarnation) > incarnation)) ||
  fail 'it has forgotten its starts'

step 'the list of tables is damaged, and nobody writes'
kill_replicas 2
damage_files 2 'store/MANIFEST-*'
launch 2
wait_until "$deadline" serves 2 || fail 'replica 2 does not serve'
expect_equal_hashes

for failpoint in damage_before_switch damage_after_switch; do
  step "a kill at $failpoint"
  kill_replicas 2
  damage_files 2 'store/*.sst'
  RKVD=$BUILD/failpoints/rkvd RKVD_FAILPOINTS=$failpoint=kill@1 launch 2
  wait_until "$deadline" process_ended "${pid_of_replica[2]}" || fail 'it is not reached'
  launch 2
  wait_until "$deadline" serves 2 || fail 'replica 2 does not serve'
done
expect_equal_hashes
[[ ! -e replicas/2/data/store.damaged ]] || fail 'the damaged state is left'

step 'it still knows its votes and the others: with it alone another one is a majority'
kill_replicas 1
write_last
launch 1
wait_for_cluster

step 'a read finds the damage while the replica runs'
expect_equal_hashes
damage_files 3 'store/*.sst'
rkv_at 3 --timeout 2 status --state-hash >/dev/null 2>&1
has_restarted() { log_says 3 'stopping: because its state is damaged'; }
wait_until "$deadline" has_restarted || fail 'replica 3 has not found it'
wait_until "$deadline" serves 3 || fail 'replica 3 does not serve'
! process_ended "${pid_of_replica[3]}" || fail 'its process has ended'
expect_equal_hashes

# A comparison looks some writes ahead, and the last ones never come.
step 'equal states are compared all the time, also when writes end'
expect_status 0 "$RKV" -s "$servers" bench put --duration 3 --rate 500 --keys 100
for id in 1 2 3; do
  compared[id]=$(json_field "$(statuses | grep "^{\"id\":$id,")" states_compared)
done
has_compared_all() {
  has_compared 1 $((compared[1] + 1)) && has_compared 2 $((compared[2] + 1)) &&
    has_compared 3 $((compared[3] + 1))
}
# On a busy machine a comparison takes longer, and the leader waits the longer for the next one.
wait_until $((4 * deadline)) has_compared_all || fail "the states are not compared: $(statuses)"
for id in 1 2 3; do
  expect_equal "the trouble of replica $id" "$(trouble_of "$id")" ''
done

# Starts a replica that misses a write of another replica's client: the Nth from now on.
launch_and_miss() {   # id, N
  kill_replicas "$1"
  RKVD=$BUILD/failpoints/rkvd RKVD_FAILPOINTS="damage_before_apply=fail@$2" launch "$1"
  wait_until "$deadline" accepts_probe "$1" || fail "replica $1 takes no write"
}

step 'a replica has missed a write, while clients write'
expect_equal_hashes   # writes all states, so that no start applies older writes again
start_load record --record record --clients 4 --pause-ms 5
for id in 2 3; do
  : >"replicas/$id/log"
  launch_and_miss "$id" 100
  is_found() { log_says "$id" 'differed from the equal ones of replicas [123] and [123] at slot'; }
  wait_until $((4 * deadline)) is_found ||
    fail "the state of replica $id is not found to be wrong"
  is_new() { log_says "$id" 'the state of replica [123] is complete'; }
  wait_until "$deadline" is_new || fail "replica $id gets no new state"
  wait_until "$deadline" accepts_probe "$id" || fail "replica $id takes no write"
done
stop_load
expect_record record
expect_equal_hashes

step 'no two of three are equal: all say so, and all go on'
# shellcheck disable=SC2034 # launch uses it
rkvd_options=(--compare-s 0)
kill_replicas 1
launch 1
launch_and_miss 2 30
launch_and_miss 3 60
for i in {1..100}; do echo "put other-$i $i"; done >puts
expect_status 0 rkv_at 1 shell <puts
expect_status 0 "$RKV" -s "$servers" --timeout 30 status --state-hash   # writes the states
rkvd_options=(--compare-s 1)
kill_replicas 1 2 3
launch_all
all_say_so() {
  local id
  for id in 1 2 3; do
    [[ $(trouble_of "$id") == 'the states of the replicas differ at slot '* ]] || return 1
  done
}
wait_until "$deadline" all_say_so || fail "they do not say so: $(trouble_of 1) $(trouble_of 2)"
expect_status 0 "$RKV" -s "$servers" put still serves
for id in 1 2 3; do
  expect_equal "the value at replica $id" "$(rkv_at "$id" get still)" serves
  log_says "$id" 'no majority is equal: 1 has' || fail "the log of replica $id does not say so"
done

refuses_to_start() {   # id, extended regular expression
  expect_status 1 timeout 20 "$RKVD" --id "$1" --replicas replicas.conf \
    --data-dir "replicas/$1/data"
  expect_match 'stderr' "$error" "$2"
}

step 'the log has lost votes too: another replica must take its place'
kill_replicas 1 2 3
damage_files 2 'store/*.sst'
damage_files 2 'log/*.log'
for _ in 1 2; do
  refuses_to_start 2 "is damaged.*; its log has lost votes too: .*'rkv member replace 2 HOST'"
done

step 'under 2pc, and where there is no other replica, the messages name other ways out'
rm -r replicas
make_replicas 3 --replication 2pc
launch_all
expect_equal_hashes
kill_replicas 1 2 3
damage_files 1 'store/*.sst'
refuses_to_start 1 "is damaged.*'rkv member replace.*--lost"
start_process alone.log "$RKVD" --data-dir replicas/9/data --listen "${address_of_replica[1]}" \
  --compare-s 1
answers() { rkv_at 1 put key value >/dev/null 2>&1; }
wait_until "$deadline" answers || fail "it does not answer: $(<alone.log)"
expect_status 0 rkv_at 1 status --state-hash
kill -KILL "$pid"
wait_for_end "$pid"
damage_files 9 'store/*.sst'
expect_status 1 timeout 20 "$RKVD" --data-dir replicas/9/data --listen "${address_of_replica[1]}"
expect_match 'stderr' "$error" 'is damaged.*no other replica: start with an empty.*rkv restore'
