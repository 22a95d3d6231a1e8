# shellcheck shell=bash disable=SC2034,SC2154 # what tests use; what the other libraries set
# For tests of watches, leases and locks. To be sourced after tests/system/lib/lib.sh.

mkdir bin
ln -s "$RKV" bin/rkv
export PATH=$test_directory/bin:$PATH RKV_TIMEOUT=$deadline

# Starts three replicas, and points rkv at them.
begin_replicas() {   # rkvd options...
  make_replicas 3 "$@"
  launch_all
  export RKV_SERVERS=$servers
}

end_replicas() {
  end_processes "${pid_of_replica[@]}"
  rm -r replicas
}

# Fails the test unless the command succeeds in time.
eventually() {   # command...
  wait_until "$deadline" "$@" || fail "this does not come true: $*"
}

# Starts rkv with its output in NAME and its errors in NAME.err. Sets $pid.
start_rkv() {   # name, arguments...
  # The new process empties the files too late: the caller could still read an earlier run's lines.
  : >"$1" 2>"$1.err"
  rkv "${@:2}" </dev/null >"$1" 2>"$1.err" &
  pid=$!
}

expect_end() {   # pid, exit status, name
  wait_for_end "$1"
  expect_equal "the exit status of $3, which says '$(<"$3.err")'," "$ended_with" "$2"
}

# Prints a counter of each replica that answers.
counters_named() {   # name
  statuses | grep -oE "\"counters\":.*\"$1\":[0-9]+" | sed 's/.*://'
}

sum_is() {   # name of a counter, number
  [[ $(counters_named "$1" | awk '{ sum += $1 } END { print sum }') == "$2" ]]
}

# Prints the id of a replica at which a watch waits.
watched_replica() {
  statuses | sed -n 's/^{"id":\([0-9]*\),.*"watches":[1-9].*/\1/p' | grep -m 1 .
}

has_lines() {   # file, number
  [[ -e $1 ]] && (($(wc -l <"$1") >= $2))
}

has_content() {   # file, text
  [[ -e $1 && $(<"$1") == "$2" ]]
}

key_count_is() {   # prefix, number
  [[ $(rkv get --prefix "$1" --count-only) == "$2" ]]
}

# Prints the first field of this name in the JSON that rkv prints.
field_of() {   # name, arguments of rkv...
  json_field "$(rkv -w json "${@:2}" | tr -d ' \n')" "$1"
}

# Whether a process has ended that is no child of this shell.
is_gone() {   # pid
  local fields=()
  { read -ra fields <"/proc/$1/stat"; } 2>/dev/null
  [[ ${fields[2]:-Z} == [ZX] ]]
}

now_ms() {
  local uptime
  read -r uptime _ </proc/uptime
  echo $((10#${uptime/./} * 10))
}
