#!/bin/bash
# make check-arm64: compiles CRC-32C for arm64 with Debian's ISA-L for that processor, and runs it
# under qemu-user. The results must be right. The package is only unpacked, into build/arm64.
set -euo pipefail
cd "$(dirname "$0")/../../.."
sh scripts/deps.sh arm64
build=$PWD/build/arm64
rm -rf "$build"
mkdir -p "$build/lists/partial"
apt=(apt-get -qq -o APT::Architecture=arm64 -o APT::Architectures::=arm64 -o Dir::Cache="$build"
  -o Dir::State::Lists="$build/lists" -o APT::Sandbox::User="$(id -un)")
"${apt[@]}" update
(cd "$build" && "${apt[@]}" download libisal2:arm64 libisal-dev:arm64)
for package in "$build"/*.deb; do dpkg-deb --extract "$package" "$build"; done
libraries=$build/usr/lib/aarch64-linux-gnu
aarch64-linux-gnu-g++ -std=c++23 -O2 -Wall -Wextra -Wconversion -Werror -iquote src \
  -isystem "$build/usr/include" -o "$build/crc32c" tests/system/build/arm64_crc32c.cc \
  src/base/check.cc -L"$libraries" -lisal
qemu-aarch64 -L /usr/aarch64-linux-gnu -E LD_LIBRARY_PATH="$libraries" "$build/crc32c"
echo 'CRC-32C is right on arm64'
