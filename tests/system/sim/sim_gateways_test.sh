#!/bin/bash
# Simulates gateways and their clients for about a minute. Also checks that each check has had work,
# and that a seed repeats exactly.
# timeout: 1200
# only computes
set -uo pipefail

cmp <("$BUILD/tests" gateway-sim 7 5 --trace) <("$BUILD/tests" gateway-sim 7 5 --trace) || exit 1

# The simulator has one thread, so many seeds would show the thread sanitizer nothing.
if grep -q __tsan_init "$BUILD/tests"; then
  echo 'SKIPPED: the many seeds: not with a sanitizer'
  exit
fi
# With the address sanitizer a seed takes ten times as long or more, so a fifth of them runs.
divisor=1
! grep -q __asan_init "$BUILD/tests" || divisor=5

"$BUILD/tests" gateway-sim 1 $((1500 / divisor)) | tee summary || exit 1
for counter in 'answers checked' 'errors checked' 'compactions repeated' 'events checked' \
  'progress checked' 'watches compacted' 'watches of a former cluster' 'revisions too large' \
  renewals 'locks won by a repeated call' 'leaders observed' snapshots logins 'stalled calls' \
  fragments 'streamed pages' 'streams compacted' 'snapshots without a majority' \
  'steps against the order of keys'; do
  grep -q "[0-9] $counter\$" summary && continue
  echo "the counter \"$counter\" is missing, so its check has had no work"
  exit 1
done
