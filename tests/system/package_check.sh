#!/bin/bash
# package_check.sh: the Debian packages on three bare hosts, each with a systemd of its own. A
# replica serves after the installation; the hosts become a cluster; one is killed, and all are
# started again; a replica that hangs is started again; the gateway for etcd; TLS; then upgrade,
# removal and purge. For make check-packages, as root.
# shellcheck disable=SC2154 # variables of the sourced files
top=$(cd "$(dirname "${BASH_SOURCE[0]}")/../.." && pwd)
if [[ -z ${PACKAGE_CHECK_INSIDE:-} ]]; then
  repository=$top
  . "$top/tests/system/bare_debian.sh"
  make_bare_debian || exit
  scratch=$(mktemp -d -p "$top/build") && cd "$scratch" || exit
  PACKAGE_CHECK_INSIDE=1 unshare --net --mount bash "$top/tests/system/package_check.sh"
  status=$?
  rm -rf --one-file-system "$scratch"
  exit "$status"
fi
. "$top/tests/system/lib.sh"
. "$top/tests/system/bare_debian.sh"

deadline=60
network=10.78.0
declare -a nspawn=() leader=()

# ---- hosts --------------------------------------------------------------------------------------

at_host() {   # number, command...
  local number=$1
  shift
  nsenter -t "${leader[number]}" --mount --pid --net --uts --ipc --cgroup --root --wd \
    env -i PATH=/usr/sbin:/usr/bin:/sbin:/bin LC_ALL=C.UTF-8 DEBIAN_FRONTEND=noninteractive "$@"
}

fail() {
  local number
  echo "FAILED: $*"
  for number in "${!leader[@]}"; do
    echo "== host $number"
    at_host "$number" journalctl --no-pager -n 20 -u rkvd
  done
  exit 1
}

has_booted() {   # number
  leader[$1]=$(pgrep -P "${nspawn[$1]}" -x systemd) &&
    [[ $(at_host "$1" systemctl is-system-running 2>/dev/null) =~ running|degraded ]]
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
  local folder
  for folder in $(control_groups ''); do
    [[ ! -d $folder ]] || find "$folder" -depth -type d -exec rmdir {} +
  done
}

boot() {   # number
  start_process "host-$1.log" in_control_group "kv$1" \
    systemd-nspawn --quiet --boot --directory="host-$1" --machine="kv$1" --register=no \
    --keep-unit --console=read-only --network-namespace-path="/run/netns/kv$1"
  nspawn[$1]=$pid
  wait_until "$deadline" has_booted "$1" || fail "host $1 does not boot: $(<"host-$1.log")"
}

finish() {
  local status=$? number
  for number in "${!leader[@]}"; do
    kill -KILL "${leader[number]}" 2>/dev/null   # and with it all processes of the host
    wait "${nspawn[number]}" 2>/dev/null
  done
  remove_control_groups
  (exit "$status")
  end_all
}
trap finish EXIT

