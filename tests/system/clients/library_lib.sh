# shellcheck shell=bash disable=SC2034,SC2154 # what tests use; what lib.sh sets
# For tests that build programs with an installed librkv. To be sourced after lib/lib.sh.

prefix=$test_directory/prefix
examples=$prefix/share/doc/rkv/docs/examples

make_there() {   # target, variables...; what has been built is installed as it is
  # Tests run side by side, so each has a stage of its own.
  make -s -C "$repository" -o all BUILD="$BUILD" STAGE="$test_directory/stage" DESTDIR= \
    PREFIX="$prefix" "$@" >make.log 2>&1 || fail "make $*: $(<make.log)"
}

# Programs that use a library with a sanitizer need it too, from the same compiler.
read -ra cxx <<<"${CXX:-g++}"
read -ra cc <<<"${CC:-gcc}"
sanitizer=()
! sanitized || sanitizer=("-fsanitize=$(basename "$BUILD")")
strict=(-Wall -Wextra -Wpedantic -Wshadow -Wconversion -Werror)

compile() {
  "$@" "${sanitizer[@]}" >compiler.log 2>&1 || fail "$*: $(<compiler.log)"
}

# Builds a program in the present folder with what is below $prefix.
build_program() {   # name, source
  compile "${cxx[@]}" -std=c++17 "${strict[@]}" -pthread -o "$1" "$2" -I"$prefix/include" \
    -L"$prefix/lib" -Wl,-rpath,"$prefix/lib" -lrkv
}
