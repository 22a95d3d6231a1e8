#!/bin/bash
# The readme's first command, kv_r.sh demo, runs to its end. Its last `rkv status` says that the
# cluster works, although a write failed before.
# timeout: 180
# shellcheck disable=SC2154 # variables of lib.sh
. "$(dirname "$0")/lib.sh"

# A source tree in which everything is installed and built already.
mkdir -p tree/build
cp -r "$repository/scripts" "$repository/kv.x" tree
: >tree/scripts/deps.sh
echo 'all:' >tree/Makefile
ln -s "$RKV" "$RKVD" tree/build

expect_status 0 env -u MAKEFLAGS TMPDIR="$test_directory" sh tree/scripts/kv_r.sh demo
expect_match 'its end' "$output" $'\nThat was the demo[^\n]*$'
expect_match 'the put without a majority' "$output" $'good night\'\nrkv: put: not available'
last_status=${output##*$'\n$ rkv status'}
expect_equal 'the last verdict' "$(grep '^rkv: status: ' <<<"$last_status")" \
  'rkv: status: reads and writes work'
expect_equal 'what the demo has left' "$(compgen -G 'rkv-demo.*')" ''
