#!/bin/bash
# Files in the forms in which people, Windows and other programs save them, as input for load, txn
# and the shell.
# shellcheck disable=SC2154 # variables of lib.sh
. "$(dirname "${BASH_SOURCE[0]}")/../lib/lib.sh"

start_cluster 1
export RKV_SERVERS=${address_of_replica[1]}

# Compares the value byte for byte.
expect_value() {   # key, value
  printf %s "$2" | cmp - <("$RKV" get "$1") || fail "$1 is '$("$RKV" get "$1" | od -An -c)'"
}

expect_loaded() {   # the beginning of stdout, stderr, arguments...
  local out=$1 err=$2
  shift 2
  expect_status 0 "$RKV" load "$@"
  expect_match 'stdout' "$output" "^loaded $out in "
  expect_equal 'stderr' "$error" "$err"
}

expect_refused() {   # stderr, arguments...
  local err=$1
  shift
  expect_status 2 "$RKV" load "$@"
  expect_equal 'stderr' "$error" "rkv: load: invalid: $err; nothing happened"
}

keys() {
  "$RKV" get --prefix '' --count-only
}

step 'a packed dump'
"$RKV" del connected >/dev/null
seq 3000 | sed 's/.*/user\/&\tname &/' >users
expect_loaded '3000 keys, 0 errors, [0-9]+ bytes' '' users
"$RKV" dump --prefix user/ | gzip >users.dump.gz
"$RKV" del --prefix user/ >/dev/null
expect_loaded '3000 keys, 0 errors, [0-9]+ bytes' '' users.dump.gz
expect_loaded '3000 keys, 0 errors, [0-9]+ bytes' '' - <users.dump.gz
expect_equal 'the number of keys' "$(keys)" 3000
head -c 9000 users.dump.gz >cut.gz
expect_refused 'cut.gz: the compressed data is cut off' cut.gz

step 'binary files'
printf '\177ELF\2\1\1\n' >program
binary='has no tab, and bytes that are not text: this is a binary file,'
binary+=' or UTF-16 without a byte order mark'
expect_refused "program: line 1 $binary" program
xz_like=$(printf '\\xfd7zXZ\\0\\0\\4\\346\\n')
# shellcheck disable=SC2059 # the escapes are meant
printf "a\t1\n$xz_like" >packed.xz
expect_refused "packed.xz: line 2 $binary" packed.xz
expect_status 2 "$RKV" load - <packed.xz
expect_match 'stdout' "$output" '^loaded 0 keys, 1 error, 0 bytes'
expect_equal 'the number of keys' "$(keys)" 3000

step "a line with the magic of etcd's snapshot at its place"
printf 'sixteen/bytes/a\t\355\332\014\355\n' >magic.tsv
expect_status 0 "$RKV" load magic.tsv
expect_value sixteen/bytes/a $'\355\332\014\355'
expect_status 0 "$RKV" del sixteen/bytes/a

step 'lines as Windows and spreadsheets save them'
printf '\357\273\277floor\t3\r\nname\tK\303\274che\r\n\r\n\t\t\r\n' >crlf.tsv
expect_loaded '2 keys, 0 errors, 7 bytes' '' crlf.tsv
expect_status 0 "$RKV" incr floor
expect_equal 'the number' "$output" 4
printf '\377\376f\0l\0o\0o\0r\0\t\0005\0\r\0\n\0' >utf16.tsv
expect_loaded '1 key, 0 errors, 1 byte' '' utf16.tsv
expect_value floor 5
printf 'a\t1\r\nb\t2\nc\t3\n' >mixed.tsv
why='line 2 ends with LF, and those before it with CRLF: make them all the same'
expect_refused "mixed.tsv: $why" mixed.tsv
printf 'a\t1\nb\t2\na\t3\nb\t4\na\t5\n' >repeated.tsv
expect_loaded '5 keys, 0 errors, 5 bytes' \
  'rkv: load: 2 keys came more than once, and the last value was stored' repeated.tsv
expect_value a 5

step 'comments'
printf '# floors\n\nattic\t\t4\t# low\n#cellar\t0\nhall  0 \nnext door\t1\n' >hand-written
expect_status 2 "$RKV" load hand-written
expect_loaded '3 keys, 0 errors, 9 bytes' '' --comments hand-written
expect_value attic $'4\t# low'
expect_value hall 0
expect_value 'next door' 1

