#!/bin/bash
# scripts/kubernetes without Kubernetes: rkvd and rkv-etcd accept the variables of the manifests,
# with the files of secret.sh. The pods run as the image's user. make check-kubernetes does more.
# needs: openssl
# shellcheck disable=SC2154 # variables of lib.sh
# shellcheck source=tests/system/lib/lib.sh
. "$(dirname "$0")/../lib/lib.sh"

manifests=$repository/scripts/kubernetes

# Runs secret.sh, and writes the files of its Secret to tls/.
unpack_secret() {
  local name content
  expect_status 0 "$manifests/tls/secret.sh" authority store
  mkdir -p tls
  while read -r name content; do
    base64 --decode <<<"$content" >"tls/$name" || fail "the Secret has a bad $name"
  done < <(sed '1,/^data:/d' <<<"$output" | tr -d ':"')
}

# Sets $variables as Kubernetes does for a container of this pod. The volumes are in this directory.
read_variables() {   # prefix, pod, files...
  # shellcheck disable=SC2016 # Kubernetes' variables
  mapfile -t variables < <(
    sed -nE "s/^ *- \{name: ($1[A-Z_]+), value: \"?([^\"]*)\"?\}$/\1=\2/p" "${@:3}" |
      sed -e "s/\$(POD)/$2/g; s/\$(NAMESPACE)/store/g; s|=/var/lib/rkvd/|=|; s|=/tls/|=tls/|")
  expect_equal "the count of $1*" ${#variables[@]} "$(cat "${@:3}" | grep -c "{name: $1")"
}

step 'the variables'
unpack_secret
for each in "RKVD_ $RKVD" "RKV_ETCD_ $BUILD/rkv-etcd"; do
  read -r prefix program <<<"$each"
  read_variables "$prefix" rkv-0 "$manifests/replicas.yaml"
  expect_status 0 env "${variables[@]}" "$program" --check
  for pod in rkv-0 rkv-6; do
    read_variables "$prefix" $pod "$manifests"/{,tls/}replicas.yaml
    expect_status 0 env "${variables[@]}" "$program" --check
    expect_match 'what is checked' "$output" certificate
  done
done
read_variables RKVD_ rkv-7 "$manifests"/{,tls/}replicas.yaml
expect_status 2 env "${variables[@]}" "$RKVD" --check
expect_match 'the refusal of an eighth pod' "$error" 'wrong name'

step 'the Secret has the files that the pods mount, and no key of a root'
while read -r name; do
  [[ -s tls/$name ]] || fail "the Secret lacks $name"
done < <(grep -rhoP '\{key: \K[^,]+(?=, path)' "$manifests")
expect_equal 'the keys' "$(cd tls && echo *.key)" \
  'backup.key gateway.key operator.key peer.key server.key'

step 'a second run renews the certificates, and keeps their keys and the rules'
echo 'name billing read billing/' | tee -a tls/access >>authority/tls/access
mv tls before
unpack_secret
expect_equal 'what has changed' "$(diff -rq before tls | grep -oP ' tls/\K\S+' | xargs)" \
  'backup.pem gateway.pem operator.pem peer.pem server.pem'
expect_status 2 "$manifests/tls/secret.sh" authority 'no/namespace'
expect_equal 'what it prints after a refusal' "$output" ''

step 'no command on the manifests deletes a volume'
expect_equal 'the policies' "$(grep -rho 'when[A-Za-z]*: [A-Za-z]*' "$manifests" | xargs)" \
  'whenScaled: Retain whenDeleted: Retain'
expect_equal 'the files with a claim' \
  "$(cd "$manifests" && grep -rl '^kind: PersistentVolumeClaim' .)" ./backup/volume.yaml
expect_status 1 grep -r --include kustomization.yaml '^[^#]*volume.yaml' "$manifests"

step 'the user of the image'
IFS=: read -r user group < <(sed -n 's/^USER //p' "$repository/scripts/docker/Dockerfile")
expect_equal 'the ids' "$(grep -rhoE '(runAs(User|Group)|fsGroup): .*' "$manifests" | sort -u)" \
  "$(printf '%s\n' "fsGroup: $group" "runAsGroup: $group" "runAsUser: $user")"
