#!/bin/bash
# The files of backups: two dumps to one name, modes and owners, a damaged header, input over the
# limits, a reader that stalls, and --restore that stays in the options.
# needs: root gzip iconv setpriv
# shellcheck disable=SC2154 # variables of lib.sh
. "$(dirname "${BASH_SOURCE[0]}")/../lib/lib.sh"

umask 022
address=127.0.0.1:$(free_ports 1)
export RKV_SERVERS=$address

await_replica() {
  wait_until "$deadline" "$RKV" --timeout 2 health >health.out 2>&1 ||
    fail "it does not serve: $(<replica.log)"
}

start_replica() {   # data directory, options...
  : >replica.log
  start_process replica.log "$RKVD" --listen "$address" --data-dir "$@"
  replica=$pid
  await_replica
}

stop_replica() {
  kill "$replica"
  wait_for_end "$replica"
}

expect_refused_restore() {   # file, extended regular expression
  expect_status 2 timeout "$deadline" "$RKVD" --data-dir refused --listen 127.0.0.1:"$other_port" \
    --restore "$1"
  expect_match "the refusal of $1" "$(tail -n 1 <<<"$error")" "$2"
}

start_replica data --log-level debug
other_port=$(free_ports 1)
expect_equal 'the mode of a new data directory' "$(stat -c %a data)" 700
expect_status 0 "$RKV" put user/1 a
expect_status 0 "$RKV" put order/1 b

step 'a new dump is for its owner, and one that is replaced keeps its rights'
expect_status 0 "$RKV" dump all.dump
expect_equal 'the mode of a new dump' "$(stat -c %a all.dump)" 600
for rights in '600 0 0' '640 0 12' '444 11 12'; do
  read -r mode owner group <<<"$rights"
  chown "$owner:$group" all.dump && chmod "$mode" all.dump
  expect_status 0 "$RKV" dump all.dump
  expect_equal 'the rights' "$(stat -c '%a %u %g' all.dump)" "$rights"
done
mkdir -m 1777 public
install -m 666 -o 11 /dev/null public/a.dump
expect_status 0 "$RKV" dump public/a.dump
expect_equal "the rights of a stranger's file" "$(stat -c '%a %u' public/a.dump)" '600 0'
install -m 640 -o 11 -g 12 /dev/null public/b.dump
cp "$RKV" public/rkv
expect_status 0 env -C public setpriv --reuid 11 --regid 13 --clear-groups ./rkv dump b.dump
expect_equal 'the rights without the group' "$(stat -c '%a %g' public/b.dump)" '600 13'

step 'a dump does not touch the files of one that runs'
cp all.dump good.dump
echo begun >all.dump.part
for option in --timeout=10 --resume; do
  echo place >all.dump.part.place
  expect_status 3 flock all.dump.part "$RKV" dump "$option" all.dump
  expect_match 'stderr' "$error" 'another dump is writing all.dump.part'
  expect_equal 'its files' "$(cat all.dump.part all.dump.part.place)" $'begun\nplace'
done
cmp all.dump good.dump || fail 'the backup has changed'
ln all.dump.part linked
expect_status 0 "$RKV" dump all.dump
expect_equal 'another name of the old part' "$(<linked)" begun
expect_equal 'the files' "$(echo all.dump*)" all.dump

step 'a damaged header removes nothing'
expect_status 0 "$RKV" dump --prefix user/ user.dump
sed -E '$s/,"header_xxh3_128":"[0-9a-f]+"//' user.dump >unhashed.dump
for edit in 's/"prefix"/"prefiy"/' 's|"user/"|""|'; do
  sed "1$edit" user.dump >damaged.dump
  expect_status 2 "$RKV" load --replace damaged.dump
  expect_match 'stderr' "$error" 'the hash of the header differs.* in place of --replace'
done
expect_status 0 "$RKV" load --ignore-hash damaged.dump
for edit in 's/"prefix"/"prefiy"/' 's|"user/"|7|' 's/"prefix"/"prefix_base64"/'; do
  sed "1$edit" unhashed.dump >damaged.dump
  expect_status 2 "$RKV" load --replace damaged.dump
  expect_match 'stderr' "$error" 'header.* damaged'
  expect_status 0 "$RKV" load damaged.dump
