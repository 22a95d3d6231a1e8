#!/bin/bash
# A cluster is lost, and a new one answers at the same addresses. Watchers and holders of locks that
# still run must notice it, by its id or by its lower revisions.
# also with TLS
# shellcheck disable=SC2154 # variables of lib.sh
# shellcheck source=tests/system/lib/lib.sh
. "$(dirname "$0")/../lib/lib.sh"
# shellcheck source=tests/system/lib/coordination.sh
. "$(dirname "$0")/../lib/coordination.sh"

put_many() {   # count
  seq "$1" | sed 's/.*/put busy &/' | rkv shell >/dev/null || fail 'the puts'
}

# The clients are paused meanwhile, so that they see the new cluster only with its keys.
replace_cluster() {   # cluster id, number of further puts
  kill -STOP "${clients[@]}"
  end_replicas
  cluster_id=$1
  launch_all
  expect_status 0 rkv put config/kept new
  put_many "$2"
  kill -CONT "${clients[@]}"
}

check() {   # cluster id of the new cluster, its puts
  put_many 100
  expect_status 0 rkv put config/kept old
  expect_status 0 rkv put config/gone old
  rm -f fence
  start_rkv plain watch config/kept
  plain=$pid
  start_rkv initial watch --prefix config/ --initial
  initial=$pid
  # shellcheck disable=SC2016 # the job expands it
  start_rkv holder lock --ttl 60 job -- sh -c 'echo "$RKV_LOCK_KEY" >fence; exec sleep 600'
  holder=$pid
  clients=("$plain" "$initial" "$holder")
  eventually has_lines initial 2
  eventually has_lines fence 1
  eventually sum_is watches 3
  replace_cluster "$1" "$2"

  expect_end "$plain" 3 plain
  expect_match 'the reason' "$(<plain.err)" 'another cluster answers now'
  expect_equal 'the changes' "$(<plain)" ''
  eventually has_lines initial 4
  expect_equal 'the second listing' "$(tail -n 2 initial | cut -f 2-)" \
    $'del\tconfig/gone\nput\tconfig/kept\tnew'
  expect_status 0 rkv put config/kept newer
  eventually has_lines initial 5
  end_processes "$initial"
  expect_end "$holder" 4 holder
  expect_match 'the reason' "$(<holder.err)" 'the lock is lost: another cluster answers now'
}

begin_replicas --replication paxos

step 'another id, and higher revisions'
check 00112233445566778899aabbccddeeff 500

step 'the same id, and lower revisions'
check "$cluster_id" 1

step 'the first lease of a cluster has another id each time'
for round in 1 2; do
  end_replicas
  make_replicas 1
  start_replicas 1
  expect_status 0 rkv_at 1 lease grant 600
  leases[round]=$output
done
[[ ${leases[1]} != "${leases[2]}" ]] || fail "both leases are ${leases[1]}"

step 'only the key of a lock is a waiter, also after a load has given it another lease'
export RKV_SERVERS=$servers
expect_status 0 rkv put --ttl 600 report/20270105 ''
expect_status 0 rkv put --ttl 600 report/20270105123000 ''
expect_status 0 rkv put --ttl 600 report/a1b2c3d4e5f60718 'a result'
expect_status 0 rkv lock --no-wait report -- true
expect_status 0 rkv put --ttl 600 "report/${leases[1]}" ''
expect_status 1 rkv lock --no-wait report -- true
