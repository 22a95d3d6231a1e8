#!/bin/bash
# Keys of 4 KiB and values of 3 MiB: with rkv, with a client of version 1, across a restart, a
# transfer, a dump and a restore, and under the other replications.
# needs: python3
# also with TLS
# timeout: 300
# shellcheck disable=SC2154 # variables of the libraries
. "$(dirname "$0")/../lib/lib.sh"
. "$(dirname "$0")/../lib/coordination.sh"

longest_key=app/$(head -c 4092 /dev/zero | tr '\0' k)
head -c $((3 << 20)) /dev/urandom >longest
head -c $((3 << 20)) /dev/urandom >second
head -c $((1 << 20)) longest >plain

expect_file() {   # key, file
  rkv get "$1" | cmp - "$2" || fail "${1:0:20} does not have the value of $2"
}

version_1() {   # arguments of kv_client.py...
  python3 -B "$repository/tests/system/lib/kv_client.py" 127.0.0.1 "${port_of_replica[1]}" "$@"
}

begin_replicas --replication paxos --log-keep-mb 1
eventually all_connected

step 'an append outgrows 1 MiB'
expect_status 0 rkv put log @plain
expect_status 0 rkv append log more

step 'the longest key and value, and a byte more'
expect_status 0 rkv put "$longest_key" @longest
expect_file "$longest_key" longest
expect_status 6 rkv put "${longest_key}k" v
expect_match 'the refusal' "$error" 'the key has 4097 bytes, the limit is 4096'
expect_status 6 rkv append "$longest_key" v
expect_match 'the refusal' "$error" 'would have 3145729 bytes, the limit is 3145728'
printf v | cat longest - >too-long
expect_status 6 rkv put value @too-long
expect_match 'the refusal' "$error" 3145728

step 'an event with two long values'
expect_status 0 rkv -w json put value @longest
first=$(json_field "${output//[[:space:]]/}" position)
expect_status 0 rkv put value @second
: >events
rkv -w json watch --prev --from-revision $((first + 1)) value >events &
watcher=$!
has_event() { (($(stat -c %s events) > 8 << 20)); }
eventually has_event
end_processes "$watcher"

step 'a transaction of 128 steps, with several ranges'
{
  for i in $(seq 125); do echo "put many/$i $i"; done
  printf '%s\n' 'del --prefix many/1' 'del --prefix many/12' 'del --prefix many/9'
} >steps
expect_status 0 rkv txn steps
expect_status 0 rkv ls --count-only many/
expect_equal 'the keys that are left' "$output" $((125 - 37 - 11))

step 'a client of version 1 gets a refusal that names the key'
version_1 get value >answer 2>&1 && fail 'it got a long value'
expect_match 'the refusal' "$(<answer)" 'KV_OVER_LIMIT.*value of value has 3145728 bytes'
expect_status 0 version_1 put log short

step 'a replica that has missed long values fetches the state'
kill_replicas 3
for i in 1 2 3 4 5 6; do expect_status 0 rkv put "missed/$i" @second; done
stop_cluster
start_replicas 1 2
start_replicas 3
expect_equal_hashes

step 'a dump has format 3, and is loaded and restored'
expect_status 0 rkv del --from missed/1 --to missed/6
expect_status 0 rkv dump all.dump
expect_match 'the header' "$(head -n 1 all.dump)" '^\{"rkv_dump":3,'
for options in '' "--restore $PWD/all.dump"; do
  # shellcheck disable=SC2086 # its words
  start_cluster 3 --replication paxos $options
  RKV_SERVERS=$servers
  [[ -n $options ]] || expect_status 0 rkv load all.dump
  expect_file "$longest_key" longest
  expect_file missed/6 second
done

for replication in 2pc forward; do
  step "$replication keeps its limits"
  start_cluster 3 --replication "$replication"
  RKV_SERVERS=$servers
  expect_status 0 rkv put value @plain
  expect_status 6 rkv put value @longest
  expect_match 'the refusal' "$error" "the limit is 1048576 with replication $replication; paxos"
  expect_status 6 rkv put "$longest_key" v
  expect_status 2 "$RKVD" --id 1 --replicas replicas.conf --data-dir "$replication" --create \
    --cluster-id "$cluster_id" --replication "$replication" --restore all.dump
  expect_match 'the refusal' "$error" 'needs replication paxos'
done
