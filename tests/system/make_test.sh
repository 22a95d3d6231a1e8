#!/bin/bash
# The Makefile: flags on its command line leave its own flags in place, and a missing package is
# named with the command that installs it. Nothing is compiled.
# needs: make
# timeout: 60
. "$(dirname "$0")/lib.sh"

run_make() {
  env -u MAKEFLAGS -u MAKELEVEL make --no-print-directory -C "$repository" \
    BUILD="$test_directory/build" SAN= UNITY= "$@"
}

# The compiler's options in the command that makes this file, among the commands in $output.
options_for() {   # file
  grep -F -- "-o $test_directory/build/$1 " <<<"$output" |
    sed -E 's/^ *//; s/ +(-x c\+\+-header|-include) .*//; s/ +/ /g'
}

step 'CXXFLAGS on the command line'
while read -r header object; do
  expect_status 0 run_make -n CXXFLAGS=-O3 "$test_directory/build/$object"
  options=$(options_for "$object")
  expect_match "the options for $object" "$options" '-iquote src .*/tirpc .*-O3'
  expect_equal "the options for $header" "$(options_for "$header")" "$options"
done <<END
src.h.gch obj/src/base/bytes.o
tests.h.gch obj/tests/main.o
END

step 'a missing package'
expect_status 2 run_make RPCGEN=no-such-rpcgen "$test_directory/build/packages"
expect_match 'stderr' "$error" 'missing: no-such-rpcgen.*sh scripts/deps.sh build'
