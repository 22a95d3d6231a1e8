# shellcheck shell=bash disable=SC2016,SC2154 # scripts of sed; what lib.sh sets
# rkvd-join and its recipes in the manual; then the cluster takes --name. For either kind of hosts.

expect_refusal() {   # number, pattern of the reason, arguments of rkvd-join...
  expect_status 1 at_host "$1" timeout $((2 * deadline)) rkvd-join "${@:3}"
  expect_match 'the reason' "$error" "$2"
}

expect_to_join() {   # number, id, arguments of rkvd-join...
  expect_status 0 at_host "$1" timeout $((2 * deadline)) rkvd-join "${@:3}"
  expect_equal 'stdout' "$output" "ok: this host is replica $2"
}

expect_greetings() {
  local number
  for number in 1 2 3; do expect_value_on "$number" greeting hello; done
}

step 'rkvd-join keeps local keys, unless it is told otherwise'
make_hosts_with_rkv 1 2 3
expect_status 0 rkv_on 1 put greeting hello
expect_status 3 at_host 2 rkvd-join kv1 kv2
expect_match 'stderr' "$error" 'rkv member move 1 kv1$'
follow_line install 'rkv member move 1 kv1' 1
expect_status 0 rkv_on 2 put mine 1
expect_refusal 2 'has keys \(1\).*--discard-local-data' kv1 kv2
expect_refusal 2 "cannot look up 'kv22', and nothing is changed" --discard-local-data kv1 kv22
expect_refusal 1 'MEMBER must be another' --discard-local-data kv1 kv1
expect_status 0 rkv_on 2 get mine

step 'a member must add the new host first'
expect_refusal 2 'no member yet.*rkv -s kv1 member add kv2 --no-wait' --discard-local-data kv1 kv2
expect_status 0 rkv_on 2 get mine
follow_line install 'rkv member add kv2 --no-wait' 1

step 'it does not wait for a unit that has failed, or that fails again and again'
echo RKVD_TLS=require >>host-2/etc/rkv/rkvd.env
expect_refusal 2 '--cert.*does not start' --discard-local-data kv1 kv2
sed -i '$d' host-2/etc/rkv/rkvd.env
follow_line install 'rkvd-join kv1 kv2' 2

step 'a host that the members trust adds itself'
for number in 1 2 3; do echo RKVD_TRUST=kv1,kv2,kv3 >>"host-$number/etc/rkv/rkvd.env"; done
for number in 1 2; do expect_status 0 at_host "$number" systemctl restart rkvd; done
expect_refusal 3 "$network.33 is no address of this host.*does not start" kv1 "$network.33"
expect_to_join 3 4 kv1 kv3
expect_match 'stderr' "$error" 'replica 3 at .* is removed'
expect_to_join 3 4 kv1 kv3
expect_greetings

step 'a first host that has begun anew is not taken for its member'
expect_status 0 shell_at 1 'systemctl stop rkvd; mv /var/lib/rkvd/{single,away}'
expect_status 0 at_host 1 systemctl start rkvd
expect_refusal 1 'but this host has replica 1 of.*member replace 1 kv1' kv2 kv1
expect_status 0 shell_at 1 'systemctl stop rkvd; rm -r /var/lib/rkvd/single'
mv host-1/var/lib/rkvd/{away,single}

step 'after the recipe, the first host does not start without its disk'
follow_line install 'rkvd-join kv2 kv1' 1
expect_status 0 shell_at 1 'systemctl stop rkvd; mv /var/lib/rkvd/{single,away}'
expect_status 1 at_host 1 systemctl start rkvd
expect_status 0 shell_at 1 'systemctl stop rkvd; rm -r /var/lib/rkvd/single'
mv host-1/var/lib/rkvd/{away,single}

step 'a reboot of all; then a host is killed, and the others go on'
reboot_all
expect_greetings
kill_host 2
expect_soon rkv_on 1 -s kv1,kv3 put without 2
boot 2
expect_value_on 2 without 2

step 'the daily backup'
follow install rkv-backup.timer 1
backup=$(cd host-1 && echo var/backups/rkv/*)
expect_equal 'what others can read' "$(find host-1/var/backups/rkv -perm /077)" ''

step 'after a restore each host is still its member, whatever its note says'
expect_status 0 rkv_on 1 -w json status
echo "# CLUSTER: $(json_field "$(json_objects <<<"$output")" cluster)" >>host-2/etc/rkv/joined.env
expect_status 0 rkv_on 1 restore --yes "/$backup"
expect_greetings
expect_refusal 2 'a replica of a cluster already' --discard-local-data kv3 kv2:7500
before=$(property_of 2 rkvd MainPID)
expect_to_join 2 2 --discard-local-data kv1 kv2
expect_equal 'the process' "$(property_of 2 rkvd MainPID)" "$before"
expect_status 0 at_host 3 systemctl stop rkvd
expect_to_join 3 4 --discard-local-data kv1 kv3
expect_greetings

step 'all disks are lost but one, which belongs to the old cluster'
for number in 1 2; do lose_disk "$number"; done
rm host-1/etc/rkv/joined.env
empty_directories 1
follow_line install 'rkv member move 1 kv1' 1
expect_to_join 2 2 --discard-local-data kv1 kv2
expect_refusal 3 'data of replica 4 of the cluster .*--discard-local-data' kv1 kv3
expect_to_join 3 3 --discard-local-data kv1 kv3
follow_line install 'rkvd-join kv2 kv1' 1
expect_status 0 rkv_on 1 restore --yes "/$backup"
expect_greetings

step 'a lost disk'
lose_disk 3
expect_refusal 3 'rkv -s kv1 member replace 3 kv3 --no-wait$' kv1 kv3
follow_line recovery 'rkv .* replace 3 kv3 --no-wait' 3
follow_line recovery 'rkvd-join .* kv3' 3
expect_status 0 has_voters '1 2 4'
expect_greetings

step 'a restore while a host is down, which boots later'
kill_host 3
expect_status 3 rkv_on 1 restore --yes "/$backup"
expect_match 'the advice' "$error" "'(rkv member remove 4)'"
expect_soon shell_at 1 "${BASH_REMATCH[1]}"
expect_status 0 rkv_on 1 restore --yes "/$backup"
boot 3
expect_soon shell_at 3 'rkv -s kv3 get greeting 2>&1 | grep "has missed a restore"'
expect_status 0 rkv_on 3 -s kv3,kv2,kv1 put after restore
expect_to_join 3 5 --discard-local-data kv1 kv3
expect_value_on 3 after restore

step 'too many lost disks'
for number in 2 3; do lose_disk "$number"; done
follow_and_agree install 'recover-alone --data-dir /var/lib/rkvd/single' 1
expect_value_on 1 after restore
expect_to_join 2 6 --discard-local-data kv1 kv2
expect_to_join 3 7 --discard-local-data kv1 kv3
expect_greetings

step 'the cluster takes --name, and then replaces a disk by itself'
for number in 1 2 3; do
  give_names kv1,kv2,kv3 "$number"
  follow install 'rm /etc/rkv/joined.env' "$number"
  expect_value_on "$number" greeting hello
done
expect_status 0 has_voters '1 6 7'
expect_to_replace_itself 3 'kv1 kv2 kv3'
expect_greetings

step 'it goes on without --name'
follow install 'RKVD_NAME=/d' 1 2 3
reboot_all
expect_greetings
