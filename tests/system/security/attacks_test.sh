#!/bin/bash
# Runs every attack of tests/system/security/attacks against real servers. rkvd passes them all.
# needs: openssl
# timeout: 720
# alone
. "$(dirname "$0")/../lib/lib.sh"

step 'rkvd passes every attack'
choice=()
if sanitized; then
  echo 'SKIPPED: the bounds of memory and time: not with a sanitizer'
  choice=(--unbounded)
fi
if [[ ${BUILD##*/} == *undefined* ]]; then
  # Without a descriptor, this sanitizer takes every object for a broken one.
  echo 'SKIPPED: the attack descriptors: not with a sanitizer'
  mapfile -t -O "${#choice[@]}" choice < <(
    "$BUILD/tests" attacks --list | awk '$1 != "descriptors" { print "--attack"; print $1 }')
fi
"$BUILD/tests" attacks --target rkvd "${choice[@]}" >rkvd.out 2>&1
status=$?
cat rkvd.out
((status == 0)) || fail "attacks --target rkvd ended with status $status"
expect_match 'the summary' "$(tail -n 1 rkvd.out)" '^[1-9][0-9]* passed, 0 failed$'
