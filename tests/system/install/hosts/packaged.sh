# shellcheck shell=bash disable=SC2034,SC2154 # what lib.sh uses and sets
# Hosts for lib.sh with a bare Debian, a systemd of their own, and the files of make deb in /root.
# package_check.sh makes $HOST_TEMPLATE, and sources this file before each of its parts.
# shellcheck source=tests/system/lib/lib.sh
. "$(dirname "${BASH_SOURCE[0]}")/../../lib/lib.sh"
# shellcheck source=tests/system/install/bare_debian.sh
. "$repository/tests/system/install/bare_debian.sh"
# shellcheck source=tests/system/install/hosts/lib.sh
. "$repository/tests/system/install/hosts/lib.sh"

at_host() {   # number, command...
  nsenter -t "${init_of[$1]}" --mount --pid --net --uts --ipc --cgroup --root --wd env -i -C /root \
    PATH=/usr/sbin:/usr/bin:/sbin:/bin LC_ALL=C.UTF-8 DEBIAN_FRONTEND=noninteractive "${@:2}"
}

# The units of rkv and etcd may wait for the other hosts.
has_booted() {   # number
  init_of[$1]=$(pgrep -P "${launcher_of[$1]}" -x systemd) &&
    at_host "$1" systemctl is-active --quiet network-online.target multi-user.target 2>/dev/null
}

# Each systemd needs a control group of its own, in every hierarchy that it uses.
control_groups() {   # name; prints the folders
  local root
  for root in /sys/fs/cgroup{,/systemd,/unified}; do
    [[ ! -e $root/cgroup.procs ]] || echo "$root/rkv-check-$$/$1"
  done
}

in_control_group() {   # name, command...
  local folder
  for folder in $(control_groups "$1"); do
    mkdir -p "$folder" && echo "$BASHPID" >"$folder/cgroup.procs" || exit 1
  done
  exec "${@:2}"
}

remove_control_groups() {
  local status=$? folder
  for folder in $(control_groups ''); do
    [[ ! -d $folder ]] || find "$folder" -depth -type d -exec rmdir {} +
  done
  return "$status"
}
trap 'end_hosts; remove_control_groups; end_all' EXIT

boot() {   # number
  start_process "host-$1.log" in_control_group "kv$1" \
    systemd-nspawn --quiet --boot --directory="host-$1" --machine="kv$1" --register=no \
    --keep-unit --console=read-only --network-namespace-path="/run/netns/kv$1"
  launcher_of[$1]=$pid
  wait_until "$deadline" has_booted "$1" || fail "host $1 does not boot: $(<"host-$1.log")"
}

stop_host() {   # number
  kill -TERM "${launcher_of[$1]}"
  wait_for_end "${launcher_of[$1]}"
  unset "init_of[$1]"
}

make_host() {   # number
  expect_status 0 cp -a "$HOST_TEMPLATE" "host-$1"
  echo "kv$1" >"host-$1/etc/hostname"
  connect_host "$1"
  boot "$1"
}

install_rkv() {   # number
  expect_status 0 shell_at "$1" 'apt install ./rkvd_*.deb ./rkv_*.deb'
}

# It is off and has no data. Its user gets the certificates, which are there by now.
install_etcd() {   # number
  cp -r "$debian/etcd" "host-$1/root"
  expect_status 0 shell_at "$1" 'apt install ./etcd/*.deb
    systemctl disable --now etcd; rm -rf /var/lib/etcd/*; chown -R etcd /etc/kubernetes'
}
