#!/bin/bash
# Appends of one byte to long values cause megabytes of changes each. Replicas with little memory
# must live through them, and through the replay of their log.
# timeout: 900
# shellcheck disable=SC2154 # variables of lib.sh
# shellcheck source=tests/system/lib/lib.sh
. "$(dirname "$0")/../lib/lib.sh"

needs_plain_build 'the bound of memory' &&
  rkvd_prefix=(bash -c 'ulimit -d 1048576 && exec "$@"' limited)
head -c 1000000 /dev/zero >value
for key in $(seq 16); do echo "append journal/$key x"; done >appends

# A writer may be refused as busy for as long as the others need.
append_often() {   # count
  local round
  for ((round = 0; round < $1; ++round)); do
    "$RKV" --timeout $((6 * deadline)) -s "$servers" txn appends >/dev/null || return
  done
}

for replication in paxos 2pc; do
  step "$replication: 96 transactions change 1.5 GB"
  start_cluster 2 --replication "$replication" --history-disk-mb 256
  for key in $(seq 16); do expect_status 0 "$RKV" -s "$servers" put "journal/$key" @value; done
  writers=()
  for _ in $(seq 12); do
    start_process writers.log append_often 8
    writers+=("$pid")
  done
  for writer in "${writers[@]}"; do
    wait "$writer" || fail "a writer has ended with status $?: $(<writers.log)"
  done

  step "$replication: the replicas start again"
  kill_replicas 1 2
  start_replicas 1 2
  expect_equal 'the length' \
    "$("$RKV" -s "${address_of_replica[2]}" get journal/16 | wc -c)" 1000096
  expect_equal_hashes
done
