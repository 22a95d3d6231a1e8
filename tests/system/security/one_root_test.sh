#!/bin/bash
# rkvd --one-root and a gateway, with certificates as kubeadm makes them: one root, and clients that
# have only a common name.
# needs: etcdctl openssl python3
# shellcheck disable=SC2154 # variables of the libraries
. "$(dirname "$0")/../lib/lib.sh"
. "$(dirname "$0")/../lib/coordination.sh"
. "$(dirname "$0")/../etcd/etcd_lib.sh"
. "$(dirname "$0")/../lib/tls_lib.sh"

make_root ca
make_certificate server ca IP:127.0.0.1
make_certificate peer ca IP:127.0.0.1
for name in api-server health-check 127.0.0.1; do make_certificate "$name" ca '' '' clientAuth; done
printf '%s\n' 'name 127.0.0.1 admin' 'cn api-server read,write app/' >rules
options=(--tls require --cert server.pem --key server.key --ca ca.pem
  --peer-tls require --peer-cert peer.pem --peer-key peer.key --peer-ca ca.pem)
export RKV_TLS_CA=ca.pem RKV_TLS_CERT=server.pem RKV_TLS_KEY=server.key ETCDCTL_CACERT=ca.pem

as() {   # name of a certificate, command...
  RKV_TLS_CERT=$1.pem RKV_TLS_KEY=$1.key ETCDCTL_CERT=$1.pem ETCDCTL_KEY=$1.key "${@:2}"
}

step 'one root must be asked for, and needs rules'
expect_status 2 "$RKVD" --data-dir none "${options[@]}" --access rules
expect_match 'the refusal' "$error" 'same root.*--one-root'
expect_status 2 "$RKVD" --data-dir none "${options[@]}" --one-root
expect_match 'the refusal' "$error" '--one-root needs .*--access'

step "rkvd knows a common name, which is never a host's name"
begin_replicas "${options[@]}" --access rules --one-root
expect_status 0 as api-server rkv put app/color blue
expect_status 5 as api-server rkv get other
expect_status 5 as health-check rkv get app/color
expect_match 'the refusal' "$error" "a line 'cn' can name its common name, health-check"
expect_status 5 as 127.0.0.1 rkv get app/color

step 'so does the gateway'
launch_gateway 1 -s "$servers" --access rules --tls-cert server.pem --tls-key server.key \
  --tls-ca ca.pem --ca ca.pem --cert server.pem --key server.key
gateway=https://${address_of_gateway[1]}
eventually as api-server ctl put app/size large >/dev/null 2>&1
as api-server expect_ctl blue get app/color --print-value-only
for name in health-check 127.0.0.1; do
  expect_match "a get of $name" "$(as "$name" ctl get app/color 2>&1)" 'permission denied'
done
expect_match 'a snapshot' "$(as api-server ctl snapshot save no.db 2>&1)" 'permission denied'
expect_status 0 as server ctl snapshot save all.db

step 'a replica joins by the printed command'
mapfile -t ports < <(free_ports 2)
expect_status 0 rkv member add "127.0.0.1:${ports[0]}:${ports[1]}" --no-wait
read -ra words < <(sed -n '/rkvd --join/,/[^\\]$/p' <<<"$output" | tr -d '\\\n' |
  sed -E 's/DIR/fourth/; s/ca FILE/ca ca.pem/g; s/cert FILE/cert peer.pem/g
    s/key FILE/key peer.key/g; s/access FILE/access rules/')
start_process fourth.log "$RKVD" "${words[@]:1}"
expect_status 0 rkv member add "127.0.0.1:${ports[0]}:${ports[1]}"
