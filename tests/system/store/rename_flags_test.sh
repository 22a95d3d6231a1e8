#!/bin/bash
# The log reuses its files on a file system whose rename takes no flags, such as NFS.
# needs: strace
# shellcheck disable=SC2154 # variables of lib.sh
. "$(dirname "$0")/../lib/lib.sh"

# The leak check of the address sanitizer does not work under strace.
export ASAN_OPTIONS=${ASAN_OPTIONS:+$ASAN_OPTIONS:}detect_leaks=0
make_replicas 1 --log-keep-mb 1
# shellcheck disable=SC2034 # for launch
rkvd_prefix=(strace -D -f --seccomp-bpf -o calls -e trace=renameat2
  -e inject=renameat2:error=EINVAL)
launch_all
head -c 1000000 /dev/urandom >value

step 'puts go on after a rename was refused'
for ((puts = 0, after = 0; after < 40; ++puts)); do
  ((puts < 300)) || fail 'the log reuses no file'
  expect_status 0 rkv_at 1 put key @value
  if grep -q 'RENAME_NOREPLACE.*INJECTED' calls; then ((++after)); fi
done

step 'the log is whole'
expect_status 0 rkv_at 1 put key last
kill_replicas 1
launch_all
expect_status 0 rkv_at 1 get key
expect_equal 'the value' "$output" last
