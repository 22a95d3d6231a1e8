#!/bin/bash
# The history on disk: watches and reads at a revision go on after a restart of all replicas, after
# a crash in a save, and after a compaction. After damage it is shorter, and never wrong.
# timeout: 300
# also made small
# shellcheck disable=SC2154 # variables of the libraries
. "$(dirname "$0")/../lib/lib.sh"
. "$(dirname "$0")/../lib/coordination.sh"

head -c 600000 /dev/zero >large
count=1

# Puts the next numbers, and pushes them out of a memory of 1 MiB.
write_numbers() {   # how many
  local i
  for ((i = 0; i < $1; ++i)); do expect_status 0 rkv put n $((++count)); done
  for i in 1 2 3; do expect_status 0 rkv put large @large; done
}

# A state hash makes the replicas save.
save() {
  expect_equal_hashes
}

numbers_from() {   # revision, how many
  rkv watch n --from-revision "$1" --count "$2" | awk '{ print $NF }' | xargs
}

expect_whole_history() {
  expect_equal 'the events' "$(numbers_from "$first" "$count")" "$(seq "$count" | xargs)"
  expect_status 0 rkv get --at "$first" n
  expect_equal 'the first value' "$output" 1
}

restart_all() {
  kill_replicas 1 2 3
  start_replicas 1 2 3
  eventually all_connected
}

begin_replicas --history-mb 1
first=$(field_of position put n 1)

step 'a watch and a read go back behind the memory, and behind a restart of all'
write_numbers 20
save
expect_whole_history
write_numbers 5
restart_all
expect_whole_history
save
(($(counters_named history_bytes | sort -n | tail -n 1) <= 2 << 20)) || fail 'all is in memory'

step 'a watcher that runs misses nothing'
start_rkv running watch n --from-revision "$first" --count $((count + 3))
watcher=$pid
eventually has_lines running "$count"
restart_all
write_numbers 3
expect_end "$watcher" 0 running
expect_equal 'the events' "$(awk '{ print $NF }' running | xargs)" "$(seq "$count" | xargs)"

step 'a crash between the history and the state loses nothing, and doubles nothing'
for failpoint in history_before_write history_after_write store_before_flush; do
  kill_replicas 1
  RKVD=$BUILD/failpoints/rkvd RKVD_FAILPOINTS=$failpoint=kill launch 1
  write_numbers 2
  eventually process_ended "${pid_of_replica[1]}"
  start_replicas 1
  eventually all_connected
  save
  RKV_SERVERS=${address_of_replica[1]} expect_whole_history
  expect_equal 'the first revisions' "$(counters_named history_oldest | sort -u)" 1
done

step 'damage shortens the history of one replica, which goes on'
kill_replicas 2
file=$(find replicas/2 -name '*.hist1' | sort | awk -F / "\$NF + 0 <= $first" | tail -n 1)
printf damage | dd of="$file" bs=1 seek=8 conv=notrunc status=none
start_replicas 2
eventually all_connected
RKV_SERVERS=${address_of_replica[2]},${address_of_replica[3]} expect_whole_history
grep -q 'the history in .* loses its older part' replicas/2/log || fail 'the log does not say it'

step 'without a history on disk, a start removes the files'
kill_replicas 3
RKVD_HISTORY_DISK_MB=0 start_replicas 3
expect_equal 'the files' "$(find replicas/3 -name '*.hist1')" ''
expect_equal_hashes
