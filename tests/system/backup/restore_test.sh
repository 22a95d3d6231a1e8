#!/bin/bash
# A restored cluster begins above every revision of the old one, and running clients go on. A
# restore that has failed, or was interrupted, can be repeated.
# timeout: 180
# also made small
# shellcheck disable=SC2154 # variables of lib.sh
. "$(dirname "$0")/../lib/lib.sh"
. "$(dirname "$0")/../lib/running_clients.sh"

remove_cluster() {
  ! made_small || expect_budgets_of_kv_r
  expect_status 0 kv_r stop
  expect_status 0 kv_r clean --yes
}

# Replaces the cluster by a restored one. Its first key must be newer than the last write before.
restore_cluster() {   # dump, replication
  local last
  expect_status 0 rkv_at 1 put last write
  last=$(modified_at "${address_of_replica[1]}" last)
  remove_cluster
  expect_status 0 kv_r start --restore "$1" --replication "$2"
  expect_above 'the first revision' "$(modified_at "${address_of_replica[1]}" a)" "$last"
  expect_that_clients_go_on "$2" a value
}

prepare_cluster 3
expect_status 0 kv_r start --epoch-s 1
! made_small || load_ballast
start_clients "$servers"
expect_status 0 rkv_at 1 put a value
expect_status 0 rkv_at 1 backup first.dump
age_clients 1

step 'a restore is refused while the old cluster has the addresses'
expect_status 1 bash "$repository/scripts/kv_r.sh" -f replicas.conf -d new start \
  --restore first.dump
expect_match 'stderr' "$error" 'another replica 1 answers at .*: stop the old cluster first'
[[ ! -e new/1 ]] || fail 'it has made a replica'

step 'revisions never go back, and clients go on'
restore_cluster first.dump paxos
expect_status 0 rkv_at 1 backup second.dump
step 'also with a dump of a restored cluster, and with one dump again and again'
restore_cluster second.dump paxos
restore_cluster second.dump 2pc
KV_R_SSH=1 restore_cluster first.dump forward   # its steps; all hosts are this one
end_clients

step 'a cluster that has served is not restored again, and can still be restarted'
expect_status 0 kv_r stop
expect_status 1 kv_r start --restore first.dump
expect_match 'stderr' "$error" 'replica 1 has data in .*--restore is only for a new cluster'
expect_status 0 kv_r restart 1
remove_cluster

step 'a start that has failed is repeated: a damaged dump, then a port that is in use'
expect_status 2 kv_r start --restore - <first.dump
expect_match 'stderr' "$error" 'needs a file'
head -n -1 first.dump >cut.dump
expect_status 1 kv_r start --restore cut.dump
expect_match 'stderr' "$error" 'the dump has no end'
start_process other.log "$RKVD" --data-dir other --listen "${address_of_replica[2]}"
other=$pid
wait_until "$deadline" takes_a_put 2 || fail "rkvd does not answer: $(<other.log)"
for attempt in start restart; do
  expect_status 1 kv_r start --restore first.dump
  expect_match "stderr before the $attempt" "$error" "replica 2 ended: .*${port_of_replica[2]}"
done
expect_status 1 kv_r start --restore second.dump
expect_match 'stderr with another dump' "$error" 'replica 2 has data'
end_processes "$other"
expect_status 0 kv_r restart 2
expect_equal 'the value' "$(rkv_at 2 get a)" value
expect_equal_hashes
remove_cluster

step '--restore-revision, and replicas that differ in it'
cluster=$(od -An -N16 -tx1 /dev/urandom | tr -d ' \n')
declare -a replica=()
for id in 1 2 3; do
  start_process "mixed-$id.log" "$RKVD" --id "$id" --replicas replicas.conf --data-dir "mixed/$id" \
    --create --cluster-id "$cluster" --restore first.dump --restore-revision $((id * 1000000))
  replica[id]=$pid
done
wait_until "$deadline" grep -q 'replica 2 is down: .*cluster' mixed-1.log ||
  fail "there is no refusal: $(<mixed-1.log)"
end_processes "${replica[@]}"
expect_status 0 kv_r start --restore first.dump --restore-revision 5000000
expect_equal 'the first revision' "$(modified_at "${address_of_replica[1]}" a)" 5000000
remove_cluster
expect_status 2 "$RKVD" --data-dir none --restore-revision 5
expect_match 'stderr' "$error" 'is for --restore only'
expect_status 2 "$RKVD" --data-dir none --restore first.dump --restore-revision $(((1 << 53) + 1))
expect_match 'stderr' "$error" 'must be at most 9007199254740992'

step 'a signal ends a restore at once'
mkfifo slow.dump
exec 7<>slow.dump   # so the file does not end
for signal in INT TERM; do
  head -n 2 first.dump >&7
  start_process "$signal.log" "$RKVD" --data-dir alone --listen "${address_of_replica[1]}" \
    --restore slow.dump
  wait_until "$deadline" grep -q restoring "$signal.log" || fail "no restore: $(<"$signal.log")"
  kill "-$signal" "$pid"
  wait_for_end "$pid"
  expect_equal 'the exit status' "$ended_with" 0
  expect_match 'the log' "$(<"$signal.log")" 'the restore is not finished'
  exec 7<&- 7<>slow.dump   # drops what was not read
done

step 'a single replica begins above the old cluster too, also without any key'
expect_status 0 kv_r start
expect_status 0 rkv_at 1 backup empty.dump
remove_cluster
start_process alone.log "$RKVD" --data-dir alone --listen "${address_of_replica[1]}" \
  --restore empty.dump
wait_until "$deadline" takes_a_put 1 || fail "it does not serve: $(<alone.log)"
expect_above 'the first revision' "$(modified_at "${address_of_replica[1]}" probe)" \
  "$(sed -n '1s/.*"revision":\([0-9]*\).*/\1/p' second.dump)"
