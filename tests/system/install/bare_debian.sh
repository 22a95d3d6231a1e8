# shellcheck shell=bash disable=SC2034 # for those that source this
# Bare installations of this Debian for the checks of packages and containers. They are made once,
# in build/debian, which needs a network. What is made from them needs none.

debian=$repository/build/debian
packages=$repository/build/deb
suite=$(. /etc/os-release && echo "$VERSION_CODENAME")
base_image=debian:$(. /etc/os-release && echo "${VERSION_ID:-$suite}")-slim

# What the packages of rkv depend on, without versions, alternatives and one another.
dependencies() {
  local package
  for package in rkv rkvd rkv-etcd librkv1; do
    dpkg-deb -f "$packages/$package"_*.deb Depends Pre-Depends
  done | sed 's/^[A-Za-z-]*: //' | tr ',' '\n' | sed -E 's/[(|].*//; s/ //g; s/:any$//' |
    grep -vE '^(rkv|rkvd|librkv1)?$' | sort -u
}

# Makes an installation, and downloads packages with all that they need there.
bootstrap() {   # archive, folder for the packages, their names, options of mmdebstrap...
  mkdir -p "$debian/$2" || return 1
  # shellcheck disable=SC2016 # mmdebstrap's variables
  NEEDED=$3 TO=$debian/$2 mmdebstrap --quiet --variant=minbase "${@:4}" \
    --customize-hook='rm -f "$1"/var/cache/apt/archives/*.deb' \
    --customize-hook='APT_CONFIG="$MMDEBSTRAP_APT_CONFIG" apt-get -q -q --yes --download-only \
      --no-install-recommends install $NEEDED' \
    --customize-hook='mv "$1"/var/cache/apt/archives/*.deb "$TO"' \
    "$suite" "$debian/$1"
}

# Makes base.tar, the smallest installation; host.tar, which has systemd; needed/, the packages
# that rkv needs there; and etcd/, those of etcd.
make_bare_debian() {
  [[ -d $debian/etcd ]] && cmp -s "$debian/complete" <(dependencies) && return 0
  rm -rf "$debian"
  bootstrap base.tar needed "$(dependencies | tr '\n' ' ')" &&
    bootstrap host.tar etcd 'etcd-server etcd-client' --include=systemd-sysv,dbus,iproute2,procps &&
    dependencies >"$debian/complete"
}
