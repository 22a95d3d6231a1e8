#!/bin/bash
# rkvd and rkv-etcd use renewed certificates and revocation lists without a signal.
# needs: curl openssl
# shellcheck disable=SC2154 # variables of the libraries
. "$(dirname "$0")/../lib/lib.sh"
. "$(dirname "$0")/../lib/coordination.sh"
. "$(dirname "$0")/../etcd/etcd_lib.sh"
. "$(dirname "$0")/../lib/tls_lib.sh"

make_root ca
for name in first second third; do
  mkdir "$name"
  make_certificate "$name/server" ca IP:127.0.0.1
done
for name in gateway ann; do make_certificate "$name" ca "DNS:$name"; done
make_revocation_list revoked ca '+7 days'
printf 'name %s admin\n' gateway ann >rules
cp -r first copy
ln -s copy live
export RKV_TLS_CA=ca.pem RKV_TLS_CERT=gateway.pem RKV_TLS_KEY=gateway.key

both_show() {   # folder
  local address
  for address in "$servers" "${address_of_gateway[1]}"; do
    [[ $(openssl s_client -connect "$address" -cert gateway.pem -key gateway.key </dev/null 2>&1) \
      == *"$(<"$1/server.pem")"* ]] || return
  done
}

both_log() {   # pattern
  grep -q -e "$1" replicas/1/log && grep -q -e "$1" gateway-1.log
}

https() {   # name of the certificate, path
  curl --disable -fs --max-time "$deadline" --cacert ca.pem --cert "$1.pem" --key "$1.key" \
    "https://${address_of_gateway[1]}$2"
}

ann_reads() { rkv_at 1 --cert ann.pem --key ann.key ls 2>/dev/null; }
is_ann_refused() { ! ann_reads && ! https ann /health; }

make_replicas 1 --tls require --cert live/server.pem --key live/server.key --ca ca.pem \
  --crl revoked.pem --access rules
launch_all
launch_gateway 1 -s "$servers" --tls-cert live/server.pem --tls-key live/server.key \
  --tls-ca ca.pem --tls-crl revoked.pem --ca ca.pem --cert gateway.pem --key gateway.key \
  --access rules
eventually https ann /health

step 'a pair that is half written changes nothing'
cp second/server.pem live
eventually both_log 'the key does not fit.*stay in force'
both_show first || fail 'the old certificate is gone'
head -c 100 second/server.key >live/server.key
eventually both_log 'its key is damaged.*stay in force'
both_show first || fail 'the old certificate is gone'
expect_match 'the metrics' "$(https ann /metrics)" 'rkv_etcd_security_problems 1'

step 'the whole pair is used'
cp second/server.key live
eventually both_show second
expect_match 'the metrics' "$(https ann /metrics)" 'rkv_etcd_security_problems 0'

step 'a certificate without the own host needs a signal'
mkdir stranger
make_certificate stranger/server ca DNS:stranger
cp stranger/server.* live
eventually both_log 'no longer this host, 127.0.0.1'
both_show second || fail 'the old certificate is gone'
expect_status 0 rkv_at 1 status
expect_match 'the status' "$output" 'does not name its host'
kill -HUP "${pid_of_replica[1]}" "${pid_of_gateway[1]}"
eventually both_show stranger

step 'a link is turned to older files, as in a volume of Kubernetes; the rules wait for a reload'
echo 'name gateway admin' >rules
ln -sfn third live
eventually both_show third
expect_status 0 ann_reads

step 'a new revocation list'
make_revocation_list revoked ca '+7 days' ann
eventually is_ann_refused
expect_status 0 https gateway /health
stop_gateway 1
expect_equal 'the renewals' "$(grep -c 'uses the changed files' gateway-1.log)" 3
