# shellcheck shell=bash disable=SC2016,SC2154 # lines for other shells; what lib.sh sets
# docs/migration.txt word by word, with TLS and an etcd under systemd. For either kind of hosts.
# shellcheck source=tests/system/install/hosts/migration.sh
. "$repository/tests/system/install/hosts/migration.sh"

revision=0

# Each write must have a higher revision than all before it.
write_phase() {   # value
  expect_soon as_client 2 put phase "$1" -w fields
  expect_match 'the answer' "$output" '"Revision" : ([0-9]+)'
  ((BASH_REMATCH[1] > revision)) || fail "the revision falls from $revision: $output"
  revision=${BASH_REMATCH[1]}
}

# The store must have this value, and no other key.
expect_phase() {   # value
  local number
  for number in 1 2 3; do
    expect_soon as_client "$number" get --prefix ''
    expect_equal "the data at kv$number" "$(grep -v '^{"level' <<<"$output")" $'phase\n'"$1"
  done
}

step 'three hosts run etcd'
for number in 1 2 3; do
  make_host "$number"
  make_etcd_certificates "$number" "$pki"
  install_etcd "$number"
  configure_etcd "$number"
  expect_status 0 at_host "$number" systemctl enable --now --no-block etcd
done
name_hosts 3
write_phase first

step 'rkv is set up beside it; the check finds a wrong rule before a restart'
set_rkv_up
before=$(property_of 1 rkvd MainPID)
echo 'cn job admin if it is used' >>host-1/etc/rkv/access
find_block migration 'rkvd --check'
expect_status 2 shell_at 1 "$block"
expect_equal 'the process' "$(property_of 1 rkvd MainPID)" "$before"
sed -i '$d' host-1/etc/rkv/access

step 'a rehearsal'
follow_and_agree migration trial.db 3
client_port=12379 expect_phase first
client_port=12379 expect_soon as_client 1 put rehearsed yes
expect_phase first

step 'the move'
write_phase 'last of etcd'
move_to_rkv 'disable --now etcd'
expect_phase 'last of etcd'
write_phase moved

step 'a reboot of all does not bring etcd back'
reboot_all
expect_phase moved
for number in 1 2 3; do expect_status 1 at_host "$number" pgrep -x etcd; done

step 'the disk of the founder is lost'
lose_disk 2
expect_phase moved
expect_soon has_voters '2 3 4'

step 'a cut-off backup changes nothing'
follow migration rkv-backup.timer 2
write_phase later
head -c -10 host-2/var/backups/rkv/rkv-*.dump.zst >host-2/root/cut.zst
! succeeds rkv_on 2 restore --yes cut.zst || fail 'it is restored'
expect_phase later

step 'two restores'
for round in 1 2; do
  follow_and_agree migration 'restore .*/var/backups' 2
  expect_phase moved
  write_phase "after restore $round"
done

step 'a new host'
make_host 4
make_etcd_certificates 4 "$pki"
install_etcd 4
name_hosts 4
add_fourth_host
expect_value_on 4 phase 'after restore 2'

step 'renewed certificates'
make_etcd_certificates 4 "$pki"
reload_certificates 4

step 'the way back'
write_phase 'last of rkv'
move_to_etcd 'no-block etcd'
expect_phase 'last of rkv'
write_phase back
client_port=12379 expect_phase 'last of rkv'

step 'a second move'
move_to_rkv 'disable --now etcd'
expect_phase back
write_phase 'moved again'
