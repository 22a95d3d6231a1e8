#!/bin/bash
# Kubernetes moves from three hosts of etcd to rkv, through a restore, and back. Its programs keep
# running, and a deployment scales after each step. The hosts are addresses of loopback. The files
# of options are those that docs/etcd.txt prints; this script takes the place of systemd.
# shellcheck disable=SC2154 # variables of the sourced files
. "$(dirname "${BASH_SOURCE[0]}")/lib.sh"
. "$(dirname "${BASH_SOURCE[0]}")/api_server.sh"

urls=https://127.0.0.1:2379,https://127.0.0.2:2379,https://127.0.0.3:2379
members=1=https://127.0.0.1:2380,2=https://127.0.0.2:2380,3=https://127.0.0.3:2380
gateways=https://127.0.0.1:2379

# Prints a file of the manual, for a host.
file_of_manual() {   # its path, number of the host
  sed -n "\\,^ *$1\$,,/^\$/p" "$repository/docs/etcd.txt" | sed -E "1d; s/^ +//; s/ {2,}.*//
    s/10\\.0\\.0\\./127.0.0./g; s/HOST/127.0.0.$2/g; s,/etc/rkv/(etcd-)?tls/,$2/,g
    s,/var/lib/rkvd/N,$2/data,; s/=ID\$/=0123456789abcdef0123456789abcdef/" | grep .
}

admin() {   # arguments of etcdctl...
  ctl --cacert ca.pem --cert kube-etcd-healthcheck-client.pem \
    --key kube-etcd-healthcheck-client.key "$@"
}

start_etcd() {
  local n
  for n in 1 2 3; do
    start_program "store-$n" etcd --name "$n" --data-dir "$n/etcd" --initial-cluster "$members" \
      --listen-client-urls "https://127.0.0.$n:2379" --listen-peer-urls "https://127.0.0.$n:2380" \
      --advertise-client-urls "https://127.0.0.$n:2379" \
      --initial-advertise-peer-urls "https://127.0.0.$n:2380" --client-cert-auth \
      --cert-file "$n/server.crt" --key-file "$n/server.key" --trusted-ca-file ca.pem \
      --peer-cert-file "$n/peer.crt" --peer-key-file "$n/peer.key" --peer-trusted-ca-file ca.pem
  done
}

start_rkv() {   # snapshot, further variables of rkvd...
  local n variables
  for n in 1 2 3; do
    rm -rf "$n/data" && install -d -m 700 "$n/data" && install -m 644 "$1" "$n/data/.snapshot.db"
    mapfile -t variables < <(file_of_manual /etc/rkv/rkvd-N.env "$n")
    start_program "store-$n" env "${variables[@]}" "${@:2}" "$RKVD" --id "$n" \
      --replicas replicas.conf --data-dir "$n/data"
    mapfile -t variables < <(file_of_manual /etc/default/rkv-etcd "$n")
    start_program "store-gateway-$n" env "${variables[@]}" "$BUILD/rkv-etcd"
  done
}

stop_store() {
  local name
  stopped_s=$SECONDS
  for name in "${!pid_of[@]}"; do [[ $name != store-* ]] || kill_program "$name"; done
}

has_pods() {   # count
  (($(kubectl get pods -o name | wc -l) == $1))
}

expect_scaling() {   # count
  eventually 'the deployment cannot be scaled' kubectl scale deployment web --replicas "$1"
  local written_s=$SECONDS
  eventually "the deployment does not get $1 pods" has_pods "$1"
  [[ -n ${stopped_s:-} ]] || return 0
  echo "  since the stop: $((written_s - stopped_s)) s to a write, $((SECONDS - stopped_s)) to pods"
  stopped_s=''
}

step "$(kube-apiserver --version) starts on $(etcd --version | head -n 1)"
make_root ca
for name in kube-apiserver-etcd-client kube-etcd-healthcheck-client; do
  make_certificate "$name" ca '' '' clientAuth
done
file_of_manual /etc/rkv/replicas.conf 1 >replicas.conf
for n in 1 2 3; do
  mkdir "$n" && cp ca.pem "$n/ca.crt"
  file_of_manual /etc/rkv/access "$n" >"$n/access"
  for name in server peer; do
    make_certificate "$n/$name" ca "IP:127.0.0.$n,IP:127.0.0.1,DNS:localhost"
    mv "$n/$name.pem" "$n/$name.crt"
  done
done
start_etcd
start_api_server "$urls" --etcd-cafile ca.pem --etcd-certfile kube-apiserver-etcd-client.pem \
  --etcd-keyfile kube-apiserver-etcd-client.key
start_program kube-controller-manager kube-controller-manager --kubeconfig "$KUBECONFIG" \
  --secure-port 0 --controllers deployment,replicaset,serviceaccount --leader-elect=false
expect_status 0 kubectl create namespace check
expect_status 0 kubectl create deployment web --image none
expect_scaling 2

step 'the move'
expect_status 0 admin snapshot save trial.db
expect_status 0 "$RKV" load --dry-run trial.db
stop_store
start_rkv 1/etcd/member/snap/db
expect_scaling 4

step 'a restore of the nightly snapshot'
expect_status 0 admin snapshot save nightly.db
expect_scaling 5
stop_store
start_rkv nightly.db "RKVD_RESTORE_REVISION=$((($(date +%s) - 1577836800) << 20))"
eventually 'the pods are not those of the snapshot' has_pods 4
expect_scaling 6

step 'the way back'
expect_status 0 admin snapshot save back.db
stop_store
for n in 1 2 3; do
  rm -r "$n/etcd"
  expect_status 0 "$(command -v etcdutl || echo etcdctl)" snapshot restore back.db --name "$n" \
    --data-dir "$n/etcd" --initial-cluster "$members" \
    --initial-advertise-peer-urls "https://127.0.0.$n:2380"
done
start_etcd
expect_scaling 8
expect_programs_run
