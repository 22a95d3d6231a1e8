# shellcheck shell=bash disable=SC2154 # variables of lib.sh and node.sh
# What check.sh does to the cluster in the namespace $namespace, and what it expects of it; to be
# sourced. rkv, etcdctl and curl run on the node, which sees the names as another namespace does.

page=$repository/docs/kubernetes.txt

step() {
  printf -- '- %4d s  %s\n' $SECONDS "$*"
}

fail() {
  local pod
  echo "FAILED: $*"
  kubectl get pods,pvc --output wide
  kubectl get events | tail -n 10
  for pod in $(kubectl get pods --output name); do
    echo "== the end of the log of $pod"
    kubectl logs --tail 10 "$pod" | cut -c 1-400
  done
  exit 1
}

# ---- the page -----------------------------------------------------------------------------------

# Prints the first command of the page that has this text.
page_line() {   # text, substitutions for sed...
  local line each
  line=$(sed -n 's/^    //p' "$page" | grep -m 1 -F -- "$1") || return
  for each in "s/NAMESPACE/$namespace/" "${@:2}"; do line=$(sed -e "$each" <<<"$line"); done
  echo "$line"
}

run_page_line() {   # text, substitutions for sed...
  local line
  line=$(page_line "$@") || { echo "the page has no command with '$1'" >&2; return 1; }
  timeout $((3 * deadline)) bash -o pipefail -c "$line"
}

follow() {   # text, substitutions for sed...
  expect_status 0 run_page_line "$@"
}

# Writes site/kustomization.yaml as the page has it, and applies it.
apply_site() {   # count, tag of the image
  mkdir -p site
  {
    page_line 'resources: ' && page_line 'components: ' &&
      page_line 'images: ' "s/\"1\"/\"$2\"/" && page_line 'replicas: ' "s/3/$1/"
  } >site/kustomization.yaml || fail 'the page has no kustomization'
  follow 'kubectl apply -k site'
  expect_equal 'the warnings' "$error" ''
}

# ---- pods and members ---------------------------------------------------------------------------

enter_namespace() {   # name
  namespace=$1
  export RKV_SERVERS=rkv-client.$1.svc
  expect_status 0 kubectl config set-context --current --namespace "$1"
}

make_namespace() {   # name
  expect_status 0 kubectl create namespace "$1"
  expect_status 0 kubectl label namespace "$1" pod-security.kubernetes.io/{enforce,warn}=restricted
  enter_namespace "$1"
}

host_of() {   # ordinal
  echo "rkv-$1.rkv.$namespace.svc"
}

prints() {   # text, command...
  local printed
  printed=$("${@:2}" 2>&1)
  echo "$printed"
  [[ $printed == "$1" ]]
}

# Prints a field of each pod of the StatefulSet, in one line.
of_pods() {   # path
  kubectl get pods --selector app.kubernetes.io/name=rkv --output "jsonpath={.items[*]$1}"
}

repeated() {   # count, word
  yes "$2" | head -n "$1" | xargs
}

wait_for_running() {   # count
  eventually 'the pods do not run' \
    prints "$(repeated $((2 * $1)) true)" of_pods '.status.containerStatuses[*].started'
}

# Prints a line for each member: its id, its pod, and "votes" or "learns".
members() {
  rkv -w json member list | python3 -c 'import json, sys
for each in json.load(sys.stdin)["members"]:
    print(each["id"], each["host"].split(".")[0], "votes" if each["votes"] else "learns")'
}

id_of() {   # ordinal, "votes" or "learns"
  members | grep -oP "^\d+(?= rkv-$1 ${2:-votes}$)"
}

pods_and_votes() {
  members | cut -d ' ' -f 2- | sort
}

# Waits until the members are the pods, all vote, and all are ready. No container may have ended.
wait_for_members() {   # count
  eventually 'the pods are not ready' \
    prints "$(repeated $((2 * $1)) true)" of_pods '.status.containerStatuses[*].ready'
  eventually 'the members are not the pods' \
    prints "$(seq -f 'rkv-%g votes' 0 $(($1 - 1)))" pods_and_votes
  expect_equal 'the restarts of the containers' \
    "$(of_pods '.status.containerStatuses[*].restartCount')" "$(repeated $((2 * $1)) 0)"
}

