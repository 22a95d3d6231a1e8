# shellcheck shell=bash disable=SC2034,SC2154 # what lib.sh uses and sets
# The recipes of docs/install.txt for --name, --join and --init. For either kind of hosts.

three=kv1,kv2,kv3

expect_greetings() {   # numbers of hosts...
  local number
  for number; do expect_value_on "$number" greeting hello; done
}

has_logged() {   # number, text
  at_host "$1" journalctl --no-pager --output=cat --lines=20 --unit=rkvd.service | grep -Fe "$2"
}

expect_no_init() {   # number, pattern of the reason
  local block
  find_block install 'single --init'
  expect_status 1 shell_at "$1" "$block"
  expect_match 'the reason' "$error" "$2"
}

# The host is as after the installation: it has a single replica, and no name.
install_anew() {   # number
  sed -i '/^RKVD_/d' "host-$1/etc/rkv/rkvd.env"
  lose_disk "$1"
  expect_soon rkv_on "$1" health
}

step 'the single replica of the package is refused with --name'
make_hosts_with_rkv 1 2 3 4
give_names "$three" 1 2 3
expect_status 1 at_host 1 systemctl restart rkvd
expect_soon has_logged 1 'rkv member move 1 kv1'

step 'a new cluster; --init needs all hosts'
empty_directories 1 2
expect_soon has_logged 1 --init
expect_no_init 1 kv3
empty_directories 3
follow install 'single --init' 1
expect_status 0 has_voting_hosts 'kv1 kv2 kv3'
expect_no_init 2 replica
expect_status 0 rkv_on 1 put greeting hello
reboot_all
expect_greetings 1 2 3

step 'a further host'
for number in 1 2 3; do
  follow install ',kv4/' "$number"
  expect_greetings "$number"
done
give_names "$three,kv4" 4
empty_directories 4
expect_voting_hosts 'kv1 kv2 kv3 kv4'
expect_greetings 4

step 'the founder loses its disk, and a host is installed anew'
expect_to_replace_itself 1 'kv1 kv2 kv3 kv4'
before=$(id_at 4)
install_anew 4
give_names "$three,kv4" 4
empty_directories 4
expect_soon has_other_id 4 "$before"
expect_voting_hosts 'kv1 kv2 kv3 kv4'
expect_greetings 1 4

step 'too many lost disks'
follow install rkv-backup.timer 1
expect_status 0 at_host 2 systemctl stop rkvd
for number in 3 4; do lose_disk "$number"; done
follow_and_agree install recover-alone 1
empty_directories 2
expect_voting_hosts 'kv1 kv2 kv3 kv4'
expect_greetings 1 2 3 4

step 'all disks are lost: the hosts wait for --init, and then take a backup'
for number in 1 2 3 4; do expect_status 0 at_host "$number" systemctl stop rkvd; done
empty_directories 1 2 3 4
expect_status 3 rkv_on 1 -s "$three,kv4" --timeout 2 put too early
follow install 'single --init' 3
expect_status 0 shell_at 1 'rkv restore --yes /var/backups/rkv/*'
expect_greetings 1 2 3 4

step 'a single replica keeps its keys, and the others join it'
stop_host 4
for number in 1 2 3; do install_anew "$number"; done
expect_status 0 rkv_on 1 put kept value
give_names "$three" 1 2 3
follow install 'move 1 kv1 &&' 1
empty_directories 2 3
expect_voting_hosts 'kv1 kv2 kv3'
expect_value_on 3 kept value

step 'TLS: a new cluster and a lost disk need no key of an admin'
for number in 1 2 3; do
  install_anew "$number"
  expect_status 0 bash "$repository/scripts/kv_r.sh" -d operator certificate --replica "kv$number"
  cp -r "operator/tls/replicas/kv$number" "host-$number/root/FOLDER"
done
follow install 'cp -r FOLDER' 1 2 3
give_names "$three" 1 2 3
empty_directories 1 2 3
follow install 'single --init' 2
expect_status 5 rkv_on 1 put greeting hello
cp operator/tls/clients/operator.* host-1/root
preamble_of[1]='export RKV_TLS_{CA=FOLDER/ca.pem,CERT=operator.pem,KEY=operator.key}'
expect_status 0 rkv_on 1 put greeting hello
expect_to_replace_itself 2 'kv1 kv2 kv3'
expect_soon rkv_on 1 -s kv2 get greeting
