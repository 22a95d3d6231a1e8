#!/bin/bash
# rpcgen's stubs under libtirpc's svc_run() fail the attacks with a star in attacks/results.txt.
# timeout: 720
# shellcheck disable=SC2154 # variables of lib.sh
. "$(dirname "$0")/../lib/lib.sh"

needs_plain_build 'stock libtirpc, which fails by memory' || skip_test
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
