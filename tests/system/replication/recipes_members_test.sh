#!/bin/bash
# Each recipe of docs/operating.txt, from "Members" on, works as the page prints it.
# needs: openssl
# timeout: 180
# also with TLS
# shellcheck disable=SC2154 # variables of lib.sh
. "$(dirname "$0")/../lib/lib.sh"
. "$(dirname "$0")/../lib/recipes.sh"

read_recipes operating.txt

expect_voters() {   # address of a member, ids
  expect_status 0 rkv -s "$1" -w simple member list
  expect_equal 'the voters' "$(awk '$4 == "votes" { print $1 }' <<<"$output" | xargs)" "$2"
}

step 'list, move the leader, move a replica'
begin_cluster
run_recipe '* member list'
expect_match 'the list' "$output" 'the last change is finished'
run_recipe '* member move-leader 2'
expect_match 'the leader' "$(rkv_at 2 -w json member list)" '"leader": 2'
expect_status 0 kv_r kill 1
name_new_host kv6
run_recipe '* member move 1 kv6'
start_process moved.log rkvd --id 1 --replicas replicas.conf --data-dir cluster/1/data \
  --join "${address_of_replica[2]}"
own_processes+=("$pid")
expect_color_at "$new_address"

step 'add, remove, replace'
in_place_of[kv1:7411]=$new_address in_place_of[DIR]=joined/4
name_new_host kv4
run_recipe_with_newcomer '* member add kv4' start_recipe joined.log 'rkvd --join *'
run_recipe '* member remove 2'
run_recipe '* replicas >new.conf'
expect_equal 'the new file' "$(awk '!/^#/ { print $1 }' new.conf | xargs)" '1 3 4'
name_new_host kv5
run_recipe_with_newcomer '* member replace 3 kv5'
expect_voters "$new_address" '1 4 5'

step 'kv_r.sh adds replicas'
begin_cluster
name_new_host HOST
run_recipe 'kv_r.sh add HOST'
name_new_host HOST
run_recipe 'kv_r.sh --ssh add HOST'
expect_voters "$new_address" '1 2 3 4 5'

for replication in 2pc forward; do
  step "$replication: a lost replica"
  begin_cluster --replication "$replication"
  lose_disk 3
  run_recipe '* member remove 3 --lost'
  expect_status 0 rkv_at 1 --timeout "$deadline" put after change
done

step 'a single replica'
remove_replicas
name_new_host HOST
export RKV_SERVERS=$new_address
start_process single.log rkvd --data-dir single --listen "$new_address"
wait_until "$deadline" rkv put color blue >/dev/null 2>&1 || fail "no answer: $(<single.log)"
run_recipe 'rkv member move 1 HOST'
expect_color_at "$new_address"
expect_match 'the list' "$(rkv member list)" "$new_address +${in_place_of[HOST]##*:} "
run_recipe 'rkv status'

step 'certificates for a new host'
remove_replicas
unset RKV_SERVERS
prepare_cluster 3
expect_status 0 kv_r start --tls
in_place_of[HOST]=kv4.example.org
run_recipe 'kv_r.sh certificate --replica HOST'
expect_match 'the names' "$(openssl x509 -noout -ext subjectAltName \
  -in cluster/tls/replicas/kv4.example.org/server.pem)" 'DNS:kv4.example.org'

expect_all_recipes_run
