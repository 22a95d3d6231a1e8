#!/bin/bash
# A bit of a synced batch is damaged in the log of one of three replicas. The replica starts,
# reports the damage, and votes for nothing until it has fetched the lost records from another
# replica. Under 2pc it does not start, because other replicas may not know them.
# needs: python3
# timeout: 90
# on disk
. "$(dirname "$0")/../lib/lib.sh"

python=(env PYTHONDONTWRITEBYTECODE=1 python3)

# A field of STATUS that rkv does not print.
trouble_of() {   # id
  (cd "$repository/tests/system/lib" && "${python[@]}" -c '
import sys
from kv_client import KvClient
with KvClient("127.0.0.1", int(sys.argv[1]), repeats=False) as client:
    print(client.status().trouble)' "${port_of_replica[$1]}")
}

# Flips a bit of the fourth batch from the end, in the newest segment that has that many.
flip_a_bit() {   # folder of a log
  "${python[@]}" - "$1" <<'PYTHON'
import pathlib, struct, sys

SECTOR = 512
for path in sorted(pathlib.Path(sys.argv[1]).glob("*.log"), reverse=True):
    content = bytearray(path.read_bytes())
    first_sector_of = {}  # by the sequence of the batch
    for start in range(SECTOR, len(content), SECTOR):
        ordinal, sequence = struct.unpack_from(">IQ", content, start + 4)
        if sequence > 0 and ordinal == 0:
            first_sector_of[sequence] = start
    if len(first_sector_of) > 3:
        start = first_sector_of[sorted(first_sector_of)[-4]]
        content[start + 200] ^= 0x10
        path.write_bytes(content)
        print(f"{path.name} at {start + 200}")
        sys.exit()
sys.exit("no segment has four batches")
PYTHON
}

step 'writes without replica 1, until the others are killed too'
start_cluster 3 --request-timeout-ms 1000
kill_replicas 1
wait_until "$deadline" takes_a_put 3 || fail 'replicas 2 and 3 take no writes'
: >acknowledged
write_until_it_fails() {
  local i
  for ((i = 1; i < 100000; ++i)); do
    rkv_at 3 put "key-$i" "value $i" >/dev/null 2>&1 || return
    echo "key-$i value $i" >>acknowledged
  done
}
has_lines() { (($(wc -l <acknowledged) >= 50)); }
write_until_it_fails &
writer=$!
wait_until "$deadline" has_lines || fail 'the writer does not get on'
for id in 2 3; do
  kill_replicas "$id"
done
wait "$writer"

step 'a bit of the log of replica 2 is flipped'
expect_status 0 flip_a_bit replicas/2/data/log
echo "  $output"
launch 2
for line in 'the log is damaged: log segment [0-9]{16}.log: damaged sectors: 1' \
  'are lost, with records of slots up to [1-9].*; what it held is fetched from the other'; do
  wait_until "$deadline" grep -qE "$line" replicas/2/log || fail "it does not say '$line'"
done
damaged='the log is damaged; this replica does not vote until it has fetched what it lost'
reports_damage() { [[ $(trouble_of 2) == "$damaged"* ]]; }  # first it asks the others about itself
wait_until "$deadline" reports_damage || fail "its trouble is '$(trouble_of 2)'"

# Replica 1 and the damaged one would be a majority, but replica 1 does not know the acknowledged
# writes.
step 'with replica 1, which has none of it: it does not vote'
launch 1
sees_the_other() {   # id, other
  local json
  json=$(rkv_at "$1" -w json status 2>/dev/null)   # status 3: replica 3 does not answer
  json_objects <<<"$json" | grep "^{\"id\":$1,\"address\"" | grep -q "{\"id\":$2,\"up\":true"
}
wait_until "$deadline" sees_the_other 1 2 || fail 'replica 1 does not find replica 2'
wait_until "$deadline" sees_the_other 2 1 || fail 'replica 2 does not find replica 1'
for id in 1 2; do
  expect_status 3 rkv_at "$id" --timeout 10 put key value   # it waits ten election timeouts for a
                                                            # leader
  expect_match 'stderr of the put' "$error" 'there is no leader'
done
wait_until "$deadline" reports_damage || fail "its trouble is '$(trouble_of 2)'"

step 'with replica 3, it learns what it lost'
start_replicas 3
wait_until "$deadline" all_connected || fail 'the replicas do not find one another'
is_whole() { [[ -z $(trouble_of 2) ]]; }
wait_until "$deadline" is_whole || fail "replica 2 has a problem: $(trouble_of 2)"
expect_equal_hashes
while read -r key value; do
  expect_status 0 rkv_at 2 get "$key"
  expect_equal "$key" "$output" "$value"
done <acknowledged
echo "  $(wc -l <acknowledged) acknowledged writes are there"

step 'now it votes: with replica 1 alone, it is a majority'
kill_replicas 3
takes_a_put_of_two() { takes_a_put 1 && takes_a_put 2; }
wait_until "$deadline" takes_a_put_of_two || fail 'replicas 1 and 2 take no writes'

step 'and after another start, with the damage still in its log'
kill_replicas 2
start_replicas 2 3
wait_until "$deadline" all_connected || fail 'the replicas do not find one another'
wait_until "$deadline" is_whole || fail "replica 2 has a problem: $(trouble_of 2)"
expect_equal_hashes

step 'under 2pc a replica whose log has lost something does not start, until it is as it was'
start_cluster 3 --replication 2pc
for i in 1 2 3 4 5 6 7 8; do
  expect_status 0 rkv_at 1 put "key-$i" "value $i"
done
kill_replicas 2
expect_status 0 flip_a_bit replicas/2/data/log
echo "  $output"
for _ in 1 2; do
  launch 2
  wait_for_end "$pid"
  ((ended_with != 0)) || fail 'the refusal has the exit status 0'
  expect_match 'the last line of its log' "$(tail -n 1 replicas/2/log)" \
    '2/data: its log has lost votes or decisions of two-phase commit .*put the file back as it was'
done
expect_status 0 flip_a_bit replicas/2/data/log
start_replicas 2
wait_for_cluster
expect_status 0 rkv_at 2 put key-1 'another value'
expect_equal_hashes
