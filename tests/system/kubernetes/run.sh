#!/bin/bash
# run.sh: follows docs/kubernetes.txt on a Kubernetes of one node. For make check-kubernetes.
# check.sh has the steps, and node.sh the node.
#
# It must be started as root, but the node never runs as root: a kubelet would change the settings
# of the kernel. The node and the check run under unused user ids, in namespaces of their own and
# without a route. They work on a copy of what they need, which is kept after a failure.
#
# Kubernetes and CoreDNS come from PATH. If one is missing, micromamba installs them from
# conda-forge into build/kubernetes. The image has the programs of $BUILD, unless IMAGE names an
# archive of `docker save rkv`. TIMEOUT_FACTOR multiplies the time limits.
set -uo pipefail
top=$(cd "$(dirname "${BASH_SOURCE[0]}")/../../.." && pwd)
# shellcheck source=scripts/launcher/lib.sh
. "$top/scripts/launcher/lib.sh"
build=$(realpath -m "${BUILD:-$top/build}")
conda=$top/build/kubernetes
programs=(kube-{apiserver,controller-manager,scheduler,proxy} kubelet kubectl coredns)
first_id=1900000000 ids=65536   # above the ranges that useradd and systemd give out

refuse() {
  echo "check-kubernetes: $*" >&2
  exit 2
}

has_programs() {
  PATH=$conda/bin:$PATH type -P "${programs[@]}" >/dev/null
}

install_programs() {
  sh "$top/scripts/deps.sh" check-kubernetes || exit
  has_programs && return 0
  command -v micromamba >/dev/null || refuse "PATH needs micromamba, or else ${programs[*]}"
  micromamba create --quiet --yes --override-channels --channel conda-forge --prefix "$conda" \
    kubernetes-server=1.34 kubernetes-client=1.34 coredns || exit
}

# The node's user may have no right to read the source tree.
copy_files() {
  local program
  mkdir -p "$folder"/{tree/build,bin,work} &&
    env -C "$top" cp -r --parents docs/kubernetes.txt scripts tests/system/{lib,kubernetes} \
      "$folder/tree" &&
    cp "$build"/{rkvd,rkv,rkv-etcd} "$folder/tree/build" || return
  for program in "${programs[@]}"; do
    cp "$(PATH=$conda/bin:$PATH type -P "$program")" "$folder/bin" || return
  done
  [[ -z ${IMAGE:-} ]] || cp "$IMAGE" "$folder/image.tar" || return
  chown -R $first_id:$first_id "$folder" && chmod 755 "$folder"
}

has_own_users() {
  [[ $(readlink "/proc/$node/ns/user") != "$(readlink /proc/self/ns/user)" ]]
}

# Only root can map a range of ids, so the new process waits for that. All processes of the node
# end with their process 1, which ends with unshare.
start_check() {
  # shellcheck disable=SC2016 # the inner shell expands it
  setpriv --reuid $first_id --regid $first_id --clear-groups \
    env -i -C "$folder/work" HOME="$folder/work" TIMEOUT_FACTOR="${TIMEOUT_FACTOR:-1}" \
    PATH="$folder/bin:$folder/tree/build:/usr/sbin:/usr/bin:/sbin:/bin" \
    unshare --user sh -c 'until grep -q . /proc/self/gid_map; do sleep 0.1; done
      exec unshare --mount --net --ipc --uts --pid --fork --kill-child --mount-proc bash "$0"' \
    "$folder/tree/tests/system/kubernetes/check.sh" &
  node=$!
  trap 'kill -KILL $node; echo "its files are in $folder"' EXIT
  wait_until 10 has_own_users && echo "0 $first_id $ids" >"/proc/$node/uid_map" &&
    echo "0 $first_id $ids" >"/proc/$node/gid_map"
}

((EUID == 0)) || refuse 'it needs root, to give the node a range of user ids'
[[ -d /proc/sys/net/bridge ]] || refuse 'the node needs a kernel module: modprobe br_netfilter'
install_programs
folder=$(mktemp -d "${TMPDIR:-/tmp}/rkv-kubernetes.XXXXXX") || exit
copy_files || { rm -rf "$folder"; refuse 'the files cannot be copied'; }
trap 'exit 130' INT TERM HUP
start_check || refuse 'the node cannot get a user namespace'
wait $node
status=$?
trap - EXIT
((status == 0)) || { echo "FAILED: kubernetes; its logs are in $folder/work"; exit 1; }
rm -rf "$folder"
echo "passed: kubernetes, in $SECONDS s"
