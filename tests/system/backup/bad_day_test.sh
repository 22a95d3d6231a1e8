#!/bin/bash
# A cluster works, and the first server of the clients' list is odd. Each command of rkv, a program
# with librkv and a gateway are right, or fail with a true reason. BAD_DAY_REPLICATION=2pc or
# forward takes that protocol in the place of paxos.
# needs: python3 g++
# timeout: 900
# shellcheck disable=SC2154 # variables of lib.sh
. "$(dirname "$0")/../lib/lib.sh"

read -ra compiler <<<"${CXX:-g++}"
! sanitized || compiler+=("-fsanitize=$(basename "$BUILD")")
expect_status 0 "${compiler[@]}" -std=c++17 -I"$repository/src/librkv" -o bad_day_client \
  "$(dirname "$0")/bad_day_client.cc" "$BUILD/lib/librkv.so.1" -Wl,-rpath,"$BUILD/lib"
RKV_TIMEOUT=$deadline exec python3 -B "$(dirname "$0")/bad_day.py" "$@"