# The page says to repeat it while names are missing. No other failure is repeated.
found_cluster() {
  wait_for_running 3
  eventually 'the names do not appear' try_init
  [[ $output != refused:* ]] || fail "--init has $output"
  wait_for_members 3
}

try_init() {
  local said
  said=$(run_page_line 'rkvd --init' 2>&1) && return 0
  echo "refused: $said"
  [[ ! $said =~ 'cannot look up'|'does not lead to this host' ]]
}

uids_of() {   # arguments of kubectl get...
  kubectl get "$@" --output 'jsonpath={range .items[*]}{.metadata.uid}{"\n"}{end}'
}

are_gone() {   # uids, one in a line
  local present
  present=$(uids_of pods,pvc) && ! grep -xF "$1" <<<"$present"
}

# Deletes the pods, and the claims of some. It returns when these are gone. kubectl 1.34 cannot wait
# for that: it may take the new pod for the old one, and then never ends.
delete_pods() {   # ordinals that lose their volumes, ordinals that keep them
  local ordinal uids objects=()
  for ordinal in $1; do objects+=("pvc/data-rkv-$ordinal"); done
  for ordinal in $1 ${2:-}; do objects+=("pod/rkv-$ordinal"); done
  uids=$(uids_of "${objects[@]}")
  expect_equal 'the count of the objects' "$(wc -w <<<"$uids")" ${#objects[@]}
  follow 'kubectl delete --wait=false pvc/' "s| pvc/.*| ${objects[*]}|"
  eventually 'these objects stay' are_gone "$uids"
}

# The pods that have lost their volumes must come back under new ids, and the others under the old.
lose_volumes() {   # count of pods, ordinals that lose their volumes, ordinals that only restart
  local before ordinal id
  before=$(members) || fail 'there is no member list'
  delete_pods "$2" "${3:-}"
  wait_for_members "$1"
  for ((ordinal = 0; ordinal < $1; ++ordinal)); do
    id=$(id_of $ordinal) || fail "rkv-$ordinal is no member"
    if [[ " $2 " == *" $ordinal "* ]]; then
      ! grep -q "^$id " <<<"$before" || fail "rkv-$ordinal has an old id, $id"
    else
      grep -q "^$id rkv-$ordinal " <<<"$before" || fail "rkv-$ordinal has a new id, $id"
    fi
  done
  expect_all_writes
}

# ---- the load -----------------------------------------------------------------------------------
# The client billing appends 1, 2, 3 and so on to one value, through the Service. The file "writes"
# has each number with the exit status of its call.

numbers_key=billing/numbers

as_client() {   # name, arguments of rkv...
  rkv --cert "rkv/tls/clients/$1.pem" --key "rkv/tls/clients/$1.key" "${@:2}"
}

append_numbers() {
  local number
  number=$(wc -l <writes)
  while [[ ! -e stop-load ]]; do
    as_client billing append $numbers_key "$((++number)) " >/dev/null
    echo "$number $?" >>writes
    sleep 0.2
  done
}

start_load() {
  rm -f stop-load
  touch writes
  start_process load.log append_numbers
  load=$pid
}

stop_load() {
  touch stop-load
  wait "$load"
  load=''
}

has_written_after() {   # count of calls
  tail -n "+$(($1 + 1))" writes | grep -q ' 0$'
}

# The value must have each acknowledged number once and in order, and none that was refused.
# Status 4 is an unknown outcome.
expect_all_writes() {
  [[ -z $load ]] || eventually 'the load does not go on' has_written_after "$(wc -l <writes)"
  cp writes writes.seen
  eventually 'the numbers cannot be read' rkv get $numbers_key
  expect_equal 'what is wrong with the numbers' "$(tr ' ' '\n' <<<"$output" | awk '
    NR == FNR { if (NF) { if ($1 in place) print $1 " is there twice"; place[$1] = NR }; next }
    $2 == 0 && !($1 in place) { print $1 " is lost"; next }
    $2 == 0 { if (place[$1] < last) print $1 " is out of order"; last = place[$1] }
    $2 == 3 && $1 in place { print $1 " was refused" }
    $2 !~ /^[034]$/ { print $1 " has the status " $2 }' - writes.seen)" ''
}

failed_writes() {
  grep -vc ' 0$' writes
}