step 'dumps as they come back'
"$RKV" put color blue >/dev/null
"$RKV" put note $'two\r\nlines' >/dev/null
"$RKV" dump --from color --to notes all.dump >/dev/null || fail 'dump'
sed 's/$/\r/; 1s/^/\xef\xbb\xbf/' all.dump >windows.dump
printf '\r\n\n' >>windows.dump
"$RKV" del --from color --to notes >/dev/null
expect_status 0 "$RKV" load windows.dump
expect_value note $'two\r\nlines'
sed 's/blue/green/' all.dump >edited.dump
expect_status 2 "$RKV" load edited.dump
expect_match 'stderr' "$error" 'the hash differs: .*; --ignore-hash loads a dump that was edited'
expect_status 0 "$RKV" load --ignore-hash edited.dump
expect_value color green
expect_status 0 "$RKV" load --ignore-hash - < <(grep color edited.dump)

step 'exports of consul and etcd'
cat >consul.json <<'END'
[
	{
		"key": "app/",
		"flags": 0,
		"value": ""
	},
	{
		"key": "app/motd",
		"flags": 42,
		"value": "aGVsbG8Kd29ybGQK"
	}
]
END
expect_loaded '2 keys, 0 errors, 12 bytes' \
  'rkv: load: 1 key with flags of Consul, which rkv does not keep' consul.json
expect_value app/motd $'hello\nworld\n'
printf '{"header":{"cluster_id":14841639068965178418,"revision":4},"kvs":[%s],"count":1}\n' \
  '{"key":"L3JlZ2lzdHJ5L2E=","create_revision":2,"mod_revision":4,"version":3,"value":"AAH/"}' |
  "$RKV" load - >/dev/null || fail 'etcd'
expect_equal 'the value' "$("$RKV" get /registry/a | od -An -tx1)" ' 00 01 ff'
printf '[{"key": "a", "val' >torn.json
expect_refused 'torn.json: line 1: this is not JSON in UTF-8; is the file cut off here?' torn.json

step 'a quoted word of several lines'
expect_status 0 "$RKV" shell < <(printf 'put motd "hello\ndel color\nbye"\nget color\n')
expect_equal 'stdout' "$output" $'ok version 1\ngreen'
expect_value motd $'hello\ndel color\nbye'
expect_status 2 "$RKV" shell < <(printf 'get color\nput motd "hello\ndel color\nbye\n')
expect_equal 'stdout' "$output" green
expect_equal 'stderr' "$error" \
  "rkv: line 2: a quote is not closed: \"; lines 2 to 4 are not run; see 'help'"
expect_value color green
printf "put motd 'one\ndel color\ntwo'\nput color red\n" >steps
expect_status 0 "$RKV" txn steps
expect_value motd $'one\ndel color\ntwo'
printf "put color blue\nput motd 'one\ndel color\n" >open-steps
expect_status 2 "$RKV" txn open-steps
expect_equal 'stderr' "$error" \
  "rkv: txn: invalid: open-steps:2: a quote is not closed: '; nothing happened"
expect_value color red

step 'scripts and transactions of Windows'
printf '\357\273\277put color blue\r\nget color\r\nput lines "a\r\nb"\r\n\r\n' >script
expect_status 0 "$RKV" shell <script
expect_equal 'stdout' "$output" $'ok version 5\nblue\nok version 1'
expect_value lines $'a\nb'
printf '\357\273\277if exists color\r\nthen\r\n  put color gray\r\nend\r\n\r\n' >steps
expect_status 0 "$RKV" txn steps
expect_value color gray

step 'values stay byte for byte'
printf '\357\273\277x\r\n' >value
"$RKV" put v @value >/dev/null
"$RKV" put w - <value >/dev/null
for key in v w; do
  expect_value "$key" $'\357\273\277x\r\n'
done
echo 5 | "$RKV" put n - >/dev/null
expect_status 2 "$RKV" incr n
expect_match 'stderr' "$error" 'the value of n is "5\\x0a", which is no decimal number of 64 bits'
expect_status 2 "$RKV" put a @
expect_match 'stderr' "$error" 'a file name is missing after @; a text that begins with @ is given'
expect_status 7 "$RKV" put owner @alice
expect_match 'stderr' "$error" '^rkv: put: error: alice: No .*; a text that begins with @ is'

step 'one key many times in a row'
for key in {1..500}; do printf "k$key\t%s\n" {1..6}; done >near
expect_status 0 "$RKV" load near
expect_value k500 6

step 'done'
