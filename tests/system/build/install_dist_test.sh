#!/bin/bash
# make dist: the tarball has every source, and make knows how to build all of it, also without git.
# Its own make dist makes the same tarball.
# timeout: 60
. "$(dirname "${BASH_SOURCE[0]}")/../lib/lib.sh"
unset MAKEFLAGS SAN   # the calling make would change the build folder

files_in() {   # folder
  (cd "$1" && find . \( -path ./build -o -path ./.git -o -name __pycache__ \) -prune -o \
    ! -type d -print | sort)
}

step 'make dist'
archive=$(make -s -C "$repository" BUILD="$test_directory/build" dist) || fail 'make dist'
expect_match 'its name' "$archive" '/rkv-[0-9]+\.[0-9]+\.[0-9]+\.tar\.gz$'
tar -xzf "$archive" || fail 'it cannot be unpacked'
sources=$test_directory/$(basename "$archive" .tar.gz)
expect_equal 'what is missing, or too much' \
  "$(diff <(files_in "$repository") <(files_in "$sources"))" ''

step 'it can be built'
# Nothing above this folder is a repository of git: such a tarball builds anywhere.
export GIT_CEILING_DIRECTORIES=$test_directory
expect_status 0 make -n -C "$sources" all install build/tests
for program in build/rkvd build/rkv build/lib/librkv.so; do
  grep -q -- "-o $program" .stdout || fail "make does not say how it would link $program"
done

step 'the tarball of the tarball is the same'
make -s -C "$sources" dist >/dev/null || fail 'make dist without git'
expect_equal 'what differs' \
  "$(diff <(tar -tzf "$archive") <(tar -tzf "$sources/build/$(basename "$archive")"))" ''
