#!/bin/bash
# The commands of docs/start.txt work as the page prints them, and print what it shows. They use the
# default ports, so the test needs a network of its own.
# needs: root
# timeout: 180
# shellcheck source=tests/system/lib/lib.sh
. "$(dirname "$0")/../lib/lib.sh"

ln -s "$BUILD" build
ln -s "$repository/scripts" scripts
cp "$repository/replicas.conf" .
export KV_R_DIR=$test_directory/cluster
unset RKV_REPLICAS RKV_SERVERS

# The command of the second shell, and the lines that the page shows for it.
second_pid=''
second_shows=''

# Without the columns' blanks, and without revisions, which an election may raise.
plain() {
  tr -s '\t ' ' ' | sed -E 's/^[0-9]+ //'
}

# A command that shows no output is a server.
second_has_begun() {
  if [[ -z $second_shows ]]; then
    rkv health &>/dev/null
  else
    [[ $(plain <second.log) == "$(head -n 1 <<<"$second_shows" | plain)" ]]
  fi
}

run_in_second_shell() {   # command, lines shown
  second_shows=$2
  : >second.log
  start_process second.log env -u RKV_REPLICAS --default-signal=INT bash -c "exec $1"
  second_pid=$pid
  wait_until "$deadline" second_has_begun || fail "'$1' has printed: $(<second.log)"
}

# A server gets Ctrl-C. Other commands end by themselves.
end_second_shell() {
  [[ -n $second_pid ]] || return 0
  [[ -n $second_shows ]] || kill -INT "$second_pid"
  wait_for_end "$second_pid"
  second_pid=''
  expect_equal "the exit status after '$(<second.log)'" "$ended_with" 0
  [[ -z $second_shows ]] ||
    expect_equal 'the second shell' "$(plain <second.log)" "$(plain <<<"$second_shows")"
}

# "..." stands for further lines. A command fails if, and only if, the page shows an error of rkv.
run_in_first_shell() {   # command, lines shown
  local status=0 expected=0 printed
  eval "$1" </dev/null >first.log 2>&1 || status=$?
  printed=$(sed 's/^rkv: status: //' first.log)   # a terminal gets these lines without a prefix
  [[ $2 != 'rkv: '* ]] || expected=1
  expect_equal "the exit status after '$printed'" "$status" "$expected"
  [[ $2 != *... ]] || printed=$(head -n "$(($(wc -l <<<"$2") - 1))" <<<"$printed")$'\n...'
  [[ -z $2 ]] || expect_equal 'the output' "$printed" "$2"
}

mapfile -t lines < <(sed "s|/tmp/one|$test_directory/one|" "$repository/docs/start.txt")
commands=0
for ((at = 0; at < ${#lines[@]}; ++at)); do
  [[ ${lines[at]} != ---* ]] || end_second_shell
  [[ ${lines[at]} =~ ^\ {4}(2?)\$\ (.*) ]] || continue
  shell=${BASH_REMATCH[1]} command=${BASH_REMATCH[2]} shown=''
  while [[ ${lines[at + 1]:-} == '    '* && ! ${lines[at + 1]} =~ ^\ {4}2?\$\  ]]; do
    shown+=${shown:+$'\n'}${lines[++at]#    }
  done
  step "$command"
  if [[ -n $shell ]]; then
    run_in_second_shell "$command" "$shown"
  else
    run_in_first_shell "$command" "$shown"
  fi
  ((++commands))
done
((commands > 0)) || fail 'the page has no commands'
