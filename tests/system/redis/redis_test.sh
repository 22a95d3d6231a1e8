#!/bin/bash
# Replication redis: two gateways over a Redis primary and its replica. What works as under paxos,
# what is refused, and histories of several clients that the checker accepts.
# needs: redis-server redis-cli
# timeout: 120
# quick
. "$(dirname "$0")/../lib/lib.sh"
. "$(dirname "$0")/redis_lib.sh"

mapfile -t ports < <(free_ports 4)
primary=${ports[0]} replica=${ports[1]} one=${ports[2]} two=${ports[3]}
servers=127.0.0.1:$primary,127.0.0.1:$replica

refused_options() {   # pattern, options...
  local pattern=$1
  shift
  expect_status 2 timeout 10 "$RKVD" "$@"
  expect_one_line "stderr of rkvd $*" "$error"
  expect_match "stderr of rkvd $*" "$error" "$pattern"
}

step 'options that have no meaning are refused'
refused_options '--redis HOST:PORT is missing' --replication redis
refused_options '--data-dir has no meaning with --replication redis' --replication redis \
  --redis "$servers" --data-dir data
refused_options '--election-ms has no meaning' --replication redis --redis "$servers" \
  --election-ms 300
refused_options '--redis needs --replication redis' --data-dir data --redis "$servers"
refused_options 'port' --replication redis --redis 127.0.0.1:70000
[[ ! -e data ]] || fail 'a refused rkvd has made a directory'

start_redis_pair "$primary" "$replica"
for port in "$one" "$two"; do start_gateway "$port" "$servers"; done
serves "$one" "$two"

step 'put, get and del, at both gateways'
expect_status 0 at "$one" put name value
expect_status 0 at "$two" get name
expect_equal 'the value' "$output" value
for consistency in linearizable sequential; do
  expect_status 0 at "$two" get name --consistency $consistency
  expect_equal 'the value' "$output" value
done
expect_status 0 at "$two" del name
expect_status 1 at "$one" get name
expect_status 1 at "$one" del name
head -c 1048576 /dev/urandom >largest
expect_status 0 at "$one" put largest @largest
at "$two" get largest | cmp - largest || fail 'the largest value came back changed'
for ((byte = 1; byte < 256; ++byte)); do
  printf '%b' "\\x$(printf %x "$byte")"
done >every-byte
printf '\0' >>every-byte
expect_status 0 at "$one" put every-byte @every-byte
at "$two" get every-byte | cmp - every-byte || fail 'a value of every byte came back changed'
expect_status 0 at "$one" put empty ''
expect_status 0 at "$two" get empty
expect_equal 'an empty value' "$output" ''
expect_status 0 at "$one" del largest every-byte empty probe

step 'incr, append, conditions, transactions'
expect_status 0 at "$one" incr n 9007199254740993   # more than a floating-point number has
expect_status 0 at "$two" incr n -- -1
expect_equal 'the sum' "$output" 9007199254740992
expect_status 0 at "$two" incr n 9214364837600034815
expect_equal 'the sum' "$output" 9223372036854775807
expect_status 2 at "$one" incr n
expect_match 'stderr' "$error" 'the value of n is 9223372036854775807, and the sum has more than 64'
expect_status 0 at "$one" put text 007
expect_status 0 at "$one" incr text 3
expect_equal 'the sum' "$output" 10
expect_status 0 at "$one" append text ' green'
expect_status 2 at "$one" incr text
expect_match 'stderr' "$error" 'the value of text is "10 green", which is no decimal number'
head -c 1048575 /dev/zero | tr '\0' 0 >zeros   # a quadratic script would take hours for these
expect_status 0 at "$one" put padded @zeros
expect_status 0 at "$one" append padded x
expect_status 2 at "$one" incr padded
expect_status 0 at "$one" put padded @zeros
expect_status 0 at "$one" incr padded 4
expect_equal 'the sum' "$output" 4
printf '%s\n' 'append padded 1' 'append padded 2' 'incr padded' 'append padded a' 'get padded' \
  'append padded b' 'append padded c' >txn
expect_status 0 at "$one" txn <txn
expect_match 'the get among the steps' "$output" $'413a\n'
expect_status 0 at "$one" del padded --prev
expect_match 'the value' "$output" 413abc
expect_status 0 at "$one" put lock mine --if-absent
expect_status 1 at "$two" put lock yours --if-absent
printf '%s\n' 'if version lock = 1' then 'put lock ours' 'incr n -7' 'del text' \
  else 'get lock' end >txn
