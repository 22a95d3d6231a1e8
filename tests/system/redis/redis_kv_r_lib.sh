# shellcheck shell=bash disable=SC2154 # variables of lib.sh
# For the tests of kv_r.sh with Redis; to be sourced after lib.sh.

primary() { kv_r status | awk '$5 == "primary" { print substr($1, 2) }'; }

# Runs the commands that the last refusal has printed, as they are.
follow_advice() {
  local line lines
  mapfile -t lines < <(sed -n 's/^\([0-9.]*: \)\?  //p' <<<"$error")
  ((${#lines[@]} > 0)) || fail "there is no advice in: $error"
  for line in "${lines[@]}"; do
    expect_status 0 bash -c "$line" </dev/null
  done
}

# Fails if a password is in the arguments of a process. grep reads it from the file.
expect_on_no_command_line() {   # file with the password
  local found
  found=$(grep -lsFf "$1" /proc/[0-9]*/cmdline)
  expect_equal 'the command lines with the password' "$found" ''
}

# Fails unless only the owner can read the files that have the password.
expect_private() {   # file with the password, directory...
  expect_equal 'the modes of the files with the password' \
    "$(grep -rlZFf "$1" "${@:2}" | xargs -0 stat -c %a | sort -u)" 600
}
