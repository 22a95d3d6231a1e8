#!/bin/bash
# The steps of make check-kubernetes; run.sh starts them. They take their commands from
# docs/kubernetes.txt, but build no image. The namespaces enforce the standard "restricted".
#
# A client writes during the steps with TLS. After each of them, all its acknowledged writes must be
# there. It pauses only while the cluster has no majority.
# shellcheck disable=SC2154 # variables of the sourced files
# shellcheck source=tests/system/lib/lib.sh
. "$(dirname "$0")/../lib/lib.sh"
# shellcheck source=tests/system/kubernetes/node.sh
. "$(dirname "$0")/node.sh"
# shellcheck source=tests/system/kubernetes/lib.sh
. "$(dirname "$0")/lib.sh"

deadline=$((180 * TIMEOUT_FACTOR))
min_ready_s=45

load_images() {
  local tag
  if [[ -f ../image.tar ]]; then
    import_image ../image.tar
  else
    make_image rkv:latest rkvd rkv rkv-etcd sleep ls
  fi
  for tag in 1 2; do
    expect_status 0 ctr --namespace k8s.io images tag docker.io/library/rkv:latest \
      registry.example/rkv:$tag
  done
}

make_backup() {
  follow backup/volume.yaml
  follow 'kubectl create job'
  expect_status 0 kubectl wait --for condition=Complete --timeout "${deadline}s" job/rkv-backup-now
}

restore_from_volume() {
  local file
  follow 'rkv-restore --replicas 1'
  follow 'kubectl rollout status deployment'
  follow 'rkv-restore -- ls'
  file=$(grep '^rkv-.*\.dump\.zst$' <<<"$output") || fail "there is no backup: $output"
  follow 'rkv restore FILE' "s/FILE/--yes $file/"
  follow 'rkv-restore --replicas 0'
}

# The node has a private address, as each other pod has.
restore_by_address() {
  expect_status 0 rkv put color green
  expect_status 5 rkv restore --yes --no-backup all.dump
  expect_match 'the refusal' "$error" --trust
  restore_from_volume
  eventually 'the value is not restored' prints blue rkv get color
}

delete_and_apply_again() {
  local uids
  uids=$(uids_of pvc)
  expect_status 0 kubectl delete -k plain
  eventually 'the pods stay' prints '' of_pods .metadata.name
  expect_equal 'the claims' "$(uids_of pvc)" "$uids"
  expect_equal 'the claims that go' "$(kubectl get pvc -o 'jsonpath={..deletionTimestamp}')" ''
  expect_status 0 kubectl apply -k plain
  eventually 'the value is lost' prints blue rkv get color
}

check_without_tls() {
  found_cluster
  expect_status 0 rkv put color blue
  expect_status 0 etcdctl --endpoints "rkv-client.$namespace.svc:2379" get color --print-value-only
  expect_equal 'the value at the gateway' "$output" blue
  follow 'rkv backup >'
  expect_status 0 rkv put color red
  follow 'rkv restore --yes -'
  eventually 'the value is not restored' prints blue rkv get color
  mkdir plain
  printf '%s\n' "$(page_line 'resources: ')" \
    'components: [../scripts/kubernetes/backup, ../scripts/kubernetes/closed]' \
    >plain/kustomization.yaml
  expect_status 0 kubectl apply -k plain
  make_backup
  restore_by_address
  delete_and_apply_again
  expect_status 0 kubectl delete namespace "$namespace" --wait=false
}

# ---- TLS ----------------------------------------------------------------------------------------

ctl() {   # host, arguments of etcdctl...
  etcdctl --endpoints "https://$1:2379" --cacert rkv/tls/ca.pem \
    --cert rkv/tls/etcd-clients/patroni.pem --key rkv/tls/etcd-clients/patroni.key "${@:2}"
}

# Each URL of the member list must serve.
expect_gateways() {   # count
  local ordinal urls value=$SECONDS
  eventually 'the gateways take no write' ctl "$RKV_SERVERS" put gateway "$value"
  expect_status 0 ctl "$RKV_SERVERS" member list
  urls=$output
  for ((ordinal = 0; ordinal < $1; ++ordinal)); do
    expect_match 'the member list' "$urls" "https://$(host_of $ordinal):2379"
    eventually "the gateway of rkv-$ordinal does not serve" \
      prints "$value" ctl "$(host_of $ordinal)" get gateway --print-value-only
  done
}

ends_with() {   # status, command...
  "${@:2}"
  (($? == $1))
}

shows_certificate() {   # ordinal, port, file
  openssl s_client -connect "$(host_of "$1"):$2" </dev/null | openssl x509 | cmp - "$3"
}

