#!/bin/bash
# The replicas of a new cluster start one after the other. The first one warns that it waits, and
# logs no error: nobody has to act.
# shellcheck source=tests/system/lib/lib.sh
. "$(dirname "$0")/../lib/lib.sh"

prepare_cluster 3
start_process first.log "$RKVD" --id 1 --replicas replicas.conf --data-dir first --create \
  --cluster-id 000102030405060708090a0b0c0d0e0f
wait_until "$deadline" grep -q 'the cluster is new' first.log || fail "no line: $(<first.log)"
expect_match 'the line' "$(grep -m 1 'the cluster is new' first.log)" '(^| )warning '
expect_equal 'errors' "$(grep -E '(^| )error ' first.log)" ''
