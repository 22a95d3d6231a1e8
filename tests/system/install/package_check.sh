#!/bin/bash
# package_check.sh [PART...]: the files of make deb on bare hosts, each with a systemd of its own.
# For make check-packages, as root. Each part has new hosts, and all run by default:
#
#     contents    lintian, files, dependencies and sizes
#     units       installation, restarts, the timer, upgrade, removal and purge
#     names       --name and --init: a new cluster, a further host, lost disks, TLS
#     join        rkvd-join: from one host to a cluster, a restore, lost disks
#     tls         rkvd-join with TLS, and the gateway
#     instances   rkvd@N: adding and replacing replicas; backups under each protocol
#     move        docs/migration.txt with a real etcd
set -uo pipefail
here=$(cd "$(dirname "${BASH_SOURCE[0]}")" && pwd)
repository=${here%/tests/system/install}
# shellcheck source=tests/system/install/bare_debian.sh
. "$here/bare_debian.sh"

declare -A file_of=([contents]=packages/contents.sh [units]=packages/units.sh [tls]=packages/tls.sh
  [names]=hosts/check_names.sh [join]=hosts/check_join.sh [instances]=hosts/check_instances.sh
  [move]=hosts/check_move.sh)

# A host that has what the packages depend on. Its apt asks no questions.
make_template() {   # folder
  mkdir "$1" && tar -xf "$debian/host.tar" -C "$1" && cp -r "$debian/needed" "$1" &&
    cp "$packages"/{rkv,rkvd,rkv-etcd,librkv1}_*.deb "$1/root" &&
    printf 'APT::%s;\n' 'Get::Assume-Yes "true"' 'Install-Recommends "false"' \
      >"$1/etc/apt/apt.conf.d/unattended" &&
    unshare --net env -i PATH=/usr/sbin:/usr/bin:/sbin:/bin DEBIAN_FRONTEND=noninteractive \
      chroot "$1" sh -c 'apt-get install /needed/*.deb && rm -r /needed'
}

run_part() {   # name
  local began=$SECONDS
  echo "== $1"
  mkdir "$scratch/part" || exit
  # shellcheck disable=SC2016 # arguments of that shell
  HOST_TEMPLATE=$scratch/template env -C "$scratch/part" unshare --net --mount \
    bash -c '. "$0/hosts/packaged.sh"; . "$0/$1"' "$here" "${file_of[$1]}" </dev/null &&
    echo "passed: $1, in $((SECONDS - began)) s"
}

(($# > 0)) || set -- contents units names join tls instances move
for part; do
  [[ -n ${file_of[$part]:-} ]] || { echo "the parts are: ${!file_of[*]}" >&2; exit 2; }
done
compgen -G "$packages/rkvd_*.deb" >/dev/null || { echo 'make deb comes first' >&2; exit 2; }
make_bare_debian || exit
scratch=$(mktemp -d -p "$repository/build") || exit
trap 'rm -rf --one-file-system "$scratch"' EXIT
trap 'exit 130' INT
said=$(make_template "$scratch/template" 2>&1) || { echo "FAILED: $said"; exit 1; }
failed=()
for part; do
  run_part "$part" || failed+=("$part")
  rm -rf --one-file-system "$scratch/part"
done
((${#failed[@]} == 0)) || { echo "FAILED: ${failed[*]}"; exit 1; }
echo "passed: $*"
