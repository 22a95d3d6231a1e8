#!/bin/bash
# Simulates 500 clusters of paxos and 500 of two-phase commit, with three and five replicas, some of
# both with the real log on a simulated disk, and some of each other protocol. Also checks that the
# checks of watches, leases and progress have had work, that a seed repeats exactly, and that the
# bugs of tests/sim/mutants can still be planted.
# needs: patch
# timeout: 1200
# only computes
set -uo pipefail
repository=$(cd "$(dirname "$0")/../../.." && pwd)

if ! bash "$repository/tests/sim/mutants/plant.sh" planted; then
  echo 'a patch of tests/sim/mutants does not fit the sources any more'
  exit 1
fi

for protocol in paxos 2pc; do
  first=$("$BUILD/tests" sim --seed 7 --replication $protocol | tail -n 1)
  again=$("$BUILD/tests" sim --seed 7 --replication $protocol | tail -n 1)
  if [[ $first != *passed* || $first != "$again" ]]; then
    echo "seed 7 of $protocol is not repeated: $first; $again"
    exit 1
  fi
done

# The simulator has one thread, so many seeds would show the thread sanitizer nothing.
if grep -q __tsan_init "$BUILD/tests"; then
  echo 'SKIPPED: the many seeds: not with a sanitizer'
  exit
fi
# With the address sanitizer a seed takes ten times as long or more, so a fifth of them runs.
divisor=1
! grep -q __asan_init "$BUILD/tests" || divisor=5

# Each worker has a fixed share of the seeds. With more workers than cores, no core waits for long.
# --workers takes 64 at most.
workers=$(($(nproc) > 16 ? 64 : 4 * $(nproc)))
run() {   # protocol, replicas, seeds, further options
  "$BUILD/tests" sim --from 1 --count $(($3 / divisor)) --replication "$1" --replicas "$2" \
    --workers $workers "${@:4}" | tee summary || exit 1
}
expect_work() {   # the counters of the last run that must not be 0
  local counter
  ((divisor == 1)) || return 0   # few seeds miss the rarest cases
  for counter; do
    grep -qE "[:,] $counter [1-9]" summary && continue
    echo "the counter \"$counter\" is 0 or missing, so its check has had no work"
    exit 1
  done
}
for replicas in 3 5; do
  run paxos $replicas 250
  expect_work 'events checked' 'revisions split' 'watches gone' 'pages checked' 'pages gone' \
    renewals expiries 'void expiries' 'ended while the lead moved' 'while replicas restarted' \
    'values read back' 'reads failed' 'slow terrains' recoveries 'steady trials' onsets failovers \
    'pause trials' 'copy trials' suspicions timeouts
  run 2pc $replicas 250
  run 2pc-coordinator $replicas 25
  run forward $replicas 50
  run paxos $replicas 50 --log disk
  expect_work 'values read back'
  run 2pc $replicas 50 --log disk
done
