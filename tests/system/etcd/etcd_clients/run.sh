#!/bin/bash
# run.sh [NAME...]: runs programs that were written for etcd on rkv-etcd. For make check-clients.
#
#     kubernetes   kube-apiserver with its controller manager, while servers are killed
#     kubernetes_limits   kube-apiserver with its largest objects, and at the limit of size
#     kubernetes_move     from etcd to rkv, through two restores, and back, with kubeadm's settings
#     kubernetes_undo     a deleted namespace comes back, by the recipe of docs/undo.txt
#     kubeadm      its preflight accepts rkv as the external store
#     proxies      etcdctl through haproxy and nginx
#     patroni      two PostgreSQL servers under Patroni, while servers are killed
#     coredns      CoreDNS with its records in keys
#     traefik      Traefik with its routes in keys
#     objects      the time in which kube-apiserver creates 5,000 objects, on rkv and on etcd
#
# Without a name it runs all but the last. The programs come from PATH. It needs root, because each
# check has a network of its own. TIMEOUT_FACTOR multiplies the time limits.
set -uo pipefail
here=$(cd "$(dirname "${BASH_SOURCE[0]}")" && pwd)
BUILD=$(realpath -m "${BUILD:-$here/../../../../build}")
export BUILD

declare -A programs_of=(
  [kubernetes]='kube-apiserver kube-controller-manager kubectl openssl'
  [kubernetes_limits]='kube-apiserver kubectl openssl'
  [kubernetes_move]='kube-apiserver kube-controller-manager kubectl kubeadm openssl etcd etcdctl'
  [kubernetes_undo]='kube-apiserver kube-controller-manager kubectl openssl'
  [kubeadm]='kubeadm openssl'
  [proxies]='haproxy nginx etcdctl openssl'
  [patroni]='patroni patronictl postgres psql setpriv etcdctl openssl'
  [coredns]='coredns dig etcdctl'
  [traefik]='traefik etcdctl'
  [objects]='kube-apiserver kubectl openssl etcd'
)

# Debian keeps the programs of the PostgreSQL server out of PATH. The newest version is taken.
if ! command -v postgres >/dev/null; then
  PATH=$PATH:$(printf '%s\n' /usr/lib/postgresql/*/bin | sort -V | tail -n 1)
fi

refuse() {
  echo "check-clients: $*" >&2
  exit 2
}

source_of() {   # program
  case $1 in
    kube-*) echo "conda-forge's package kubernetes-server, or a release of Kubernetes" ;;
    kubeadm) echo "conda-forge's package kubernetes-node, or a release of Kubernetes" ;;
    kubectl) echo "conda-forge's package kubernetes-client, or a release of Kubernetes" ;;
    coredns | traefik) echo "conda-forge's package $1, or a release of its makers" ;;
    patroni*) echo 'apt-get install patroni python3-etcd' ;;
    postgres | psql) echo 'apt-get install postgresql' ;;
    etcd) echo 'apt-get install etcd-server' ;;
    etcdctl) echo 'apt-get install etcd-client' ;;
    dig) echo 'apt-get install bind9-dnsutils' ;;
    ip) echo 'apt-get install iproute2' ;;
    setpriv | unshare) echo 'apt-get install util-linux' ;;
    *) echo "apt-get install $1" ;;
  esac
}

# Ends this script unless all programs of these checks are there. It names each missing one.
check_programs() {   # name...
  local name program wanted=(curl ip unshare) more missing=''
  for name; do
    [[ $name =~ ^[a-z_]+$ && -n ${programs_of[$name]:-} ]] ||
      refuse "there is no check '$name'; --help has the names"
    read -ra more <<<"${programs_of[$name]}"
    wanted+=("${more[@]}")
  done
  for program in $(printf '%s\n' "${wanted[@]}" | sort -u); do
    command -v "$program" >/dev/null ||
      missing+=$(printf '\n    %-25s %s' "$program" "$(source_of "$program")")
  done
  [[ -z $missing ]] || refuse "these programs are not in PATH:$missing
Install them, or choose other checks: make check-clients CLIENTS='NAME...'"
  for program in rkvd rkv rkv-etcd; do
    [[ -x $BUILD/$program ]] || refuse "there is no $BUILD/$program; make check-clients builds it"
  done
}

# Every process of a check ends with it, because it also has process ids of its own. Its folder is
# kept after a failure.
run_check() {   # name
  local folder began=$SECONDS
  folder=$(mktemp -d "${TMPDIR:-/tmp}/rkv-$1.XXXXXX") || exit
  echo "== $1"
  if env -C "$folder" unshare --net --ipc --pid --mount-proc --fork --kill-child \
    sh -c 'ip link set lo up && exec bash "$@"' sh "$here/$1.sh"; then
    echo "passed: $1, in $((SECONDS - began)) s"
    rm -rf "$folder"
  else
    echo "FAILED: $1; its logs are in $folder"
    return 1
  fi
}

(($# > 0)) || set -- kubernetes{,_limits,_move,_undo} kubeadm proxies patroni coredns traefik
check_programs "$@"
unshare --net --ipc --pid --mount-proc --fork true 2>/dev/null ||
  refuse 'the checks cannot get a network of their own; run them as root'
trap 'exit 130' INT
failed=()
for name; do run_check "$name" || failed+=("$name"); done
((${#failed[@]} == 0)) || { echo "FAILED: ${failed[*]}"; exit 1; }
echo "passed: $*"