renew_and_take_a_right() {
  local pods ordinal port certificate=rkv/tls/replicas/rkv.$namespace.svc/server.pem
  pods=$(of_pods .metadata.uid)
  expect_status 0 as_client billing put reports/1 one
  cp "$certificate" old.pem
  sed -i '/ reports\/$/d' rkv/tls/access
  follow secret.sh
  ! cmp -s old.pem "$certificate" || fail 'the certificate is not renewed'
  for ordinal in 0 1 2; do
    for port in 7411 8411 2379; do
      eventually "rkv-$ordinal keeps its certificate at $port" \
        shows_certificate $ordinal $port "$certificate"
    done
    eventually "rkv-$ordinal keeps its rules" \
      ends_with 5 as_client billing -s "$(host_of $ordinal)" get reports/1
  done
  expect_equal 'the pods' "$(of_pods .metadata.uid)" "$pods"
  wait_for_members 3
}

# ---- members ------------------------------------------------------------------------------------

# Only rkv-0 and rkv-1 reach a peer port. So another pod can begin to join, but gets no vote.
change_firewall() {   # --insert or --delete
  local pair
  pair=$(of_pods .status.podIP | cut -d ' ' -f 1,2 | tr ' ' ,)
  expect_status 0 iptables "$1" FORWARD -p tcp --dport 7412 -j REJECT
  expect_status 0 iptables "$1" FORWARD -p tcp --dport 7412 -s "$pair" -d "$pair" -j ACCEPT
}

has_logged() {   # ordinal, extended regular expression
  kubectl logs "rkv-$1" | grep -E "$2"
}

lose_volume_twice() {
  local old_id first_id
  old_id=$(id_of 2) || fail 'rkv-2 is no member'
  change_firewall --insert
  delete_pods 2
  eventually 'rkv-2 does not begin to join' id_of 2 learns
  first_id=$output
  eventually 'rkv-2 makes no replica' has_logged 2 "replica $first_id of .* has started"
  delete_pods 2
  expect_equal 'the voter after the second loss' "$(id_of 2)" "$old_id"
  change_firewall --delete
  wait_for_members 3
  (($(id_of 2) > first_id)) || fail 'rkv-2 has an old id'
  expect_all_writes
}

seconds_of() {   # ordinal, path of a time
  date +%s --date "$(kubectl get pod "rkv-$1" --output "jsonpath={$2}")"
}

is_past() {   # seconds since 1970
  ((EPOCHSECONDS > $1))
}

# There is only one node. So all pods go with it, and it comes back as the new node.
lose_node() {
  local old_id uids
  old_id=$(id_of 1) || fail 'rkv-1 is no member'
  uids=$(uids_of pvc/data-rkv-1 pod/rkv-{0,1,2})
  turn_node_off
  follow 'kubectl delete --wait=false pvc/'
  eventually 'the grace period does not end' is_past "$(seconds_of 1 .metadata.deletionTimestamp)"
  expect_equal 'what stays' "$(uids_of pvc/data-rkv-1 pod/rkv-{0,1,2})" "$uids"
  follow 'kubectl delete node' s/NODE/node/
  eventually 'these objects stay' are_gone "$uids"
  start_kubelet
  wait_for_members 3
  (($(id_of 1) > old_id)) || fail 'rkv-1 has an old id'
  expect_all_writes
}

roll_out() {
  local failed ordinal ready_at
  failed=$(failed_writes)
  apply_site 3 2
  follow 'kubectl rollout status statefulset'
  wait_for_members 3
  expect_equal 'the images' "$(of_pods '.spec.containers[*].image')" \
    "$(repeated 6 registry.example/rkv:2)"
  expect_equal 'the count of failed writes' "$(failed_writes)" "$failed"
  for ordinal in 2 1; do
    ready_at=$(seconds_of $ordinal '.status.conditions[?(@.type=="Ready")].lastTransitionTime')
    (($(seconds_of $((ordinal - 1)) .metadata.creationTimestamp) >= ready_at + min_ready_s)) ||
      fail "the rollout has not waited after rkv-$ordinal"
  done
  expect_all_writes
}

claims() {
  kubectl get pvc --selector app.kubernetes.io/name=rkv --output name | xargs -n 1 basename | xargs
}

# Both ids are read first, as on the page: the Service leads to a removed pod until its probe fails.
shrink_to_three() {
  local ids id
  follow 'rkv member list'
  ids=$(id_of 4 && id_of 3) || fail 'rkv-4 or rkv-3 is no member'
  for id in $ids; do follow 'rkv member remove' "s/ID/$id/"; done
  apply_site 3 2
  wait_for_members 3
  expect_equal 'the claims' "$(claims)" "$(echo data-rkv-{0..4})"
  apply_site 4 2
  eventually 'rkv-3 does not name its claim' has_logged 3 'kubectl .* pvc/data-rkv-3 pod/rkv-3'
  apply_site 3 2
  follow 'kubectl delete pvc data-rkv-3'
  wait_for_members 3
  eventually 'the volumes stay' prints 'data-rkv-0 data-rkv-1 data-rkv-2' claims
  expect_all_writes
}

