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
  for package in rkv rkvd rkv-etcd librkv0; do
    dpkg-deb -f "$packages/$package"_*.deb Depends Pre-Depends
  done | sed 's/^[A-Za-z-]*: //' | tr ',' '\n' | sed -E 's/[(|].*//; s/ //g; s/:any$//' |
    grep -vE '^(rkv|rkvd|librkv0)?$' | sort -u
}

# Makes base.tar, the smallest installation; host.tar, which has systemd; and needed/, the packages
# that rkv needs there.
make_bare_debian() {
  cmp -s "$debian/complete" <(dependencies) && return 0
  rm -rf "$debian" && mkdir -p "$debian/needed" || return 1
  # shellcheck disable=SC2016 # mmdebstrap's variables
  NEEDED="$(dependencies | tr '\n' ' ')" TO="$debian/needed" \
    mmdebstrap --quiet --variant=minbase \
    --customize-hook='rm -f "$1"/var/cache/apt/archives/*.deb' \
    --customize-hook='APT_CONFIG="$MMDEBSTRAP_APT_CONFIG" apt-get -q -q --yes --download-only \
      --no-install-recommends install $NEEDED' \
    --customize-hook='mv "$1"/var/cache/apt/archives/*.deb "$TO"' \
    "$suite" "$debian/base.tar" || return 1
  mmdebstrap --quiet --variant=minbase --include=systemd-sysv,dbus,iproute2,procps \
    "$suite" "$debian/host.tar" || return 1
  dependencies >"$debian/complete"
}
