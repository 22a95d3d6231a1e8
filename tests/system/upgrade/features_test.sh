#!/bin/bash
# What a replica says about itself: its version, its features, its counters as docs/rkvd.8
# lists them, and who has called it.
# shellcheck disable=SC2154 # variables of lib.sh
. "$(dirname "$0")/../lib/lib.sh"

counters_at() {   # id
  "$RKV" -f replicas.conf -w json status 2>/dev/null | json_objects | grep "^{\"id\":$1," |
    grep -oE '"counters":\{[^}]*\}'
}

has_cluster_features() {   # id, bits
  [[ $(json_field "$(counters_at "$1")" cluster_features) == "$2" ]]
}

start_cluster 3 --log-level debug
version=$("$RKVD" --version | grep -oE '[0-9]+\.[0-9]+\.[0-9]+')
features=$(json_field "$(counters_at 1)" features)

step 'the replicas learn the features of their peers'
((features & 1)) || fail "the features are '$features'"
for id in 1 2 3; do
  wait_until "$deadline" has_cluster_features "$id" "$features" || fail "$(counters_at "$id")"
done

step 'status --all names them'
expect_status 0 "$RKV" -f replicas.conf status --all
expect_match 'the output' "$output" "features of replicas 1, 2, 3 \(version $version\): features"
expect_match 'the output' "$output" 'features of all: features, state-changes'

step 'the manual has every counter'
for name in $(counters_at 1 | grep -oE '"[a-z_]+":[0-9]' | cut -d '"' -f 2); do
  grep -qE "^.B rkv_$name(_total)? \([ST]|\\[$name]\$" "$repository/docs/rkvd.8" ||
    fail "docs/rkvd.8 lacks $name"
done

step 'the debug line of a request names its caller'
expect_status 0 rkv_at 1 put color blue
expect_status 0 rkv_at 1 --transport udp get color
log=$(<replicas/1/log)
expect_match 'the log' "$log" 'put color: ok in [0-9]+ us, from 127\.0\.0\.1:[0-9]+ over tcp'
expect_match 'the log' "$log" 'get color: ok in [0-9]+ us, from 127\.0\.0\.1:[0-9]+ over udp'

step 'a replica that is down names no features'
kill_replicas 3
wait_until "$deadline" has_cluster_features 1 0 || fail "$(counters_at 1)"
expect_status 3 "$RKV" -f replicas.conf status --all
expect_match 'the output' "$output" 'features of all: none'
