#!/bin/bash
# rkv-etcd serves a new cluster of the last release. A further gateway takes no revision.
# needs: python3
# shellcheck disable=SC2154 # variables of the libraries
. "$(dirname "$0")/../lib/lib.sh"
. "$(dirname "$0")/../lib/coordination.sh"
. "$(dirname "$0")/etcd_lib.sh"

needs_release 'a new cluster of the last release' || skip_test
make_replicas 3 --election-ms $((1000 * ${TIMEOUT_FACTOR:-1}))
for id in 1 2 3; do RKVD=$released_build/rkvd launch "$id"; done
for id in 1 2 3; do eventually is_serving "$id"; done
start_gateway 1
expect_match 'the first revision' "$(revision_at "$gateway")" '^[1-3]$'   # one for each founder
expect_status 0 rkv_at 1 put key value
written=$(revision_at "$gateway")
start_gateway 2
expect_equal 'the revision after the start of a gateway' "$(revision_at "$gateway")" "$written"
for id in 1 2; do stop_gateway "$id"; done
