#!/bin/bash
# The usage is below.
set -uo pipefail

usage() {
  cat <<'END'
usage: secret.sh DIR NAMESPACE | kubectl apply -f -

Prints the Secret rkv-tls for the replicas in this namespace. It has the access rules of
DIR/tls/access, and certificates for the pods rkv-0 to rkv-6, the gateways, the backups and the
operator. Each run renews these certificates for a year; their keys stay.

DIR/tls is the folder of `kv_r.sh -d DIR certificate`, and the first run makes it. It has the keys
of the roots. Keep it secret, and take another DIR for each cluster.
END
}

fail() {   # message, exit status
  echo "secret.sh: $1" >&2
  exit "${2:-1}"
}

scripts=$(cd "$(dirname "${BASH_SOURCE[0]}")/../.." && pwd)
readonly pods_max=7
# shellcheck source=scripts/launcher/kv_r_certificates.sh
. "$scripts/launcher/kv_r_certificates.sh"

certificate() {   # arguments of kv_r.sh certificate...
  bash "$scripts/kv_r.sh" -d "$dir" certificate "$@" >/dev/null || exit
}

# All pods have the same files, and wildcards do not count. So each certificate lists all pods.
make_files() {
  local ordinal client pods=() is_new=''
  for ((ordinal = 0; ordinal < pods_max; ++ordinal)); do pods+=("rkv-$ordinal.$service"); done
  has_roots || is_new=yes
  for client in operator gateway backup; do certificate $client; done
  [[ -z $is_new ]] ||
    printf '%s\n' '# The CronJob rkv-backup.' 'name backup     read         ""' >>"$tls/access"
  certificate --replica "$service" "${pods[@]}" rkv-client{,".$namespace"{,.svc{,.cluster.local}}}
  in_authority issue "replicas/$service/peer" peer-ca "$service" serverAuth,clientAuth \
    "$(alternative_names "${pods[@]}")"
}

print_secret() {
  local file content data=''
  for file in "$tls"/{access,{,peer-,etcd-}ca.pem} \
    "$tls"/{clients/{operator,gateway,backup},"replicas/$service"/{server,peer}}.{pem,key}; do
    content=$(base64 --wrap 0 "$file") || exit
    data+=$'\n'"  ${file##*/}: \"$content\""
  done
  printf '%s\n' 'apiVersion: v1' 'kind: Secret' \
    "metadata: {name: rkv-tls, namespace: \"$namespace\"}" "data:$data"
}

[[ ${1:-} != -h && ${1:-} != --help ]] || { usage; exit 0; }
(($# == 2)) || { usage >&2; exit 2; }
[[ $2 =~ ^[a-z0-9]([a-z0-9-]{0,61}[a-z0-9])?$ ]] || fail "${2@Q} is no name of a namespace" 2
namespace=$2 service=rkv.$2.svc
# shellcheck disable=SC2034 # for kv_r_certificates.sh
dir=$1 tls=$(readlink -m -- "$1")/tls timeout=20
make_files
print_secret
