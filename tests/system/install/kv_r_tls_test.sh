#!/bin/bash
# kv_r.sh start --tls, certificate and reload on one host, under every replication and with
# gateways. kv_r_ssh_test.sh has several hosts.
# needs: curl openssl etcdctl redis-server
# timeout: 300
# shellcheck source=tests/system/lib/lib.sh
. "$(dirname "$0")/../lib/lib.sh"

export RKV_ETCD=$BUILD/rkv-etcd
tls=$test_directory/cluster/tls

as() {   # client, arguments of rkv...
  "$RKV" -f replicas.conf --ca "$tls/ca.pem" --cert "$tls/clients/$1.pem" \
    --key "$tls/clients/$1.key" "${@:2}"
}

# Runs a command with the settings that kv_r.sh has printed last.
as_printed() {   # command...
  bash -c "$(grep '^  export ' <<<"$printed")"$'\n''exec "$@"' bash "$@"
}

expect_refusal() {   # exit status, text, arguments of kv_r.sh...
  expect_status "$1" kv_r "${@:3}"
  expect_one_line 'stderr' "$error"
  expect_match 'stderr' "$error" "$2"
}

names_of() {   # host
  openssl x509 -noout -ext subjectAltName -in "$tls/replicas/$1/server.pem"
}

stop_and_clean() {
  expect_status 0 kv_r stop
  expect_status 0 kv_r clean
  [[ ! -e cluster ]] || fail "clean leaves $(ls cluster)"
}

step 'wrong names and options make nothing'
prepare_cluster 3
# shellcheck disable=SC2016 # text
for name in '' ../up a/CN=b 'a,DNS:operator' $'a\nb' '$(touch ran)' '*.example' . a..b 'a b' é \
  "$(printf 'a%.0s' {1..201})"; do
  expect_refusal 2 'cannot have the name' certificate "$name"
  expect_refusal 2 'cannot name the host' certificate --replica kv1 "$name"
done
expect_refusal 2 'without a port' certificate --replica kv1:7411
expect_refusal 2 'cannot name the host' certificate --replica 10.0.0.256
expect_refusal 2 'takes NAME' certificate a b
expect_refusal 2 'from 1 to 3650' certificate a --days 0
expect_refusal 1 'no roots' certificate --renew
[[ ! -e cluster ]] || fail 'there is a directory'
expect_refusal 2 '--cert is for kv_r.sh' start --tls --cert other.pem

step 'a cluster without TLS is not changed by certificate, and not by start --tls while it runs'
expect_status 0 kv_r start
expect_status 0 kv_r certificate --replica 2001:db8::1 kv1.example
expect_match 'its names' "$(names_of 2001:db8::1)" 'IP Address:2001:DB8:.*DNS:kv1.example'
expect_status 0 kv_r restart 1
expect_status 0 rkv_at 1 put before value
expect_refusal 1 'run stop, then start --tls' start --tls
expect_status 0 kv_r stop

step 'start --tls keeps the data, and says how to call'
expect_status 0 kv_r start --tls --http --log-level warning
printed=$output
expect_status 0 as_printed "$RKV" -f replicas.conf get before
expect_status 5 rkv_at 1 get before
expect_status 5 rkv_at 1 --ca "$tls/ca.pem" get before
expect_equal 'what others can read' "$(find "$tls" -perm /077)" ''
expect_equal 'keys of roots in the folders of hosts' \
  "$(grep -rlFf <(sed -s -n 2p "$tls"/roots/*) "$tls/replicas")" ''

step 'a client gets its rights with the printed line, and reload'
expect_status 0 kv_r certificate Billing.example
printed=$output
expect_status 5 as_printed "$RKV" -f replicas.conf put billing.example/a 1
tail -n 1 <<<"$printed" >>"$tls/access"
expect_status 0 kv_r reload
expect_equal 'reload' "$output" 'reloaded: 1 2 3'
expect_status 0 as_printed "$RKV" -f replicas.conf put billing.example/a 1
expect_status 5 as billing.example get before

step 'reload reports wrong rules, and the old ones stay'
echo 'name billing.example everything' >>"$tls/access"
for _ in 1 2; do
  expect_status 1 kv_r reload
  expect_match 'stderr' "$error" "replica 3: .*$tls/access:$(wc -l <"$tls/access")"
