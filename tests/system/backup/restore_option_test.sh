#!/bin/bash
# rkvd --restore takes packed files and pipes. It never replaces data, and warns in its log and in
# status if the user may think that it has.
# needs: gzip etcd etcdctl
# timeout: 270
# shellcheck disable=SC2154 # variables of the libraries
. "$(dirname "$0")/../lib/lib.sh"
. "$(dirname "$0")/../lib/coordination.sh"
. "$(dirname "$0")/../etcd/etcd_lib.sh"

address=127.0.0.1:$(free_ports 1)
export RKV_SERVERS=$address
replica=''

# Starts a replica in place of the last one. It gets the standard input of this function.
serve() {   # data directory, options...
  [[ -z $replica ]] || end_processes "$replica"
  "$RKVD" --listen "$address" --data-dir "$@" <&0 >replica.log 2>&1 &
  replica=$!
  wait_until "$deadline" rkv --timeout 1 health --write >/dev/null 2>&1 ||
    fail "it does not serve: $(<replica.log)"
}

expect_first_data() {
  expect_equal 'the value' "$(rkv get color)" first
}

expect_warning() {   # extended regular expression
  expect_first_data
  expect_match 'the log' "$(grep ' warning ' replica.log)" "$1"
  expect_match 'the status' "$(rkv status 2>&1)" "$1"
}

expect_no_warning() {
  expect_first_data
  ! { cat replica.log; rkv status 2>&1; } | grep -E 'nothing was restored|--restore-revision' ||
    fail 'there is a warning'
}

# A program restores first.ENDING. Later starts find a copy of it, and then second.ENDING.
expect_that_it_knows_its_file() {   # program, ending, options...
  local options=("$(mktemp -d data.XXXXXX)" --restore backup "${@:3}")
  cp "first.$2" backup
  RKVD=$1 serve "${options[@]}"
  cp "first.$2" backup
  serve "${options[@]}"
  expect_no_warning
  cp "second.$2" backup
  for _ in 1 2; do
    serve "${options[@]}"
    expect_warning "another file.*nothing was restored.*'rkv restore FILE'"
  done
}

serve source --replication 2pc
for value in first second; do
  expect_status 0 rkv put color "$value"
  expect_status 0 rkv backup --consistency eventual "$value.dump"
  start_etcd
  gateway=$etcd expect_ctl OK put color "$value"
  gateway=$etcd expect_status 0 ctl snapshot save "$value.snapshot"
  kill -TERM "$pid"
  wait_for_end "$pid"
  cp etcd/member/snap/db "$value.db"
done

step 'packed files and pipes'
for file in first.dump first.snapshot; do
  gzip -k "$file"
  cp "$file" "$file.plain.gz"
  for name in "$file.gz" "$file.plain.gz"; do
    serve "$name.data" --restore "$name"
    expect_no_warning
  done
  serve "$file.piped" --restore - < <(cat "$file")
  expect_no_warning
done
expect_status 0 rkv backup first.zst
serve zstd --restore - < <(cat first.zst)
expect_no_warning

step 'a later start does not read the pipe'
serve zstd --restore - < <(cat second.dump)
expect_warning 'the pipe is not read, and nothing was restored'

step "another file at the same path: a member's db, and a dump with the same header"
expect_that_it_knows_its_file "$RKVD" db
expect_equal 'the header' "$(head -n 1 second.dump)" "$(head -n 1 first.dump)"
expect_that_it_knows_its_file "$RKVD" dump --replication 2pc
if needs_release 'the same for directories that 0.5.0 has restored'; then
  for ending in db snapshot dump; do
    expect_that_it_knows_its_file "$released_build/rkvd" "$ending"
  done
fi

step "a --restore-revision that was the clock's a day ago"
now=$(((EPOCHSECONDS - $(date -u -d 2020-01-01 +%s)) << 20))
serve yesterday --restore first.dump --restore-revision $((now - (86400 << 20)))
expect_warning "--restore-revision [0-9]+ is the clock's revision of .* ago"
for revision in "$now" 5000000; do
  serve "at-$revision" --restore first.dump --restore-revision "$revision"
  expect_no_warning
done

step 'a plain start after a failed restore is refused'
end_processes "$replica"
head -n -1 first.dump >cut.dump
{ cat first.snapshot; echo 'Snapshot saved'; } >talkative.snapshot
for failure in 'cut.dump: .*no end' 'missing: No such file' 'talkative.snapshot: .*text behind'; do
  rm -rf failed
  start=(timeout "$deadline" "$RKVD" --listen "$address" --data-dir failed)
  expect_status 2 "${start[@]}" --restore "${failure%%:*}"
  expect_match 'stderr' "$error" "$failure"
  expect_status 2 "${start[@]}"
  expect_match 'stderr' "$error" 'holds a restore that has failed: repeat it with --restore'
done
serve failed --restore first.dump
serve failed
expect_no_warning
