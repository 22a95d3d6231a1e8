#!/bin/bash
# rkv watch and get --at: each change once and in order, at another replica after a failure, and a
# clear end when the history is gone.
# timeout: 240
# quick
# also made small
# shellcheck disable=SC2154,SC2016 # variables of lib.sh, and of the commands that rkv runs
. "$(dirname "$0")/../lib/lib.sh"
. "$(dirname "$0")/../lib/chaos/lib.sh"
. "$(dirname "$0")/../lib/coordination.sh"

without_revisions() {   # file
  sed 's/^[0-9]*\t//; s/\t/ /g' "$1" | paste -sd ,
}

# Overwrites more than a history of 1 MiB holds.
flush_history() {
  head -c 600000 /dev/zero >large
  for _ in 1 2 3 4; do expect_status 0 rkv put large @large; done
}

begin_replicas --history-mb 1 --history-disk-mb 0 --watches-max 6

step 'mistakes'
for words in '' 'a b' 'a --prefix b' 'a --count 0' 'a --initial --from-revision 1' 'a -t udp'; do
  # shellcheck disable=SC2086 # its words
  expect_status 2 rkv watch $words
  expect_match "the error of 'watch $words'" "$error" '^rkv: '
done
expect_status 2 rkv get --at 999999 a
expect_match 'the error' "$error" 999999
expect_status 3 rkv -s 127.0.0.1:1 watch a

step 'changes come in order, and those of a transaction at one revision'
start_rkv seen watch --prefix a/ --count 5 --prev
eventually sum_is watches 1
first=$(field_of position put a/1 one)
expect_status 0 rkv put other x
expect_status 0 rkv put a/1 $'two\nlines'
expect_status 0 rkv txn - <<<$'put a/3 x\nput a/2 y\nput a/3 z\ndel a/1\ndel a/absent'
expect_end "$pid" 0 seen
expect_equal 'the changes' "$(without_revisions seen)" \
  'put a/1 one,put a/1 two\x0alines 1 one,del a/1  2 two\x0alines,put a/2 y,put a/3 z'
expect_equal 'the revisions' \
  "$(awk '{ print $1 }' seen | uniq -c | awk '{ print $1 }' | xargs)" '1 1 3'
eventually sum_is watches 0

step 'the past'
expect_status 0 rkv watch --prefix a/ --count 5 --prev --from-revision "$first"
expect_equal 'the changes' "$output" "$(<seen)"
expect_status 0 rkv -w json watch a/1 --count 1 --from-revision "$first"
expect_match 'the line' "$output" \
  "^\{\"event\":\"put\",\"revision\":$first,\"key\":\"a/1\",\"value\":\"one\",\"version\":1,"
expect_equal 'the old value' "$(rkv get --at "$first" a/1)" one
expect_equal 'the old range' "$(rkv get --at "$first" --prefix a/)" $'a/1\tone'
expect_status 1 rkv get --at "$first" a/2

step 'a command runs for each change, also after it has failed'
expect_status 7 rkv watch --prefix a/ --initial --count 2 -- \
  sh -c 'echo "$RKV_EVENT $RKV_EVENT_KEY $(cat) $RKV_EVENT_REVISION"; [ $RKV_EVENT_KEY != a/2 ]'
last=$(field_of modified get a/2)
expect_equal 'what it got' "$output" "put a/2 y $last"$'\n'"put a/3 z $last"
expect_match 'the error' "$error" 'ended with 1 for the put of a/2'
expect_status 2 rkv watch a/2 --initial -- no-such-program

step 'a revision that needs several answers'
seq 10000 | sed 's|.*|many/&\tv|' >many.tsv
expect_status 0 rkv load many.tsv
start_rkv seen watch --prefix many/ --count 10000
eventually sum_is watches 1
expect_status 0 rkv del --prefix many/
expect_end "$pid" 0 seen
expect_equal 'the keys' "$(awk '{ print $3 }' seen)" \
  "$(awk '{ print $1 }' many.tsv | LC_ALL=C sort)"

