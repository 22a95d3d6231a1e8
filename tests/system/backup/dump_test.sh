#!/bin/bash
# dump and load of many keys. A dump is consistent while writes go on, and has an equal hash after a
# round trip. Both commands continue after they were killed; a dump continues with its first
# revision.
# needs: strace
# timeout: 300
# shellcheck disable=SC2154 # variables of lib.sh
. "$(dirname "${BASH_SOURCE[0]}")/../lib/lib.sh"

keys=200000

# Runs rkv, and kills it just before it saves its second checkpoint.
kill_after_checkpoint() {   # file, arguments...
  local file=$1
  shift
  expect_status 137 strace -e trace=/^rename -e inject=/^rename:signal=KILL:when=2 "$RKV" "$@"
  [[ -e $file ]] || fail "rkv $* makes no $file: $error"
}

without_header() {   # dump
  sed -e 1d -e '$s/,"header_xxh3_128":"[^"]*"//' "$1"
}

without_versions() {   # dump
  without_header "$1" | sed -E 's/,"version(s_xxh3_128)?":[^,}]*//'
}

start_cluster 3
export RKV_SERVERS=${address_of_replica[1]}

step 'a load that is killed goes on'
seq "$keys" | sed 's/.*/many\/&\tvalue &/' >lines
kill_after_checkpoint lines.loaded load --resume lines
# Not into another cluster, which has none of the keys.
other=127.0.0.1:$(free_ports 1)
start_process other.log "$RKVD" --data-dir other --listen "$other"
wait_until "$deadline" "$RKV" -s "$other" --timeout 2 status >other.status 2>&1 ||
  fail "rkvd does not answer: $(<other.log)"
expect_status 2 "$RKV" -s "$other" load --resume lines
expect_match 'stderr' "$error" '^rkv: load: invalid: lines.loaded is about a load into cluster '\
'[0-9a-f]{32}, not into this one, [0-9a-f]{32}: remove it to start again; nothing happened$'
expect_status 0 "$RKV" load --resume lines
expect_match 'stderr' "$error" '^rkv: load: continues after the first [0-9]+0000 keys$'
[[ ! -e lines.loaded ]] || fail 'lines.loaded is left behind'
expect_equal 'the number of keys' "$("$RKV" get --prefix many/ --count-only)" "$keys"

step 'a load of a file that is replaced meanwhile does not go on'
place_changes() {
  [[ $(stat -c %i lines.loaded) != "$place" ]]
}
cp lines replaced
start_process replaced.log "$RKV" load --resume lines
wait_until "$deadline" test -e lines.loaded || fail "no lines.loaded: $(<replaced.log)"
kill -STOP "$pid"
place=$(stat -c %i lines.loaded)
sed 's/\tvalue/\tplace/' lines >fresh
mv fresh lines
kill -CONT "$pid"
wait_until "$deadline" place_changes || fail "no other place is noted: $(<replaced.log)"
kill -KILL "$pid"
wait_for_end "$pid"
expect_equal 'the status of the load' "$ended_with" 137
expect_status 2 "$RKV" load --resume lines
expect_equal 'stderr' "$error" "rkv: load: invalid: lines.loaded is not about this file as it is \
now: remove it to start again; nothing happened"
# The other file again, under its old name, but as a copy.
mv replaced lines
expect_status 2 "$RKV" load --resume lines
rm lines.loaded

step 'a dump while all keys are written anew'
expect_status 0 "$RKV" dump --prefix many/ first.dump
sed 's/\tvalue/\tother/' lines >rewritten
start_process writes.log "$RKV" load rewritten
writes=$pid
expect_status 0 "$RKV" dump --prefix many/ during.dump
wait "$writes" || fail "the load: $(<writes.log)"
expect_match 'the load' "$(<writes.log)" "^loaded $keys keys, 0 errors"
expect_equal 'the keys of the dump' "$(tail -n 1 during.dump | grep -o '"keys":[0-9]*')" \
  "\"keys\":$keys"

step 'a round trip'
expect_status 0 "$RKV" load first.dump
expect_status 0 "$RKV" dump --prefix many/ again.dump
cmp <(without_versions first.dump) <(without_versions again.dump) ||
  fail 'the dumps differ'

step 'a dump that is killed goes on with its revision'
kill_after_checkpoint killed.dump.part.place dump --prefix many/ killed.dump
[[ ! -e killed.dump ]] || fail 'killed.dump has its name before it is whole'
"$RKV" put many/1 changed >/dev/null || fail 'put'
expect_status 0 "$RKV" dump --prefix many/ --resume killed.dump
expect_match 'stderr' "$error" '^rkv: dump: continues after [0-9]+ keys$'
cmp <(without_header again.dump) <(without_header killed.dump) || fail 'the dumps differ'
expect_match 'the end of the dump' "$(tail -n 1 killed.dump)" header_xxh3_128
expect_equal 'the files' "$(echo killed.dump*)" killed.dump

step 'a dump of a revision that is gone'
kill_after_checkpoint gone.dump.part.place dump --prefix many/ gone.dump
kill_replicas 1
start_replicas 1
wait_until "$deadline" all_connected || fail 'the replicas do not find one another'
expect_status 3 "$RKV" dump --prefix many/ --resume gone.dump
expect_match 'stderr' "$(tail -n 1 <<<"$error")" \
  '^rkv: dump: revision gone: revision [0-9]+ is not kept any more .*without --resume$'
expect_status 0 "$RKV" dump --prefix many/ gone.dump

step 'done'
