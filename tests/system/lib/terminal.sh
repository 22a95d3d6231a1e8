# shellcheck shell=bash disable=SC2034,SC2154 # variables that the tests use, and those of lib.sh
# A terminal for system tests that need one; to be sourced after lib.sh.

# Runs a command on a terminal of its own. Input for it is written to descriptor 9, and its output
# is in $screen.
start_on_terminal() {   # command line
  screen=$test_directory/screen
  rm -f keyboard "$screen"
  mkfifo keyboard
  # bash, so that the user's shell has no influence. Every system has this TERM.
  SHELL=/bin/bash TERM=xterm script -qefc "$1" "$screen" <keyboard >/dev/null 2>&1 &
  pid=$!
  exec 9>keyboard
  shown=0
}

type_keys() {
  printf %b "$1" >&9
}

# The output of the terminal since the last call, without control sequences for the cursor.
screen_text() {
  tail -c +$((shown + 1)) "$screen" 2>/dev/null | tr -d '\r\0' |
    sed -E 's/\x1b\[[0-9;?]*[A-Za-z]//g'
}

screen_has() {   # extended regular expression
  [[ $(screen_text) =~ $1 ]]
}

# Waits until the terminal shows this; the next search begins after it.
expect_on_screen() {   # extended regular expression
  wait_until "$deadline" screen_has "$1" || fail "the terminal does not show '$1': $(screen_text)"
  shown=$(stat -c %s "$screen")
}

# Types a line and waits for its answer, up to the next prompt.
enter() {   # line, extended regular expression
  type_keys "$1\n"
  expect_on_screen "$2"$'\n''+rkv> $'
}

leave() {   # exit status
  wait_for_end "$pid"
  exec 9>&-
  expect_equal 'the exit status' "$ended_with" "$1"
}
