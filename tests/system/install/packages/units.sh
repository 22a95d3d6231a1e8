# shellcheck shell=bash disable=SC2016,SC2154 # text for other programs; what hosts/lib.sh sets
# The life of the packages and their units: installation, restarts, upgrade, removal and purge.

step 'the packages install without a network'
make_hosts_with_rkv 1 2 3
expect_status 0 shell_at 1 'apt install ./librkv1_*.deb'

step 'librkv loads beside the libstdc++ of Debian'
expect_status 0 shell_at 1 'LD_BIND_NOW=1 LD_PRELOAD="libstdc++.so.6 librkv.so.1" apt-get --version'
expect_equal 'what the loader says' "$error" ''

step 'a replica serves, for its own host only, as a user of its own'
expect_status 0 rkv_on 1 put greeting hello
expect_equal 'the user' "$(at_host 1 ps -o user= -C rkvd | tr -d ' ')" rkvd
expect_equal 'where it listens' \
  "$(at_host 1 ss -Hltun 'sport = :7411 or sport = :7412' | awk '{ print $5 }' | sort -u |
    tr '\n' ' ')" '127.0.0.1:7411 [::1]:7411 '
expect_status 0 at_host 1 systemd-analyze verify --man=no rkvd.service rkvd@1.service

step 'the timer is off; once it is on, it starts the backup'
timer() { echo "$(property_of 1 rkv-backup.timer UnitFileState)" \
  "$(property_of 1 rkv-backup.timer ActiveState)"; }
expect_equal 'the timer' "$(timer)" 'disabled inactive'
[[ ! -e host-1/var/backups/rkv ]] || fail 'the installation makes a backup'
expect_status 0 at_host 1 systemd-analyze verify --man=no rkv-backup.service rkv-backup.timer
mkdir host-1/etc/systemd/system/rkv-backup.timer.d
printf '%s\n' '[Timer]' OnActiveSec=1 AccuracySec=1 RandomizedDelaySec=0 \
  >host-1/etc/systemd/system/rkv-backup.timer.d/soon.conf
expect_status 0 at_host 1 systemctl enable --now rkv-backup.timer
expect_soon compgen -G 'host-1/var/backups/rkv/rkv-*.dump.zst'

step 'a backup whose folder is gone fails, and is tried again'
mkdir host-1/etc/systemd/system/rkv-backup.service.d
printf '%s\n' '[Service]' RestartSec=3 >host-1/etc/systemd/system/rkv-backup.service.d/soon.conf
expect_status 0 shell_at 1 'systemctl stop rkv-backup.service; systemctl daemon-reload'
rm -r host-1/var/backups/rkv
expect_status 1 shell_at 1 'systemctl start rkv-backup.service'
expect_status 0 mkdir host-1/var/backups/rkv
expect_soon compgen -G 'host-1/var/backups/rkv/rkv-*.dump.zst'

step 'kv_r.sh starts nothing beside the replica of the package'
expect_status 1 at_host 1 kv_r.sh -d /root/five start
expect_match 'stderr' "$error" 'systemctl stop rkvd'
expect_equal 'what runs' "$(at_host 1 pgrep -x rkvd)" "$(property_of 1 rkvd MainPID)"

step 'rkv-etcd starts only when it is enabled'
gateway() { at_host 1 systemctl show --property="$1" --value rkv-etcd; }
install_gateway() { at_host 1 sh -c 'apt-get install -q -y --reinstall ./rkv-etcd_*.deb'; }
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

step 'a replica that hangs is started again'
mkdir -p host-3/etc/systemd/system/rkvd.service.d
printf '[Service]\nWatchdogSec=3\nTimeoutAbortSec=2\n' \
  >host-3/etc/systemd/system/rkvd.service.d/watchdog.conf
expect_status 0 shell_at 3 'systemctl daemon-reload; systemctl restart rkvd'
hanging=$(property_of 3 rkvd MainPID)
at_host 3 kill -STOP "$hanging"
is_another() { [[ ! $(property_of 3 rkvd MainPID) =~ ^(0|$hanging)$ ]]; }
wait_until "$deadline" is_another || fail 'the watchdog does not act'
wait_until "$deadline" rkv_on 3 health >/dev/null 2>&1 || fail 'kv3 does not serve'

step 'an upgrade restarts the replica and keeps data and settings'
before=$(property_of 1 rkvd MainPID)
echo 'RKVD_LOG_LEVEL=debug' >>host-1/etc/rkv/rkvd.env
at_host 1 sh -c 'apt-get install -q -y --reinstall ./rkv_*.deb ./rkvd_*.deb' \
  >upgrade.log 2>&1 || fail "apt-get: $(<upgrade.log)"
[[ $(property_of 1 rkvd MainPID) != "$before" ]] || fail 'the old program still runs'
wait_until "$deadline" rkv_on 1 get greeting >/dev/null 2>&1 || fail 'kv1 has lost its data'
grep -qx RKVD_LOG_LEVEL=debug host-1/etc/rkv/rkvd.env || fail 'the settings are lost'
expect_equal 'the timer' "$(timer)" 'enabled active'

step 'three replicas on a host, by rkvd@N'
at_host 2 systemctl disable --quiet --now rkvd || fail 'disable'
printf '%s 127.0.0.1 74%s1 74%s2\n' 1 1 1 2 2 2 3 3 3 >host-2/etc/rkv/replicas.conf
for number in 1 2 3; do
  printf 'RKVD_CREATE=yes\nRKVD_CLUSTER_ID=000102030405060708090a0b0c0d0e0f\n' \
    >"host-2/etc/rkv/rkvd-$number.env"
done
mkdir host-2/etc/systemd/system/rkvd@2.socket.d
sed -n '/^    \[Socket]/,/^$/s/^ *//p' "$repository/docs/install.txt" \
  >host-2/etc/systemd/system/rkvd@2.socket.d/override.conf
expect_status 0 at_host 2 systemctl enable --now rkvd@2.socket
expect_status 0 at_host 2 systemctl enable --now rkvd@1 rkvd@2 rkvd@3
together() { rkv_on 2 -f /etc/rkv/replicas.conf "$@"; }
wait_until "$deadline" together put many replicas >/dev/null 2>&1 || fail 'they do not serve'
chmod 751 host-2/var/lib/rkvd
before=$(at_host 2 pgrep -x rkvd)
at_host 2 sh -c 'apt-get install -q -y --reinstall ./rkvd_*.deb' >upgrade.log 2>&1 ||
  fail "apt-get: $(<upgrade.log)"
wait_until "$deadline" together get many >/dev/null 2>&1 || fail 'the upgrade has stopped them'
expect_equal 'the old programs that still run' \
  "$(at_host 2 sh -c 'ls -l /proc/*/exe' 2>/dev/null | grep 'rkvd (deleted)')" ''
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
expect_equal 'the units that stay enabled' "$(find host-?/etc/systemd -type l -name 'rkv*')" ''
expect_status 0 compgen -G 'host-1/var/backups/rkv/rkv-*.dump.zst'
