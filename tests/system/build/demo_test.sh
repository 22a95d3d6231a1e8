#!/bin/bash
# The readme's first command, kv_r.sh demo, runs to its end. Its last `rkv status` says that the
# cluster works, although a write failed before. The other two demos show what they promise.
# timeout: 300
# quick
# shellcheck disable=SC2154 # variables of lib.sh
. "$(dirname "$0")/../lib/lib.sh"

# A source tree in which everything is installed and built already.
mkdir -p tree/build
cp -r "$repository/scripts" "$repository/kv.x" tree
: >tree/scripts/deps.sh
echo 'build/rkvd build/rkv:' >tree/Makefile
ln -s "$RKV" "$RKVD" tree/build

demo() {
  env -u MAKEFLAGS TMPDIR="$test_directory" sh tree/scripts/kv_r.sh demo "$@"
}

expect_status 2 demo raft
expect_status 0 demo 2PC
expect_match 'the commit' "$output" ' prepare .* vote .* decision to commit.* commit .* reply +ok'
expect_match 'the end of the commit' "$output" ' commit .* ack '
expect_match 'the abort' "$output" $' abort [^\n]*replica 3 has voted no, [^\n]*stopped'
expect_status 0 demo acceptors
expect_match 'a write beside a stopped acceptor' "$output" \
  ' stop +the acceptor .* chosen .*The counter is [0-9]+ after'

expect_status 0 demo
expect_match 'rpcinfo' "$output" 'version 1 ready and waiting.*version 2 ready and waiting'
expect_match 'the trace' "$output" ' accept .* accepted .* chosen .* reply +ok.*took '
expect_match 'its end' "$output" $'\nThat was the demo[^\n]*$'
expect_match 'the put without a majority' "$output" $'good night\'\nrkv: put: not available'
last_status=${output##*$'\n$ rkv status'}
expect_equal 'the last verdict' "$(grep '^rkv: status: ' <<<"$last_status")" \
  'rkv: status: reads and writes work'
expect_equal 'what the demo has left' "$(compgen -G 'rkv-demo.*')" ''
