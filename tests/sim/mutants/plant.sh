#!/bin/bash
# Copies the sources to a folder, with the bugs of all patches in them. A file that is unchanged
# since the last call keeps its time, so make does not compile it again.
#
#   plant.sh FOLDER
set -euo pipefail
mkdir -p "$1"
folder=$(realpath "$1")
cd "$(dirname "$0")/../../.."
parts=(Makefile kv.x scripts src tests)
rm -rf "$folder/next"
mkdir "$folder/next"
cp -r "${parts[@]}" "$folder/next"
cd "$folder/next"
cat tests/sim/mutants/*.patch | patch --silent --batch --no-backup-if-mismatch -p1 -d src
grep -rl 'planted("' src | xargs sed -i '1i #include "sim/mutants/planted.h"'
find . -type f | while read -r file; do
  ! cmp -s "$file" "../$file" || touch -r "../$file" "$file"
done
rm -rf "${parts[@]/#/../}"
mv "${parts[@]}" ..
rmdir "$folder/next"
