#!/bin/bash
# Kubernetes follows docs/migration.txt from three hosts of etcd to rkv, through two restores, and
# back. Its programs keep running, and a deployment scales after each step. kubeadm makes the
# certificates and the options of the API server. There is no kubelet.
# shellcheck disable=SC2016,SC2154 # lines for other shells; variables of the sourced files
unset "${!ETCD@}" "${!RKV_@}" {http,https,all}_proxy {HTTP,HTTPS,ALL}_PROXY
# shellcheck source=tests/system/install/hosts/light.sh
. "$(dirname "${BASH_SOURCE[0]}")/../../install/hosts/light.sh"
# shellcheck source=tests/system/install/hosts/migration.sh
. "$repository/tests/system/install/hosts/migration.sh"

deadline=$((2 * deadline))   # the clients are large programs
export KUBECACHEDIR=$test_directory/cache KUBERC=off

# Runs etcd while its manifest is there, as a kubelet does.
install /dev/stdin bin/follow-manifest <<'END'
#!/bin/sh
while :; do
  systemctl start --no-block etcd
  while [ -e /etc/kubernetes/manifests/etcd.yaml ]; do sleep 0.5; done
  systemctl stop etcd
  until [ -e /etc/kubernetes/manifests/etcd.yaml ]; do sleep 0.5; done
done
END

start_unit() {   # number of the host, command line
  echo "ExecStart=$2" >"host-$1/etc/systemd/system/${2%% *}.service"
  expect_status 0 at_host "$1" systemctl start "${2%% *}"
}

run_phases() {   # number of the host, phases of kubeadm init...
  local phase
  for phase in "${@:2}"; do
    expect_status 0 shell_at "$1" "kubeadm init phase $phase --config certificates.yaml"
  done
}

make_certified_host() {   # number
  make_host "$1"
  install -D etcd-ca.pem "host-$1$pki/ca.crt"
  install -m 600 etcd-ca.key "host-$1$pki/ca.key"
  follow migration certificates.yaml "$1"
}

has_pods() {   # count
  (($(shell_at 1 'kubectl get pods -o name' | wc -l) == $1))
}

expect_scaling() {   # count
  expect_soon shell_at 1 "kubectl scale deployment web --replicas $1"
  expect_soon has_pods "$1"
}

expect_kubeadm_to_know() {   # pattern of its settings for etcd
  expect_soon shell_at 1 'kubectl -n kube-system get configmap kubeadm-config -o yaml'
  expect_match 'the settings of kubeadm' "$(tr -s ' \n' ' ' <<<"$output")" "etcd: $1"
}

step "$(kube-apiserver --version) starts on $(etcd --version | head -n 1)"
make_root etcd-ca
name_hosts 3
for number in 1 2 3; do
  make_certified_host "$number"
  run_phases "$number" 'etcd local'
  install_etcd "$number"
  configure_etcd "$number"
  start_unit "$number" follow-manifest
done
run_phases 1 'certs all' 'kubeconfig all' 'control-plane apiserver'
expect_soon as_client 1 endpoint health
start_unit 1 "kube-apiserver $(sed -n 's/^ *- --/--/p' \
  host-1/etc/kubernetes/manifests/kube-apiserver.yaml | paste -sd' ')"
expect_soon shell_at 1 'kubectl get --raw /readyz'
run_phases 1 'upload-config kubeadm'
start_unit 1 "kube-controller-manager --kubeconfig /etc/kubernetes/admin.conf --secure-port 0 \
--controllers deployment,replicaset,serviceaccount --leader-elect=false"
expect_soon shell_at 1 'kubectl create deployment web --image none'
expect_scaling 2

step 'a rehearsal'
set_rkv_up
follow_and_agree migration trial.db 2
expect_scaling 3

step 'the move'
move_to_rkv 'manifests/etcd.yaml'
expect_soon has_pods 3
expect_scaling 4

step 'kubeadm is told'
follow migration 'external:' 1
expect_kubeadm_to_know "external: .*- https://$network.3:2379"

step 'a restore of the daily backup, and one of a snapshot'
follow migration rkv-backup.timer 2
expect_scaling 5
expect_status 0 at_host 1 etcdctl --endpoints https://127.0.0.1:2379 --cacert "$pki/ca.crt" \
  --cert "$pki/healthcheck-client.crt" --key "$pki/healthcheck-client.key" snapshot save nightly.db
follow_and_agree migration 'restore .*/var/backups' 2
expect_soon has_pods 4
expect_scaling 6
expect_status 0 rkv_on 1 restore --yes nightly.db
expect_soon has_pods 5
expect_scaling 7

step 'renewed certificates, and a new host'
follow migration renewal.yaml 1
reload_certificates 1
name_hosts 4
make_certified_host 4
add_fourth_host
expect_scaling 8

step 'the way back'
move_to_etcd 'mv /etc/kubernetes/etcd.yaml'
expect_soon has_pods 8
expect_scaling 9
follow migration 'config kubeadm-local.yaml' 1
expect_kubeadm_to_know 'local:'