expect_status 0 at "$two" txn <txn
expect_status 1 at "$one" get text
expect_status 0 at "$one" get lock
expect_equal 'the value' "$output" ours

step 'ranges'
for i in {1..30}; do echo "put r/$((i % 10))/$i value-$i"; done | at "$one" shell >/dev/null
expect_status 0 at "$two" get --prefix r/ --count-only
expect_equal 'the keys' "$output" 30
expect_status 0 at "$two" get --prefix r/ --limit 2 --reverse --keys-only
expect_equal 'the last keys' "$output" $'r/9/9\nr/9/29'
expect_status 0 at "$two" get --from r/1 --to r/2 --consistency sequential
expect_equal 'a range' "$output" $'r/1/1\tvalue-1\nr/1/11\tvalue-11\nr/1/21\tvalue-21'
expect_status 0 at "$one" del --prefix r/1/
expect_status 0 at "$two" get --prefix r/ --count-only
expect_equal 'the keys' "$output" 27

step 'dump and load, also of more than a page'
value=$(printf %0100000d 7)
for i in {1..30}; do echo "put big/$i $value"; done | at "$one" shell >/dev/null
expect_status 2 at "$one" get --prefix big/
expect_match 'stderr' "$error" 'needs paxos: a listing of several pages at one revision; .*eventual'
expect_status 0 at "$two" dump --consistency eventual
printf '%s\n' "$output" >all
expect_status 0 at "$one" del --all
expect_status 0 at "$one" load all
expect_status 0 at "$two" get big/30
expect_equal 'the value' "$output" "$value"
expect_status 0 at "$two" del --all

step 'what is not there'
expect_status 2 at "$one" member list
expect_match 'stderr' "$error" 'needs paxos, 2pc or forward: members'
expect_status 2 at "$one" status --state-hash
expect_match 'stderr' "$error" 'needs paxos, 2pc or forward: a state hash'

step 'a transaction removes the first 10,000 keys of a range, with those that it has put'
seq -f $'many/%05g\tvalue' 10001 | at "$one" load - >/dev/null 2>&1 || fail 'load'
printf '%s\n' 'put many/00007a x' 'put many/10000a x' 'del --prefix many/' >txn
expect_status 0 at "$one" txn <txn
expect_status 0 at "$one" get --prefix many/ --keys-only
expect_equal 'the rest' "$(xargs <<<"$output")" 'many/10000 many/10000a many/10001'
expect_status 0 at "$one" del --prefix many/

# Random commands on a few keys.
commands() {   # how many, consistency of reads
  local i key
  for ((i = 0; i < $1; ++i)); do
    key=$((SRANDOM % 3))/$((SRANDOM % 4))
    case $((SRANDOM % 14)) in
      0 | 1 | 2) echo "put $key $((SRANDOM % 100))" ;;
      3) echo "put $key $i --if-absent" ;;
      4) echo "put $key $i --prev" ;;
      5 | 6 | 7) echo "get $key --consistency $2" ;;
      8) echo "get $key 1/1 2/2 --consistency $2" ;;
      9) echo "del $key" ;;
      10) echo "del --prefix ${key%/*}/" ;;
      11) echo "get --prefix ${key%/*}/ --limit 2 --reverse --consistency $2" ;;
      12) printf '%s\n' txn "if modified $key > 0" then "put $key x" 'del 2/1' \
        else "get $key" end ;;
      13) echo "incr counter $i" ;;
    esac
  done
}

for consistency in linearizable sequential; do
  step "histories of six clients with $consistency reads"
  shells=()
  for id in {1..6}; do
    commands 150 $consistency >"commands.$id"
    start_process "shell.$id.log" bash -c 'exec "$@" <"$0"' "commands.$id" \
      "$RKV" -s "127.0.0.1:${ports[2 + id % 2]}" --history "$consistency.$id" shell
    shells+=("$pid")
  done
  for pid in "${shells[@]}"; do wait_for_end "$pid"; done
  expect_status 0 "$BUILD/tests" check-history $consistency.*
  expect_match 'what it prints' "$output" '^linearizable: .*
slots fit: [0-9]+ answers with slots, [0-9]+ values read'
  printf '  %s\n' "$output"
  expect_status 0 at "$one" del --all
done
at "$one" -w json status | grep -q '"redis_reads_at_replicas": [1-9]' ||
  fail 'no read went to the replica'
