#!/bin/bash
# Simulates restores of a running cluster. Also checks that each check has had work, and that a seed
# repeats exactly.
# timeout: 600
# only computes
set -uo pipefail

cmp <("$BUILD/tests" restore-sim 7 5 --trace) <("$BUILD/tests" restore-sim 7 5 --trace) || exit 1

# The simulator has one thread, so many seeds would show the thread sanitizer nothing.
if grep -q __tsan_init "$BUILD/tests"; then
  echo 'SKIPPED: the many seeds: not with a sanitizer'
  exit
fi

"$BUILD/tests" restore-sim 1 1000 | tee summary || exit 1
for counter in restores asks 'goes back' 'starts with a mark' 'disks lost in a hold' \
  'calls replayed' 'reported as done' 'reported as dropped' 'left-over members stopped' \
  'old images stopped' 'meetings of a member that holds with the new cluster'; do
  grep -q "[0-9] $counter\$" summary && continue
  echo "the counter \"$counter\" is missing, so its check has had no work"
  exit 1
done
