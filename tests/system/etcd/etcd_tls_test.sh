#!/bin/bash
# rkv-etcd with certificates towards its clients and towards rkvd, and under access rules.
# needs: etcdctl curl openssl python3
# shellcheck disable=SC2154 # variables of the libraries
. "$(dirname "$0")/../lib/lib.sh"
. "$(dirname "$0")/../lib/coordination.sh"
. "$(dirname "$0")/etcd_lib.sh"
. "$(dirname "$0")/../lib/tls_lib.sh"

for root in ca clients other; do make_root "$root"; done
make_certificate server ca IP:127.0.0.1
make_certificate gateway ca DNS:gateway
make_certificate admin ca DNS:admin
make_certificate soon ca IP:127.0.0.1 '+5 days'
make_certificate app clients '' '' clientAuth   # only a common name, as kubeadm makes them
make_certificate stranger other DNS:gateway
make_expired_certificate old clients DNS:old
printf '%s\n' 'name admin admin' 'name gateway read,write app/' >rules

to_clients=(--tls-cert server.pem --tls-key server.key)
to_rkvd=(--ca ca.pem --cert gateway.pem --key gateway.key)
export RKV_TLS_CA=ca.pem RKV_TLS_CERT=admin.pem RKV_TLS_KEY=admin.key
export ETCDCTL_CACERT=ca.pem ETCDCTL_CERT=app.pem ETCDCTL_KEY=app.key

expect_refusal() {   # a pattern of the reason, arguments...
  expect_status 2 timeout "$deadline" "$RKV_ETCD" --listen "127.0.0.1:$(free_ports 1)" "${@:2}"
  expect_match "the error of ${*:2}" "$error" "$1"
}

https() {   # name of the certificate or "none", path, arguments of curl...
  local own=(--cert "$1.pem" --key "$1.key")
  [[ $1 != none ]] || own=()
  curl --disable --silent --show-error --noproxy '*' --max-time "$deadline" --cacert ca.pem \
    "${own[@]}" "${@:3}" "$gateway$2"
}

health_is() {   # status of HTTP, name of the certificate
  [[ $(https "$2" /health -o /dev/null -w '%{http_code}' 2>/dev/null) == "$1" ]]
}

expect_log() {   # id of the gateway, pattern
  wait_until "$deadline" grep -qE -e "$2" "gateway-$1.log" ||
    fail "the log does not say '$2': $(<"gateway-$1.log")"
}

# At an address of its own. Sets $gateway.
launch_tls_gateway() {   # id, options...
  launch_gateway "$1" -s "$servers" "${@:2}"
  gateway=https://${address_of_gateway[$1]}
}

expect_denied() {   # arguments of etcdctl...
  expect_match "the error of $*" "$(ctl "$@" 2>&1)" 'Error: etcdserver: permission denied'
}

make_replicas 1 --tls require --cert server.pem --key server.key --ca ca.pem --access rules
launch_all

step 'mistakes in the options'
expect_refusal '--tls-cert and --tls-key go together' --tls-cert server.pem
expect_refusal '--tls-key app.key.*does not fit' --tls-cert server.pem --tls-key app.key
expect_refusal '--tls-ca missing.pem' "${to_clients[@]}" --tls-ca missing.pem
expect_refusal '--tls-cert old.pem.*expired' --tls-cert old.pem --tls-key old.key
expect_refusal '--tls-ca needs --tls-cert' --tls-ca ca.pem
expect_refusal 'needs --ca.*--tls-cert' --cert server.pem --key server.key
expect_refusal '--cert and --key go together' --ca ca.pem --key gateway.key
expect_refusal '--client-cert-auth.*--tls-ca' "${to_clients[@]}" --client-cert-auth
expect_refusal 'client-cert-auth' "${to_clients[@]}" --tls-ca ca.pem --client-cert-auth=false
expect_refusal 'not both' "${to_clients[@]}" --cert-file server.pem

step 'etcdctl and curl with certificates, and the names of options that etcd has'
cp clients.pem trusted.pem
launch_tls_gateway 1 --cert-file server.pem --key-file server.key --client-cert-auth \
  --trusted-ca-file trusted.pem "${to_rkvd[@]}"
eventually health_is 200 app
expect_ctl OK put app/color blue
expect_equal 'the value' "$(rkv_at 1 get app/color)" blue
expect_status 0 https app /v3/kv/range -d "{\"key\":\"$(printf app/color | base64)\"}"
expect_match 'the reply' "$output" "$(printf blue | base64)"
expect_match 'the members' "$(ctl member list)" "$gateway"
expect_status 0 ctl endpoint status --cluster
expect_status 0 ctl lock app/lock true
check tls "${address_of_gateway[1]}" ca.pem app

step 'TLS 1.2 needs forward secrecy and AEAD, resumes no session, and can be turned off'
expect_status 0 https app /health --tls-max 1.2 --fail
expect_status 35 https app /health --tls-max 1.2 --ciphers 'ALL:!AESGCM:!CHACHA20'
expect_log 1 'offers no fitting cipher'
expect_status 35 https stranger /health --tls-max 1.2
expect_status 0 openssl s_client -connect "${address_of_gateway[1]}" -tls1_2 -reconnect \
  -cert app.pem -key app.key </dev/null
[[ $output != *Reused* ]] || fail 'a session is resumed'
launch_tls_gateway 4 "${to_clients[@]}" "${to_rkvd[@]}" --tls-min-version TLS1.3
eventually health_is 200 none
expect_status 35 https none /health --tls-max 1.2
stop_gateway 4
gateway=https://${address_of_gateway[1]}

