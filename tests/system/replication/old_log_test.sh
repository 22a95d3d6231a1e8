#!/bin/bash
# A replica that has missed more than the others keep in memory catches up from their logs on disk,
# without a state transfer.
# shellcheck disable=SC2154 # variables of lib.sh
. "$(dirname "$0")/../lib/lib.sh"

old_segment_of() {   # id
  echo "replicas/$1/data/log/old/0000000000000001.log"
}

# A hash has the states saved now, and so the logs truncated.
have_old_segments() {
  statuses --state-hash >/dev/null
  [[ -e $(old_segment_of 1) && -e $(old_segment_of 2) ]]
}

serves_again() {
  [[ $(rkv_at 3 get last 2>/dev/null) == written ]]
}

make_replicas 3 --log-keep-mb 1
launch_all

step 'the others move the first segment of their logs to the old ones'
kill_replicas 3
for i in {1..20}; do
  head -c 1000000 /dev/urandom >value
  expect_status 0 "$RKV" -s "$servers" --timeout "$deadline" put "large $i" @value
done
expect_status 0 "$RKV" -s "$servers" --timeout "$deadline" put last written
wait_until "$deadline" have_old_segments || fail "the logs are not truncated: $(statuses)"

step 'they serve it also after a start'
kill_replicas 1 2
start_replicas 1 2
launch 3
wait_until "$deadline" serves_again || fail 'replica 3 does not serve'
expect_equal_hashes
! grep 'sending the state' replicas/*/log || fail 'a whole state was sent'

step 'an operator may remove the folder while the replica is stopped'
kill_replicas 1
rm -r replicas/1/data/log/old
start_replicas 1
expect_equal_hashes
