#!/bin/bash
# Each recipe of docs/recovery.txt, up to "Damaged data", works as the page prints it.
# timeout: 180
# quick
# also with TLS
# shellcheck disable=SC2154 # variables of lib.sh
. "$(dirname "$0")/../lib/lib.sh"
. "$(dirname "$0")/../lib/recipes.sh"

read_recipes recovery.txt

step 'backup and load'
begin_cluster
export RKV_SERVERS=${address_of_replica[1]}
run_recipe 'rkv backup monday.dump.zst'
mkdir FOLDER
run_recipe '* --keep 14 FOLDER'
expect_status 0 rkv shell <<<$'put color red\nput other value'
run_recipe 'rkv load monday.dump.zst'
expect_equal 'the values' "$(rkv get color) $(rkv get other)" 'blue value'
run_recipe '* load --replace monday.dump.zst'
expect_status 1 rkv get other

step 'rkv restore'
expect_status 0 rkv put other value
run_recipe 'rkv restore --dry-run *'
in_place_of[restore]='restore --yes' in_place_of[N]='1 monday.dump.zst'
run_recipe 'rkv restore --revision N'
expect_status 1 rkv get other
run_recipe 'rkv restore monday.dump.zst'
expect_status 0 rkv backup monday.dump

step 'status and releases'
run_recipe 'rkv status'
run_recipe 'rkv status --all'
expect_match 'the status' "$output" 'at the level of 0.6.0'
run_recipe 'rkvd --version'
version=${output#rkvd }
run_recipe 'rkv -w json status'
expect_match 'the status' "$output" "\"$version\""

step 'rkvd --restore'
remove_replicas
in_place_of[NEW]=single
RKVD_LISTEN=${address_of_replica[1]} start_recipe single.log 'rkvd --restore monday.dump *'
expect_color_at "${address_of_replica[1]}"
end_processes "$pid"
in_place_of[NEW]=cluster
run_recipe 'kv_r.sh * start --restore monday.dump'
expect_color_at "${address_of_replica[3]}"

step 'a new port'
mapfile -t ports < <(free_ports 2)
sed -i "s/^2 .*/2 127.0.0.1 ${ports[*]}/" replicas.conf
run_recipe 'kv_r.sh restart 2'
expect_match 'stderr' "$error" 'were started: 1 3\.'
for id in 1 3; do expect_status 0 kv_r.sh restart "$id"; done
expect_color_at "127.0.0.1:${ports[0]}"

step 'a lost disk, while the others are stopped'
lose_disk 3
expect_status 0 kv_r.sh stop
expect_status 0 kv_r.sh restart 1
run_recipe 'kv_r.sh restart 2'
in_place_of[kv1]=${address_of_replica[1]}
name_host_of kv3 3
run_recipe_with_newcomer '* member replace 3 kv3 --no-wait'

for replication in 2pc forward; do
  step "$replication: a lost disk"
  begin_cluster --replication "$replication"
  lose_disk 3
  in_place_of[kv1]=${address_of_replica[1]}
  name_new_host kv3
  run_recipe_with_newcomer '* member replace 3 kv3 --no-wait --lost'
done

for replication in paxos 2pc forward; do
  step "$replication: too many lost disks, after a change of members"
  begin_cluster --replication "$replication"
  name_new_host HOST
  expect_status 0 rkv -f replicas.conf member add "${in_place_of[HOST]}" --no-wait
  expect_color_at "${address_of_replica[2]}"
  lose_disk 1
  lose_disk 3
  expect_status 0 kv_r.sh stop
  in_place_of[DIR/2/data]=cluster/2/data in_place_of[kv2:7411]=${address_of_replica[2]}
  run_recipe 'rkvd --recover-alone *' <<<yes
  start_recipe alone.log 'rkvd --data-dir DIR/2/data *'
  own_processes+=("$pid")
  expect_color_at "${address_of_replica[2]}"
  run_recipe '* backup *all.dump'
  grep -q '"value":"blue"' all.dump || fail "the backup lacks the key: $(<all.dump)"
  rm all.dump
done

expect_all_recipes_run
