# shellcheck shell=bash disable=SC2016,SC2154 # text for other programs; what hosts/lib.sh sets
# TLS under the real units, whose users cannot read the keys of root.
# shellcheck source=tests/system/hosts/check_tls.sh
. "$repository/tests/system/hosts/check_tls.sh"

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
expect_status 0 at_host 1 apt-get purge -q -y rkv-etcd
[[ ! -e host-1/etc/rkv/etcd-tls ]] || fail 'purge leaves the keys'
