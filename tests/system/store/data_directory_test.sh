#!/bin/bash
# Data directories that rkvd must refuse with a line that names the reason: without a log, or of
# another replication protocol. (failpoints_test has interrupted creations.)
# timeout: 90
# on disk
. "$(dirname "$0")/../lib/lib.sh"

mapfile -t ports < <(free_ports 2)
listen=(--listen "127.0.0.1:${ports[0]}" --peer-listen "127.0.0.1:${ports[1]}")
rkv() { "$RKV" -s "127.0.0.1:${ports[0]}" --timeout 5 "$@"; }
answers() { rkv get absent >/dev/null 2>&1 || (($? == 1)); }

start_rkvd() {   # options...
  start_process rkvd.log "$RKVD" "${listen[@]}" "$@"
  wait_until "$deadline" answers || fail "rkvd $* does not answer: $(<rkvd.log)"
}

kill_rkvd() {
  kill -KILL "$pid"
  wait_for_end "$pid"
}

expect_refusal() {   # pattern of the line, options...
  local pattern=$1
  shift
  expect_status 2 timeout 20 "$RKVD" "${listen[@]}" "$@"
  expect_one_line "stderr of rkvd $*" "$error"
  expect_match "stderr of rkvd $*" "$error" "$pattern"
}

step 'without its log, a replica does not know what it has promised'
start_rkvd --data-dir data
expect_status 0 rkv put key value
kill_rkvd
mv data/log log-kept
gone='data directory data: its log is gone; without it the replica does not know what it has '
gone+='promised the others'
expect_refusal "$gone" --data-dir data
mkdir data/log
# Twice, because the first start must not create files that the second one takes for a log.
for _ in 1 2; do
  expect_refusal "$gone" --data-dir data
done
# A segment of zeros is prepared in advance, and does not count as a log.
truncate -s 16M data/log/0000000000000001.log
for _ in 1 2; do
  expect_refusal "$gone" --data-dir data
done
rm -r data/log
mv log-kept data/log
start_rkvd --data-dir data
expect_status 0 rkv get key
expect_equal 'the value, with the log in its place again' "$output" value
kill_rkvd

step 'without the identity of its replica, but with writes'
mkdir -p halved/store
cp -r data/log halved
expect_status 1 timeout 20 "$RKVD" "${listen[@]}" --data-dir halved
expect_match 'what rkvd says' "$error" \
  'data directory halved is damaged: it has writes, but not the identity of its replica'
rm -r halved/log   # as an interrupted first start of release 59fe9ec left it
start_rkvd --data-dir halved
kill_rkvd

step 'another replication protocol'
start_rkvd --data-dir forwarding --replication forward
kill_rkvd
[[ ! -e forwarding/log ]] || fail 'replication forward has a log'
expect_refusal 'replication paxos' --data-dir data --replication forward
expect_refusal 'replication forward' --data-dir forwarding --replication paxos
expect_refusal 'there is no such protocol; this version has: paxos, 2pc, forward' --data-dir new \
  --replication chain
start_rkvd --data-dir two-phase --replication 2pc
expect_status 0 rkv put key value
kill_rkvd
[[ -e two-phase/log ]] || fail 'replication 2pc has no log'
for other in paxos forward; do
  expect_refusal 'replication 2pc' --data-dir two-phase --replication "$other"
done
expect_refusal 'replication paxos' --data-dir data --replication 2pc
start_rkvd --data-dir two-phase
expect_status 0 rkv get key
expect_equal 'the value under 2pc, after kill -9' "$output" value
kill_rkvd
mv two-phase/log two-phase-log
expect_refusal 'data directory two-phase: its log is gone' --data-dir two-phase
mv two-phase-log two-phase/log
start_rkvd --data-dir forwarding
expect_status 0 rkv put key value
kill_rkvd