scale_to_zero_and_back() {
  local before
  before=$(members) || fail 'there is no member list'
  stop_load
  follow 'statefulset rkv --replicas 0'
  eventually 'the pods stay' prints '' of_pods .metadata.name
  apply_site 3 2
  wait_for_members 3
  expect_equal 'the members' "$(members)" "$before"
  start_load
  expect_all_writes
}

# ---- disasters ----------------------------------------------------------------------------------

# Whether /readyz of a pod fails with these words.
waits_for() {   # ordinal, extended regular expression
  local answer
  answer=$(curl --silent --show-error --max-time 5 --cacert rkv/tls/ca.pem \
    --write-out ' %{http_code}' "https://$(host_of "$1"):8411/readyz")
  echo "$answer"
  [[ $answer =~ $2.*\ 503$ ]]
}

expect_no_write() {
  local ordinal
  for ordinal in 0 1 2; do
    expect_status 3 rkv -s "$(host_of $ordinal)" --timeout 3 put refused yes
  done
  expect_equal 'what is ready' "$(of_pods '.status.containerStatuses[*].ready')" \
    "$(repeated 6 false)"
}

lose_majority() {
  local ordinal
  stop_load
  expect_all_writes
  eventually 'rkv-2 lags' prints "$output" \
    rkv -s "$(host_of 2)" --consistency eventual get $numbers_key
  delete_pods '0 1'
  wait_for_running 3
  for ordinal in 0 1; do
    eventually "rkv-$ordinal does not wait for a majority" waits_for $ordinal --recover-alone
  done
  expect_no_write
}

recover_alone() {
  follow 'kubectl debug'
  follow 'kubectl delete statefulset'
  follow 'kubectl wait --for'
  follow 'rkvd --recover-alone' 's/$/ <<<yes/'
  follow 'kubectl delete pod rkv-recover'
  apply_site 3 2
  wait_for_members 3
  start_load
  expect_all_writes
}

lose_all_volumes() {
  local ordinal
  delete_pods '0 1 2'
  wait_for_running 3
  for ordinal in 0 1 2; do
    eventually "rkv-$ordinal does not wait for --init" \
      waits_for $ordinal 'are empty: [^,]+, [^,]+, .*--init'
  done
  expect_no_write
}

restore_backup() {
  expect_status 0 rkv put after-the-backup yes
  restore_from_volume
  wait_for_members 3
  expect_status 1 rkv get after-the-backup
  start_load
  expect_all_writes
}

# ---- the steps ----------------------------------------------------------------------------------

step 'a node'
ln -s "$repository/scripts" scripts
start_node
load_images

step 'the base alone: start, clients, a backup and a restore'
make_namespace plain
expect_status 0 kubectl apply -k scripts/kubernetes
expect_equal 'the warnings' "$error" ''
check_without_tls

step 'with TLS and backups: start'
make_namespace store
follow secret.sh
follow 'certificate billing'
follow 'certificate --etcd'
printf 'name billing read,write %s\n' billing/ reports/ >>rkv/tls/access
follow secret.sh
export RKV_TLS_CA=rkv/tls/ca.pem RKV_TLS_CERT=rkv/tls/clients/operator.pem \
  RKV_TLS_KEY=rkv/tls/clients/operator.key
apply_site 3 1
found_cluster
follow 'rkv status'
expect_status 1 run_page_line 'rkvd --init'
expect_status 5 env -u RKV_TLS_CERT -u RKV_TLS_KEY rkv get color
eventually 'the disruption budget is not one pod' \
  prints 1 kubectl get pdb rkv --output 'jsonpath={.status.disruptionsAllowed}'
expect_gateways 3
start_load

step 'renewed certificates, and a right that is taken away'
renew_and_take_a_right
expect_equal 'the count of failed writes' "$(failed_writes)" 0

step 'rkv-0, the founder, loses its volume'
lose_volumes 3 0

step 'rkv-1 loses its node'
lose_node

step 'all restart'
lose_volumes 3 '' '0 1 2'

step 'all restart, and rkv-1 loses its volume'
lose_volumes 3 1 '0 2'

step 'rkv-2 loses its volume, and again while it joins'
lose_volume_twice

step 'all restart, and none of the first members is left'
lose_volumes 3 '' '0 1 2'

step 'a rollout, in which no write fails'
roll_out

step 'from 3 to 5'
apply_site 5 2
wait_for_members 5
expect_gateways 5

step 'two of five lose their volumes'
lose_volumes 5 '1 3'

step 'from 5 to 3'
shrink_to_three

step 'to 0 and back'
scale_to_zero_and_back

step 'two of three lose their volumes: no write'
lose_majority

step 'the last replica becomes a new cluster'
recover_alone

step 'a backup by the CronJob'
stop_load
make_backup

step 'all lose their volumes: no new cluster'
lose_all_volumes

step '--init, and a restore'
found_cluster
restore_backup

step 'a lost volume after the restore'
lose_volumes 3 0
expect_gateways 3
stop_load
expect_all_writes
step "$(grep -c ' 0$' writes) acknowledged writes, none lost; $(failed_writes) have failed"