step 'all clients have the rights of the gateway'
expect_denied put other 1
expect_denied get --prefix ''
expect_denied lease list
expect_status 0 ctl endpoint health
expect_log 1 'denied.*other'
expect_status 0 https app /v3/kv/range -d '{"key":"eA=="}' -w ' %{http_code}'
expect_match 'the reply' "$output" '"code":7.* 403$'

step 'a Txn that may not read a range is denied before it writes'
put='{"request_put":{"key":"'$(printf app/new | base64)'"}}'
range='{"request_range":{"key":"eA==","range_end":"eQ=="}}'
for branches in "\"success\":[$put,$range]" "\"success\":[$put],\"failure\":[$range]"; do
  expect_status 0 https app /v3/kv/txn -d "{$branches}" -w ' %{http_code}'
  expect_match 'the reply' "$output" '"code":7.* 403$'
  expect_ctl '' get app/new
done

step 'clients that are refused'
for mistake in 'none shown no certificate' 'stranger CN=stranger' 'old CN=old.*expired'; do
  health_is 000 "${mistake%% *}" || fail "this client is served: $mistake"
  expect_log 1 "TLS with 127.0.0.1 failed: .*${mistake#* }"
done
expect_status 0 curl --disable --silent --show-error --noproxy '*' --max-time "$deadline" \
  --write-out '%{http_code}' "http://${address_of_gateway[1]}/health"
expect_match 'the reply to plain HTTP' "$output" 'Use https://.*400$'
expect_log 1 'does not speak TLS'

step 'SIGHUP: a wrong file changes nothing, and a removed root ends its connections'
start_ctl seen watch app/color --rev 1
watcher=$pid
eventually grep -q blue seen
echo nothing >trusted.pem
kill -HUP "${pid_of_gateway[1]}"
expect_log 1 'reload failed: --tls-ca trusted.pem.*stay in force'
expect_ctl OK put app/color red
eventually grep -q red seen
cp other.pem trusted.pem
kill -HUP "${pid_of_gateway[1]}"
expect_log 1 'is closed: the root of its certificate is not in --tls-ca'
health_is 200 stranger || fail 'the new root is not trusted'
health_is 000 app || fail 'the old root is still trusted'
end_processes "$watcher"
stop_gateway 1

step 'an intermediate as the anchor, revocation lists, and few descriptors'
for each in store laptops; do
  make_root "$each" clients
  make_certificate "of-$each" "$each" "DNS:$each"
  cat "$each.pem" >>"of-$each.pem"
done
make_revocation_list revoked store '+7 days'
make_revocation_list servers ca '+7 days'
probes=127.0.0.1:$(free_ports 1)
printf '#!/bin/bash\nulimit -n 300 && exec %q "$@"\n' "$RKV_ETCD" >with-few-files
chmod +x with-few-files
RKV_ETCD=$PWD/with-few-files launch_tls_gateway 1 "${to_clients[@]}" --tls-ca store.pem \
  --client-crl-file revoked.pem "${to_rkvd[@]}" --crl servers.pem --http "$probes"
expect_log 1 'limit of open files .* is 300.* connections at the client port'
eventually health_is 200 of-store
health_is 000 of-laptops || fail 'the sibling of the intermediate is trusted'
ETCDCTL_CERT=of-store.pem ETCDCTL_KEY=of-store.key start_ctl seen-below watch app/color --rev 1
watcher=$pid
eventually grep -q blue seen-below
problems_are() {   # number
  gateway=https://$probes https none /metrics | grep -x "rkv_etcd_security_problems $1" >/dev/null
}
rm revoked.pem
kill -HUP "${pid_of_gateway[1]}"
eventually problems_are 1
make_revocation_list revoked store '+7 days' of-store
make_revocation_list servers ca '+7 days' server
kill -HUP "${pid_of_gateway[1]}"
expect_log 1 'is closed: the certificate of CN=of-store is revoked by --tls-crl'
health_is 000 of-store || fail 'a revoked certificate is trusted'
problems_are 0 || fail 'the failed reload is still reported'
expect_log 1 'CN=server is revoked by --crl'
end_processes "$watcher"
stop_gateway 1

step 'a gateway that rkvd refuses, until it gets a good certificate'
cp stranger.pem own.pem
cp stranger.key own.key
launch_tls_gateway 2 --tls-cert soon.pem --tls-key soon.key --ca ca.pem --cert own.pem --key own.key
expect_log 2 'a certificate of --tls-cert has [45] days left'
expect_log 2 'cannot use the cluster: .*unknown root'
eventually health_is 503 none
cp gateway.pem own.pem
cp gateway.key own.key
kill -HUP "${pid_of_gateway[2]}"
eventually health_is 200 none

step 'a gateway that loses its line sends its clients on to others'
echo 'name admin admin' >rules
kill -HUP "${pid_of_replica[1]}"
eventually health_is 503 none
has_no_leader() { https none /v3/kv/range -d '{"key":"eA=="}' | grep -q 'no leader'; }
eventually has_no_leader
stop_gateway 2

step 'a gateway without TLS'
launch_tls_gateway 3
expect_log 3 'cannot use the cluster: .*TLS'
eventually is_unhealthy "${address_of_gateway[3]}"
health_is 000 app || fail 'it answers with TLS'
expect_log 3 'has begun TLS, but the gateway has no --tls-cert'
stop_gateway 3
