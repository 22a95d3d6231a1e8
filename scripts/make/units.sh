#!/bin/sh
# Groups C++ sources into units, and prints SOURCE=UNIT for each source that is in one. The compiler
# reads the headers once for a whole unit, which saves most of its time.
#
#   units.sh KIB SOURCE...
#
# A unit is a folder. A layer of src or of tests/unit is one with all folders in it, and so is
# tests/system. A unit of more than KIB is cut into even parts, UNIT.1 and so on, to bound the
# compiler's memory. 0 cuts nothing. No two sources of a unit may define the same name, not even in
# an unnamed namespace.
#
# The linker takes an object whole, with the libraries that it needs. So the folders of src/os and
# src/formats stay apart: each program needs only some of them.
#
# A source stays alone if it has a main(), or a line "// Compiled alone: REASON".
set -eu
export LC_ALL=C
kib=$1
shift
grep -LE '^(int main\(|// Compiled alone: )' "$@" </dev/null | sort | xargs -r wc -c |
  awk -v bytes_max=$((kib * 1024)) '
  function unit_of(path) {
    if (path ~ /^src\/(os|formats)\// ||
        !match(path, /^(src\/[^\/]+|tests\/unit\/[^\/]+|tests\/system)\//))
      match(path, /.*\//)
    return substr(path, 1, RLENGTH - 1)
  }
  $2 ~ /\.cc$/ {
    unit = unit_of(sources[++count] = $2)
    middle[count] = bytes[unit] + $1 / 2
    bytes[unit] += $1 + 1
  }
  END {
    for (i = 1; i <= count; ++i) {
      unit = unit_of(sources[i])
      parts = bytes_max ? int(bytes[unit] / bytes_max) + 1 : 1
      print sources[i] "=" unit (parts > 1 ? "." (int(middle[i] * parts / bytes[unit]) + 1) : "")
    }
  }'