step 'the replica of a watcher is killed, hangs, and stops'
start_rkv seen watch key --count 3
watcher=$pid
id=$(wait_until "$deadline" watched_replica) || fail 'no watch waits'
kill_replicas "$id"
expect_status 0 rkv put key 1
launch "$id"
eventually has_lines seen 1
wait_for_cluster
id=$(wait_until "$deadline" watched_replica) || fail 'no watch waits'
pause_replica "$id"
expect_status 0 rkv put key 2
eventually has_lines seen 2
resume_replica "$id"
eventually sum_is watches 1
id=$(wait_until "$deadline" watched_replica) || fail 'no watch waits'
kill -TERM "${pid_of_replica[id]}"
wait_for_end "${pid_of_replica[id]}"
expect_equal 'the exit status of the replica' "$ended_with" 0
expect_status 0 rkv put key 3
expect_end "$watcher" 0 seen
expect_equal 'the changes' "$(without_revisions seen)" 'put key 1,put key 2,put key 3'
launch "$id"
wait_for_cluster

step 'a watcher that falls behind the history ends, or lists again'
start_rkv plain watch --prefix a/
plain=$pid
start_rkv listed watch --prefix a/ --initial
listed=$pid
eventually sum_is watches 2
kill -STOP "$plain" "$listed"
# This answers the polls that wait. A watcher drops that answer if it was stopped for too long.
expect_status 0 rkv put a/4 first
eventually sum_is watches 0
expect_status 0 rkv txn - <<<$'del a/2\nput a/4 lost\nput a/5 new'
expect_status 0 rkv put a/4 last
flush_history
expect_equal_states
kill -CONT "$plain" "$listed"
expect_end "$plain" 3 plain
expect_match 'the error' "$(<plain.err)" 'history of revision [0-9]+ is gone'
eventually grep -q 'a/5' listed
end_processes "$listed"
expect_match 'the changes' "$(without_revisions listed)" \
  '^put a/2 y,put a/3 z,(put a/4 first,)?del a/2,put a/4 last,put a/5 new$'
eventually sum_is watches 0
expect_status 3 rkv get --at "$first" a/1
(($(counters_named history_bytes | sort -n | tail -n 1) <= 1 << 20)) ||
  fail 'the history is too large'

step 'a watcher of other keys outlives the history'
start_rkv seen watch --prefix quiet/ --count 1
eventually sum_is watches 1
flush_history
expect_status 0 rkv put quiet/1 x
expect_end "$pid" 0 seen

step 'a signal goes to the command, and rkv waits for it'
# shellcheck disable=SC2016 # a variable of the command
start_rkv seen watch quiet/1 --initial -- sh -c 'trap "kill \$!; sleep 0.2; echo done; exit" TERM
  sleep 600 & echo ready; wait'
eventually has_lines seen 1
kill -TERM "$pid"
expect_end "$pid" 143 seen
expect_equal 'what the command says' "$(xargs <seen)" 'ready done'
eventually sum_is watches 0

step 'waiting calls have a limit of their own'
watchers=()
for number in $(seq 10); do
  start_rkv "seen.$number" watch crowded --count 1 \
    --from-revision "$(field_of position put probe x)"
  watchers+=("$pid")
done
eventually sum_is watches 9
expect_status 0 rkv put crowded x
for number in $(seq 10); do expect_end "${watchers[number - 1]}" 0 "seen.$number"; done

for replication in 2pc forward; do
  step "$replication says what is needed"
  end_replicas
  begin_replicas --replication "$replication"
  for words in 'watch a' 'watch a --initial' 'get --at 1 a' 'put --ttl 5 a b' 'put --lease 1 a b' \
    'lease grant 5' 'lease list' 'lease show 1' 'lease renew 1' 'lease revoke 1' 'lock a true'; do
    # shellcheck disable=SC2086 # its words
    expect_status 2 rkv $words
    expect_one_line "the error of '$words'" "$error"
    expect_match "the error of '$words'" "$error" paxos
  done
done
