# shellcheck shell=bash disable=SC2154 # variables of lib.sh
# A Kubernetes of one node, within the namespaces of run.sh; to be sourced after lib.sh. It has a
# real kubelet, containerd, kube-proxy and CoreDNS, and rkv-etcd is its store. The kubelet has no
# cgroups, so limits of memory and processor have no effect. Its files and logs are in node/.

node=$test_directory/node
node_address=10.88.0.1
name_cache_s=30   # as in CoreDNS's usual configuration, so that names are late and stale
volumes=30
export KUBECONFIG=$node/kubeconfig

# Waits until a command succeeds. Its last output is in $output.
eventually() {   # what fails otherwise, command...
  local end=$((SECONDS + deadline))
  until output=$("${@:2}" 2>&1); do
    ((SECONDS < end)) || fail "$1: $output"
    sleep 1
  done
}

start_service() {   # program, arguments...
  start_process "$node/$1.log" "$@"
}

isolate_node() {
  local outer_id
  read -r _ outer_id _ </proc/self/uid_map
  ((outer_id != 0 && $$ == 1)) || fail 'only run.sh may start the node'
  mkdir -p "$node"/{var/lib,var/log,cni}
  printf '%s\n' "nameserver $node_address" 'search cluster.local' 'options ndots:5' \
    >"$node/resolv.conf"
  mount --bind "$node/resolv.conf" /etc/resolv.conf && mount -t tmpfs none /run &&
    mount --bind "$node/var/lib" /var/lib && mount --bind "$node/var/log" /var/log &&
    mount --make-rshared / && hostname node && ip link set lo up &&
    ip link add pods address 02:00:00:00:00:01 type bridge &&
    ip address add $node_address/16 dev pods && ip link set pods up &&
    ip route add 10.96.0.0/24 dev pods
}

write_access_files() {
  local token
  token=$(openssl rand -hex 16)
  echo "$token,admin,1,system:masters" >"$node/tokens"
  openssl genrsa -out "$node/accounts.key" 2048 2>/dev/null
  cat >"$KUBECONFIG" <<END
apiVersion: v1
kind: Config
current-context: node
contexts: [{name: node, context: {cluster: node, user: admin}}]
users: [{name: admin, user: {token: "$token"}}]
clusters:
  - name: node
    cluster: {server: "https://$node_address:6443", certificate-authority: certs/apiserver.crt}
END
}

write_runtime_files() {
  cat >"$node/cni/pods.conflist" <<END
{"cniVersion": "0.4.0", "name": "pods", "plugins": [{"type": "bridge", "bridge": "pods",
  "isDefaultGateway": true, "hairpinMode": true,
  "ipam": {"type": "host-local", "subnet": "10.88.0.0/16"}}]}
END
  cat >"$node/containerd.toml" <<END
version = 2
disabled_plugins = ["io.containerd.internal.v1.opt", "io.containerd.snapshotter.v1.aufs"]
[plugins."io.containerd.grpc.v1.cri"]
  sandbox_image = "localhost/pause:1"
  disable_cgroup = true
  disable_apparmor = true
  restrict_oom_score_adj = true
  cni = {bin_dir = "/usr/lib/cni", conf_dir = "$node/cni"}
END
  cat >"$node/Corefile" <<END
. {
  bind $node_address
  template ANY ANY {
    rcode NXDOMAIN
  }
}
cluster.local {
  bind $node_address
  kubernetes cluster.local {
    kubeconfig $KUBECONFIG node
    ttl $name_cache_s
  }
  cache $name_cache_s
}
END
}

# syncFrequency lets a changed Secret arrive within 10 s, instead of a minute.
write_kubelet_file() {
  cat >"$node/kubelet.yaml" <<END
apiVersion: kubelet.config.k8s.io/v1beta1
kind: KubeletConfiguration
featureGates: {KubeletInUserNamespace: true}
cgroupsPerQOS: false
enforceNodeAllocatable: []
failSwapOn: false
localStorageCapacityIsolation: false
evictionHard: {memory.available: 1Mi}
imageGCHighThresholdPercent: 100
makeIPTablesUtilChains: false
volumePluginDir: /var/lib/kubelet/volume-plugins
syncFrequency: 10s
resolvConf: ""
clusterDNS: [$node_address]
clusterDomain: cluster.local
authentication: {anonymous: {enabled: true}, webhook: {enabled: false}}
authorization: {mode: AlwaysAllow}
END
}

