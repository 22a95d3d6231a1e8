#!/bin/bash
# make check-arm64: compiles CRC-32C for arm64, and runs it under qemu-user. The results must be
# right, and must come from the processor's instruction.
set -euo pipefail
cd "$(dirname "$0")/../../.."
sh scripts/deps.sh arm64
build=build/arm64
mkdir -p $build
aarch64-linux-gnu-g++ -std=c++23 -O2 -Wall -Wextra -Wconversion -Werror -static -iquote src \
  -o $build/crc32c tests/system/build/arm64_crc32c.cc src/base/crc32c.cc
qemu-aarch64 -d in_asm -D $build/instructions $build/crc32c
for instruction in crc32cx crc32cb; do
  grep -qw $instruction $build/instructions || { echo "$instruction has not run"; exit 1; }
done
echo 'CRC-32C is right on arm64, and uses the instruction'
