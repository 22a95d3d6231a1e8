#!/bin/bash
# rkvd must open data directories and dumps of a released version without loss.
# tests/system/released/write_directories.sh writes them.
# on disk
# shellcheck disable=SC2154 # variables of lib.sh
. "$(dirname "$0")/lib.sh"
. "$(dirname "$0")/chaos/lib.sh"

released=59fe9ec
kept=$repository/tests/system/released

# Whether every replica has a state with this hash.
all_have_hash() {   # state hash
  (($(statuses --state-hash | grep -cF "\"state_hash\":\"$1\"") == cluster_size))
}

for replication in paxos 2pc forward; do
  step "the data directories of $released, $replication"
  rm -rf replicas replicas.conf
  make_replicas 3 --replication "$replication"
  mkdir replicas
  tar xJf "$kept/$released-$replication.tar.xz" -C replicas
  for id in $(all_ids); do launch "$id"; done
  wait_until "$deadline" all_have_hash "$(<replicas/state_hash)" ||
    fail "not every replica has the state $(<replicas/state_hash): $(statuses --state-hash)"
  wait_for_cluster
  # shellcheck disable=SC2046 # its words
  kill_replicas $(all_ids)
done

step "a dump of $released is loaded"
rm -rf replicas/[123]
make_replicas 3
launch_all
expect_status 0 "$RKV" -s "$servers" load replicas/dump
expect_equal 'the value of a loaded key' "$("$RKV" -s "$servers" get kept/text)" 'plain text'
