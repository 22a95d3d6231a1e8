#!/bin/sh
# Installs what is missing, builds, and runs all checks and tests. Needs only Debian 12 or 13.
# Arguments go to make: sh scripts/check.sh SAN=address
set -eu
cd "$(dirname "$0")/.."
sh scripts/deps.sh build check
# A first build is shorter this way (make help).
if [ ! -d build/obj ] || [ -d build/unity ]; then set -- UNITY=1 "$@"; fi
make "-j$(nproc)" headers WERROR=1 "$@"
exec make "-j$(nproc)" check "$@"
