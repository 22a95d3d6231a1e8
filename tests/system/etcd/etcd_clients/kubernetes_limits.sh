#!/bin/bash
# kube-apiserver stores its largest objects. At the limit of size, and after the loss of the leader,
# it deletes a pod and then creates one.
# shellcheck disable=SC2154 # variables of the sourced files
. "$(dirname "${BASH_SOURCE[0]}")/lib.sh"
. "$(dirname "${BASH_SOURCE[0]}")/api_server.sh"

letters() {   # count
  head -c "$1" /dev/zero | tr '\0' x
}

create_pod() {   # name, bytes of an annotation
  kubectl run "$1" --image none --annotations "text=$(letters "$2")"
}

refuses_pods() {
  [[ $(create_pod refused 20000 2>&1) == *'database space exceeded'* ]]
}

replace_a_pod() {
  eventually 'a pod is not refused' refuses_pods
  expect_status 0 kubectl delete pod first --force
  expect_status 0 create_pod second 20000
}

step "$(kube-apiserver --version) starts"
use_certificates
start_servers
start_api_server "$gateway_urls" --disable-admission-plugins ServiceAccount \
  --etcd-cafile ca.pem --etcd-certfile client.pem --etcd-keyfile client.key
expect_status 0 kubectl create namespace check

step 'a config map of 1 MiB'
letters $(((1 << 20) - 4)) >text
expect_status 0 kubectl create configmap full --from-file text
kubectl get configmap full -o 'jsonpath={.data.text}' | cmp - text || fail 'it has other data'

step 'a custom resource of 2 MB; the API server itself sends no more than 2 MiB'
expect_status 0 kubectl create -f - <<'END'
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata: {name: texts.check.example}
spec:
  group: check.example
  scope: Namespaced
  names: {plural: texts, kind: Text}
  versions:
    - name: v1
      served: true
      storage: true
      schema: {openAPIV3Schema: {type: object, properties: {text: {type: string}}}}
END
letters 2000000 >text
printf '{"apiVersion":"check.example/v1","kind":"Text","metadata":{"name":"long"},"text":"%s"}' \
  "$(<text)" >long.json
eventually 'it is not created' kubectl create -f long.json
kubectl get text long -o 'jsonpath={.text}' | cmp - text || fail 'it has another text'

step 'at the limit of size, and without the leader, a pod is deleted and another one is created'
expect_status 0 create_pod first 30000
expect_status 0 "$RKV" -s "$servers" -w json limit
expect_status 0 "$RKV" -s "$servers" limit "$(json_field "${output//[[:space:]]/}" size_bytes)"
without_leader none replace_a_pod
expect_programs_run
expect_equal_states
