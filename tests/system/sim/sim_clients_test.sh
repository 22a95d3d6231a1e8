#!/bin/bash
# Simulates clients on slow links and under overload. Also checks that each check has had work, and
# that a seed repeats exactly.
# timeout: 600
# only computes
set -uo pipefail

cmp <("$BUILD/tests" client-sim 7 5 --trace) <("$BUILD/tests" client-sim 7 5 --trace) || exit 1

# The simulator has one thread, so many seeds would show the thread sanitizer nothing.
if grep -q __tsan_init "$BUILD/tests"; then
  echo 'SKIPPED: the many seeds: not with a sanitizer'
  exit
fi

"$BUILD/tests" client-sim 1 200 | tee summary || exit 1
for counter in overloads bursts 'slow links' 'slow disks' 'bad servers' renewals 'refused puts' \
  'refusals beside a copy'; do
  grep -q "[0-9] $counter\$" summary && continue
  echo "the counter \"$counter\" is missing, so its check has had no work"
  exit 1
done
