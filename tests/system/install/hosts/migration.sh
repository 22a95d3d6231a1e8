# shellcheck shell=bash disable=SC2034,SC2154 # what lib.sh uses and sets
# The recipes of docs/migration.txt, for the hosts of lib.sh; to be sourced.

pki=/etc/kubernetes/pki/etcd

# Lets each shell begin with the page's first block, with the addresses of its host.
name_hosts() {   # count
  local number all
  all=$(seq -s, -f "$network.%g" "$1")
  find_block migration ' HOSTS='
  for number in $(seq "$1"); do
    preamble_of[number]=$(sed -E "s/ HOST=[^ ]+/ HOST=$network.$number/; s/ HOSTS=.*/ HOSTS=$all/" \
      <<<"$block")
  done
}

# The options are those of kubeadm's manifest.
configure_etcd() {   # number
  local url=https://$network.$1 members
  members=$(printf ",kv%s=https://$network.%s:2380" 1 1 2 2 3 3)
  printf 'ETCD_%s\n' "NAME=kv$1" DATA_DIR=/var/lib/etcd "INITIAL_CLUSTER=${members#,}" \
    "LISTEN_CLIENT_URLS=https://127.0.0.1:2379,$url:2379" "ADVERTISE_CLIENT_URLS=$url:2379" \
    {LISTEN,INITIAL_ADVERTISE}"_PEER_URLS=$url:2380" {,PEER_}CLIENT_CERT_AUTH=true \
    {,PEER_}"TRUSTED_CA_FILE=$pki/ca.crt" "CERT_FILE=$pki/server.crt" "KEY_FILE=$pki/server.key" \
    "PEER_CERT_FILE=$pki/peer.crt" "PEER_KEY_FILE=$pki/peer.key" >"host-$1/etc/default/etcd"
}

# Calls the store as kubeadm's API server does.
as_client() {   # number, arguments of etcdctl...
  at_host "$1" etcdctl --endpoints "https://127.0.0.1:${client_port:-2379}" --cacert "$pki/ca.crt" \
    --cert "$pki/../apiserver-etcd-client.crt" --key "$pki/../apiserver-etcd-client.key" "${@:2}"
}

prepare_for_rkv() {   # numbers...
  follow migration 'apt install' "$@"
  follow migration ONE_ROOT "$@"
  follow migration 'rkvd --check' "$@"
}

set_rkv_up() {
  prepare_for_rkv 1 2 3
  follow migration 'single --init' 2
  follow migration 'enable --now rkv-etcd' 1 2 3
}

move_to_rkv() {   # the block that turns etcd off, as a pattern
  local number highest newest=''
  follow migration 'rkv status' 1
  highest=${output##* }
  follow migration "$1" 1 2 3
  for number in 1 2 3; do
    follow migration 'restore --dry-run' "$number"
    expect_match 'the dry run' "$output$error" 'revision ([0-9]+)'
    ((BASH_REMATCH[1] < highest)) || highest=${BASH_REMATCH[1]} newest=$number
  done
  [[ -n $newest ]] || fail "no file has the revision $highest"
  follow_and_agree migration 'no-backup .DATA' "$newest"
  follow migration 'endpoint health' 1 2 3
}

# Host 4 has its certificates.
add_fourth_host() {
  local number
  for number in 1 2 3; do
    follow migration 'for each in' "$number"
    expect_soon rkv_on "$number" -s "$network.$number" health
  done
  prepare_for_rkv 4
  follow migration 'enable --now rkv-etcd' 4
  expect_voting_hosts "$(echo "$network".{1..4})"
  follow migration 'endpoint health' 4
}

shows_its_certificate() {   # number, port
  local files=host-$1$pki
  nsenter --net="/run/netns/kv$1" openssl s_client -connect "$network.$1:$2" \
    -cert "$files/server.crt" -key "$files/server.key" </dev/null 2>/dev/null | openssl x509 |
    cmp - "$files/server.crt"
}

# The host has new certificates.
reload_certificates() {   # number
  local port
  ! succeeds shows_its_certificate "$1" 2379 || fail 'the certificate is not new'
  follow migration try-reload "$1"
  for port in 2379 7411; do expect_soon shows_its_certificate "$1" "$port"; done
}

move_to_etcd() {   # the block that starts etcd, as a pattern
  local number
  follow migration 's/:2379' "${!init_of[@]}"
  name_hosts 3
  follow migration 'save back.db' 1
  for number in 2 3; do cp host-1/root/back.db "host-$number/root"; done
  follow migration 'snapshot restore' 1 2 3
  follow migration "$1" 1 2 3
}
