#!/bin/bash
# The first line of `rkv status` rests on the present: if no write shows it, status tries one.
# `rkv health --write` changes no key, and fails whenever a put does.
# needs: root unshare mount
# timeout: 120
# shellcheck disable=SC2154 # variables of lib.sh
[[ -n ${HEALTH_INSIDE:-} ]] || HEALTH_INSIDE=1 exec unshare --mount bash "$0"
. "$(dirname "$0")/../lib/lib.sh"
. "$(dirname "$0")/../lib/chaos/lib.sh"

says() {   # pattern
  line=$("$RKV" -f replicas.conf --timeout 1 status 2>&1 >/dev/null | head -n 1)
  [[ ${line#rkv: status: } =~ $1 ]]
}

expect_line() {   # pattern
  holds_within 8000 says "$1" || fail "the first line is '$line' and not '$1'"
}

takes_write() {   # id
  rkv_at "$1" health --write >/dev/null 2>&1
}

refuses_put() {
  ! rkv_at 1 --timeout 1 put key value >/dev/null 2>&1
}

expect_writes_work() {
  local id
  for id in 1 2; do
    wait_until "$deadline" takes_write "$id" || fail "$(rkv_at "$id" health --write 2>&1)"
  done
  says '^reads and writes work$' || fail "the first line is '$line'"
}

for replication in paxos 2pc forward; do
  make_replicas 2 --replication "$replication"
  for id in 1 2; do
    mkdir -p "replicas/$id/data"
    mount -t tmpfs -o size=200M disk "replicas/$id/data" || fail 'mount'
    launch "$id"
  done

  step "$replication: before any write"
  wait_until "$deadline" answer 1 2 || fail 'the replicas do not answer'
  expect_line '^reads and writes work$'

  step "$replication: health --write changes no key"
  expect_writes_work
  expect_status 0 rkv_at 1 --transport udp health --write
  expect_equal 'the replicas without keys' "$(statuses | grep -c '"keys":0,')" 2

  step "$replication: a fault of the client is no trouble"
  expect_status 0 rkv_at 1 put key text
  expect_status 2 rkv_at 1 incr key
  says '^reads and writes work$' || fail "the first line is '$line'"

  if [[ $replication != paxos ]]; then   # there, reads would end too
    step "$replication: a write that fails is reported"
    pause_replica 2
    ! rkv_at 1 --timeout 4 put key other >/dev/null 2>&1 || fail 'a put works'
    expect_status 3 rkv_at 1 --timeout 1 health --write
    expect_one_line 'stderr' "$error"
    expect_line '^(reads work, writes do not|no replica answers reads now): .*replica 2'
    resume_replica 2
    expect_line '^reads and writes work$'   # sooner than the report of the failure ends by itself
    expect_status 0 rkv_at 1 --transport udp status
    expect_writes_work
  fi

  step "$replication: a disk is nearly full"
  free_mib=$(df --output=avail -m replicas/2/data | tail -n 1)
  fallocate -l "$((free_mib - 50))M" replicas/2/data/.filler || fail 'fallocate'
  refuses_write() { ! takes_write 1; }
  wait_until "$deadline" refuses_write || fail 'health --write says ok'
  expect_line '^reads work, writes do not: replica 2: the disk has less than 64 MiB free'
  expect_status 0 rkv_at 1 health
  expect_status 3 rkv_at 1 health --write
  expect_match 'stderr' "$error" '^rkv: health: reads work, writes do not: .*(disk|room)'
  wait_until "$deadline" refuses_put || fail 'a put works'

  step "$replication: when health --write says ok again, a put works"
  rm replicas/2/data/.filler
  wait_until "$deadline" takes_write 1 || fail 'health --write fails'
  expect_status 0 rkv_at 1 put key again
  expect_writes_work

  kill_replicas 1 2
  umount replicas/1/data replicas/2/data || fail 'umount'
done
