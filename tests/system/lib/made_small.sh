# shellcheck shell=bash disable=SC2153,SC2154 # what tests/system/lib/lib.sh sets
# A large cluster made small: lib.sh sources this with MADE_SMALL=1. Every rkvd of the test has its
# thresholds of size divided by 64 (src/base/thresholds.h). A new paxos cluster gets more keys than
# its caches hold, and is restarted before the test uses it. Each replica must keep to budgets.

export RKVD=$BUILD/failpoints/rkvd RKVD_THRESHOLD_DIVISOR=64 RKVD_MEMORY_MB=256

ballast_keys=2000
# What one process may read. A test with more data raises it.
read_budget_mib=200

load_ballast() {
  awk -v keys=$ballast_keys 'BEGIN {
    for (i = 0; i < keys; ++i) printf "~ballast/%04d/%0686d\t%0100d\n", i, 0, i }' >.ballast.tsv
  expect_status 0 "$RKV" -s "$servers" --timeout "$deadline" load .ballast.tsv
  rm .ballast.tsv
}

# Does nothing for a cluster that has had it, or that keeps all keys in memory.
make_cluster_large() {
  local mark=$test_directory/replicas/1/data/store/.ballast id
  [[ ! -e $mark && $(statuses) == *'"replication":"paxos"'* ]] || return 0
  touch "$mark"
  load_ballast
  stop_cluster
  for id in $(all_ids); do launch "$id"; done
  wait_for_cluster
  wait_until "$deadline" all_connected || fail 'the replicas do not find one another'
  expect_status 1 rkv_at 1 get '~ballast/none'
  [[ $(statuses --all | head -n 1) =~ \"cache_misses\":[1-9] ]] ||
    fail 'the keys fit into the cache'
}

number_of_process() {   # pid, file in /proc, name
  awk -v name="$3:" '$1 == name { print $2 }' "/proc/$1/$2" 2>/dev/null
}

# For a replica that runs: its peak of memory, the bytes that it has read, and its files.
expect_budgets_of() {   # id, pid, data directory
  local id=$1 process=$2 peak_kib read_bytes files kib
  peak_kib=$(number_of_process "$process" status VmHWM)
  sanitized || ((peak_kib <= RKVD_MEMORY_MB << 10)) || fail "replica $id has taken $peak_kib KiB"
  read_bytes=$(number_of_process "$process" io rchar)
  ((read_bytes >> 20 <= read_budget_mib)) || fail "replica $id has read $((read_bytes >> 20)) MiB"
  read -r files kib < <(find "$3/store" -maxdepth 1 -printf '%k\n' 2>/dev/null |
    awk '{ sum += $1 } END { print NR, sum + 0 }')
  ((files <= 200 + kib / 32)) || fail "replica $id has $kib KiB in $files files"
  echo "  replica $id: peak $((peak_kib >> 10)) MiB, read $((read_bytes >> 20)) MiB, $files files"
}

expect_budgets() {   # id...
  local id
  for id; do
    ! process_ended "${pid_of_replica[id]}" || continue
    expect_budgets_of "$id" "${pid_of_replica[id]}" "$test_directory/replicas/$id/data"
  done
}

# The same for the replicas that kv_r.sh has started. They must also have come to rest.
expect_budgets_of_kv_r() {
  local id process state
  while read -r id process _ state; do
    [[ $state == running* ]] || continue
    wait_until "$deadline" is_resting "$process" || fail "replica $id goes on reading"
    expect_budgets_of "$id" "$process" "$test_directory/cluster/$id/data"
  done < <(kv_r status)
}

# Whether a process reads next to nothing for half a second.
is_resting() {   # pid
  local before
  before=$(number_of_process "$1" io rchar)
  ! holds_within 500 has_read_beyond "$1" $((before + 200000))
}

has_read_beyond() {   # pid, bytes
  (($(number_of_process "$1" io rchar) + 0 > $2))
}

# At the end of a test, when all callers have left.
expect_rest() {
  local id
  for id in "${!pid_of_replica[@]}"; do
    ! process_ended "${pid_of_replica[id]}" || continue
    wait_until "$deadline" is_resting "${pid_of_replica[id]}" || fail "replica $id goes on reading"
  done
  expect_budgets "${!pid_of_replica[@]}"
}