done
expect_status 0 as billing.example get billing.example/a
sed -i '$d' "$tls/access"

step 'certificates are renewed without a restart'
pids=$(cat cluster/?/pid)
expect_status 0 kv_r certificate --renew --days 10
expect_status 0 kv_r reload
expect_match 'status' "$(as operator status 2>&1)" 'replica 3 expires'
expect_status 0 kv_r certificate --replica 127.0.0.1
expect_status 0 kv_r reload
[[ $(as operator status 2>&1) != *'replica 3 expires'* ]] || fail 'it keeps the old certificates'
expect_equal 'the processes' "$(cat cluster/?/pid)" "$pids"
expect_match 'the further name' "$(names_of 2001:db8::1)" kv1.example

step 'later commands need no --tls'
expect_status 0 kv_r restart 2
mapfile -t ports < <(free_ports 2)
expect_status 0 kv_r add "localhost:${ports[0]}:${ports[1]}"
expect_status 0 kv_r stop
expect_status 0 kv_r start
expect_status 0 as operator get before
expect_status 5 "$RKV" -s "localhost:${ports[0]}" get before

step 'the gateways take only the clients of their own root'
first=$(free_ports 10 | sed -n 1p)   # the gateways count up from it
expect_status 0 kv_r start --etcd-port "$first"
expect_match 'start' "$output" "etcd endpoints: https://127.0.0.1:$first,"
expect_status 1 grep 'TLS with' "$test_directory"/cluster/E?/log   # kv_r.sh has checked the ports
expect_status 0 kv_r certificate --etcd apiserver
printed=$output
endpoint=(--endpoints "https://127.0.0.1:$first")
expect_status 0 as_printed etcdctl "${endpoint[@]}" --command-timeout "${deadline}s" get before
expect_equal 'the key and its value' "$output" $'before\nvalue'
expect_status 1 etcdctl "${endpoint[@]}" --command-timeout 1s --cacert "$tls/ca.pem" \
  --cert "$tls/clients/billing.example.pem" --key "$tls/clients/billing.example.key" get before
expect_status 0 kv_r reload
expect_equal 'reload' "$output" 'reloaded: 1 2 3 4 E1 E2 E3 E4'

step 'the ports of --http speak HTTPS'
mapfile -t urls < <(kv_r status | grep -o 'https:.*')
expect_equal 'the number of addresses' "${#urls[@]}" 8
expect_status 0 curl --noproxy '*' --fail-early -fsS --cacert "$tls/ca.pem" "${urls[@]}"
cp -r "$tls" operator
stop_and_clean

step 'a host that has only its own folder; the other replications'
for replication in 2pc forward redis; do
  prepare_cluster 3
  mkdir -p "$tls/replicas" && cp -r operator/replicas/127.0.0.1 "$tls/replicas"
  expect_status 0 kv_r start --tls --replication "$replication"
  expect_status 0 kv_r restart 2
  expect_refusal 1 "no roots.*operator's host" certificate mallory
  tls=operator expect_status 0 as operator put key value
  expect_status 5 rkv_at 1 get key
  [[ $replication != redis || -s cluster/redis-password ]] || fail 'Redis has no password'
  stop_and_clean
done

step 'one of several hosts makes no roots of its own, and does not remove them'
prepare_cluster 1
cat replicas.conf - <<<'2 192.0.2.1' >several.conf   # no replica is started with it
expect_refusal 1 'certificate --replica 127.0.0.1, and copy' -f several.conf start --tls
expect_status 0 kv_r start --tls
expect_status 0 kv_r stop
expect_status 0 kv_r -f several.conf clean
[[ -d $tls/roots ]] || fail 'clean has removed the roots, which the other host needs'
stop_and_clean

step 'with a value, --tls is the option of rkvd'
files=$PWD/operator/replicas/127.0.0.1
export RKV_TLS_CA=$files/ca.pem
expect_status 0 kv_r start --tls require --cert "$files/server.pem" --key "$files/server.key"
expect_status 0 rkv_at 1 put key value
[[ ! -e $tls ]] || fail 'kv_r.sh has made certificates'
