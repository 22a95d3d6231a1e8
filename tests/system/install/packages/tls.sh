# shellcheck shell=bash disable=SC2016,SC2154 # text for other programs; what hosts/lib.sh sets
# TLS under the real units, whose users cannot read the keys of root.
# shellcheck source=tests/system/install/hosts/check_tls.sh
. "$repository/tests/system/install/hosts/check_tls.sh"

step 'the keys belong to root'
expect_equal 'what others can read' \
  "$(at_host 2 find /etc/rkv/tls /run/rkvd-single -perm /077 -o -path '/etc/*' ! -user root)" ''

step 'the gateway with TLS, as a dynamic user'
expect_status 0 shell_at 1 'apt install ./rkv-etcd_*.deb'
certificate --etcd client
cp -r host-1/root/tls host-1/etc/rkv/etcd-tls
sed -i '/etcd-tls/s/^#//; $a RKV_ETCD_SERVERS=kv1' host-1/etc/default/rkv-etcd
expect_status 0 at_host 1 systemctl start rkv-etcd
expect_status 0 at_host 1 systemctl reload rkv-etcd
expect_status 0 ip netns exec kv1 etcdctl --endpoints https://127.0.0.1:2379 \
  --cacert "$tls/ca.pem" --cert "$tls/etcd-clients/client.pem" \
  --key "$tls/etcd-clients/client.key" get greeting

step 'the timer passes renewed certificates on, without a reload'
expect_status 0 at_host 1 systemd-analyze verify --man=no rkv-certificates.{service,timer}
certificate --replica kv1
for folder in tls etcd-tls; do cp "$tls/replicas/kv1/server.pem" "host-1/etc/rkv/$folder"; done
shows_new_certificate() {   # port
  [[ $(ip netns exec kv1 openssl s_client -connect "127.0.0.1:$1" </dev/null 2>&1) == \
    *"$(openssl x509 -in "$tls/replicas/kv1/server.pem")"* ]]
}
for port in 7411 2379; do
  wait_until $((70 + deadline)) shows_new_certificate "$port" ||
    fail "port $port shows the old one: $(at_host 1 journalctl -u 'rkv-certificates.*')"
done
before=$(at_host 1 stat -c %i /run/rkv-etcd/tls/server.pem)
expect_status 0 at_host 1 systemctl start rkv-certificates.service
expect_equal 'an unchanged copy' "$(at_host 1 stat -c %i /run/rkv-etcd/tls/server.pem)" "$before"
expect_equal 'its journal' "$(at_host 1 journalctl -q -u rkv-certificates.service)" ''
expect_status 0 at_host 2 systemctl stop rkvd
has_no_timer() { [[ $(property_of 2 rkv-certificates.timer ActiveState) == inactive ]]; }
expect_soon has_no_timer

step 'a purge removes the keys of the gateway'
expect_status 0 at_host 1 apt-get purge -q -y rkv-etcd
[[ ! -e host-1/etc/rkv/etcd-tls ]] || fail 'purge leaves the keys'
