#!/bin/bash
# Runs every attack of tests/system/security/attacks against real servers. rkvd passes them all.
# rpcgen's stubs under libtirpc's svc_run() fail those that have a star in attacks/results.txt.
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

needs_plain_build 'stock libtirpc, which fails by memory' || exit 0
step 'stock libtirpc fails where we say so'
# Without attacks whose failure shows only in seconds or processor time, which vary with the
# machine, and without those that need much memory to show it.
listed=()
for name in header-byte announce-64mib unread-flood rpc-version credential-lengths trailing-bytes \
  decode-leak udp-disclosure udp-amplification; do
  grep -q "^$name\* " "$repository/tests/system/security/attacks/results.txt" ||
    fail "tests/system/security/attacks/results.txt has no star at $name"
  listed+=(--attack "$name")
done
"$BUILD/tests" attacks --target stock "${listed[@]}" >stock.out 2>&1
status=$?
cat stock.out
((status == 1)) || fail "attacks --target stock ended with status $status"
expect_equal 'the summary' "$(tail -n 1 stock.out)" "0 passed, $((${#listed[@]} / 2)) failed"
echo '  it fails in each of them'