done
expect_status 0 "$RKV" put user/2 c
expect_status 0 "$RKV" load --replace unhashed.dump
expect_equal 'the keys' "$("$RKV" ls)" $'order/1\nuser/1'

if needs_release 'dumps go both ways between this rkv and the released one'; then
  old_rkv=$released_build/rkv
  expect_status 0 "$old_rkv" load user.dump
  expect_status 0 "$old_rkv" dump --from $'\x01' --to z old.dump
  expect_status 0 "$RKV" load --replace old.dump
fi

step 'what is over a limit is refused'
{ head -n 1 all.dump; printf '{"x":'; head -c 200000 /dev/zero | tr '\0' '['; } >deep.dump
{ head -c 200000 /dev/zero | tr '\0' ']'; echo ',"key":"a","value":""}'; } >>deep.dump
{ head -n 1 all.dump; printf '{'; seq -s , -f '"%.0f":0' 400000 | sed 's/$/}/'; } >wide.dump
for file in deep.dump wide.dump; do
  expect_status 6 timeout "$deadline" "$RKV" load "$file"
  expect_match 'stderr' "$error" 'line 2: the JSON has more than [0-9]+ (levels|fields)'
  expect_status 6 timeout "$deadline" "$RKV" load --replace "$file"
  expect_refused_restore "$file" 'line 2: the JSON has more than'
done
sed '2s/{/{"x":1e999,/' all.dump >number.dump
expect_status 2 "$RKV" load number.dump
expect_refused_restore number.dump 'line 2: '
expect_refused_restore /dev/zero 'this is no dump'
expect_refused_restore - 'line 2: it has more than' < <(head -n 1 all.dump; cat /dev/zero)

step 'a refused restore gives advice that works'
head -n -1 all.dump >cut.dump
expect_refused_restore cut.dump "no end.*'rkv load --ignore-hash'"
expect_refused_restore /dev/null 'it is empty'
expect_refused_restore public 'Is a directory'
base64 <all.dump >packed
expect_refused_restore packed 'unpack it first'

step 'a dump keeps its revision while its reader stalls'
value=$(head -c 600000 /dev/zero | tr '\0' v)
printf "big/%s\t$value\n" 1 2 3 | "$RKV" load - >/dev/null || fail 'load'
expect_status 0 "$RKV" dump --prefix big/ big.dump
has_asked_for_pages() {   # number, after the lines that the log had
  (($(tail -n +"$((lines + 1))" replica.log | grep -ci 'range.* us, from') >= $1))
}
lines=$(wc -l <replica.log)
mkfifo stalled
"$RKV" dump --prefix big/ >stalled &
dump=$!
exec 7<stalled
wait_until "$deadline" has_asked_for_pages 2 || fail "no page is asked for: $(tail replica.log)"
expect_status 0 "$RKV" del --prefix big/
cmp - big.dump <&7 || fail 'the dump differs'
wait "$dump" || fail 'the dump has failed'
exec 7<&-

step '--restore may stay in the options'
expect_status 0 "$RKV" dump later.dump
stop_replica
{ printf '\xef\xbb\xbf'; sed 's/$/\r/' all.dump; } >saved.dump
start_replica restored --restore saved.dump
expect_status 0 "$RKV" put user/1 newer
for change in : 'cp later.dump saved.dump' 'rm saved.dump'; do
  stop_replica
  $change
  start_replica restored --restore "$PWD/saved.dump"
  expect_equal "the value after '$change'" "$("$RKV" get user/1)" newer
  said='was done at an earlier start'
  [[ $change != cp* ]] || said='is another file than the one that made the replica'
  expect_match 'the log' "$(<replica.log)" "$said"
done
stop_replica
expect_status 2 "$RKVD" --data-dir restored --listen "$address" --restore later.dump
expect_match 'stderr' "$error" 'has data that was restored from /.*/saved.dump, and --restore is'
expect_status 2 "$RKVD" --data-dir data --listen "$address" --restore all.dump
expect_match 'stderr' "$error" 'has data, and --restore is only for a new replica'

step 'a restore from standard input, in UTF-16 and packed'
iconv -t UTF-16 all.dump | gzip |
  "$RKVD" --data-dir piped --listen "$address" --restore - 2>replica.log &
replica=$!
await_replica
stop_replica
start_replica piped --restore -
expect_equal 'the keys' "$("$RKV" ls)" $'order/1\nuser/1'

step 'done'
