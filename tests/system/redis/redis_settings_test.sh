#!/bin/bash
# Replication redis with the settings that people give Redis: eviction, full memory at the start,
# a timeout for idle connections, an ACL, Sentinels with a password, a name with two addresses.
# needs: root unshare mount redis-server redis-cli
# timeout: 120
# shellcheck disable=SC2154 # variables of lib.sh
[[ -n ${REDIS_SETTINGS_INSIDE:-} ]] || REDIS_SETTINGS_INSIDE=1 exec unshare --mount bash "$0"
. "$(dirname "$0")/../lib/lib.sh"
. "$(dirname "$0")/redis_lib.sh"

mapfile -t ports < <(free_ports 5)
server=${ports[0]} gateway=${ports[1]} sentinel=${ports[2]} fresh=${ports[3]} copy=${ports[4]}
configure() { expect_equal "config set $*" "$(redis "$server" config set "$@")" OK; }
restart_gateway() {   # servers, options...
  stop_gateway "$gateway"
  start_gateway "$gateway" "$@"
}

step 'options that cannot work are refused by name'
expect_status 2 "$RKVD" --replication redis --redis redis://user:hidden@127.0.0.1:6379
expect_match 'stderr' "$error" '--redis takes HOST:PORT, not a URL'
[[ $error != *hidden* ]] || fail 'the message has the password'
expect_status 2 "$RKVD" --redis 127.0.0.1
expect_match 'stderr' "$error" '--redis needs --replication redis'
expect_status 2 "$RKVD" --replication redis --redis 127.0.0.1 --redis-sentinel-password x
expect_match 'stderr' "$error" 'needs --redis-sentinel'

step 'eviction stops writes if it can take a key of rkvd'
start_redis "$server" --maxmemory 100mb --maxmemory-policy volatile-lru
start_gateway "$gateway" "127.0.0.1:$server"
serves "$gateway"
expect_equal 'the keys that Redis may evict' \
  "$(redis "$server" info keyspace | grep -o 'expires=[0-9]*')" expires=0
configure maxmemory-policy allkeys-lru
wait_for_status 'writes do not: .*maxmemory-policy allkeys-lru'
refused 'set noeviction, or start rkvd with --redis-allow-eviction' 3 put key value
expect_status 0 at "$gateway" get probe
expect_match 'the log' "$(<"gateway.$gateway.log")" 'maxmemory-policy allkeys-lru'
restart_gateway "127.0.0.1:$server" --redis-allow-eviction
serves "$gateway"
wait_for_status 'reads and writes work.*maxmemory-policy allkeys-lru.*data may be lost'
configure maxmemory-policy noeviction

step 'a primary that would forget its writes takes none'
configure appendonly no
wait_for_refusal 'no append-only file and no replica.*--redis-allow-no-persistence'
expect_status 0 at "$gateway" get probe
restart_gateway "127.0.0.1:$server" --redis-allow-no-persistence
serves "$gateway"
restart_gateway "127.0.0.1:$server"
wait_for_refusal 'no append-only file'
start_redis "$copy" --replicaof "127.0.0.1 $server"
serves "$gateway"
kill_redis "$copy"
expect_status 0 at "$gateway" put key value
configure appendonly yes

step 'a listed key without data fails a listing, until it is deleted'
for key in a b c; do expect_status 0 at "$gateway" put "list/$key" value; done
redis "$server" del rkv/list/a rkv/list/b >/dev/null
refused 'the key list/a is listed, but Redis has evicted' 7 dump --consistency eventual
expect_status 1 at "$gateway" del list/a
refused 'the key list/b is listed' 7 get --prefix list/ --keys-only
expect_status 0 at "$gateway" txn <<<'del list/b'
expect_status 0 at "$gateway" get --prefix list/
expect_equal 'the listing' "$output" $'list/c\tvalue'

step 'a gateway that starts while the memory is full finds the id of the store'
has_store_id() {   # port of Redis
  local id
  id=$(redis "$1" get rkv:store)
  [[ -n $id && $(at "$gateway" -w json status 2>&1) == *"$id"* ]]
}
configure maxmemory 1
restart_gateway "127.0.0.1:$server"
wait_until "$deadline" has_store_id "$server" || fail 'the id is not read'
configure maxmemory 0
start_redis "$fresh" --maxmemory 1
restart_gateway "127.0.0.1:$fresh"
wait_for_status 'its memory is full'
redis "$fresh" config set maxmemory 0 >/dev/null
wait_until "$deadline" has_store_id "$fresh" || fail 'no id is drawn when there is room'

step 'Redis closes idle connections, but not those of a gateway'
restart_gateway "127.0.0.1:$server"
serves "$gateway"
configure timeout 1
have_lasted() { (($(redis "$server" client list | grep -cE ' age=([4-9]|[1-9][0-9]+) ') == 2)); }
wait_until "$deadline" have_lasted || fail "the connections: $(redis "$server" client list)"
configure timeout 0

step 'an ACL user has the rights that the manual names; without one of them no write begins'
read -ra rights < <(sed -n 's/^ *ACL SETUSER rkv on >PASSWORD //p' \
  "$repository/docs/replication.txt")
expect_equal 'the user' "$(redis "$server" acl setuser rkv on '>secret' "${rights[@]}" -hset)" OK
restart_gateway "127.0.0.1:$server" --redis-user rkv --redis-password secret
wait_for_refusal 'its ACL denies rkvd these commands: HSET'
refused 'denies' 3 incr counter
redis "$server" acl setuser rkv +hset >/dev/null
serves "$gateway"
redis "$server" acl log reset >/dev/null
expect_status 0 at "$gateway" incr counter 9007199254740993
expect_equal 'the sum' "$output" 9007199254740993
expect_status 0 at "$gateway" get --prefix list/
expect_status 0 at "$gateway" del --prefix list/
expect_equal 'what Redis has denied' "$(redis "$server" acl log)" ''

step 'the second address of a name, for a server and for a Sentinel'
printf '%s\n' '127.0.0.1 localhost' '::1 twice' '127.0.0.1 twice' >hosts
mount --bind hosts /etc/hosts || fail 'mount'
restart_gateway "twice:$server"
serves "$gateway"
printf '%s\n' "port $sentinel" 'bind 127.0.0.1' "sentinel monitor main 127.0.0.1 $server 1" \
  'requirepass other' >sentinel.conf
start_process sentinel.log redis-server "$PWD/sentinel.conf" --sentinel
with_sentinel() { restart_gateway "twice:$sentinel" --redis-sentinel main --redis-copies 0 "$@"; }
with_sentinel --redis-sentinel-password other
serves "$gateway"

step 'a Sentinel asks for a password'
restart_gateway "127.0.0.1:$sentinel" --redis-sentinel main
wait_for_refusal 'it asks for a password: give --redis-sentinel-password'
restart_gateway "127.0.0.1:$sentinel" --redis-sentinel main --redis-sentinel-password wrong
wait_for_refusal 'it refuses the password .*WRONGPASS'
configure requirepass other
with_sentinel --redis-password other
serves "$gateway"
