#!/bin/sh
# Installs what is missing, builds, and runs tests. It needs Debian 12 or 13, with GCC 16 on PATH.
#   sh scripts/check.sh         the quick set: unit tests, simulators, and clusters for each feature
#   sh scripts/check.sh long    all others. Some of them need root, or the history of git
#   sh scripts/check.sh long lint    the same, and the lint among them
# Other arguments go to make: sh scripts/check.sh SAN=address
set -eu
cd "$(dirname "$0")/.."
goal=check-quick packages=quick lint=
for word; do
  shift
  case $word in
    quick) continue ;;
    long) goal=check-long packages=check; continue ;;
    lint) lint=lint word=LINT=1 ;;
    TESTS=?*) packages=check ;;
  esac
  set -- "$@" "$word"
done
sh scripts/deps.sh build $packages $lint
exec make $goal "$@"
