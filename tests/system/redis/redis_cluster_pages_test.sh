#!/bin/bash
# The pages of a listing in a Redis Cluster: those of a count with a limit, and those of a server
# that needs longer for all slots than a client waits for one answer.
# needs: redis-server redis-cli python3
# timeout: 180
# shellcheck disable=SC2154 # variables of lib.sh
. "$(dirname "$0")/../lib/lib.sh"
. "$(dirname "$0")/redis_lib.sh"

mapfile -t ports < <(free_ports 4)
server=${ports[0]} one=${ports[2]} two=${ports[3]}
start_redis "$server" --cluster-enabled yes --cluster-port "${ports[1]}" --enable-debug-command yes
expect_equal 'addslotsrange' "$(redis "$server" cluster addslotsrange 0 16383)" OK
for port in "$one" "$two"; do
  start_process "gateway.$port.log" "$RKVD" --replication redis --redis-copies 0 \
    --redis-cluster "127.0.0.1:$server" --listen "127.0.0.1:$port"
done
serves "$one" "$two"

# Ten keys share a slot. The others are spread over all slots.
printf '%s\n' 'few/{one}'{0..9} few/{0..29} | sort >keys
sed 's/.*/put & value/' keys | at "$one" shell >/dev/null || fail 'the keys are not written'

step 'a count with a limit has pages within the limit, which cover each key once'
python3 -B - "$one" "$two" <<'PYTHON' || fail 'the counts are wrong'
import itertools
import sys

import access_calls as calls
from kv_client import KvClient

COUNT, LIMIT = 2, 4
for reverse in False, True:
    counts, token = [], b''
    for port in itertools.cycle(sys.argv[1:]):
        name, arguments = calls.page('few/', 'few0', COUNT, reverse, LIMIT, token,
                                     read=calls.EVENTUAL)
        with KvClient('127.0.0.1', int(port)) as client:
            result = client.call(calls.PROCEDURES[name], arguments)
        assert (result.int(), result.uint()) == (0, 0), 'a page fails, or has entries'
        counts.append(result.uhyper())
        result.uhyper()
        if not (token := result.opaque(1280)):
            break
    assert sum(counts) == 40 and max(counts) == LIMIT, counts
PYTHON

# Redis reads 16 KiB of commands between two pauses, and the commands for all slots have 3 MB.
step 'a slow server: pages end early, and the listing is whole'
start_process pauses.log redis-cli -p "$server" -r -1 debug sleep 0.015
list() {   # options of get...
  expect_status 0 "$RKV" -s "127.0.0.1:$one,127.0.0.1:$two" --timeout "$deadline" \
    --history history get --consistency eventual "$@"
}
list --prefix few/ --keys-only
expect_equal 'the keys' "$(sort <<<"$output")" "$(<keys)"
grep -q '"goes_on":true' history || fail 'the listing has one page'
rm history
list --prefix few/ --keys-only --reverse --limit 39
expect_equal 'the calls for a first page' "$(grep -vc '"goes_on":true' history)" 1
expect_equal 'the keys with a limit' "$(sort -u <<<"$output" | comm -12 - keys | wc -l)" 39
list --prefix few/ --count-only
expect_equal 'the count' "$output" 40
list --prefix none/ --count-only
expect_equal 'the count of an empty range' "$output" 0
expect_status 0 at "$one" --timeout "$deadline" dump --prefix few/ --consistency eventual
expect_equal 'the keys of a dump' "$(grep -c '"few/[^"]' <<<"$output")" 40

step 'status counts the keys of all slots'
counts_all() { (($(json_field "$(at "$one" -w json status | json_objects)" keys) == 41)); }
wait_until "$deadline" counts_all || fail "status says $(at "$one" status 2>&1)"
