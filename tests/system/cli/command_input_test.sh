#!/bin/bash
# What people and scripts give to rkv: input without an end, old line ends, lists of servers,
# literal values, keys for xargs, and the client of the containers.
# timeout: 120
# shellcheck disable=SC2154 # variables of lib.sh
. "$(dirname "${BASH_SOURCE[0]}")/../lib/lib.sh"

start_cluster 1
server=${address_of_replica[1]}
export RKV_SERVERS=$server

step 'input without an end is refused'
expect_status 6 timeout "$deadline" "$RKV" txn /dev/zero
expect_status 6 timeout "$deadline" "$RKV" shell </dev/zero
expect_status 6 timeout "$deadline" "$RKV" txn < <(yes '# nothing')
for command in shell txn; do
  expect_status 6 timeout "$deadline" "$RKV" "$command" < <(echo "put note it's"; yes 'put a 1')
  expect_match 'the reason' "$error" 'a quote of line 1 is not closed within [0-9]+ bytes'
done

step 'lines that end with CR alone'
for command in shell txn; do
  expect_status 2 "$RKV" "$command" < <(printf '# two\rput a 1\rput b 2\r')
  expect_match 'the reason' "$error" 'line 1 ends with CR alone'
done
expect_status 0 "$RKV" shell < <(printf 'put a "1\r2"\r\n')
printf '# all\r1 a\r2 b\r' >old.conf
expect_status 0 "$RKV" -f old.conf replicas --offline
expect_match 'the replicas' "$output" $'\n1 +a .*\n2 +b '
printf '# all\rlog-level = loud\rdata-dir = d\r' >old.ini
expect_status 2 "$RKVD" --config old.ini
expect_match 'the reason' "$error" 'log-level loud'

step 'lists of servers'
expect_status 0 "$RKV" -s "127.0.0.1:$(free_ports 1) , $server" put a 1
for wrong in "$server $server" "http://$server" "$server;$server" "${server#*:}" "$server,"; do
  expect_status 2 "$RKV" -s "$wrong" get a
  expect_one_line 'the reason' "$error"
  expect_status 2 env RKV_SERVERS="$wrong" "$RKV" health
done

step 'names of files stay text in errors'
expect_status 7 "$RKV" --history $'no/\e[2J' get a
[[ $error != *$'\e'* ]] || fail 'the error has an escape character'

step '--literal takes each value as it is'
echo content >file
while read -r key value; do
  expect_status 0 "$RKV" put --literal -- "$key" "$value"
  expect_status 0 "$RKV" --literal append -- "$key" "$value"
done < <(printf '%s\n' 'row/1 -' 'row/2 @file' 'row/3 --literal')
expect_status 0 "$RKV" trace put --literal row/4 - <file
expect_status 0 "$RKV" txn --literal - <<<$'if value row/4 = -\nthen\nput row/5 @\nappend row/5 -'
expect_status 0 "$RKV" shell <<<$'put --literal row/6 -\nappend row/6 @file'
expect_status 0 "$RKV" shell --literal <<<$'put row/7 -\ntxn\nappend row/7 @file\nend'
expect_status 0 "$RKV" put -- row/8 - <file
expect_status 0 "$RKV" get --prefix row/
expect_equal 'the values' "$(cut -f 2 <<<"$output" | paste -sd ' ')" \
  '-- @file@file --literal--literal - @- -content\x0a -@file content\x0a'
expect_status 2 "$RKV" shell --literal <<<'load -'
expect_match 'the reason' "$error" "'-' is not possible in the shell"
expect_status 2 "$RKV" get --literal row/1

step 'ls -0'
for key in $'odd/a\nb' 'odd/c\d' $'odd/\xff' 'odd/e f' odd; do
  expect_status 0 "$RKV" put "$key" 1
done
RKV_OUTPUT=json "$RKV" ls -0 odd/ | xargs -0 "$RKV" del -- >/dev/null || fail 'xargs'
expect_status 0 "$RKV" shell <<<'put odd\x00a 1'
expect_status 7 "$RKV" -0 list odd
expect_equal 'the keys' "$output" odd
expect_match 'the error' "$error" 'NUL byte: odd\\x00a'
expect_status 2 "$RKV" ls -0 -w json
expect_status 0 "$RKV" put -0 -0
expect_status 0 "$RKV" txn <<<$'put ls -0\nget -0'

step 'the client of the containers'
client() { PATH=$(dirname "$RKV"):$PATH bash "$repository/scripts/docker/client.sh" "$@"; }
time='[0-9-]{10} [0-9:]{8}\.[0-9]{3} +[0-9]+\.[0-9] ms  '
expect_logged() {   # extended regular expression
  grep -qE "^$time$1\$" <<<"$output" || fail "no line '$1': $output"
}
RKV_SERVERS=127.0.0.1:$(free_ports 1),$server
expect_status 0 client ann < <(printf '%s\n' txn 'if exists no' 'then' 'put t 1' end '' 'GET t' \
  'PUT u "1' '2"' 'get u' 'DELETE u' EXIT 'put after 1')
expect_logged 'put ann/5 value-5 -> ok version 1'
expect_logged 'get ann/5 -> value-5'
expect_logged 'txn \| if exists no \| then \| put t 1 \| end -> .+'
expect_logged 'GET t -> .*not found.*'
expect_logged 'get u -> 1 \| 2'
expect_equal 'the number of lines' "$(wc -l <<<"$output")" 20
expect_status 1 "$RKV" get after
expect_status 0 client "o'neil x" < <(printf 'put last 1')
expect_logged 'get .*/1 -> value-1'
expect_logged 'put last 1 -> ok version 1'
