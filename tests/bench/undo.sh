#!/bin/bash
# Prints the figures of "Undo, du and purge" in readme.txt here. Its files go to $TMPDIR, and
# need 20 GB. Arguments name the parts of undo.py to run, such as past_reads.
set -euo pipefail
top=$(cd "$(dirname "$0")/../.." && pwd)
BUILD=$(realpath "${BUILD:-$top/build}")
export BUILD RKV=$BUILD/rkv PYTHONPATH=$top/tests/system/lib
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
cd "$work"
python3 -B -u "$top/tests/bench/undo.py" "$@"