make_host() {   # number
  mkdir "host-$1" && tar -xf "$debian/host.tar" -C "host-$1" || fail 'tar'
  mkdir "host-$1/packages" && cp "$debian"/needed/*.deb "$packages"/{rkv,rkvd,librkv0}_*.deb \
    "host-$1/packages" || fail 'make deb comes first'
  printf '127.0.0.1 localhost\n%s\n' "$hosts" >"host-$1/etc/hosts"
  ip netns add "kv$1" && ip link add "port-$1" type veth peer name eth0 netns "kv$1" &&
    ip link set "port-$1" master bridge up && ip -n "kv$1" link set lo up &&
    ip -n "kv$1" address add "$network.$1/24" dev eth0 && ip -n "kv$1" link set eth0 up ||
    fail "host $1 has no network"
  boot "$1"
}

stop_host() {   # number
  kill -TERM "${nspawn[$1]}"
  wait_for_end "${nspawn[$1]}"
  unset "leader[$1]"
}

rkv_on() {   # number, arguments of rkv...
  at_host "$1" rkv --timeout 10 "${@:2}"
}

install_on() {   # number
  at_host "$1" sh -c 'apt-get install -q -y --no-install-recommends /packages/*.deb' >"apt-$1.log" \
    2>&1 || fail "apt-get: $(<"apt-$1.log")"
}

main_process() {   # number
  at_host "$1" systemctl show --property=MainPID --value rkvd
}

# ---- the check ----------------------------------------------------------------------------------

step 'lintian'
lintian --fail-on error,warning --tag-display-limit 0 "$packages"/*.changes || fail 'lintian'

mount -t tmpfs run /run && mkdir /run/netns || fail 'mount /run'   # for the names of networks
ip link add bridge type bridge && ip link set bridge up && ip link set lo up || fail 'no bridge'
hosts=$(printf "$network.%s kv%s\n" 1 1 2 2 3 3)

step 'three bare hosts; the packages install without a network'
for number in 1 2 3; do
  make_host "$number"
  install_on "$number"
done

step 'a replica serves, for its own host only, as a user of its own'
expect_status 0 rkv_on 1 put greeting hello
expect_equal 'the user' "$(at_host 1 ps -o user= -p "$(main_process 1)" | tr -d ' ')" rkvd
expect_equal 'where it listens' \
  "$(at_host 1 ss -Hltun 'sport = :7411 or sport = :7412' | awk '{ print $5 }' | sort -u |
    tr '\n' ' ')" '127.0.0.1:7411 [::1]:7411 '
expect_status 0 at_host 1 systemd-analyze verify --man=no rkvd.service rkvd@1.service

step 'the manual has the names by which it is cited, and the library has examples'
for file in rkv/docs/operating.txt rkv/src/paxos/PROTOCOL.txt rkv/docs/examples/kv_client.py; do
  [[ -f host-1/usr/share/doc/$file ]] || fail "there is no $file"
done
dpkg-deb -c "$packages"/librkv-dev_*.deb | grep '/examples/visits\.cc$' >/dev/null ||
  fail 'librkv-dev has no example'
expect_equal 'the package of the alert rules' "$(at_host 1 dpkg -S rkv_alerts.yml)" \
  'rkvd: /usr/share/rkv/rkv_alerts.yml'

step 'kv_r.sh starts nothing beside the replica of the package'
expect_status 1 at_host 1 kv_r.sh -d /root/five start
expect_match 'stderr' "$error" 'systemctl stop rkvd'
expect_equal 'what runs' "$(at_host 1 pgrep -x rkvd)" "$(main_process 1)"

step 'rkv-etcd alone needs its libraries, and starts only when it is enabled'
expect_equal 'the packages that need them' "$(for package in "$packages"/*.deb; do
  dpkg-deb -f "$package" Depends | grep -qE 'protobuf|nghttp2' && dpkg-deb -f "$package" Package
done)" rkv-etcd
gateway() { at_host 1 systemctl show --property="$1" --value rkv-etcd; }
install_gateway() { at_host 1 sh -c 'apt-get install -q -y --reinstall /rkv-etcd_*.deb'; }
cp "$packages"/rkv-etcd_*.deb host-1
expect_status 0 install_gateway
expect_equal 'the unit' "$(gateway UnitFileState) $(gateway ActiveState)" 'disabled inactive'
expect_status 0 at_host 1 systemd-analyze verify --man=no rkv-etcd.service
echo 'RKV_ETCD_LISTEN=127.0.0.1:12379' >>host-1/etc/default/rkv-etcd
expect_status 0 at_host 1 systemctl enable --now rkv-etcd
expect_status 0 ip netns exec kv1 etcdctl --endpoints 127.0.0.1:12379 get greeting
expect_equal 'the key and its value' "$output" $'greeting\nhello'
before=$(gateway MainPID)
expect_status 0 install_gateway
(($(gateway MainPID) != before && $(gateway MainPID) != 0)) || fail 'an upgrade does not restart it'
expect_status 0 at_host 1 apt-get purge -q -y rkv-etcd
expect_equal 'what still runs' "$(at_host 1 pgrep -x rkv-etcd)" ''
[[ ! -e host-1/etc/default/rkv-etcd ]] || fail 'purge leaves the settings'

step 'systemd starts a replica again and again, until its address is there'
echo "RKVD_LISTEN=$network.99:7411" >>host-3/etc/rkv/rkvd.env
at_host 3 systemctl restart --no-block rkvd
has_failed_often() { (($(at_host 3 systemctl show --property=NRestarts --value rkvd) > 6)); }
wait_until "$deadline" has_failed_often || fail 'systemd has given up'
ip -n kv3 address add "$network.99/24" dev eth0
wait_until "$deadline" rkv_on 3 -s "$network.99" health >/dev/null 2>&1 || fail 'it does not serve'
sed -i '$d' host-3/etc/rkv/rkvd.env
expect_status 0 at_host 3 systemctl restart rkvd

step 'the hosts become a cluster'
expect_status 3 at_host 2 rkvd-join kv1 kv2
expect_match 'stderr' "$error" 'rkv member move 1 kv1$'
expect_status 0 rkv_on 1 member move 1 kv1
wait_until "$deadline" rkv_on 2 -s kv1 health >/dev/null 2>&1 || fail "kv1 does not start again"
expect_status 0 rkv_on 2 put mine 1
expect_status 1 at_host 2 rkvd-join kv1 kv2
expect_match 'stderr' "$error" 'has keys \(1\).*--discard-local-data'
expect_status 1 at_host 2 rkvd-join --discard-local-data kv1 kv22
expect_match 'stderr' "$error" "cannot look up 'kv22', and nothing is changed"
expect_status 0 rkv_on 2 get mine
expect_status 0 at_host 2 rkvd-join --discard-local-data kv1 kv2
expect_match 'stdout' "$output" '^ok: this host is replica 2$'
expect_status 124 at_host 3 timeout 8 rkvd-join kv1 "$network.33"
expect_match 'stderr' "$error" "$network.33 is no address of this host.*waiting: replica 3 "
expect_status 0 at_host 3 rkvd-join kv1 kv3
expect_match 'stderr' "$error" 'replica 3 at .* is removed'
expect_status 0 at_host 3 rkvd-join kv1 kv3   # it may be repeated
for number in 1 2 3; do
  expect_status 0 rkv_on "$number" -s "kv$number" get greeting
  expect_equal "the value at kv$number" "$output" hello
done
expect_status 1 at_host 2 rkvd-join --discard-local-data kv3 kv2:7500
expect_match 'stderr' "$error" 'a replica of a cluster already'

step 'a host is killed: the others go on'
kill -KILL "${leader[2]}"
wait_for_end "${nspawn[2]}"
unset 'leader[2]'
expect_status 0 rkv_on 1 -s kv1,kv3 put without 2
expect_status 0 rkv_on 3 -s kv3 get without

step 'all are started again'
stop_host 1
stop_host 3
for number in 1 2 3; do boot "$number"; done
for number in 1 2 3; do
  wait_until "$deadline" rkv_on "$number" -s "kv$number" get without >/dev/null 2>&1 ||
    fail "kv$number does not have the write"
done

step 'a replica that hangs is started again'
mkdir -p host-3/etc/systemd/system/rkvd.service.d
printf '[Service]\nWatchdogSec=3\nTimeoutAbortSec=2\n' \
  >host-3/etc/systemd/system/rkvd.service.d/watchdog.conf
at_host 3 systemctl daemon-reload && at_host 3 systemctl restart rkvd || fail 'restart'
hanging=$(main_process 3)
at_host 3 kill -STOP "$hanging"
is_another() { (($(main_process 3) != hanging && $(main_process 3) != 0)); }
wait_until "$deadline" is_another || fail 'the watchdog does not act'
wait_until "$deadline" rkv_on 3 -s kv3 get without >/dev/null 2>&1 || fail 'kv3 does not serve'

step 'an upgrade restarts the replica and keeps data and settings'
before=$(main_process 1)
echo 'RKVD_LOG_LEVEL=debug' >>host-1/etc/rkv/rkvd.env
at_host 1 sh -c 'apt-get install -q -y --reinstall /packages/rkv_*.deb /packages/rkvd_*.deb' \
  >upgrade.log 2>&1 || fail "apt-get: $(<upgrade.log)"
[[ $(main_process 1) != "$before" ]] || fail 'the old program still runs'
wait_until "$deadline" rkv_on 1 -s kv1 get greeting >/dev/null 2>&1 || fail 'kv1 has lost its data'
grep -qx RKVD_LOG_LEVEL=debug host-1/etc/rkv/rkvd.env || fail 'the settings are lost'

step 'a new cluster with TLS: the keys belong to root, and rkvd-join needs no admin'
tls=$PWD/operator/tls
certificate() { bash "$top/scripts/kv_r.sh" -d operator certificate "$@"; }
as_operator() {   # arguments of rkv...
  rkv_on 1 --ca /root/ca.pem --cert /root/operator.pem --key /root/operator.key "$@"
}
for number in 1 2 3; do
  expect_status 0 at_host "$number" systemctl stop rkvd
  rm -rf "host-$number"/{etc/rkv/joined.env,var/lib/rkvd/single}
  expect_status 0 certificate --replica "kv$number"
  cp -r "$tls/replicas/kv$number" "host-$number/root/tls"
done
cp "$tls"/{ca.pem,clients/operator.*} host-1/root
cp -r host-1/root/tls host-1/etc/rkv/tls
for number in 1 2; do expect_status 0 at_host "$number" systemctl start rkvd; done
expect_status 0 as_operator put greeting hello
expect_status 5 rkv_on 1 get greeting
expect_status 0 as_operator member move 1 kv1
wait_until "$deadline" as_operator -s kv1 health >/dev/null 2>&1 || fail "kv1 does not start again"
expect_status 5 at_host 2 rkvd-join kv1 kv2
expect_status 1 at_host 2 rkvd-join --tls /root/tls kv1 kv2
expect_match 'stderr' "$error" 'run: rkv -s kv1 member add kv2 --no-wait$'
expect_status 0 as_operator -s kv1 member add kv2 --no-wait
expect_status 0 at_host 2 rkvd-join --tls /root/tls kv1 kv2
expect_status 0 at_host 2 rkvd-join kv1 kv2   # it may be repeated
cp "$tls"/clients/operator.* host-3/root
expect_status 0 at_host 3 env RKV_TLS_CERT=/root/operator.pem RKV_TLS_KEY=/root/operator.key \
  rkvd-join --tls /root/tls kv1 kv3
for number in 2 3; do expect_status 0 as_operator -s "kv$number" get greeting; done
expect_equal 'what others can read' \
  "$(at_host 2 find /etc/rkv/tls /run/rkvd-single -perm /077 -o -path '/etc/*' ! -user root)" ''

step 'systemctl reload passes changed rules on'
before=$(main_process 1)
anybody_reads() { rkv_on 1 --ca /root/ca.pem -s kv1 get greeting >/dev/null 2>&1; }
! anybody_reads || fail 'a client without a certificate reads'
echo "net $network.0/24 read greeting" >>host-1/etc/rkv/tls/access
expect_status 0 at_host 1 systemctl reload rkvd
wait_until "$deadline" anybody_reads || fail 'the old rules stay'
expect_equal 'the process' "$(main_process 1)" "$before"

step 'the gateway with TLS, as a dynamic user'
expect_status 0 install_gateway
expect_status 0 certificate --etcd client
cp -r host-1/root/tls host-1/etc/rkv/etcd-tls
sed -i '/etcd-tls/s/^#//; $a RKV_ETCD_SERVERS=kv1' host-1/etc/default/rkv-etcd
expect_status 0 at_host 1 systemctl start rkv-etcd
expect_status 0 at_host 1 systemctl reload rkv-etcd
expect_status 0 ip netns exec kv1 etcdctl --endpoints https://127.0.0.1:2379 \
  --cacert "$tls/ca.pem" --cert "$tls/etcd-clients/client.pem" \
  --key "$tls/etcd-clients/client.key" get greeting
expect_status 0 at_host 1 apt-get purge -q -y rkv-etcd
[[ ! -e host-1/etc/rkv/etcd-tls ]] || fail 'purge leaves the keys'
rm -r host-2/etc/rkv/tls

step 'three replicas on a host, by rkvd@N'
at_host 2 systemctl disable --quiet --now rkvd || fail 'disable'
printf '%s 127.0.0.1 74%s1 74%s2\n' 1 1 1 2 2 2 3 3 3 >host-2/etc/rkv/replicas.conf
for number in 1 2 3; do
  printf 'RKVD_CREATE=yes\nRKVD_CLUSTER_ID=000102030405060708090a0b0c0d0e0f\n' \
    >"host-2/etc/rkv/rkvd-$number.env"
done
mkdir host-2/etc/systemd/system/rkvd@2.socket.d
sed -n '/^    \[Socket]/,/^$/s/^ *//p' "$top/docs/install.txt" \
  >host-2/etc/systemd/system/rkvd@2.socket.d/override.conf
expect_status 0 at_host 2 systemctl enable --now rkvd@2.socket
expect_status 0 at_host 2 systemctl enable --now rkvd@1 rkvd@2 rkvd@3
together() { rkv_on 2 -f /etc/rkv/replicas.conf "$@"; }
wait_until "$deadline" together put many replicas >/dev/null 2>&1 || fail 'they do not serve'
chmod 751 host-2/var/lib/rkvd
before=$(at_host 2 pgrep -x rkvd)
at_host 2 sh -c 'apt-get install -q -y --reinstall /packages/rkvd_*.deb' >upgrade.log 2>&1 ||
  fail "apt-get: $(<upgrade.log)"
wait_until "$deadline" together get many >/dev/null 2>&1 || fail 'the upgrade has stopped them'
[[ -z $(at_host 2 sh -c 'ls -l /proc/*/exe' 2>/dev/null | grep 'rkvd (deleted)') ]] ||
  fail 'the old program still runs'
expect_equal 'replicas that were not restarted' "$(at_host 2 pgrep -x rkvd | grep -xF "$before")" ''
expect_equal 'complaints' "$(grep -iE 'invalid unit|changed on disk' upgrade.log)" ''
expect_equal 'the mode that was set' "$(stat -c %a host-2/var/lib/rkvd)" 751

step 'removal keeps data; purge removes settings, and data only if told so'
expect_status 0 at_host 1 apt-get remove -q -y rkvd
[[ -e host-1/etc/rkv/rkvd.env && -e host-1/var/lib/rkvd/single/store ]] || fail 'remove removes it'
expect_status 0 at_host 1 apt-get purge -q -y rkvd
[[ ! -e host-1/etc/rkv && -e host-1/var/lib/rkvd/single/store ]] || fail 'purge: not so'
echo 'rkvd rkvd/remove-data boolean true' | at_host 2 debconf-set-selections
expect_status 0 at_host 2 apt-get purge -q -y rkvd
[[ ! -e host-2/etc/rkv && ! -e host-2/var/lib/rkvd ]] || fail 'purge leaves data'
expect_equal 'what still runs' "$(at_host 2 pgrep -x rkvd)" ''
echo 'rkvd rkvd/remove-data boolean true' | at_host 3 debconf-set-selections
at_host 3 mount --bind /var/lib/rkvd /var/lib/rkvd || fail 'mount'
expect_status 0 at_host 3 apt-get purge -q -y rkvd
expect_equal 'what is left below a mount point' "$(ls -A host-3/var/lib/rkvd)" ''
for number in 1 2 3; do stop_host "$number"; done

step 'sizes in MB, of the package and installed; docs/install.txt has them within a quarter'
for package in "$packages"/*.deb; do
  [[ $package == *-dbgsym_* ]] ||
    echo "$(dpkg-deb -f "$package" Package) $(stat -c %s "$package")" \
      "$(dpkg-deb -f "$package" Installed-Size)"
done | awk '
  function is_near(said, real) { return (said - real) ^ 2 <= (real / 4 + 0.05) ^ 2 }
  NR == FNR { if ($3 == "MB") { file[$1] = $2; installed[$1] = $4 }; next }
  { printf "  %-12s %4.1f %4.1f\n", $1, $2 / 1e6, $3 * 1024 / 1e6 }
  !is_near(file[$1], $2 / 1e6) || !is_near(installed[$1], $3 * 1024 / 1e6) { is_wrong = 1 }
  END { exit is_wrong }' "$top/docs/install.txt" - || fail 'docs/install.txt has other sizes'
