#!/bin/bash
# rkv load reaches a cluster as the other commands do: only at a server that --ca trusts, also where
# TLS is merely offered. Its puts go to the leader.
# needs: openssl
# shellcheck disable=SC2154 # variables of lib.sh
WITH_TLS=1
. "$(dirname "$0")/../lib/lib.sh"

key_count=30000

writes_at() {   # id
  json_field "$(statuses --all | grep "^{\"id\":$1,")" writes
}

# Most puts of a load must go to the leader, although a follower is named first.
expect_load_at_leader() {   # command that runs rkv...
  local before
  expect_status 0 rkv_at 1 --timeout "$deadline" member move-leader 3
  before=$(writes_at 3)
  expect_status 0 "$@" -s "$servers" --timeout "$deadline" load many.tsv
  (($(writes_at 3) - before > key_count / 2)) ||
    fail "the leader was asked for $(($(writes_at 3) - before)) of $key_count puts"
}

# Without rules, a call in the clear would succeed.
unset RKVD_ACCESS
make_replicas 3 --tls offer
launch_all

step 'a load with a wrong --ca stores nothing'
make_root other-ca
expect_status 0 rkv_at 1 put key value
expect_status 0 rkv_at 1 dump all.dump
expect_status 0 rkv_at 1 del key
expect_status 5 rkv_at 1 --ca other-ca.pem load - <<<$'key\t1'
expect_status 5 rkv_at 1 --ca other-ca.pem load all.dump
expect_status 5 rkv_at 1 --ca other-ca.pem load --replace all.dump
expect_status 1 rkv_at 1 get key

seq "$key_count" | sed 's/$/\tvalue/' >many.tsv
step 'a load goes to the leader, with TLS'
expect_load_at_leader "$RKV"
step 'a load goes to the leader, without TLS'
expect_load_at_leader env -u RKV_TLS_CA -u RKV_TLS_CERT -u RKV_TLS_KEY "$RKV"
