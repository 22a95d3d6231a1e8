#!/bin/bash
# Data that is larger than the cache: reads, writes, listings, a backup and a start. A slow disk
# causes no election. Under 2pc and forward, puts are refused before the memory ends.
# timeout: 400
# shellcheck disable=SC2154 # variables of the libraries
. "$(dirname "$0")/../lib/lib.sh"
. "$(dirname "$0")/../lib/coordination.sh"

keys=600   # of 100,000 bytes; --memory-mb 128 has a cache of 24 MiB
filler=$(head -c 75000 /dev/urandom | base64 -w 0)

lines() {   # first, last
  local i
  for ((i = $1; i <= $2; ++i)); do printf 'key/%04d\t%d:%s\n' "$i" "$i" "$filler"; done
}

expect_value() {   # number, end of the value
  expect_status 0 rkv get "$(printf key/%04d "$1")"
  [[ $output == "$1:$filler${2:-}" ]] || fail "key $1 has the value ${output:0:20}...${output: -20}"
}

largest() {   # name of a counter
  counters_named "$1" | sort -n | tail -n 1
}

ballots() {
  statuses | grep -oE '"ballot":("[^"]*"|\{[^}]*\})' | xargs
}

step 'mistakes'
expect_status 2 "$RKVD" --data-dir none --memory-mb 64
expect_match 'the error' "$error" '--memory-mb must be at least 128'

if needs_plain_build 'the default of --memory-mb'; then
  step 'both programs take their default from what they may use, and warn of more'
  expect_memory_line() {   # extended regular expression, command...
    start_process limited.log prlimit --data=$((800 << 20)) "${@:2}" \
      --listen "127.0.0.1:$(free_ports 1)"
    eventually grep -sqE -- "$1" limited.log
    end_processes "$pid"
  }
  expect_memory_line 'info +--memory-mb is 400; .* allow 800 MiB' "$RKVD" --data-dir limited
  expect_memory_line 'warning +--memory-mb is 801;' "$RKVD" --data-dir limited --memory-mb 801
  # Otherwise memory that it has freed would still count against the limit.
  expect_match "jemalloc's options" "$(MALLOC_CONF=stats_print:true \
    prlimit --data=$((800 << 20)) "$RKVD" --version 2>&1 | grep opt.retain)" false
  nobody=127.0.0.1:$(free_ports 1)
  expect_memory_line 'info +--memory-mb is 200;' "$BUILD/rkv-etcd" -s "$nobody"
  expect_memory_line 'warning +--memory-mb is 401;' "$BUILD/rkv-etcd" -s "$nobody" --memory-mb 401
fi

step 'the data outgrows the cache'
begin_replicas --memory-mb 128
lines 1 $keys >data.tsv
expect_status 0 rkv load data.tsv
expect_equal_hashes
(($(largest cache_bytes) <= 40 << 20)) || fail "a cache has $(largest cache_bytes) bytes"
for number in 1 2 300 $keys; do expect_value "$number"; done
(($(largest cache_misses) > 0)) || fail 'no key was read from disk'
expect_match 'the status' "$(rkv status)" 'in its cache, and has read [0-9,]+ keys? from disk'

step 'writes of keys whose values are on disk only'
before=$(field_of position put marker 1)
expect_status 0 rkv append key/0003 more
expect_value 3 more
expect_status 0 rkv del key/0004
expect_status 1 rkv get key/0004
expect_status 0 rkv get --at "$before" key/0004
expect_equal 'the removed value' "${output:0:2}" 4:
expect_status 0 rkv del --prefix key/01
eventually key_count_is key/ $((keys - 101))

step 'a backup is whole, and is restored within the same memory'
expect_status 0 rkv backup all.dump
single=127.0.0.1:$(free_ports 1)
start_process single.log "$RKVD" --data-dir single --listen "$single" --memory-mb 128 \
  --restore all.dump
eventually rkv -s "$single" --timeout 1 health >/dev/null 2>&1
rkv -s "$single" get --prefix key/ | cmp - <(rkv get --prefix key/) || fail 'the restore differs'
end_processes "$pid"

step 'with 200 ms for each read of the disk, all is served without an election'
kill_replicas 1 2 3
RKVD=$BUILD/failpoints/rkvd \
  RKVD_FAILPOINTS='reader_before_key=delay:200;reader_before_page=delay:200' start_replicas 1 2 3
eventually all_connected
expect_status 0 rkv put marker 2
ballots_before=$(ballots)
[[ -n $ballots_before ]] || fail 'the status has no ballots'
for number in {500..509}; do
  expect_status 0 rkv append "key/0$number" more
  expect_value "$number" more
  expect_value $((number + 50))
done
expect_equal 'the ballots' "$(ballots)" "$ballots_before"
expect_equal_hashes
end_replicas

for replication in 2pc forward; do
  step "under $replication, puts are refused at the limit; deletes make room"
  begin_replicas --replication "$replication" --memory-mb 128
  # The limit is 64 MiB, and a value counts an eighth more than its size. So about 596 keys fit.
  expect_status 0 rkv load - < <(lines 1 590)
  for number in {1..150}; do
    rkv --timeout 2 put "more/$number" "$filler" >/dev/null 2>refusal || break
  done
  full='the memory of replica . is nearly full.*--memory-mb'
  expect_match 'the refusal' "$(<refusal)" "$full"
  expect_status 3 rkv health --write
  expect_match 'the verdict' "$error" "reads work, writes do not: .*$full"
  eventually grep -qE "$full" replicas/1/log
  ! grep 'the disk' replicas/*/log || fail 'a replica blames its disk'
  for number in {1..5}; do expect_status 0 rkv del "key/000$number"; done
  # Under forward, a replica learns of the others' room at their next meeting.
  [[ $replication == 2pc ]] || eventually rkv health --write >/dev/null 2>&1
  expect_status 0 rkv put again yes
  expect_value 300
  end_replicas
done
