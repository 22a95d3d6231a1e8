#!/bin/bash
# rkvd --check and rkv-etcd --check.
# needs: etcdctl openssl
# shellcheck disable=SC2154 # variables of the libraries
. "$(dirname "$0")/../lib/lib.sh"
. "$(dirname "$0")/../lib/coordination.sh"
. "$(dirname "$0")/../etcd/etcd_lib.sh"
. "$(dirname "$0")/../lib/tls_lib.sh"

make_root ca
make_certificate own ca IP:127.0.0.1
make_certificate other ca IP:127.0.0.9
make_expired_certificate old ca IP:127.0.0.1
echo 'name 127.0.0.1 admin' >rules
(umask 077 && echo "ann:$(openssl passwd -6 secret)" | tee weak >users)
(umask 077 && echo 'some nonsense' >wrong)
echo "# rkv-etcd-token-secret $(openssl rand -hex 32)" >>users
begin_replicas --replication paxos   # they have the ports

expect_refusal() {   # pattern, variables...
  expect_status 2 env "${good[@]}" "${@:2}" "$program" --check
  expect_match "the refusal of ${*:2}" "$error" "$1"
}

expect_as_at_start() {   # variable
  expect_refusal . "$1"
  local checked=$error
  expect_status 2 env "${good[@]}" "$1" "$program"
  expect_equal "the refusal of $1" "$checked" "$(tail -n 1 <<<"$error")"
}

expect_remarks_refused() {
  local each
  for each in "${good[@]}"; do
    expect_refusal . "$each # a remark"
    expect_refusal . "$each    a remark"
  done
}

step 'rkvd'
program=$RKVD
good=(RKVD_{ID=1,REPLICAS=replicas.conf,DATA_DIR=fresh,CREATE=yes,REPLICATION=paxos,ACCESS=rules}
  RKVD_{,PEER_}{TLS=require,CERT=own.pem,KEY=own.key,CA=ca.pem} RKVD_ONE_ROOT=yes
  "RKVD_CLUSTER_ID=$cluster_id" "RKVD_LISTEN=${address_of_replica[1]}")
expect_status 0 env "${good[@]}" "$RKVD" --check
expect_match 'the line' "$output" '^ok: options, replicas file, cert.*peer cert.*access rules$'
expect_status 0 env "${good[@]}" "$RKVD" --check --id 4 --join "$servers"
expect_status 0 "$RKVD" --check --id 1 --replicas replicas.conf --data-dir replicas/1/data
expect_remarks_refused
for side in '' PEER_; do
  expect_refusal 'wrong name' "RKVD_$side"{CERT=other.pem,KEY=other.key}
  expect_refusal 'expired' "RKVD_$side"{CERT=old.pem,KEY=old.key}
done
expect_refusal 'wrong name' RKVD_{REPLICAS=,CERT=other.pem,KEY=other.key}
[[ ! -e fresh ]] || fail 'a check has made the data directory'
for each in ID=9 CLUSTER_ID=12 REPLICATION=raft KEY=other.key {ACCESS,REPLICAS,CONFIG}=wrong; do
  expect_as_at_start "RKVD_$each"
done

step 'rkvd: the file to restore, failing roles, and ports'
expect_status 0 rkv backup all.dump
head -n 2 all.dump >cut.dump
expect_status 0 "$RKVD" --check --data-dir fresh --restore all.dump --fail learner:9:1
expect_match 'the answer' "$output" 'file to restore'
expect_status 0 "$RKVD" --check --data-dir replicas/1/data --restore gone.dump
expect_refusal 'gone.dump: No such' RKVD_RESTORE=gone.dump
expect_refusal 'cut.dump: ' RKVD_RESTORE=cut.dump
expect_refusal 'no role participant' RKVD_FAIL=participant:9:1
expect_refusal 'both have port' RKVD_{LISTEN,HTTP}=127.0.0.1:7500
expect_refusal 'both have port' RKVD_{LISTEN,PEER_LISTEN}=127.0.0.1:7500

step 'a host that cannot be looked up is named'
printf '%s\n' heading.invalid 127.0.0.1 >headed.conf
expect_status 0 "$RKVD" --check --id 2 --replicas headed.conf --data-dir fresh
expect_match 'stderr' "$error" 'heading.invalid'

step 'rkv-etcd'
program=$RKV_ETCD
good=(RKV_ETCD_{,TLS_}{CERT=own.pem,KEY=own.key,CA=ca.pem} RKV_ETCD_{ACCESS=rules,USERS=users}
  "RKV_ETCD_SERVERS=$servers" "RKV_ETCD_LISTEN=${address_of_replica[1]}")
expect_status 0 env "${good[@]}" "$RKV_ETCD" --check
expect_match 'the line' "$output" '^ok: options, certificate .*access rules, users$'
expect_remarks_refused
expect_refusal 'wrong name' RKV_ETCD_TLS_{CERT=other.pem,KEY=other.key}
expect_status 0 env "${good[@]}" RKV_ETCD_TLS_{CERT=other.pem,KEY=other.key} "$RKV_ETCD" --check \
  --advertise https://127.0.0.9:2379
expect_refusal 'no secret for the tokens' RKV_ETCD_USERS=weak
expect_refusal 'expired' RKV_ETCD_TLS_{CERT=old.pem,KEY=old.key}
for each in KEY=other.key {ACCESS,USERS}=wrong; do expect_as_at_start "RKV_ETCD_$each"; done
