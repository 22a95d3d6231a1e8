#!/bin/bash
# Each recipe of docs/coordination.txt works as the page prints it, and so does its watcher in C.
# needs: rpcgen gcc
# timeout: 240
# quick
# also with TLS
# shellcheck disable=SC2154,SC2016 # variables of lib.sh, and of the commands that rkv runs
. "$(dirname "$0")/../lib/lib.sh"
. "$(dirname "$0")/../lib/coordination.sh"

page=$repository/docs/coordination.txt

# Writes the indented blocks below a heading to NAME1.sh, NAME2.sh and so on.
extract() {   # name, beginning of the heading
  awk -v name="$1" -v heading="$2" '
    /^-+$/ { is_in = index(previous, heading) == 1 }
    is_in && /^    / { blocks += previous == ""; print substr($0, 5) >(name blocks ".sh") }
    { previous = $0 }' "$page"
  [[ -s ${1}1.sh ]] || fail "the page has no recipe below '$2'"
}

# Starts a script in a process group of its own. Sets $pid.
start_script() {   # script, variables...
  start_process "$1.log" setsid env "${@:2}" sh "$1"
  groups+=("$pid")
}
groups=()

end_group() {   # pid
  process_ended "$1" || kill -KILL -- "-$1"
  wait "$1" 2>/dev/null
}

end_groups() {
  local status=$? group
  for group in "${groups[@]}"; do end_group "$group"; done
  return "$status"
}
trap 'end_groups; end_all' EXIT

value_is() {   # key, value
  [[ $(rkv get "$1" 2>/dev/null) == "$2" ]]
}

expect_equal 'the number of recipes' "$(grep -c '^Recipe: ' "$page")" 4
begin_replicas --replication paxos

step 'a configuration file'
extract config 'Recipe: a configuration file'
expect_status 0 rkv put config/app 'port = 1'
start_script config1.sh
eventually has_content app.conf 'port = 1'
expect_status 0 rkv put config/app 'port = 2'
eventually has_content app.conf 'port = 2'
end_group "$pid"

step 'service discovery'
extract service 'Recipe: service discovery'
start_script service2.sh
start_script service1.sh TTL=3 NAME=a ADDRESS=192.0.2.1:80
start_script service1.sh TTL=3 NAME=b ADDRESS=192.0.2.2:80
eventually has_content servers $'service/web/a\t192.0.2.1:80\nservice/web/b\t192.0.2.2:80'
end_group "$pid"
eventually has_content servers $'service/web/a\t192.0.2.1:80'
expect_status 0 rkv lease revoke "$(field_of lease get service/web/a)"
eventually value_is service/web/a 192.0.2.1:80

step 'a cron job'
extract cron 'Recipe: a cron job'
printf '#!/bin/sh\necho ran >>report.log\n' >report.sh
chmod +x report.sh
printf '#!/bin/sh\necho 2026-01-31\n' >bin/date   # the test may run at midnight
chmod +x bin/date
hosts=()
for _ in 1 2 3; do
  start_process cron.log sh cron1.sh
  hosts+=("$pid")
done
wait "${hosts[@]}"
expect_status 1 sh cron1.sh
expect_equal 'the runs' "$(<report.log)" ran
rm bin/date

step 'leader election'
extract election 'Recipe: leader election'
start_script election1.sh TTL=4 NAME=a
first=$pid
eventually value_is scheduler/leader a
start_script election1.sh TTL=4 NAME=b
eventually key_count_is election/ 2
# The first one does not know that it has lost the lock.
expect_status 0 rkv del "$(rkv -w json get --prefix election/ | python3 -c 'import json, sys
print(min(json.load(sys.stdin)["entries"], key=lambda entry: entry["created"])["key"])')"
wait_for_end "$first"
eventually value_is scheduler/leader b

! with_tls || exit 0   # libtirpc has no TLS
step 'the watcher in C'
cp "$repository/kv.x" "$repository/docs/examples/watch.c" .
rpcgen -M kv.x || fail rpcgen
expect_status 0 gcc -I/usr/include/tirpc -o watch watch.c kv_clnt.c kv_xdr.c -ltirpc
end_groups
eventually sum_is watches 0
start_process seen ./watch c/ 127.0.0.1 "${port_of_replica[1]}" 127.0.0.1 "${port_of_replica[2]}"
eventually sum_is watches 1
expect_status 0 rkv put c/1 x
eventually has_lines seen 1
kill_replicas 1
expect_status 0 rkv txn - <<<$'del c/1\nput c/2 y\nput d z'
eventually has_lines seen 3
expect_equal 'the changes' "$(awk '{ print $2, $3 }' seen | xargs)" 'put c/1 del c/1 put c/2'
