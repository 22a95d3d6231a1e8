#!/bin/bash
# Prints the figures of "A streamed list" in readme.txt here. Its files go to $TMPDIR, and need
# 10 GB.
# shellcheck disable=SC2154 # variables of the libraries
top=$(cd "$(dirname "$0")/../.." && pwd)
BUILD=$(realpath "${BUILD:-$top/build}")
export BUILD PYTHONPATH=$top/tests/system/etcd
if [[ -z ${IN_OWN_FOLDER:-} ]]; then
  work=$(mktemp -d) || exit
  trap 'rm -rf "$work"' EXIT
  IN_OWN_FOLDER=1 env -C "$work" bash "$top/tests/bench/range_stream.sh"
  exit
fi
. "$top/tests/system/lib/lib.sh"
. "$top/tests/system/lib/coordination.sh"
. "$top/tests/system/etcd/etcd_lib.sh"

begin_replicas --replication paxos --memory-mb 128
start_gateway 1 --memory-mb 64
python3 -B -u "$top/tests/bench/range_stream.py" "$gateway" "${pid_of_gateway[1]}" ||
  fail "$(tail gateway-1.log)"
