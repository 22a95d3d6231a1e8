# shellcheck shell=bash disable=SC2034,SC2154 # what lib.sh uses and sets
# Hosts for lib.sh without packages and systemd. They are namespaces with the programs of $BUILD,
# and systemctl.py runs their units. A test sources this file first.
[[ -n ${HAS_OWN_MOUNTS:-} ]] || HAS_OWN_MOUNTS=1 exec unshare --net --mount bash "$0" "$@"
# shellcheck source=tests/system/lib/lib.sh
. "$(dirname "${BASH_SOURCE[0]}")/../../lib/lib.sh"
# shellcheck source=tests/system/install/hosts/lib.sh
. "$repository/tests/system/install/hosts/lib.sh"

mkdir bin
ln -s "$RKV" "$RKVD" "$BUILD/rkv-etcd" bin
ln -s "$repository/tests/system/install/hosts/systemctl.py" bin/systemctl
ln -s systemctl bin/journalctl
install "$repository/scripts/systemd/rkvd_join.sh" bin/rkvd-join
install /dev/stdin bin/apt <<<$'#!/bin/sh\nsystemctl enable --now rkvd'

at_host() {   # number, command...
  nsenter -t "${init_of[$1]}" --mount --pid --net --uts \
    env -C "$test_directory/host-$1/root" PATH="$test_directory/bin:$PATH" "${@:2}"
}

# The first process of a host.
run_init() {   # number, folders that must stay in sight...
  local folder
  hostname "kv$1"
  for folder in "${@:2}"; do
    [[ $folder != /var/* ]] || mount --bind --mkdir "$folder" "host-$1$folder"
  done
  mount -t tmpfs run /run
  mkdir -p /run/systemd/system
  for folder in etc var; do mount --rbind "host-$1/$folder" "/$folder"; done
  echo ready
  sleep infinity &
  wait   # it also reaps the orphans
}

boot() {   # number
  : >"host-$1.log"
  start_process "host-$1.log" nsenter --net="/run/netns/kv$1" \
    unshare --uts --pid --mount-proc --fork --kill-child \
    bash -ec "$(declare -f run_init); run_init \"\$@\"" init "$1" "$repository" "$BUILD" "$PWD"
  launcher_of[$1]=$pid
  wait_until "$deadline" grep -qx ready "host-$1.log" || fail "no host $1: $(<"host-$1.log")"
  init_of[$1]=$(pgrep -P "$pid")
  expect_status 0 at_host "$1" systemctl default
}

stop_host() {   # number
  expect_status 0 at_host "$1" systemctl stop '*'
  kill_host "$1"
}

make_host() {   # number
  local units=host-$1/etc/systemd/system
  mkdir -p "host-$1"/{root,etc/{rkv,default},var/{tmp,log,lib/rkvd}} \
    "$units/multi-user.target.wants"
  cp -a /etc/{alternatives,group,ld.so.cache,passwd} "host-$1/etc"
  echo 'hosts: files' >"host-$1/etc/nsswitch.conf"
  cp "$repository"/scripts/systemd/*.{service,timer} "$units"
  sed -f "$repository/scripts/make/single_unit.sed" "$units/rkvd@.service" >"$units/rkvd.service"
  connect_host "$1"
  boot "$1"
}

install_rkv() {   # number
  expect_status 0 at_host "$1" apt install rkvd
}

install_etcd() {   # number
  printf '%s\n' Type=notify ExecStart=etcd EnvironmentFile=-/etc/default/etcd \
    >"host-$1/etc/systemd/system/etcd.service"
}
