#!/bin/bash
# Compiles C++ sources as one, which takes much less time than one by one. It fails if two of them
# define the same name: rename one, or give the source another unit (share_unit in the Makefile).
#
#   compile_as_one.sh OBJECT SOURCE... -- COMPILER OPTION...
set -euo pipefail
object=$1
shift
unit=${object%.o}.cc
: >"$unit"
while [[ $1 != -- ]]; do
  printf '#include "%s"\n' "$1" >>"$unit"
  shift
done
compiler=("${@:2}")
# GCC looks for memory to free less often: that saves a tenth of its time.
if [[ $("${compiler[0]}" --version) == *'Free Software Foundation'* ]]; then
  compiler+=(--param ggc-min-heapsize=1500000)   # KiB
fi
exec "${compiler[@]}" -iquote . -c -o "$object" "$unit"
