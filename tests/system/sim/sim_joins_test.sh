#!/bin/bash
# Simulates hosts with --name, --join and --init. Also checks that each step, refusal and crash has
# occurred, and that a seed repeats exactly.
# timeout: 600
# only computes
set -uo pipefail

cmp <("$BUILD/tests" join-sim 7 5 --trace) <("$BUILD/tests" join-sim 7 5 --trace) || exit 1

# The simulator has one thread, so many seeds would show the thread sanitizer nothing.
if grep -q __tsan_init "$BUILD/tests"; then
  echo 'SKIPPED: the many seeds: not with a sanitizer'
  exit
fi

"$BUILD/tests" join-sim 1 500 | tee summary || exit 1
for counter in 'first clusters' 'clusters after a total loss' 'pairs of --init' \
  'has a replica of cluster' 'has an --init under way too' 'has not answered that it is empty' \
  'does not lead to this host' 'has just had an --init too' 'two hosts have the --name' \
  'marks from before a start' 'starts refused: a fresh package' 'starts refused: the name' \
  'gets a new row' 'in place of a voter' 'in place of a learner' 'gets its row again' \
  'the row that an admin has added' 'has this name, and is up' 'the members have just changed' \
  'under another name' 'the first member list is not written yet' 'only if it runs with --name' \
  'has shown no peer certificate' 'certificate does not have the name' \
  "does not lead to the caller's address" 'guests that join' 'by their certificate alone' \
  'with the mark taken' "before the founder's directory" "after the founder's directory" \
  'before the first list' 'with a list in memory' 'with a list on disk' 'with a JOIN under way' \
  'with a JOIN that comes late' 'before the answer to a JOIN' "before a new member's directory" \
  "after a new member's directory" 'disks lost' 'states received' 'writes acknowledged' \
  'directories of removed members' 'end with all hosts voting' 'end with no --init'; do
  grep -qF -- "$counter" summary && continue
  echo "the counter \"$counter\" is missing, so its check has had no work"
  exit 1
done
