#!/bin/bash
# What a replica says about itself: its version, its release and level, its counters as docs/rkvd.8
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

step 'the replicas learn the releases of their peers'
((features & 1)) || fail "the features are '$features'"
for id in 1 2 3; do
  wait_until "$deadline" has_cluster_features "$id" "$features" || fail "$(counters_at "$id")"
done

step 'a new cluster has the highest level, and status --all says so'
expect_status 0 "$RKV" -f replicas.conf status --all
expect_match 'the output' "$output" "replicas 1, 2, 3: release $version, at the level of 0.6.0"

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

step 'a replica that is down names no release'
kill_replicas 3
wait_until "$deadline" has_cluster_features 1 0 || fail "$(counters_at 1)"

step 'a peer before 0.5.0 counts as down in both directions, and the others go on'
RKVD=$BUILD/failpoints/rkvd RKVD_FAILPOINTS=members_before_naming_release=fail launch 3
for id in 1 2 3; do
  wait_until "$deadline" grep -q 'is down: .*replica 3 runs a release before 0.5.0: upgrade it' \
    "replicas/$id/log" || fail "replica $id does not say it: $(<"replicas/$id/log")"
done
wait_until "$deadline" takes_a_put 1 || fail 'the others take no put'
pause_replica 2
! rkv_at 1 --timeout 2 put voted by-3 >/dev/null 2>&1 || fail 'replica 3 has made a majority'
resume_replica 2
wait_until "$deadline" takes_a_put 1 || fail 'the others take no put'
expect_match 'the status' "$("$RKV" -f replicas.conf status 2>&1)" \
  'replica 3 is down as seen by 1, 2.*: replica 3 runs a release before 0.5.0: upgrade it'
kill_replicas 3
start_replicas 3
wait_until "$deadline" has_cluster_features 1 "$features" || fail "$(counters_at 1)"
