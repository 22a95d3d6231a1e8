#!/bin/bash
# rkv-etcd serves a new cluster that gets no first revision by itself, and one of an earlier
# release. A further gateway takes no revision.
# needs: python3
# shellcheck disable=SC2154 # variables of the libraries
. "$(dirname "$0")/../lib/lib.sh"
. "$(dirname "$0")/../lib/coordination.sh"
. "$(dirname "$0")/etcd_lib.sh"

step 'the founder does not raise the level'
make_replicas 1
without_level launch 1
start_gateway 1
expect_equal 'the revision' "$(revision_at "$gateway")" 1
stop_gateway 1
end_replicas

for release in 0.3.0 0.4.0; do
  needs_release "$release" "a new cluster of $release" || continue
  make_replicas 3 --election-ms $((1000 * ${TIMEOUT_FACTOR:-1}))
  for id in 1 2 3; do RKVD=$released_build/rkvd launch "$id"; done
  for id in 1 2 3; do eventually is_serving "$id"; done
  start_gateway 1
  first=$(revision_at "$gateway")
  expect_match 'the first revision' "$first" '^[1-3]$'   # each founder of 0.4.0 may take one
  expect_status 0 rkv_at 1 put key value
  written=$(revision_at "$gateway")
  start_gateway 2
  expect_equal 'the revision after the start of a gateway' "$(revision_at "$gateway")" "$written"
  for id in 1 2; do stop_gateway "$id"; done
  end_replicas
done