start_control_plane() {
  start_service rkvd --data-dir "$node/store" --memory-mb 256
  start_service rkv-etcd
  start_service kube-apiserver --etcd-servers http://127.0.0.1:2379 --cert-dir "$node/certs" \
    --bind-address $node_address --advertise-address $node_address \
    --token-auth-file "$node/tokens" --service-cluster-ip-range 10.96.0.0/24 \
    --service-account-issuer https://node --service-account-key-file "$node/accounts.key" \
    --service-account-signing-key-file "$node/accounts.key" \
    --kubelet-preferred-address-types InternalIP
  eventually 'kube-apiserver is not ready' kubectl get --raw /readyz
  local common=(--kubeconfig "$KUBECONFIG" --leader-elect=false --secure-port 0)
  start_service kube-controller-manager "${common[@]}" --flex-volume-plugin-dir /var/lib/flex \
    --root-ca-file "$node/certs/apiserver.crt" --node-monitor-grace-period 10m
  start_service kube-scheduler "${common[@]}"
}

import_image() {   # archive
  ctr --namespace k8s.io images import "$1" >/dev/null || fail "containerd refuses $1"
}

make_image() {   # name, programs...
  python3 -B "$repository/tests/system/kubernetes/image.py" "$1" "$node/image.tar" "${@:2}" ||
    fail "the image $1 cannot be made"
  import_image "$node/image.tar"
}

# A claim never gets a used one. Each has a lost+found, as a new file system does.
make_volumes() {
  local number
  for ((number = 1; number <= volumes; ++number)); do
    install -d -m 700 "/var/lib/volumes/$number/lost+found"
    cat <<END
---
apiVersion: v1
kind: PersistentVolume
metadata: {name: volume-$number}
spec:
  capacity: {storage: 10Gi}
  accessModes: [ReadWriteOnce]
  local: {path: /var/lib/volumes/$number}
  nodeAffinity:
    required:
      nodeSelectorTerms:
        - matchExpressions: [{key: kubernetes.io/hostname, operator: In, values: [node]}]
END
  done | kubectl create -f - >/dev/null || fail 'the volumes cannot be made'
}

# The kubelet removes the logs of a deleted pod. Links in pods/ keep them.
keep_logs_of_pods() {
  while sleep 2; do cp -aln "$node/var/log/pods/." "$test_directory/pods"; done
}

start_kubelet() {
  start_service kubelet --config "$node/kubelet.yaml" --kubeconfig "$KUBECONFIG" \
    --node-ip $node_address
  kubelet=$pid
}

# Ends the kubelet and all containers, as a power cut does.
turn_node_off() {
  local task
  kill -KILL "$kubelet"
  wait_for_end "$kubelet" 2>/dev/null
  for task in $(ctr --namespace k8s.io tasks list --quiet); do
    ctr --namespace k8s.io tasks kill --signal KILL "$task" 2>/dev/null
  done
}

start_node() {
  isolate_node || fail 'the node cannot get its mounts and its network'
  write_access_files
  write_runtime_files
  write_kubelet_file
  start_service containerd --config "$node/containerd.toml"
  start_control_plane
  eventually 'containerd does not answer' ctr version
  make_image localhost/pause:1 sleep
  start_kubelet
  start_service coredns -conf "$node/Corefile"
  # The zeros keep it from settings of the kernel.
  start_service kube-proxy --kubeconfig "$KUBECONFIG" --conntrack-max-per-core 0 \
    --conntrack-tcp-timeout-established 0 --conntrack-tcp-timeout-close-wait 0 \
    --cluster-cidr 10.88.0.0/16
  start_process /dev/null keep_logs_of_pods
  make_volumes
  eventually 'the node is not ready' kubectl wait --for condition=Ready node/node
}
