#!/bin/bash
# A backup shows one state although everything is overwritten meanwhile, and a new cluster begins
# with it. load --replace makes a cluster equal to a dump.
# timeout: 480
# shellcheck disable=SC2154 # variables of lib.sh
. "$(dirname "${BASH_SOURCE[0]}")/../lib/lib.sh"

keys=30000   # of 1,000 bytes: more than the memory for old versions takes

make_lines() {   # character, range of numbers...
  seq "${@:2}" | awk -v c="$1" 'BEGIN { v = sprintf("%1000s", ""); gsub(/ /, c, v) }
    { printf "key/%06d\t%s%d\n", $1, v, $1 }'
}

end_of() {   # dump; the number of its keys, and their hash
  tail -n 1 "$1" | cut -d , -f 1,2
}

start_cluster 3
export RKV_SERVERS=${address_of_replica[1]}

step 'a dump while everything is overwritten, twice'
make_lines a "$keys" >first
make_lines b "$keys" >second
make_lines c 10 3 $((keys + 1000)) >third
expect_status 0 "$RKV" load first
expect_status 0 "$RKV" backup quiet.dump
# The dump waits for its reader, which takes the rest only after the writes.
"$RKV" dump | {
  head -c 100000
  "$RKV" load second >second.out && "$RKV" load third >third.out
  cat
} >busy.dump || fail 'the dump, or a load, failed'
expect_match 'the second load' "$(<second.out)" "^loaded $keys keys, 0 errors"
expect_equal 'the end of the dump' "$(end_of busy.dump)" "$(end_of quiet.dump)"
cmp <(sed '1d;$d' busy.dump) <(sed '1d;$d' quiet.dump) || fail 'the dumps differ'

step 'load --replace puts, removes and leaves'
expect_status 0 "$RKV" put other/key value
expect_status 0 "$RKV" dump --prefix key/00000 part.dump
expect_status 0 "$RKV" put key/000001 changed
expect_status 0 "$RKV" put key/000002x new
expect_status 0 "$RKV" del key/000003
expect_status 0 "$RKV" load --replace part.dump
expect_match 'stdout' "$output" '^put 2 keys, removed 1, left 7 as they were, in '
expect_status 0 "$RKV" dump --prefix key/00000 again.dump
expect_equal 'the end of the dump' "$(end_of again.dump)" "$(end_of part.dump)"
expect_status 0 "$RKV" get other/key
expect_status 0 "$RKV" -w json load --replace quiet.dump
expect_match 'stdout' "$output" '"put": [0-9]+,.*"removed": [0-9]{3,},'
expect_status 0 "$RKV" dump again.dump
expect_equal 'the end of the dump' "$(end_of again.dump)" "$(end_of quiet.dump)"
expect_status 0 "$RKV" load --replace quiet.dump
expect_match 'stdout' "$output" "^put 0 keys, removed 0, left $((keys + 1)) as they were"

step 'load --replace changes nothing if the dump is damaged'
head -n -1 quiet.dump >cut.dump
expect_status 2 "$RKV" load --replace cut.dump
expect_match 'stderr' "$error" 'cut.dump: the dump has no end.*nothing happened$'
expect_status 2 "$RKV" load --replace first
expect_match 'stderr' "$error" 'first: line 1: .*nothing happened$'

step 'a new cluster begins with the backup'
start_cluster 3 --restore "$PWD/quiet.dump"
rkvd_options=()   # --restore is for the creation alone
export RKV_SERVERS=${address_of_replica[2]}
expect_equal_hashes
expect_status 0 "$RKV" dump --prefix key/ again.dump
expect_status 0 "$RKV" get --prefix key/ --count-only
expect_equal 'the number of keys' "$output" "$keys"
cmp <(grep '^{"key":"key/' quiet.dump) <(sed -e 1d -e '$d' again.dump) || fail 'the values differ'

step 'it goes on after restarts'
for id in 1 2 3; do
  kill_replicas "$id"
  start_replicas "$id"
done
expect_status 0 "$RKV" put after restart
expect_equal_hashes

step 'a replica without the backup, or with another one, stays out'
stop_cluster
rm -r replicas
make_replicas 3 --restore quiet.dump
launch 1
launch 2
rkvd_options=()
launch 3
are_refused() {
  "$RKV" -s "${address_of_replica[1]}" --timeout 1 get key/000001 >mixed.out 2>&1
  grep -q 'cluster' mixed.out
}
wait_until "$deadline" are_refused || fail "there is no refusal: $(<mixed.out)"
stop_cluster

step 'a single replica; a restore that is killed begins anew'
alone=127.0.0.1:$(free_ports 1)
mkfifo slow.dump
exec 7<>slow.dump   # so the file does not end
head -n 30 quiet.dump >&7
start_process killed.log "$RKVD" --data-dir alone --listen "$alone" --restore slow.dump
has_begun() {
  [[ -e alone/store/CURRENT ]] && grep -q 'restoring' killed.log
}
wait_until "$deadline" has_begun || fail "the restore does not begin: $(<killed.log)"
kill -KILL "$pid"
wait_for_end "$pid"
exec 7<&-
start_process alone.log "$RKVD" --data-dir alone --listen "$alone" --restore quiet.dump
alone_pid=$pid
wait_until "$deadline" "$RKV" -s "$alone" --timeout 2 health >health.out 2>&1 ||
  fail "it does not serve: $(<alone.log)"
expect_status 0 "$RKV" -s "$alone" dump again.dump
expect_equal 'the end of the dump' "$(end_of again.dump)" "$(end_of quiet.dump)"
kill "$alone_pid"
wait_for_end "$alone_pid"

step 'a directory with data, and a damaged dump, are refused'
expect_status 2 "$RKVD" --data-dir alone --listen "$alone" --restore again.dump
expect_match 'stderr' "$error" 'has data .*, and --restore is only for a new replica'
expect_status 2 "$RKVD" --data-dir cut --listen "$alone" --restore cut.dump
expect_match 'stderr' "$error" '--restore /.*/cut.dump: the dump has no end'
expect_status 2 "$RKVD" --data-dir cut --listen "$alone" --restore missing.dump
expect_match 'stderr' "$error" '--restore /.*/missing.dump: No such file'

step 'done'
