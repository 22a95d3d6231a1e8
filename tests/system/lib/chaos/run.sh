#!/bin/bash
# Runs system tests one after another, with their output on stdout. Each has an empty directory of
# its own, which is kept if the test fails. Stops at the first failure.
#
#   tests/system/lib/chaos/run.sh NAME...     crash, pause, partition, ...
set -uo pipefail
cd "$(dirname "$0")/../../../.." || exit 1
repository=$PWD
export BUILD=${BUILD:-$repository/build} PATH="$PATH:/usr/sbin:/sbin"
[[ $BUILD == /* ]] || BUILD=$repository/$BUILD

for name; do
  directory=$(mktemp -d "${TMPDIR:-/tmp}/rkv-chaos.XXXXXX") || exit 1
  echo "== $name"
  if ! env -C "$directory" bash "$repository"/tests/system/*/"${name}_test.sh" </dev/null; then
    echo "$name failed; its files: $directory"
    exit 1
  fi
  rm -rf "${directory:?}"
done
echo "passed: $*"
