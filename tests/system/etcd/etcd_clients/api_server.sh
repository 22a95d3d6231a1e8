# shellcheck shell=bash disable=SC2034,SC2154 # what the checks use; what lib.sh sets
# A kube-apiserver without nodes: pods are made, but do not run. To be sourced after lib.sh.

api=https://127.0.0.1:6443
token=$(od -An -N16 -tx1 /dev/urandom | tr -d ' \n')
certificate=$test_directory/certificates/apiserver.crt   # kube-apiserver makes it
export KUBECONFIG=$test_directory/kubeconfig KUBECACHEDIR=$test_directory/cache KUBERC=off

openssl genrsa -out accounts.key 2048 2>/dev/null || fail 'openssl makes no key'
echo "$token,admin,1,system:masters" >tokens.csv
cat >"$KUBECONFIG" <<END
apiVersion: v1
kind: Config
clusters: [{name: local, cluster: {server: "$api", certificate-authority: "$certificate"}}]
users: [{name: admin, user: {token: "$token"}}]
contexts: [{name: check, context: {cluster: local, user: admin, namespace: check}}]
current-context: check
END

ask_api() {   # path, arguments of curl...
  http --cacert "$certificate" --oauth2-bearer "$token" "${@:2}" "$api$1"
}

# The service "kubernetes" may not point at loopback, so nothing keeps its endpoints.
start_api_server() {   # URLs of the store, options...
  start_program kube-apiserver kube-apiserver --etcd-servers "$1" \
    --bind-address 127.0.0.1 --advertise-address 127.0.0.1 --endpoint-reconciler-type none \
    --cert-dir certificates --token-auth-file tokens.csv --authorization-mode RBAC \
    --service-cluster-ip-range 192.0.2.0/24 --service-account-issuer "$api" \
    --service-account-key-file accounts.key --service-account-signing-key-file accounts.key "${@:2}"
  eventually 'kube-apiserver does not get ready' ask_api /readyz
}

# Creates the config maps PREFIX1, PREFIX2 and so on, with 32 requests in flight on one connection.
# Sets $creation_ms to the time that this took.
create_config_maps() {   # namespace, prefix, count, size of the data
  local data number
  printf -v data "%0$4d" 0
  for ((number = 1; number <= $3; ++number)); do
    ((number == 1)) || echo next
    printf '%s\n' "url $api/api/v1/namespaces/$1/configmaps" "cacert \"$certificate\"" \
      "oauth2-bearer $token" 'output /dev/null' 'write-out "%{http_code}\n"' "max-time $deadline" \
      "json {\"metadata\":{\"name\":\"$2$number\"},\"data\":{\"text\":\"$data\"}}"
  done >requests
  local began_us=${EPOCHREALTIME/./}
  curl --disable --no-progress-meter --parallel --parallel-max 32 --config requests >statuses
  creation_ms=$(((${EPOCHREALTIME/./} - began_us) / 1000))
  (($(grep -c '^201$' statuses) == $3)) ||
    fail "not all objects were created; the HTTP statuses: $(sort statuses | uniq -c)"
}
