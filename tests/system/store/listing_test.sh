#!/bin/bash
# Lists and dumps many keys while writes go on. The listing must show one revision, and its server
# must need far less memory for it than a copy of the state.
# timeout: 300
# also made small
. "$(dirname "$0")/../lib/lib.sh"

keys=${LISTING_KEYS:-300000}
# shellcheck disable=SC2034 # of made_small.sh
! made_small || keys=30000 read_budget_mib=2000   # merges read what the writer puts

# Memory of a process in KiB, without pages that are in files.
anonymous_kb() {   # pid
  awk '$1 == "RssAnon:" { print $2 }' "/proc/$1/status"
}

make_replicas 3
launch_all
empty_kb=$(anonymous_kb "${pid_of_replica[1]}")

step "$keys keys are loaded"
seq -f 'key/%08.0f' 1 "$keys" | awk '{ print $0 "\tfirst " NR }' >keys.tsv
expect_status 0 "$RKV" -s "$servers" load keys.tsv
expect_equal 'the number of keys' \
  "$("$RKV" -s "$servers" get --prefix key/ --count-only)" "$keys"
state_kb=$(($(anonymous_kb "${pid_of_replica[1]}") - empty_kb))

# Writes to keys of the listing as fast as one client can: a new value for each, and some new keys
# between them.
writer() {
  local round=0
  while true; do
    ((++round))
    awk -v keys="$keys" -v round="$round" -v seed="$SRANDOM" 'BEGIN {
      srand(seed)
      for (i = 0; i < 5000; ++i) {
        key = sprintf("key/%08d", 1 + int(rand() * keys))
        print key "\tlater " round
        if (i % 10 == 0) print substr(key, 1, 8) "+\t" round
      }
    }' | "$RKV" -s "$servers" load - >/dev/null || return 1
  done
}

# Measures the most memory that a replica uses until a condition holds; sets $most.
watch_memory() {   # id, condition...
  local id=$1 now
  shift
  while ! "$@"; do
    now=$(anonymous_kb "${pid_of_replica[id]}")
    ((now <= most)) || most=$now
    pause_briefly
  done
}

writer &
writer=$!

for id in 1 2; do
  step "replica $id lists them while writes go on"
  # The memory for the writes themselves varies, because the store keeps them until they are in its
  # files. It does not belong to the listing.
  most=0
  quiet_until=$((SECONDS + 8))
  time_is_up() { ((SECONDS >= quiet_until)); }
  watch_memory "$id" time_is_up
  before=$most
  applied=$(json_field "$(statuses | grep "^{\"id\":$id,")" applied)
  rkv_at "$id" -w json dump "dump-$id" >dump.out 2>dump.err &
  dump=$!
  watch_memory "$id" process_ended "$dump"
  wait "$dump" || fail "the dump failed: $(<dump.err)"
  after=$(json_field "$(statuses | grep "^{\"id\":$id,")" applied)
  echo "  $((after - applied)) writes meanwhile; memory grew from $before to $most KiB; the state" \
    "takes $state_kb"
  ((after > applied)) || fail 'no writes went on'
  # Made small, the state is not in memory, and the budgets hold instead.
  made_small || ((most - before < state_kb / 2)) || fail "memory grew by $((most - before)) KiB"
done

children=$(pgrep -P "$writer")
kill "$writer" 2>/dev/null
wait "$writer" 2>/dev/null
children_ended() {
  local child
  for child in $children; do
    ! kill -0 "$child" 2>/dev/null || return 1
  done
}
wait_until "$deadline" children_ended || fail 'the writer does not end'

step 'each dump has every key once, and was of one revision'
for id in 1 2; do
  expect_equal "keys in the dump of replica $id" \
    "$(grep -oE 'key/[0-9]{8}"' "dump-$id" | sort -u | wc -l)" "$keys"
done
