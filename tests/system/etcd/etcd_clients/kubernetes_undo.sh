#!/bin/bash
# A deleted namespace comes back after a compaction, by the recipe of docs/undo.txt. Another
# namespace keeps its later writes.
# shellcheck disable=SC2154 # variables of the sourced files
. "$(dirname "${BASH_SOURCE[0]}")/lib.sh"
. "$(dirname "${BASH_SOURCE[0]}")/api_server.sh"

start_controllers() {
  start_program controllers kube-controller-manager --kubeconfig "$KUBECONFIG" --secure-port 0 \
    --leader-elect=false
}

has_pods() {   # namespace, count
  (($(kubectl -n "$1" get pods -o name | wc -l) == $2))
}

objects_of() {   # namespace
  local columns=:.kind,:.metadata.name,:.metadata.uid,:.metadata.deletionTimestamp,:.data
  kubectl get namespace "$1" -o "custom-columns=$columns,:.metadata.labels,:.status.phase" &&
    kubectl -n "$1" get all,secrets,serviceaccounts -o "custom-columns=$columns,:.spec.clusterIP"
}

is_after() {   # seconds since 1970
  ((EPOCHSECONDS > $1))
}

is_compacted() {   # revision
  [[ $(rkv get --at "$1" any 2>&1) == *compacted* ]]
}

step "$(kube-apiserver --version) starts, with two namespaces"
use_certificates
start_servers
export PATH=$BUILD:$PATH RKV_SERVERS=$servers
start_api_server "$gateway_urls" --etcd-compaction-interval 5s \
  --etcd-cafile ca.pem --etcd-certfile client.pem --etcd-keyfile client.key
start_controllers
for name in shop shop-2; do
  expect_status 0 kubectl create namespace "$name"
  for secret in db mail; do
    expect_status 0 kubectl -n "$name" create secret generic "$secret" --from-literal "pin=$RANDOM"
  done
  expect_status 0 kubectl -n "$name" create deployment web --image none --replicas 3
  expect_status 0 kubectl -n "$name" expose deployment web --port 80
  eventually 'the deployment gets no pods' has_pods "$name" 3
done
wanted=$(objects_of shop) || fail 'the objects cannot be listed'
before=$((EPOCHSECONDS + 1))
eventually 'the clock stands still' is_after "$before"

step 'one is deleted, the other one changes, and a compaction follows'
expect_status 0 kubectl delete namespace shop --timeout "${deadline}s"
expect_status 0 kubectl label namespace shop-2 later=yes
expect_status 0 kubectl -n shop-2 delete secret mail
expect_status 0 kubectl -n shop-2 create secret generic shop
kept=$(objects_of shop-2) || fail 'the objects cannot be listed'
read -r _ revision change < <(rkv log /registry/namespaces/shop | tail -n 1)
expect_equal 'the last change' "$change" 'del /registry/namespaces/shop'
eventually 'there is no compaction' is_compacted "$revision"

step 'the recipe'
kill_program controllers
sed -n "/^ *name=shop/,/^\$/ { s/14:05/@$before/; s/rkv undo/& --yes/; p }" \
  "$repository/docs/undo.txt" >recipe
bash -e -o pipefail recipe || fail 'the recipe'
start_controllers
expect_equal 'the other namespace' "$(objects_of shop-2)" "$kept"

step 'the controllers keep the objects, and work with them'
expect_status 0 kubectl delete namespace shop-2 --timeout "${deadline}s"
expect_equal 'the namespace' "$(objects_of shop)" "$wanted"
expect_status 0 kubectl -n shop scale deployment web --replicas 5
eventually 'the deployment does not grow' has_pods shop 5
