#!/bin/bash
# Takes the place of a release's compile_as_one.sh, whose largest unit needs several GB of memory.
# It compiles the sources in even parts, and links these into one object.
#
#   compile_in_parts.sh OBJECT SOURCE... -- COMPILER OPTION...
set -euo pipefail
sources_max=50
object=$1
shift
sources=()
while [[ $1 != -- ]]; do
  sources+=("$1")
  shift
done
parts=$(((${#sources[@]} + sources_max - 1) / sources_max))
size=$(((${#sources[@]} + parts - 1) / parts))
for ((part = 0; part < parts; ++part)); do
  printf '#include "%s"\n' "${sources[@]:part * size:size}" >"$object.$part.cc"
  "${@:2}" -iquote . -c -o "$object.$part.o" "$object.$part.cc"
done
ld -r -o "$object" "$object".*.o
