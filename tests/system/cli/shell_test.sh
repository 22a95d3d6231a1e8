#!/bin/bash
# The shell as a person uses it: on a terminal, with prompt, editing, completion and history; and
# the progress bar of load.
# needs: script terminals
# timeout: 120
# shellcheck disable=SC2154 # variables of lib.sh
. "$(dirname "${BASH_SOURCE[0]}")/../lib/lib.sh"
. "$(dirname "${BASH_SOURCE[0]}")/../lib/terminal.sh"

start_cluster 1
export RKV_SERVERS=${address_of_replica[1]}
export XDG_STATE_HOME=$test_directory/state HOME=$test_directory LC_ALL=C.UTF-8
history_file=$XDG_STATE_HOME/rkv/history

step 'commands at a prompt'
start_on_terminal "$RKV shell"
expect_on_screen "'help' lists the commands, 'exit' or \^D leaves"$'\n''rkv> $'
enter 'PUT color "light blue"' 'ok version 1'
enter 'get color' $'\nlight blue'
enter 'get \\x00\\xff' 'rkv: get: not found: no such key .*'
enter "put b '\\\\x00' " 'ok version 1'
enter 'put b \\x00' 'ok version 2'
enter 'get b' $'\n''\\x00'$'\n''.*not text.*'
type_keys 'txn --prev\n'
expect_on_screen "the lines up to 'end' are dropped; see 'help txn'"$'\n''txn> $'
type_keys 'put b z\n'
expect_on_screen 'txn> $'
enter 'end' ''
enter 'put b y' 'ok version 3'
enter ' put secret 1' 'ok version 1'
enter 'put gr\xc3\xbc\xc3\x9f \xe2\x82\xac' 'ok version 1'

step 'a quoted word of several lines'
type_keys 'put motd "one\n'
expect_on_screen '\.\.\.> $'
enter 'two"' 'ok version 1'
type_keys 'put motd "three\n'
expect_on_screen '\.\.\.> $'
type_keys '\003'                                 # ^C drops all of it
expect_on_screen 'rkv> $'
enter 'get motd' $'\none\ntwo'

step 'editing and completion'
type_keys 'sta\t'
expect_on_screen 'status $'
type_keys '-w tab\001\013'                       # to the beginning, and kill the line
type_keys 'INC\t'
expect_on_screen 'INCR *$'
type_keys '\001\013'
enter 'DEL color' $'\nok'
type_keys 'd\t\t'
expect_on_screen 'del  demo  du  dump'
type_keys '\003'                                 # ^C drops the line
expect_on_screen $'\n''rkv> $'
enter 'get color' 'rkv: get: not found.*'
# Presses the up key twice. The output for that depends on how the terminal is redrawn.
enter '\033[A\033[A' 'rkv: del: not found.*'
enter 'help replicas' 'Usage: replicas.*replicas.conf'

step 'the end of the input'
type_keys '\004'
leave 0

step 'the history is there again'
expect_equal 'the last line of the history' "$(tail -n 1 "$history_file")" 'help replicas'
expect_equal 'the mode of the history' "$(stat -c %a "$history_file")" 600
expect_equal 'the mode of its directory' "$(stat -c %a "${history_file%/*}")" 700
! grep -q secret "$history_file" || fail 'a line that begins with a blank is in the history'
start_on_terminal "$RKV shell"
expect_on_screen 'rkv> $'
enter '\022light' 'ok version 1'                 # ^R
enter 'frob' "rkv: there is no command frob; see 'help'"
type_keys 'exit\n'
leave 0
: >not-a-directory
start_on_terminal "XDG_STATE_HOME=$test_directory/not-a-directory $RKV shell"
expect_on_screen 'rkv> $'
enter 'put k v' 'ok version [0-9]+.*' # the history's failure is reported first
grep -q 'the history is not kept: .*not-a-directory' "$screen" ||
  fail 'nothing is said of the history'
type_keys 'exit\n'
leave 0

step 'the terminal is as it was after a signal'
# With job control, as at any prompt: libedit passes a signal on to the whole process group.
start_on_terminal "set -m; stty -a >before; (echo \$BASHPID >shell.pid; exec $RKV shell); \
  echo \$? >shell.status; stty -a >after"
expect_on_screen 'rkv> $'
kill -TERM "$(<shell.pid)"
leave 0
expect_equal 'the status of the shell' "$(<shell.status)" 143
cmp before after || fail 'the terminal is left in another state'

step 'the progress bar'
seq 5000 | sed 's/.*/k&\tv&/' >lines
# A load that ends within 0.1 s has no bar. Slow syncs make this one longer on any machine.
stop_cluster
RKVD=$BUILD/failpoints/rkvd RKVD_FAILPOINTS=disk_before_sync=delay:30 start_replicas 1
start_on_terminal "$RKV load lines"
leave 0
expect_match 'the terminal' "$(<"$screen")" $'\r''\[#*\.*\] +[0-9]+%  [0-9]+ keys, [0-9]+ keys/s'
text=$(tr '\r' '\n' <"$screen" | grep -a 'loaded')
expect_match 'what is shown after the bar is erased' "$text" \
  $'^\x1b''\[Kloaded 5000 keys, 0 errors'
seconds=$(sed -E 's/.* in ([0-9]+)\..*/\1/' <<<"$text")
drawn=$(tr '\r' '\n' <"$screen" | grep -ac 'keys/s')
((drawn <= 10 * (seconds + 1) + 1)) || fail "the bar is drawn $drawn times in $seconds s"
expect_status 0 "$RKV" load lines
expect_equal 'what is said where no terminal is' "$error" ''

step 'done'
