# shellcheck shell=bash disable=SC2034,SC2154 # what lib.sh uses and sets
# The recipes of docs/install.txt for rkvd@N, and the backup under each protocol. The clusters have
# TLS with --one-root. For either kind of hosts.

tls=/etc/rkv/tls
client_settings=(RKV_TLS_{CA="$tls/ca.crt",CERT="$tls/server.crt",KEY="$tls/server.key"})

# Three replicas, with more data than one page of a listing holds.
begin_cluster() {   # replication
  local number
  for number in 1 2 3 4; do
    expect_status 0 at_host "$number" systemctl disable --now rkvd "rkvd@$number" rkvd@4
    rm -rf "host-$number"/var/lib/rkvd/*
  done
  for number in 1 2 3; do
    printf '%s kv%s\n' 1 1 2 2 3 3 >"host-$number/etc/rkv/replicas.conf"
    printf 'RKVD_%s\n' CREATE=yes "CLUSTER_ID=$cluster_id" "REPLICATION=$1" ONE_ROOT=yes \
      "ACCESS=$tls/access" {,PEER_}TLS=require {,PEER_}"CA=$tls/ca.crt" "CERT=$tls/server.crt" \
      "KEY=$tls/server.key" "PEER_CERT=$tls/peer.crt" "PEER_KEY=$tls/peer.key" \
      >"host-$number/etc/rkv/rkvd-$number.env"
    expect_status 0 at_host "$number" systemctl enable --now "rkvd@$number"
  done
  expect_soon rkv_on 1 put protocol "$1"
  for number in 1 2 3 4 5; do expect_soon rkv_on 1 put "long/$number" @long; done
}

expect_backup() {   # replication
  rm -f host-1/var/backups/other/*   # that of an earlier cluster would stay
  expect_status 0 at_host 1 systemctl start rkv-backup.service
  expect_one_line 'the list of backups' "$(ls -A host-1/var/backups/other)"
  expect_status 0 rkv_on 1 del protocol
  expect_status 0 shell_at 1 'rkv restore --yes --no-backup /var/backups/other/*'
  expect_value_on 3 protocol "$1"
}

replace_third() {   # further options of rkv member replace, each after a blank
  lose_disk 3
  expect_status 0 at_host 3 systemctl disable --now rkvd@3
  follow_line recovery "rkv .* replace 3 kv3 --no-wait$1" 3
  follow install rkvd-4.env 3
  expect_soon has_voters '1 2 4'
}

make_hosts_with_rkv 1 2 3 4
for number in 1 2 3 4; do
  make_etcd_certificates "$number" "$tls"
  printf 'name kv%s admin\n' 1 2 3 >"host-$number$tls/access"
  preamble_of[number]="export ${client_settings[*]}"
done
printf '%01000000d' 0 >host-1/root/long
printf '%s\n' "${client_settings[@]}" BACKUP_KEEP=1 BACKUP_FOLDER=/var/backups/other \
  >>host-1/etc/default/rkv-backup

step 'paxos: a backup, a restore, a lost disk, and a reboot of all'
begin_cluster paxos
expect_backup paxos
expect_status 1 shell_at 3 'rkvd-join kv1 kv3'
expect_match 'stderr' "$error" 'this host uses rkvd@N'
replace_third ''
reboot_all
expect_value_on 3 protocol paxos

step '2pc: a lost disk, a backup and a restore'
begin_cluster 2pc
replace_third ' --lost'
expect_backup 2pc

step 'forward: a backup, a restore, a reload, and a further host'
begin_cluster forward
expect_backup forward
expect_status 5 rkv_on 4 -s kv1 get protocol
for number in 1 2 3 4; do echo 'name kv4 admin' >>"host-$number$tls/access"; done
for number in 1 2 3; do
  expect_status 0 at_host "$number" systemctl try-reload-or-restart 'rkvd*.service'
done
for number in 1 2 3; do expect_soon rkv_on 4 -s "kv$number" get protocol; done
cp host-3/etc/rkv/{replicas.conf,rkvd-3.env} host-4/etc/rkv
follow install 'member add kv4' 4
follow install rkvd-4.env 4
expect_soon has_voters '1 2 3 4'
expect_value_on 4 protocol forward

step 'a cluster of a replicas file takes --name, and then replaces a disk by itself'
begin_cluster paxos
find_block install 'NAME=kv1 .*/rkvd-1.env'
for number in 1 2 3; do
  expect_status 0 shell_at "$number" "$(sed -E "s/(NAME=kv|rkvd[-@])1/\1$number/g" <<<"$block")"
  expect_value_on "$number" protocol paxos
done
advises_on_file() { rkv_on 1 status 2>&1 | grep -e '--replicas .* may go'; }
expect_soon advises_on_file
for number in 1 2 3; do
  echo RKVD_REPLICAS= >>"host-$number/etc/rkv/rkvd-$number.env"
  expect_status 0 at_host "$number" systemctl restart "rkvd@$number"
  expect_value_on "$number" protocol paxos
done
! succeeds advises_on_file || fail "the unit still names the file: $output"
expect_to_replace_itself 3 'kv1 kv2 kv3'

step 'it goes on without --name'
follow install 'RKVD_NAME=/d' 1 2 3
expect_status 0 shell_at 3 'systemctl disable --now rkvd@3
  mv /etc/rkv/rkvd-{3,4}.env; mv -T /var/lib/rkvd/{3,4}; systemctl enable rkvd@4'
reboot_all
for number in 1 2 3; do expect_value_on "$number" protocol paxos; done

step 'too many lost disks, in a cluster whose members never changed'
begin_cluster paxos
for number in 2 3; do expect_status 0 at_host "$number" systemctl disable --now "rkvd@$number"; done
find_block install recover-alone
block=${block/single/1}
expect_status 0 shell_at 1 "$(sed 's/ rkvd$/&@1/; s/--recover-alone/& --yes/' <<<"$block")"
expect_value_on 1 protocol paxos
cp host-3/etc/rkv/rkvd-3.env host-4/etc/rkv
follow install 'member add kv4' 4
expect_match 'the new id' "$output" 'ok replica 2'
find_block install rkvd-4.env
expect_status 0 shell_at 4 "${block//4/2}"
expect_soon has_voters '1 2'
expect_value_on 4 protocol paxos
