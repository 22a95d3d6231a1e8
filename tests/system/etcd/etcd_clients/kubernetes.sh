#!/bin/bash
# kube-apiserver and kube-controller-manager on three gateways: pages, conflicts, watches, leases
# and compaction. Then the leader and each gateway in turn are killed while objects are created.
# Every connection has certificates.
# shellcheck disable=SC2154 # variables of the sourced files
. "$(dirname "${BASH_SOURCE[0]}")/lib.sh"
. "$(dirname "${BASH_SOURCE[0]}")/api_server.sh"

config_maps=/api/v1/namespaces/check/configmaps

names_of() {   # kind, options of kubectl get...
  kubectl get "$@" -o name | sed 's,.*/,,' | sort
}

has() {   # count, kind
  local names
  names=$(names_of "$2") || return 1
  echo "$names"
  (($(wc -w <<<"$names") == $1))
}

expect_pods() {   # count
  expect_status 0 kubectl scale deployment web --replicas "$1"
  eventually "the deployment does not get $1 pods" has "$1" pods
}

# Until there is a file "stop". It notes each name in the file "acknowledged" or "failed".
create_without_end() {
  local number=0
  until [[ -e stop ]]; do
    if ask_api "$config_maps" --json "{\"metadata\":{\"name\":\"w$((++number))\"}}" >/dev/null; then
      echo "w$number" >>acknowledged
    else
      echo "w$number" >>failed
    fi
    pause_briefly
  done
}

has_acknowledged() {   # count
  (($(wc -l <acknowledged) >= $1))
}

expect_creations() {
  eventually 'no more objects are created' has_acknowledged $(($(wc -l <acknowledged) + 10))
}

expect_work() {   # count of pods
  expect_creations
  expect_pods "$1"
}

# Whether the watch has told of each stored object of create_without_end, once.
watch_agrees() {
  awk '$1 == "ADDED" && $2 ~ /^w/ { print $2 }' watch.log | sort | diff - stored
}

is_too_old() {   # revision
  local answer
  answer=$(kubectl get --raw "$config_maps?resourceVersionMatch=Exact&resourceVersion=$1" 2>&1)
  echo "${answer:0:300}"
  [[ $answer == *'too old'* ]]
}

# It asks Status for the version and for the size. The errors there must not matter.
start_beside_errors() {
  start_api_server "$gateway_urls" --etcd-compaction-interval 10s --event-ttl 10s \
    --etcd-cafile ca.pem --etcd-certfile client.pem --etcd-keyfile client.key
  expect_status 0 ask_api /livez
  expect_status 0 ask_api /metrics
  grep -q '^apiserver_storage_size_bytes{.*} [1-9]' <<<"$output" || fail 'it knows no size'
}

step "$(kube-apiserver --version) starts, while Status names a replica that is down"
use_certificates
start_servers
without_replica 1 start_beside_errors
# It ends if it cannot renew its lease in time.
start_program kube-controller-manager kube-controller-manager --kubeconfig "$KUBECONFIG" \
  --secure-port 0 --controllers deployment,replicaset,serviceaccount,namespace,garbagecollector \
  --leader-elect-lease-duration 60s --leader-elect-renew-deadline 50s
expect_status 0 kubectl create namespace check
start_program watch kubectl get configmaps --watch --output-watch-events

step 'a list in pages, a conflict, and a watch'
create_config_maps check m 40 100
expect_equal 'the list' "$(names_of configmaps --chunk-size 9)" "$(seq -f m%g 40 | sort)"
expect_status 0 kubectl get configmap m1 -o 'jsonpath={.metadata.resourceVersion}'
first_revision=$output
change='{"metadata":{"resourceVersion":"'$first_revision'"},"data":{"text":"TEXT"}}'
expect_status 0 kubectl patch configmap m1 -p "${change/TEXT/first}"
expect_status 1 kubectl patch configmap m1 -p "${change/TEXT/second}"
expect_match 'the refusal' "$error" Conflict
expect_status 0 kubectl delete configmap m2
eventually 'the watch misses a deletion' grep -E '^DELETED +m2 ' watch.log

step 'a deployment gets its pods, and their events expire'
start_program events kubectl get events --watch --output-watch-events
expect_status 0 kubectl create deployment web --image none --replicas 3
eventually 'the deployment does not get 3 pods' has 3 pods
eventually 'no event expires' grep '^DELETED ' events.log
eventually 'events are left' has 0 events
kill_program events   # the API server has no cache of events, and may end this watch

step 'a compacted revision is refused'
eventually 'the revision can still be read' is_too_old "$first_revision"

step 'the leader is killed, and no request fails'
touch acknowledged failed
start_process creations.log create_without_end
creator=$pid
expect_creations
without_leader none expect_work 4
expect_equal 'the failed creations' "$(<failed)" ''

for gateway in 1 2 3; do
  step "the leader and gateway $gateway are killed"
  without_leader "$gateway" expect_work $((4 + gateway))
done

step 'each acknowledged object is there, and the watch has seen each one once'
touch stop
wait_for_end "$creator"
names_of configmaps --chunk-size 50 | grep '^w' >stored
expect_equal 'the lost objects' "$(sort acknowledged | comm -23 - stored)" ''
eventually 'the watch differs from the list' watch_agrees
echo "  $(wc -l <acknowledged) were acknowledged, $(wc -l <failed) failed"

step 'a namespace is deleted with its objects'
expect_status 0 kubectl delete namespace check --timeout "${deadline}s"
has 0 configmaps,pods,deployments >/dev/null || fail 'objects are left'
expect_programs_run
expect_equal_states
