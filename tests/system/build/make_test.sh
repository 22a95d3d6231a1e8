#!/bin/bash
# The Makefile: flags on its command line leave its own flags in place. A missing package is named
# with the command that installs it. An older compiler is refused. Warnings are errors in make check
# alone. Nothing is compiled.
# needs: make
# timeout: 60
. "$(dirname "$0")/../lib/lib.sh"

run_make() {
  env -u MAKEFLAGS -u MAKELEVEL -u WERROR make --no-print-directory -C "$repository" \
    BUILD="$test_directory/build" SAN= UNITY=0 CCACHE= "$@"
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

step 'clang gets no option that only GCC knows'
echo 'echo Debian clang version 19' >clang
expect_status 0 run_make -n CXX="sh $test_directory/clang" UNITY=1 SAN=address check
expect_match 'the options of clang' "$(options_for src.h.gch)" ' -Wno-sign-conversion '
expect_equal "GCC's options" \
  "$(grep -oE -- '-Wno-(subobject-linkage|maybe-uninitialized)' <<<"$output")" ''

step 'clang compiles the simulator with the options of its precompiled header'
object=obj/tests/sim/memory_folder.o
expect_status 0 run_make -n CXX="sh $test_directory/clang" "$test_directory/build/$object"
options=$(options_for $object)
expect_match "the options for $object" "$options" ' -O2 '
expect_equal 'the options for src.h.gch' "$(options_for src.h.gch)" "$options"

step 'a missing package'
expect_status 2 run_make RPCGEN=no-such-rpcgen "$test_directory/build/packages"
expect_match 'stderr' "$error" 'missing: no-such-rpcgen.*sh scripts/deps.sh build'

step 'an older compiler'
mkdir older
echo '#define _GLIBCXX_RELEASE 15' >older/version
expect_status 2 run_make CXX="g++ -I$test_directory/older" "$test_directory/build/packages"
expect_match 'stderr' "$error" 'rkv needs GCC 16 or later.* CXX is: .*[0-9]'

step 'warnings are errors in make check alone'
object=$test_directory/build/obj/src/base/bytes.o
expect_status 0 run_make -n all
[[ $output != *-Werror* ]] || fail 'a plain make has -Werror'
expect_status 0 run_make -n check
expect_match 'the options of make check' "$(options_for obj/src/base/bytes.o)" ' -Wshadow .*-Werror'

step 'make check compiles again what make has compiled with a warning, and nothing else'
cat >compiler <<'END'
while [ $# -gt 0 ]; do
  case $1 in
    -Werror) is_strict=yes ;;
    -o) made=$2 ;;
  esac
  shift
done
case ${made:-} in
  '') exit 0 ;;
  */bytes.o) echo 'warning: planted' >&2; [ -z "${is_strict:-}" ] || exit 1 ;;
esac
: >"$made"
END
compiler="CXX=sh $test_directory/compiler"
expect_status 0 run_make "$compiler" "$object" "${object/%bytes.o/check.o}"
expect_match 'stderr' "$error" 'warning: planted'
expect_status 0 run_make "$compiler" "$object"
expect_equal 'what a second make does' "$output$error" ''
expect_status 0 run_make "$compiler" WERROR=1 "${object/%bytes.o/check.o}"
expect_equal 'what is done for an object without warnings' "$output$error" ''
expect_status 2 run_make "$compiler" WERROR=1 "$object"
expect_match 'stderr' "$error" 'warning: planted'

step 'a unit follows from the folders, and is cut at its size'
mkdir -p src/{layer/{a,b},os/{a,b}}
for path in layer/{a,b}/one os/{a,b}/one; do printf '%600s' '' >"src/$path.cc"; done
echo 'int main() {}' >src/layer/a/main.cc
units() { sh "$repository/scripts/make/units.sh" "$1" src/*/*/*.cc | cut -d= -f2 | xargs; }
expect_equal 'the units' "$(units 2)" 'src/layer src/layer src/os/a src/os/b'
expect_equal 'the small units' "$(units 1)" 'src/layer.1 src/layer.2 src/os/a src/os/b'

step 'the jobs follow the cores, the free memory, and the limit of a container'
mkdir -p proc/self sys/fs/cgroup/outer/inner
jobs_of_8_cores() { OMP_NUM_THREADS=8 sh "$repository/scripts/make/jobs.sh" 1500 "$PWD"; }
expect_equal 'the jobs without /proc' "$(jobs_of_8_cores)" 8
for gib_and_jobs in 1:1 4:2 64:8; do
  echo "MemAvailable: $((${gib_and_jobs%:*} << 20)) kB" >proc/meminfo
  expect_equal "the jobs of $(<proc/meminfo)" "$(jobs_of_8_cores)" "${gib_and_jobs#*:}"
done
echo 0::/outer/inner >proc/self/cgroup
echo max >sys/fs/cgroup/outer/inner/memory.max
echo $((5 << 30)) >sys/fs/cgroup/outer/memory.max
expect_equal 'the jobs in a container' "$(jobs_of_8_cores)" 3

step 'the quick set needs no older release'
expect_status 0 run_make -n -B check-quick
[[ $output != *released/build.sh* ]] || fail 'make check-quick builds one'
