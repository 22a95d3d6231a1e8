#!/bin/bash
# The preflight of kubeadm, as a dry run, accepts rkv as the external store.
# shellcheck disable=SC2154 # variables of the sourced files
. "$(dirname "${BASH_SOURCE[0]}")/lib.sh"

# The checks that are ignored are about the container runtime and the host.
preflight() {
  env -i PATH="$PWD" KUBEADM_INIT_DRYRUN_DIR="$PWD" "$(command -v kubeadm)" init phase preflight \
    --dry-run --config kubeadm.yaml \
    --ignore-preflight-errors={CRI,KubeletVersion,SystemVerification,NumCPU,Mem} \
    --ignore-preflight-errors=FileExisting-{losetup,mount,cp} \
    --ignore-preflight-errors=FileContent--proc-sys-net-ipv4-ip_forward
}

use_certificates
start_servers
ip address add 192.0.2.1/32 dev lo
cat >kubeadm.yaml <<END
apiVersion: kubeadm.k8s.io/v1beta4
kind: InitConfiguration
localAPIEndpoint: {advertiseAddress: 192.0.2.1}
nodeRegistration: {name: localhost, criSocket: "unix://$PWD/none.sock", imagePullPolicy: Never}
---
apiVersion: kubeadm.k8s.io/v1beta4
kind: ClusterConfiguration
kubernetesVersion: $(kubeadm version -o short)
etcd:
  external:
    endpoints: ["${gateway_urls//,/\", \"}"]
    caFile: $PWD/ca.pem
    certFile: $PWD/client.pem
    keyFile: $PWD/client.key
END

step "kubeadm $(kubeadm version -o short) accepts the gateways"
expect_status 0 preflight

step 'also while their Status names a replica that is down'
without_replica 1 expect_status 0 preflight

step 'it refuses one that claims an old version'
kill_program gateway-3
gateway_options+=(--claimed-version 3.4.0)
start_gateway 3
output=$(preflight 2>&1) && fail 'the preflight does not look at the version'
expect_match 'the refusal' "$output" 'ExternalEtcdVersion.*3\.4\.0'
