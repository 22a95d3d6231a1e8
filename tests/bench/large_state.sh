#!/bin/bash
# One replica with more data than memory. It prints the figures of "More data than memory" in
# docs/performance.txt. Its files go to $TMPDIR, and need 1.5 times the size of the data.
#
#     bash tests/bench/large_state.sh [KEYS [BYTES OF A VALUE [SECONDS]]]     10000000 3200 60
#
# SECONDS is the time of the mixed load. If OLD_RKVD names an optimized rkvd of another release, the
# writes of three replicas are compared with it.
set -euo pipefail
top=$(cd "$(dirname "$0")/../.." && pwd)
BUILD=$(realpath "${BUILD:-$top/build}")
OLD_RKVD=${OLD_RKVD:+$(realpath "$OLD_RKVD")}
export BUILD OLD_RKVD RKV=$BUILD/rkv PYTHONPATH=$top/tests/system/lib:$top/tests/system/etcd
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
cd "$work"
python3 -B -u "$top/tests/bench/large_state.py" "${1:-10000000}" "${2:-3200}" "${3:-60}"
