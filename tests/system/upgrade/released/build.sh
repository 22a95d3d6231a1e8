#!/bin/bash
# Builds rkvd and rkv of a release from the history of this repository, for tests of upgrades:
# DIRECTORY/rkvd and DIRECTORY/rkv. They are not optimized, so that the build is quick. All
# checkouts share a copy in ${XDG_CACHE_HOME:-~/.cache}/rkv/released.
#
#   build.sh COMMIT DIRECTORY [OPTION]       an option of the compiler, such as -O2
set -euo pipefail
commit=$1 directory=$2 optimize=${3:--O0}
repository=$(dirname "$0")/../../../..

# clang comes with the packages of the lint, and is quicker. The format strings of a release need no
# check by the compiler.
compiler=clang++-22
command -v $compiler >/dev/null || compiler=g++

# The machine and its system stand for the libraries that the programs load.
key=$({ git -C "$repository" rev-parse "$commit^{tree}"; echo "$optimize"; $compiler --version
        g++ --version; uname -m; cat /etc/os-release "$0"; } | sha256sum)
cached=${XDG_CACHE_HOME:-$HOME/.cache}/rkv/released/${key%% *}

mkdir -p "$directory"
if [[ -d $cached ]]; then
  cp "$cached"/{rkvd,rkv} "$directory"
  exit
fi

source=$(mktemp -d)
trap 'rm -rf "$source" "$cached.$$"' EXIT
git -C "$repository" archive "$commit" Makefile kv.x src scripts tests | tar x -C "$source"
# The Makefile of the release must not get the caller's variables.
env -u MAKEFLAGS -u MFLAGS make -s -C "$source" build/rkvd build/rkv UNITY=1 SAN= WERROR=0 \
  CXX=$compiler CXXFLAGS="$optimize -w -DFMT_CONSTEVAL=" CFLAGS="$optimize" >"$source/log" 2>&1 ||
  { cat "$source/log"; exit 1; }
cp "$source"/build/{rkvd,rkv} "$directory"
# The folder appears whole. Another checkout may have been quicker, or the cache may be read-only.
{ mkdir -p "$cached.$$" && cp "$directory"/{rkvd,rkv} "$cached.$$" &&
  mv -T "$cached.$$" "$cached"; } || echo 'build.sh: the programs are not cached' >&2
