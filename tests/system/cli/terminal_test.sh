#!/bin/bash
# What get shows on a terminal: text as it is, and as \xNN only the bytes that need it.
# needs: script terminals
# shellcheck disable=SC2154 # variables of lib.sh
. "$(dirname "${BASH_SOURCE[0]}")/../lib/lib.sh"

start_cluster 1
export RKV_SERVERS=${address_of_replica[1]} LC_ALL=C.UTF-8

# The terminal ends its lines with \r\n.
expect_shown() {   # value as printf takes it, what a terminal shows of it, exactly
  local shown
  # shellcheck disable=SC2059 # the format is the value
  printf "$1" | "$RKV" put k - >/dev/null || fail "put $1"
  shown=$(script -qec "'$RKV' get k 2>error" /dev/null </dev/null | sed 's/\r$//'; echo .)
  expect_equal "what is shown of $1" "$shown" "$2"$'\n.'
}

expect_shown 'Grüße' 'Grüße'
expect_equal 'standard error' "$(<error)" ''
expect_shown 'Grüße\nzweite\n' $'Grüße\nzweite'
expect_shown 'Grüße\r\nzweite\r\n' $'Grüße\\x0d\nzweite\\x0d'
expect_match 'standard error' "$(<error)" '^rkv: get: bytes that are not text are shown as \\xNN;'
expect_shown 'ü\033[2J\000\377' 'ü\x1b[2J\x00\xff'
