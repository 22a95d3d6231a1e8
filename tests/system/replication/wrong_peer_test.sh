#!/bin/bash
# Replicas find each other after their names have led to the wrong ones, and with
# --peer-any-address also if they call from other addresses than their own.
# needs: root unshare mount openssl
# shellcheck disable=SC2154,SC2034 # variables of the libraries
[[ -n ${WRONG_PEER_INSIDE:-} ]] || WRONG_PEER_INSIDE=1 exec unshare --mount bash "$0"
. "$(dirname "$0")/../lib/lib.sh"
. "$(dirname "$0")/../lib/coordination.sh"
. "$(dirname "$0")/../lib/tls_lib.sh"

name_hosts() {   # the last byte of the address of each replica...
  printf '127.0.0.%s host-1.test\n127.0.0.%s host-2.test\n127.0.0.%s host-3.test\n' "$@" >hosts
}

name_hosts 12 13 11
echo 'hosts: files' >switch
mount --bind hosts /etc/hosts || fail 'mount'
mount --bind switch /etc/nsswitch.conf || fail 'mount'

step 'each name leads to the wrong replica at first'
make_replicas 3
peer_port=$(free_ports 1)
for id in 1 2 3; do echo "$id host-$id.test ${port_of_replica[id]} $peer_port"; done >replicas.conf
for id in 1 2 3; do
  rkvd_options=(--listen "${address_of_replica[id]}" --peer-listen "127.0.0.1$id:$peer_port")
  launch "$id"
done
for id in 1 2 3; do
  eventually grep -q 'it refuses: this is replica ., not replica' "replicas/$id/log"
done
name_hosts 11 12 13
for id in 1 2 3; do eventually rkv_at "$id" put a b; done
end_replicas

step 'the certificate stands for the address only if that is asked for'
expect_status 2 "$RKVD" --data-dir none --peer-any-address
expect_match 'the refusal' "$error" 'needs --peer-tls require'
make_root ca
make_certificate peer ca IP:127.0.0.1
make_certificate stranger ca IP:127.0.0.6
tls=(--peer-tls require --peer-ca ca.pem)
make_replicas 2 "${tls[@]}" --peer-cert peer.pem --peer-key peer.key
# A replica calls from the host that its own file names.
sed -E 's/^2 +[^ ]+/2 127.0.0.6/' replicas.conf >proxied.conf
launch_proxied() {   # certificate
  start_process proxied.log "$RKVD" --id 2 --replicas proxied.conf --data-dir proxied --create \
    --cluster-id "$cluster_id" --listen "${address_of_replica[2]}" \
    --peer-listen "127.0.0.1:$(awk '$1 == 2 { print $4 }' replicas.conf)" \
    "${tls[@]}" --peer-cert "$1.pem" --peer-key "$1.key"
  pid_of_replica[2]=$pid
}
launch 1
launch_proxied peer
eventually grep -q 'refused a connection' replicas/1/log
kill_replicas 1
rkvd_options+=(--peer-any-address)
launch 1
eventually rkv_at 2 put a b

step 'the certificate must still name the member'
kill_replicas 2
launch_proxied stranger
eventually grep -q 'the peer certificate of replica 2 has the wrong name' replicas/1/log
