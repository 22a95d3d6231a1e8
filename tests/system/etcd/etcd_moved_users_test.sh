#!/bin/bash
# rkv load --users-to: after a move from a real etcd, each user logs in as before, and has no
# further right.
# needs: etcd etcdctl openssl python3
# shellcheck disable=SC2154 # variables of the libraries
. "$(dirname "$0")/../lib/lib.sh"
. "$(dirname "$0")/../lib/coordination.sh"
. "$(dirname "$0")/../lib/tls_lib.sh"
. "$(dirname "$0")/etcd_lib.sh"

write_users() {   # folder, further arguments...
  "$RKV" -s 127.0.0.1:1 load --users-to "$@"
}

expect_no_files() {   # exit status, a pattern of the reason, arguments behind the folder...
  expect_status "$1" write_users refused "${@:3}"
  expect_match "the refusal of ${*:3}" "$error" "$2"
  [[ ! -e refused ]] || fail "${*:3} leaves a folder"
}

# Prints how a server answers a get and a put of each key, for the client with this certificate.
answers_to() {   # name, address
  local key call
  for key in app/x shared/x other; do
    for call in "get $key" "put $key 1"; do
      # shellcheck disable=SC2086 # the words of the call
      if gateway=https://$2 ctl --cacert ca.pem --cert "$1.pem" --key "$1.key" $call &>said; then
        echo -n 'served '
      else
        grep -q 'permission denied' said && echo -n 'denied ' || echo -n "$(<said) "
      fi
    done
  done
}

make_root ca
make_certificate server ca IP:127.0.0.1
make_certificate job ca ''
secure_etcd=127.0.0.1:$(free_ports 1)
start_etcd "https://$secure_etcd" --bcrypt-cost 4 --client-cert-auth --trusted-ca-file ca.pem \
  --cert-file server.pem --key-file server.key
etcd_pid=$pid

step 'snapshots without users, without passwords, and with authentication off'
gateway=$etcd
expect_status 0 ctl snapshot save empty.db
expect_no_files 2 'has no users' empty.db
expect_status 0 ctl user add first --no-password
expect_status 0 ctl snapshot save idle.db
expect_no_files 2 'no user has a right' idle.db
expect_status 0 ctl user grant-role first root
expect_status 0 ctl snapshot save first.db
expect_status 0 write_users first first.db
expect_match 'the report' "$error$output" 'authentication off.*needs no --users'
expect_equal 'the files' "$(ls first)" access
expect_status 0 "$RKV_ETCD" --check --access first/access
expect_status 0 ctl user delete first

step 'the files, and what they lack'
check moved_users fill "$etcd"
expect_status 0 ctl auth enable
expect_status 0 ctl --user 'root:of root' snapshot save all.db
umask 000
expect_status 0 write_users moved all.db
umask 022
expect_equal 'the modes' "$(stat -c %a moved moved/users moved/access)" $'700\n600\n600'
expect_equal 'the report' "$output" '17 rules in moved/access; 10 users in moved/users; 7 left out'
for each in 'read,write on the single key "app/one", of the user "ranger" by the role "ranges"' \
  'read on the keys from "k1" to "k5"' 'write on the keys from "t" on' 'the keys from "" on' \
  'user " ann" with all' 'user "ann:x" with all' 'user "#ann" with all' '"job" has no password'; do
  expect_match 'the warnings' "$error" "$each"
done
[[ $error != *'authentication off'* && $error != *\$2a* ]] || fail "the warnings: $error"
expect_status 0 "$RKV_ETCD" --check --access moved/access --users moved/users

step 'a packed snapshot and a pipe give the same files, with another secret'
gzip <all.db >all.db.gz
expect_status 0 write_users packed all.db.gz -w json
expect_match 'the JSON' "$output" '"users": 10,.*"rules": 17,.*"left_out": \[.*app/one'
expect_status 0 write_users piped - < <(cat all.db)
for folder in packed piped; do
  cmp moved/access $folder/access || fail "$folder has other rules"
  expect_match 'the difference' "$(diff moved/users $folder/users | cut -c 1-25 | tr '\n' ,)" \
    '^2c2,< # rkv-etcd-token-secret,---,> # rkv-etcd-token-secret,$'
done

step 'a failure leaves no file, and overwrites none'
mkdir taken
ln -s target taken/access
expect_status 2 write_users taken all.db
expect_match 'the refusal' "$error" 'taken/access exists'
expect_equal 'the files' "$(ls taken)" access
cp moved/users users.before
expect_status 2 write_users moved all.db
cmp moved/users users.before || fail 'the users are overwritten'
expect_status 7 write_users absent/folder all.db
expect_status 2 write_users '' all.db
head -c 20000 all.db >cut.db
LC_ALL=C sed 's/ranges/rangez/g' all.db >changed.db
expect_no_files 2 'it is cut off' cut.db
expect_no_files 2 'SHA-256' changed.db
expect_no_files 2 'no snapshot of etcd' users.before
expect_no_files 2 'no snapshot of etcd' - </dev/null
expect_no_files 2 'Is a directory' moved
expect_no_files 2 'No such file' absent.db
for option in --dry-run --replace --resume --new-revisions --format=csv --comments; do
  expect_no_files 2 "goes without ${option%=*}" "$option" all.db
done

step 'the move'
begin_replicas --restore "$PWD/all.db"
for command in load restore; do
  expect_status 0 rkv "$command" --dry-run all.db
  expect_match "the warning of $command" "$error" 'authentication on.*rkv load --users-to'
done
start_gateway 1 --access moved/access --users moved/users
check moved_users rights "$etcd" "$gateway"
check moved_users logins "$etcd" "$gateway"

step 'a user without a password has its rights by its certificate'
launch_gateway 2 -s "$servers" --access moved/access --users moved/users --tls-ca ca.pem \
  --tls-cert server.pem --tls-key server.key
eventually etcdctl --endpoints "https://${address_of_gateway[2]}" --cacert ca.pem --cert job.pem \
  --key job.key get app/x
for address in "$secure_etcd" "${address_of_gateway[2]}"; do
  expect_equal "the answers of $address" "$(answers_to job "$address")" \
    'served served served denied denied denied '
done

step 'a hash is no token, until a reload takes the secret away'
expect_equal 'the status' "$(check moved_users token_of_hash "$gateway")" 401
sed -i 's/token-secret ./token-secret /' moved/users
kill -HUP "${pid_of_gateway[1]}"
eventually grep -q 'reload failed: moved/users:2: the line of the secret' gateway-1.log
expect_equal 'the status' "$(check moved_users token_of_hash "$gateway")" 401
sed -i /token-secret/d moved/users
kill -HUP "${pid_of_gateway[1]}"
eventually grep -q 'reloaded the access rules and the users' gateway-1.log
expect_equal 'the status' "$(check moved_users token_of_hash "$gateway")" 200

step "a member's file"
expect_no_files 2 'a running etcd has it open' etcd/member/snap/db
kill -TERM "$etcd_pid"
wait_for_end "$etcd_pid"
expect_status 0 write_users member etcd/member/snap/db
expect_match 'the warning' "$error" 'may lack .* last changes'
cmp moved/access member/access || fail "the member's file has other rules"
