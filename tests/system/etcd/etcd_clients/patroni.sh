#!/bin/bash
# Two PostgreSQL servers under Patroni, which speaks JSON to the gateways and logs in with a
# password. The primary stays while the leader of rkv and each gateway in turn are killed. When it
# is killed itself, its lease ends and the other one takes over.
# shellcheck disable=SC2154 # variables of the sourced files
. "$(dirname "${BASH_SOURCE[0]}")/lib.sh"

ttl_s=30

# PostgreSQL does not run as root.
start_node() {   # number
  install -d -o nobody "node-$1"
  cat >"node-$1.yml" <<END
scope: check
name: node$1
etcd3:
  hosts: $gateways
  username: patroni
  password: of-patroni
restapi: {listen: "127.0.0.1:800$1", connect_address: "127.0.0.1:800$1"}
watchdog: {mode: "off"}
bootstrap:
  dcs: {ttl: $ttl_s, loop_wait: 2, retry_timeout: 12}
  initdb: [no-sync, {auth: trust}, {locale: C}]
postgresql:
  listen: 127.0.0.1:543$1
  connect_address: 127.0.0.1:543$1
  data_dir: $test_directory/node-$1/data
  bin_dir: $(dirname "$(realpath "$(command -v postgres)")")
  pgpass: $test_directory/node-$1/pgpass
  basebackup: {checkpoint: fast}
  parameters:
    unix_socket_directories: $test_directory/node-$1
    dynamic_shared_memory_type: sysv   # this kind ends with the check
    fsync: "off"
  authentication:
    superuser: {username: postgres}
    replication: {username: replicator, password: unused}
END
  chmod 644 "node-$1.yml"
  start_program "node-$1" setpriv --reuid nobody --regid "$(id -g nobody)" --clear-groups \
    env HOME="$test_directory/node-$1" patroni "node-$1.yml"
}

has_role() {   # number, primary or replica
  http "http://127.0.0.1:800$1/$2"
}

sql() {   # number, statement
  psql --no-psqlrc -h 127.0.0.1 -p "543$1" -U postgres -Atc "$2"
}

# A field of the key that the primary holds.
leader_key() {   # field
  ctl --user patroni:of-patroni get /service/check/leader -w fields | sed -n "s/^\"$1\" : //p"
}

# Both nodes learn of the change through their watches.
expect_new_setting() {   # megabytes
  local node
  eventually 'patronictl changes no setting' \
    patronictl -c node-1.yml edit-config --force --pg "work_mem=$1MB"
  for node in 1 2; do
    eventually "node $node misses a setting" prints "$1MB" sql "$node" 'show work_mem'
  done
}

step "$(patroni --version) and $(postgres --version) start"
chmod 755 "$test_directory"
echo 'user patroni read,write /service/' >rules
(umask 077 && echo "patroni:$(openssl passwd -6 of-patroni)" >users)
gateway_options=(--access rules --users users)
start_servers
start_node 1
eventually 'node 1 does not become the primary' has_role 1 primary
start_node 2
eventually 'node 2 does not follow' has_role 2 replica
expect_status 0 sql 1 'create table numbers as select 1 as number'
eventually 'the row is not copied' prints 1 sql 2 'select * from numbers'
expect_status 0 patronictl -c node-1.yml list -f tsv
expect_match 'the members' "$output" 'node1.*Leader.*node2.*Replica'
created=$(leader_key CreateRevision)
expect_match 'the revision of the leader key' "$created" '^[1-9]'

for gateway in 1 2 3; do
  step "the leader and gateway $gateway are killed"
  without_leader "$gateway" expect_new_setting $((10 + gateway))
done

step 'the primary has kept its lease'
sleep $((ttl_s + 5))   # a lease that is no longer renewed ends in this time
expect_equal 'the revision of the leader key' "$(leader_key CreateRevision)" "$created"
expect_status 0 has_role 1 primary
expect_equal 'the demotions' "$(grep -i demot node-1.log)" ''

step 'with the pause of docs/migration.txt, the primary stays through an outage and a restore'
follow_manual() {   # command of patronictl
  local line
  line=$(grep "^    patronictl $1" "$repository/docs/migration.txt") || fail "no recipe has $1"
  expect_status 0 env PATRONICTL_CONFIG_FILE=node-1.yml timeout "$deadline" bash -c "$line"
}
misses_store() { tail -n "+$lines" node-1.log | grep 'DCS is not accessible'; }
follow_manual pause
lines=$(wc -l <node-1.log)
for gateway in 1 2 3; do kill_program "gateway-$gateway"; done
eventually 'node 1 does not miss its store' misses_store
expect_status 0 rkv_at 1 backup paused.dump
expect_status 0 rkv_at 1 restore --yes --no-backup paused.dump
for gateway in 1 2 3; do start_gateway "$gateway"; done
follow_manual resume
expect_new_setting 20
eventually 'node 1 is not the primary' has_role 1 primary
expect_equal 'the demotions' "$(grep -i demot node-1.log)" ''

step 'the primary is killed, and the other node takes over'
kill_program node-1
kill -QUIT "$(head -n 1 node-1/data/postmaster.pid)"
eventually 'node 2 does not take over' has_role 2 primary
eventually 'node 2 takes no write' sql 2 'insert into numbers values (2)'
expect_equal 'the holder of the leader key' "$(leader_key Value)" '"node2"'
expect_programs_run
expect_equal_states
