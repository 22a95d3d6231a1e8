# shellcheck shell=bash disable=SC2016,SC2154 # scripts of sed; what lib.sh sets
# rkvd.service, rkvd-join and the backup with the certificates of kv_r.sh. For either kind of hosts.

tls=$PWD/operator/tls

certificate() {   # arguments...
  expect_status 0 bash "$repository/scripts/kv_r.sh" -d operator certificate "$@"
}

as_operator() {   # arguments of rkv...
  rkv_on 1 --ca tls/ca.pem --cert operator.pem --key operator.key "$@"
}

step 'a new cluster with TLS: rkvd-join needs no admin'
make_hosts_with_rkv 1 2 3
for number in 1 2 3; do
  certificate --replica "kv$number"
  cp -r "$tls/replicas/kv$number" "host-$number/root/tls"
done
cp "$tls"/clients/operator.* host-1/root
expect_status 0 shell_at 1 'cp -r tls/. /etc/rkv/tls; systemctl restart rkvd'
expect_status 0 as_operator put greeting hello
expect_status 5 rkv_on 1 get greeting
expect_status 0 as_operator member move 1 kv1
expect_status 5 shell_at 2 'rkvd-join kv1 kv2'
expect_status 1 shell_at 2 'rkvd-join --tls tls kv1 kv2'
expect_match 'stderr' "$error" 'run: rkv -s kv1 member add kv2 --no-wait$'
expect_status 0 as_operator -s kv1 member add kv2 --no-wait
expect_status 0 shell_at 2 'rkvd-join --tls tls kv1 kv2'
follow_line install 'rkvd-join kv1 kv2' 2   # it may be repeated
cp "$tls"/clients/operator.* host-3/root
expect_status 0 shell_at 3 \
  'RKV_TLS_CERT=operator.pem RKV_TLS_KEY=operator.key rkvd-join --tls tls kv1 kv3'
follow_line install 'rkvd-join kv2 kv1' 1
for number in 2 3; do expect_status 0 as_operator -s "kv$number" get greeting; done

step 'the backup fails without its rule, and systemctl reload passes the rule on'
certificate backup
cp "$tls"/clients/backup.* host-2/root
follow install backup.pem 2
expect_status 1 at_host 2 systemctl start rkv-backup.service
before=$(property_of 1 rkvd MainPID)
for number in 1 2 3; do
  echo 'name backup read ""' >>"host-$number/etc/rkv/tls/access"
  expect_status 0 at_host "$number" systemctl reload rkvd
  expect_soon rkv_on 2 -s "kv$number" --ca tls/ca.pem --cert backup.pem --key backup.key ls
done
expect_equal 'the process' "$(property_of 1 rkvd MainPID)" "$before"
follow install rkv-backup.timer 2

step 'rkvd-join after a restore, and after a lost disk'
expect_status 0 as_operator restore --yes - < <(cat host-2/var/backups/rkv/*)
expect_soon as_operator -s kv2 get greeting
expect_status 0 shell_at 2 'rkvd-join --discard-local-data kv1 kv2'
expect_equal 'stdout' "$output" 'ok: this host is replica 2'
lose_disk 2
expect_status 0 as_operator member replace 2 kv2 --no-wait
expect_status 0 shell_at 2 'rkvd-join --discard-local-data kv1 kv2'
expect_equal 'stdout' "$output" 'ok: this host is replica 4'
expect_soon as_operator -s kv2 get greeting
