#!/bin/bash
# Builds rkvd and rkv of a released version from the history of this repository, for tests of
# upgrades: DIRECTORY/rkvd and DIRECTORY/rkv. Every clean run of the tests does this, so it must be
# quick: the sources are compiled in large units, which are not optimized.
#
#   build.sh COMMIT DIRECTORY [OPTION]       an option of the compiler, such as -O2
set -euo pipefail
commit=$1
rm -rf "$2"
mkdir -p "$2/source"
directory=$(realpath "$2")
cd "$(dirname "$0")"
here=$PWD
names=$here/$commit.names
git -C ../../../.. archive "$commit" Makefile kv.x src scripts tests | tar x -C "$directory/source"
cd "$directory/source"

# clang comes with the packages of the lint, and is quicker. The format strings of a release need no
# check by the compiler.
compiler=clang++-22
quick=("${3:--O0}" -w -DFMT_CONSTEVAL=)
if ! command -v $compiler >/dev/null; then
  compiler=g++
  quick+=(--param ggc-min-heapsize=750000 --param ggc-min-expand=20)   # as in the Makefile
fi

# From 0.2.0 on, the Makefile of a release makes the units. It must not get the caller's variables.
if [[ ! -f $names ]]; then
  cp "$here/compile_in_parts.sh" scripts/compile_as_one.sh
  env -u MAKEFLAGS -u MFLAGS make -s build/rkvd build/rkv UNITY=1 SAN= WERROR=0 CXX=$compiler \
    CXXFLAGS="${quick[*]}" CFLAGS="${quick[0]}" >log 2>&1 || { cat log; exit 1; }
  mv build/rkvd build/rkv "$directory"
  rm -rf "$directory/source"
  exit
fi

# All sources of an older release make one unit.
rm -rf src/librkv
stubs=(build/gen/kv_{xdr,svc,clnt}.o)
CFLAGS=-O0 make -s "${stubs[@]}" OPTIMIZE=-O0 BUILD=build SAN= >log 2>&1 || { cat log; exit 1; }

# Prints the lines that include a source. Its names in the file COMMIT.names get a suffix.
include() {   # path below src
  local name renamed=()
  read -ra renamed <<<"$(sed -n "s|^$1 ||p" "$names")"
  for name in "${renamed[@]}"; do echo "#define $name ${name}_of_${1//[\/.]/_}"; done
  echo "#include \"$1\""
  for name in "${renamed[@]}"; do echo "#undef $name"; done
}

# All headers come first, so that no name is changed in them.
{
  (cd src && printf '#include "%s"\n' */*.h)
  for source in src/*/*.cc; do include "${source#src/}"; done
} >all.cc

$compiler -std=c++20 "${quick[@]}" -pthread -DSPDLOG_COMPILED_LIB -iquote src \
  -isystem build/gen -isystem /usr/include/tirpc -c all.cc

link() {   # program, further libraries...
  local main=main_of_$1_main_cc
  echo "int $main(int, char**); int main(int n, char** words) { return $main(n, words); }" >main.cc
  g++ -pthread -o "$directory/$1" main.cc all.o "${stubs[@]}" -lrocksdb -ltirpc -lspdlog -lfmt \
    -lboost_program_options -lxxhash -ledit -lhiredis -labsl_throw_delegate -lz -lzstd "${@:2}"
}
link rkvd -ljemalloc
link rkv
rm -rf "$directory/source"
