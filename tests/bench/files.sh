#!/bin/bash
# Times rkv load, backup and restore at three replicas, with binary values of 2 KiB. It compares
# this build with each further one, whose folder has rkv and rkvd. Its files go to $TMPDIR, and need
# 25 times the size of the data.
#
#     bash tests/bench/files.sh [MB [BUILD...]]     1000
set -euo pipefail
top=$(cd "$(dirname "$0")/../.." && pwd)
mapfile -t builds < <(realpath -m "${BUILD:-$top/build}" "${@:2}")
for build in "${builds[@]}"; do
  [[ -x $build/rkv && -x $build/rkvd ]] && continue
  echo "$build lacks rkv or rkvd. Run make in the tree, and give the path TREE/build." >&2
  exit 2
done
export PYTHONPATH=$top/tests/system/lib
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
cd "$work"
python3 -B -u "$top/tests/bench/files.py" "${1:-1000}" "${builds[@]}"
