#!/bin/bash
# rkv-etcd --access and --users: each client has its own rights, by password or by address.
# one_root_test.sh has the certificates.
# needs: etcdctl openssl python3
# shellcheck disable=SC2154 # variables of the libraries
. "$(dirname "$0")/../lib/lib.sh"
. "$(dirname "$0")/../lib/coordination.sh"
. "$(dirname "$0")/etcd_lib.sh"

expect_refusal() {   # a pattern of the reason, arguments...
  expect_status 2 timeout "$deadline" "$RKV_ETCD" --listen "127.0.0.1:$(free_ports 1)" "${@:2}"
  expect_match "the error of ${*:2}" "$error" "$1"
}

umask 077
printf '%s\n' 'user root admin' 'user ann read,write ann/' 'user bob read,write bob/' \
  'user writer write ann/' 'net 127.0.0.7 read ann/' >rules
for name in root ann bob writer $'n\xc3\xb6\xe2\x82\xac\xf0\x9f\x94\x91'; do
  printf '%s:%s\r\n' "$name" "$(openssl passwd -6 "of $name")"
done >users

step 'mistakes'
expect_refusal '--users needs --access' --users users
install -m 644 users open
expect_refusal 'everybody can read it' --access rules --users open
echo "ann:$(openssl passwd -apr1 secret)" >weak
expect_refusal 'weak:1: .*htpasswd -B' --access rules --users weak
cat users users >twice
expect_refusal 'twice:6: this user comes twice' --access rules --users twice
expect_refusal '--spool-dir: absent: No such file' --spool-dir absent

step 'doubtful rules only warn'
printf '%s\n' 'user ann,bob read ""' 'user ann read write' 'user ann read "write"' >doubtful
{ cat users; echo "# rkv-etcd-token-secret $(openssl rand -hex 32)"; } >with-secret
expect_status 0 "$RKV_ETCD" --check --access doubtful --users with-secret
expect_match 'the warnings' "$error" 'doubtful:1: .*no user ann,bob.*doubtful:2: write is .* prefix'
[[ $error != *doubtful:3* ]] || fail "a prefix in quotes gets a warning: $error"
expect_status 0 "$RKVD" --check --data-dir none --access doubtful
expect_one_line 'the warning of rkvd' "$error"
expect_match 'that warning' "$error" doubtful:2:

printf 'K\366ln:%s\n' "$(openssl passwd -6 'in Latin-1')" >>users
guest_hash=$(openssl passwd -6 'of a guest')
for name in guest{0..129}; do echo "$name:$guest_hash"; done >>users
begin_replicas --replication paxos

step 'a dead line of the users: a start warns, and --check and a reload refuse it'
head -n 2 users | tr -d '\r\n' >dead
expect_refusal 'dead:1: the user root can never log in' --check --access rules --users dead
start_gateway 2 --access rules --users dead
grep -q 'dead:1: the user root can never' gateway-2.log || fail 'no warning'
kill -HUP "${pid_of_gateway[2]}"
eventually grep -q 'reload failed: dead:1' gateway-2.log
stop_gateway 2

start_gateway 1 --access rules --users users
grep -q 'passwords and tokens cross the network as plain text' gateway-1.log || fail 'no warning'

step 'etcdctl logs in'
expect_ctl OK --user 'ann:of ann' put ann/color blue
expect_match 'a foreign key' "$(ctl --user 'ann:of ann' get bob/x 2>&1)" 'permission denied'
expect_match 'a wrong password' "$(ctl --user ann:wrong get ann/x 2>&1)" 'authentication failed'
expect_match 'no login' "$(ctl get ann/color 2>&1)" 'user name is empty'
expect_status 0 ctl --user 'root:of root' snapshot save all.db
expect_status 0 ctl --user 'root:of root' user list
expect_match 'the users' "$output" $'^K\\\\xf6ln\nann\nbob\nguest0\n.*\nroot\nwriter$'
grep -q 'denied: KV/Range needs the right read on the key "bob/x".* user ann' gateway-1.log ||
  fail "the log does not name the right: $(<gateway-1.log)"

check users tokens "$gateway"
grep -q 'token .* for the user ann is refused.*Copy one file' gateway-1.log || fail 'no advice'
check users matrix "$gateway"
check users flood "$gateway"
check users misses_of_one_user "$gateway"
check users crowd "$gateway" "${pid_of_gateway[1]}"
check users renewals "$gateway"
check users reload "$gateway" "${pid_of_gateway[1]}"

step 'a wrong file leaves the old ones in force'
: >users
kill -HUP "${pid_of_gateway[1]}"
eventually grep -q 'reload failed: users: it has no user' gateway-1.log
expect_match 'the metrics' "$(http_get "$gateway" /metrics)" 'rkv_etcd_security_problems 2'
expect_ctl OK --user 'root:of root' put still works
stop_gateway 1
