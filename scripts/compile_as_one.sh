#!/bin/bash
# Compiles C++ sources as one, which takes much less time than one by one. If two of them define the
# same name, the ones with the compiler's errors are compiled as a second one, and so on.
#
#   compile_as_one.sh OBJECT SOURCE... -- COMPILER OPTION...
set -euo pipefail
object=$1
shift
sources=()
while [[ $1 != -- ]]; do
  sources+=("$1")
  shift
done
compiler=("${@:2}")
# GCC looks for memory to free less often: that saves a tenth of its time.
if [[ $("${compiler[0]}" --version) == *'Free Software Foundation'* ]]; then
  compiler+=(--param ggc-min-heapsize=1500000)   # KiB
fi
parts=$object.parts
count=0
rm -rf "$parts"
mkdir -p "$parts"

compile() {   # sources...
  local part=$parts/$((++count)) together=() apart=() source
  printf '#include "%s"\n' "$@" >"$part.cc"
  if "${compiler[@]}" -MT "$object" -iquote . -c -o "$part.o" "$part.cc" 2>"$part.log"; then
    return
  fi
  if (($# == 1)); then
    cat "$part.log" >&2
    exit 1
  fi
  rm -f "$part.d"
  for source; do
    if grep -q "^\(\./\)\?$source:.* error: " "$part.log"; then
      apart+=("$source")
    else
      together+=("$source")
    fi
  done
  if ((${#apart[@]} > 0 && ${#together[@]} > 0)); then
    compile "${together[@]}"
    compile "${apart[@]}"
  else   # an error in a header names no source
    for source; do
      compile "$source"
    done
  fi
}

compile "${sources[@]}"
if ((count == 1)); then
  mv "$parts/1.o" "$object"
else
  ld -r -o "$object" "$parts"/*.o
  rm "$parts"/*.o
fi
