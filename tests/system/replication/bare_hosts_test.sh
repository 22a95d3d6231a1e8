#!/bin/bash
# A replicas file of hosts without ids, through edits of the file and changes of the members. The
# hosts have the default ports, so the test needs a network of its own.
# needs: root
# timeout: 240
# shellcheck disable=SC2154 # variables of the libraries
. "$(dirname "$0")/../lib/lib.sh"
. "$(dirname "$0")/../lib/coordination.sh"

# The ids 1, 2 and 3 are not in the order of the addresses.
a=127.0.0.13 b=127.0.0.11 c=127.0.0.12 d=127.0.0.14

use_file() {   # line...
  printf '%s\n' "$@" >replicas.conf
}

expect_wrong_id() {   # host, its id, its place, command...
  expect_status 2 timeout "$deadline" "${@:4}"
  expect_match 'the reason' "$error" \
    "replicas.conf: $1 is replica $2, but its place among the hosts makes it replica $3; "
}

stop_replica() {   # id
  kill "${pid_of_replica[$1]}"
  wait_for_end "${pid_of_replica[$1]}"
}

has_members() {   # ids
  [[ $(rkv -s "$a" member list | awk '$4 == "votes" { print $1 }' | paste -sd ' ') == "$1" &&
    $(rkv -s "$a" -w json member list) == *'"finished": true'* ]]
}

first=("$RKVD" --id 1 --replicas replicas.conf --data-dir replicas/1/data)
kv_r=(bash "$repository/scripts/kv_r.sh" -f replicas.conf -d cluster)
address_of_replica=('' "$a" "$b" "$c" "$b") cluster_size=3

step 'a wrong order may be corrected until the cluster is founded'
use_file "$a" "$c" "$b"
launch 1
eventually grep -qs 'has started' replicas/1/log
stop_replica 1
use_file '# our hosts' "$a" '' "$b   # the second" "# $d" "$c"
start_replicas 1 2 3
expect_status 0 rkv -f replicas.conf put key value
expect_status 0 rkv -f replicas.conf status
expect_equal 'the replicas' "$(rkv -s "$c" replicas | awk 'NR > 1 { print $1, $2 }' | xargs)" \
  "1 $a 2 $b 3 $c"

step 'a removed line and sorted lines are refused'
stop_replica 1
use_file "$a" "$c"
expect_wrong_id "$c" 3 2 "${first[@]}"
expect_wrong_id "$c" 3 2 rkv -f replicas.conf status
use_file "$b" "$c" "$a"
expect_wrong_id "$b" 2 1 "${first[@]}"
expect_status 0 rkv -f replicas.conf get key

step 'a file with ids may change any address, and a bare one must then follow it'
use_file "1 $a" "2 $c" "3 $b"
launch 1
eventually grep -qs 'start number 3' replicas/1/log
stop_replica 1
use_file "$a" "$b" "$c"
expect_wrong_id "$b" 3 2 "${first[@]}"
use_file "1 $a" "2 $b" "3 $c"
start_replicas 1
stop_replica 1

step 'a host may move within its line'
stop_replica 2
stop_replica 3
use_file "$a" "$b" "$d"
address_of_replica[3]=$d
start_replicas 1 2 3

step 'an empty disk does not get the place of another host'
stop_replica 2
use_file "$b" "$a" "$d"
start_process empty.log "$RKVD" --id 1 --replicas replicas.conf --data-dir empty --create \
  --cluster-id "$cluster_id"
eventually grep -qs 'has started' empty.log
expect_status 3 rkv -s "$b" --timeout 1 get key
expect_status 0 rkv -s "$a" put key other
end_processes "$pid"

step 'the file may stay when a host gets a new replica'
use_file "$a" "$b" "$d"
expect_status 0 rkv -s "$a" member replace 2 "$b" --no-wait
rkvd_options=(--join "$a")
start_replicas 4
rkvd_options=()
eventually has_members '1 3 4'
for id in 4 1; do
  stop_replica "$id"
  start_replicas "$id"
done
expect_wrong_id "$b" 4 2 rkv -f replicas.conf status

step 'the member list and the earlier file outlast a restore'
expect_status 0 rkv -s "$a" dump all.dump
expect_status 0 rkv -s "$a" restore --yes --no-backup all.dump
stop_replica 1
use_file "$a" "$d" "$b"
expect_wrong_id "$d" 3 2 "${first[@]}"
use_file "$a" "$b" "$d"
start_replicas 1
stop_cluster

step 'kv_r.sh refuses a wrong order before it stops a replica'
use_file "$a" "$b" "$c"
expect_status 0 kv_r start
use_file "$c"
expect_wrong_id "$c" 3 1 "${kv_r[@]}" start
printf '%s\r\n' '# 3 hosts' "$a" "$c" "$b" | iconv -t UTF-16 >replicas.conf
expect_wrong_id "$c" 3 2 "${kv_r[@]}" restart 1
use_file "$a" "$b" "$c"
expect_status 0 kv_r status

step 'kv_r.sh adds a host to a bare file'
expect_status 0 kv_r add "$d"
expect_status 0 kv_r restart 4
expect_status 0 kv_r restart 1
