#!/bin/bash
# The formats and options of load, as a user meets them. LoadFormatsTest has their syntax.
# shellcheck disable=SC2154 # variables of lib.sh
. "$(dirname "${BASH_SOURCE[0]}")/../lib/lib.sh"

start_cluster 1
export RKV_SERVERS=${address_of_replica[1]}

# The load must succeed without a warning, and leave exactly these lines of `get`.
expect_keys() {   # lines, arguments...
  "$RKV" del --all >/dev/null
  expect_status 0 "$RKV" load "${@:2}"
  expect_equal 'stderr' "$error" ''
  expect_equal 'the keys' "$("$RKV" get --prefix '' | tr '\t\n' '=;')" "$1"
}

expect_message() {   # exit status, pattern, arguments...
  expect_status "$1" "$RKV" load "${@:3}"
  expect_match 'stderr' "$error" "$2"
}

step 'the name or --format tells the format'
printf '# settings\nNAME=My App\nhost = db1\n' >settings
expect_message 2 'give --format env.*nothing happened' settings
expect_message 2 'give --format env.*nothing happened' --comments settings
expect_keys 'NAME=My App;host=db1;' --comments --format env - <settings
gzip <settings >app.properties.gz
expect_keys 'NAME=My App;host=db1;' app.properties.gz
printf '\357\273\277id;mail\r\n7;"a;b"\r\n' >users.csv
expect_keys '7=a;b;' --header yes users.csv
expect_keys 'iso2=German;' --format csv --header no - <<<'iso2,German'
echo '{"port": 8080, "stage": "prod"}' >app.json
expect_keys 'port=8080;stage=prod;' app.json

printf 'host:\tdb1\nport\t= 8080\n' >tabs.properties
expect_keys 'host=db1;port=8080;' tabs.properties

step 'what may be misread gets a warning'
printf 'a=1\ncity=K\366ln\n' >latin.properties
expect_message 0 '1 line with bytes that are not text in UTF-8.*line 2' latin.properties
expect_message 0 'does not continue the line.*line 1' --format env - <<<$'OPTS=-a \\\n-Dx=1'
expect_message 0 'looks like a header.*line 1' --format csv - <<<$'Setting,Value\nhost,db1'
expect_message 0 'first row is stored as a key.*--header' --format csv - <<<$'iso2,German\nde,Ja'

step 'what get prints comes back the same'
"$RKV" put $'a\tb' $'C:\\dir\n\377' >/dev/null
"$RKV" get --prefix '' >got
"$RKV" get --prefix '' -w json >got-json
lines=$(tr '\t\n' '=;' <got)
expect_keys "$lines" --format get got
expect_keys "$lines" - <got-json
expect_message 0 'only --format get' got
expect_message 2 'made by ls' - < <("$RKV" ls -w json)

step 'an export without values changes nothing, even from a pipe'
expect_message 2 'without --keys-only' - <<<'{"header":{},"kvs":[{"key":"cG9ydA==","version":1}]}'
expect_equal 'the value' "$("$RKV" get port)" 8080

step 'empty and endless input'
expect_message 0 'standard input is empty' - </dev/null
expect_message 0 'is empty' <(gzip </dev/null)
expect_message 6 'line 1: a line has more than' /dev/zero

step 'directories'
mkdir -p volume/..2026_01_01/sub volume/.git
printf 1 >volume/..2026_01_01/a.conf
printf 2 >volume/..2026_01_01/sub/b.conf
printf 3 >volume/.git/HEAD
ln -s ..2026_01_01 volume/..data
ln -s ..data/a.conf ..data/sub volume
expect_keys '.git/HEAD=3;a.conf=1;sub/b.conf=2;' volume
expect_keys 'a.conf=1;sub/b.conf=2;' --skip-hidden volume

step 'options that do not fit'
expect_message 2 'must be tsv, csv' --format yaml settings
expect_message 2 'must be yes or no' --header users.csv users.csv
expect_message 2 'go with a FILE only' --format csv volume
expect_message 2 'goes with a DIR only' --skip-hidden users.csv
expect_message 2 'takes a dump only' --replace --format csv users.csv

step 'done'
