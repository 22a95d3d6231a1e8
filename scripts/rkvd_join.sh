#!/bin/bash
# rkvd-join; the usage is below.
set -uo pipefail

usage() {
  cat <<'END'
usage: rkvd-join [--discard-local-data] [--tls FOLDER] [--etcd] MEMBER[:PORT]
                 HOST[:PORT[:PEER_PORT]]

Makes the replica of rkvd.service on this host a member of a running cluster. MEMBER is a replica
of that cluster, and HOST a name or address of this host, under which all members reach it. As root:

    rkvd-join kv1.example.org kv4.example.org

The replica begins with the data of the cluster. So rkvd-join refuses if the local replica has keys;
--discard-local-data removes them for good. The command ends when the new member votes. If it is
interrupted, run it again. If HOST was wrong and the replica does not vote yet, run it again with
the right one.

If the cluster requires TLS, FOLDER has the files that kv_r.sh certificate --replica HOST has made.
They are copied to /etc/rkv/tls; without --tls, those that are there count. Only an admin may add a
member. So first run this on the operator's host, or set RKV_TLS_CA, RKV_TLS_CERT and RKV_TLS_KEY to
an admin's files here:

    rkv -s MEMBER member add HOST --no-wait

--etcd also starts rkv-etcd.service, at port 2379 of all addresses. With TLS it gets its files from
the same FOLDER, and takes only clients of kv_r.sh certificate --etcd.

A restored cluster is another one. To join it with a host of the old one, use --discard-local-data.

To leave the cluster: rkv -s MEMBER member remove ID, then systemctl disable --now rkvd.

Files: /etc/rkv/joined.env has the id of the replica, and a member to ask when it starts.
/etc/rkv/joined-etcd.env has the options of the gateway.
END
}

say() {
  echo "rkvd-join: $1" >&2
}

fail() {
  say "$1"
  exit "${2:-1}"
}

settings=/etc/rkv/joined.env
data=/var/lib/rkvd/single
tls=/etc/rkv/tls
tls_files=(rkvd.env access ca.pem peer-ca.pem server.pem server.key peer.pem peer.key)
gateway_settings=/etc/rkv/joined-etcd.env
gateway_tls=/etc/rkv/etcd-tls
report_interval_s=5

discards='' has_gateway='' tls_source='' is_admin=yes
arguments=()
while (($# > 0)); do
  argument=$1 && shift
  case $argument in
    --tls) [[ -n ${1:-} ]] || fail '--tls takes a folder' 2
      tls_source=$1 && shift ;;
    --tls=?*) tls_source=${argument#*=} ;;
    -h | --help) usage; exit 0 ;;
    --discard-local-data) discards=yes ;;
    --etcd) has_gateway=yes ;;
    -*) fail "there is no option $argument; see rkvd-join --help" 2 ;;
    *) arguments+=("$argument") ;;
  esac
done
((${#arguments[@]} == 2)) || fail 'MEMBER and HOST are needed; see rkvd-join --help' 2
member=${arguments[0]} host=${arguments[1]}
((EUID == 0)) || fail 'only root can do this'
command -v rkv >/dev/null || fail 'there is no rkv in $PATH'
[[ -d /run/systemd/system ]] ||
  fail 'this host does not run systemd; docs/operating.txt has the steps'
[[ -z $has_gateway ]] || systemctl cat rkv-etcd.service >/dev/null 2>&1 ||
  fail '--etcd needs the package rkv-etcd' 2

field() {   # JSON, name
  sed -nE "s/^ *\"$2\": \"?([^\",]*)\"?,?\$/\\1/p" <<<"$1" | head -n 1
}

# Prints a line for each member: its id, its address, and its stage: absent, joined or votes.
ask_members() {
  local list
  list=$(rkv -s "$member" -w json member list) || return
  tr -d '",' <<<"$list" | awk '{ field[$1] = $2 } $1 == "votes:" {
    host = field["host:"] ~ /:/ ? "[" field["host:"] "]" : field["host:"]
    stage = $2 == "true" ? "votes" : field["joined:"] == "true" ? "joined" : "absent"
    print field["id:"], host ":" field["client_port:"], stage }'
}

# Lets rkv show this host's peer certificate, unless the operator has given another one.
call_with_tls() {
  local file
  [[ -n $tls_source || ! -f $tls/rkvd.env ]] || tls_source=$tls
  [[ -n $tls_source ]] || return 0
  for file in "${tls_files[@]}"; do
    [[ -f $tls_source/$file ]] ||
      fail "there is no $tls_source/$file: kv_r.sh certificate --replica HOST makes the folder" 2
  done
  export RKV_TLS_CA=${RKV_TLS_CA:-$tls_source/ca.pem}
  [[ -z ${RKV_TLS_CERT:-} ]] || return 0
  export RKV_TLS_CERT=$tls_source/peer.pem RKV_TLS_KEY=$tls_source/peer.key
  is_admin=''
}

install_tls_files() {
  [[ -n $tls_source && ! $tls_source -ef $tls ]] || return 0
  install -d -m 700 "$tls" || exit
  install -m 600 -t "$tls" -- "${tls_files[@]/#/"$tls_source/"}" || fail "$tls cannot be written"
}

# The local replica may still run without TLS.
ask_local_replica() {   # address, argument of rkv...
  env -u RKV_TLS_CA -u RKV_TLS_CERT -u RKV_TLS_KEY rkv -s "$1" --timeout 5 "${@:2}" ||
    { [[ -n ${RKV_TLS_CA:-} ]] && rkv -s "$1" --timeout 5 "${@:2}"; }
} 2>/dev/null

# From "replica 1 takes clients at 127.0.0.1:7411 and ..."
local_address() {
  systemctl show --property=StatusText --value rkvd.service |
    sed -nE 's/^.* takes clients at ([^ ,]*).*$/\1/p'
}

# Ends the command unless the local replica can go.
check_local_replica() {
  local address members keys
  [[ -n $(ls -A "$data/" 2>/dev/null) ]] || return 0
  address=$(local_address)
  if [[ -n $address ]]; then
    members=$(ask_local_replica "$address" -w json member list | grep -c '"votes": true')
    ((members <= 1)) || fail "this host belongs to a cluster of $members replicas: remove it there \
first (rkv -s $address member remove ID)"
  fi
  [[ -z $discards ]] || return 0
  [[ -n $address ]] && keys=$(ask_local_replica "$address" ls --count-only) ||
    fail "the local replica does not say whether it has keys: start it with systemctl start rkvd, \
or remove its data with --discard-local-data"
  [[ $keys == 0 ]] || fail "the local replica has keys ($keys): save them with \
rkv -s $address backup FILE, then use --discard-local-data"
}

# Sets $name, $port and $own_address from HOST.
split_host() {
  name=${host#'['} port=''
  case $host in
    '['*) name=${name%%]*} port=${host#*]} ;;
    *::* | *:*:*:*) ;;
    *) name=${host%%:*} port=${host#"$name"} ;;
  esac
  port=${port#:} && port=${port%%:*} && port=${port:-7411}
  if [[ $name == *:* ]]; then own_address=[$name]:$port; else own_address=$name:$port; fi
}

# Ends the command if HOST is no known name. An address of another host may lead here, through NAT.
check_host() {
  local addresses address
  # ahosts leaves out the kinds of addresses that this host does not have.
  addresses=$({ getent ahosts -- "$name" || getent hosts -- "$name"; } | cut -d' ' -f1)
  [[ -n $addresses || $name == *:* || $name =~ ^[0-9.]+$ ]] || fail "cannot look up '$name', and \
nothing is changed. HOST must be a name or address of this host, which calls itself $(hostname)"
  for address in ${addresses:-$name}; do
    [[ $address != 127.* && $address != ::1 && " $(hostname -I) " != *" $address "* ]] || return 0
  done
  say "warning: $name is no address of this host; the members must reach this host there"
}

setting() {   # how its line begins
  sed -n "s/^$1//p" "$settings" 2>/dev/null
}

# Sets $cluster. A restored cluster has the hosts and ids of the old one, so only its own id tells.
leave_former_cluster() {
  local former
  cluster=$(field "$(rkv -s "$member" -w json status)" cluster)
  [[ -e $settings ]] || return 0
  former=$(setting '# CLUSTER: ')
  # An older rkvd-join has not noted it.
  [[ -n $former ]] || former=$(field "$(ask_local_replica "$(local_address)" -w json status |
    sed -n "/^    \"id\": $(setting RKVD_ID=),/,/^  }/p")" cluster)
  [[ -n $cluster && -n $former && $former != "$cluster" ]] || return 0
  [[ -n $discards ]] || fail "this host is a replica of the cluster $former, and $member is of \
$cluster, as after a restore. --discard-local-data removes the local data, and joins that one"
  say "the data of the cluster $former is removed"
  systemctl stop rkvd.service || fail 'the local replica does not stop'
  remove_data
  rm "$settings" || exit
}

start_gateway() {
  local lines=('# Written by rkvd-join.' "RKV_ETCD_SERVERS=$own_address,$member")
  lines+=('RKV_ETCD_LISTEN=*:2379')
  if [[ -n $tls_source ]]; then
    install -d -m 700 "$gateway_tls" && install -m 600 -t "$gateway_tls" -- \
      "$tls_source"/{{,etcd-}ca.pem,{server,gateway}.{pem,key}} ||
      fail "--etcd needs --tls FOLDER, with the files of the gateway"
    lines+=("RKV_ETCD_TLS_CERT=$gateway_tls/server.pem" "RKV_ETCD_TLS_KEY=$gateway_tls/server.key"
      "RKV_ETCD_TLS_CA=$gateway_tls/etcd-ca.pem" "RKV_ETCD_CA=$gateway_tls/ca.pem"
      "RKV_ETCD_CERT=$gateway_tls/gateway.pem" "RKV_ETCD_KEY=$gateway_tls/gateway.key")
  fi
  printf '%s\n' "${lines[@]}" >"$gateway_settings" || fail "$gateway_settings cannot be written"
  systemctl enable --quiet rkv-etcd.service
  systemctl restart rkv-etcd.service || fail 'the gateway does not start: journalctl -u rkv-etcd'
}

# Takes back an earlier join under another HOST, if that replica has not got its vote.
withdraw_wrong_join() {
  local earlier id stage
  earlier=$(setting '# HOST: ') id=$(setting RKVD_ID=)
  [[ -n $earlier && $earlier != "$host" ]] || return 0
  # MEMBER may be of another cluster, whose replica with this id is somebody else.
  stage=$(awk -v id="$id" -v earlier="${earlier#'['}" '$1 == id {
    sub(/:[0-9]+$/, "", $2); gsub(/[][]/, "", $2)
    if (index(earlier ":", $2 ":") == 1 || index(earlier, $2 "]") == 1) print $3 }' <<<"$members")
  [[ $stage == absent || $stage == joined ]] || return 0
  [[ -n $is_admin ]] || fail "replica $id at $earlier has no vote yet. On the operator's host, run \
rkv -s $member member remove $id. Here, run systemctl stop rkvd, remove $settings, and repeat with \
--discard-local-data"
  say "replica $id at $earlier has no vote yet, and is removed"
  systemctl stop rkvd.service || fail 'the local replica does not stop'
  rkv -s "$member" member remove "$id" >/dev/null || exit
  remove_data
  rm "$settings" || exit
}

remove_data() {
  [[ ! -d $data ]] || find "$data/" -mindepth 1 -delete || fail "$data cannot be emptied"
}

# Sets $id and $join.
add_member() {
  local answer
  answer=$(rkv -s "$member" -w json member add "$host" --no-wait) || exit
  id=$(field "$answer" id) join=$(field "$answer" join)
  [[ $id =~ ^[0-9]+$ ]] || fail "rkv member add has no id: $answer"
}

# The same for a member that an admin has added. One that votes is this replica only after a join.
find_member() {
  local line
  line=$(awk -v plain="${name,,}:$port" -v bracketed="[${name,,}]:$port" \
    'tolower($2) == plain || tolower($2) == bracketed' <<<"$members" | tail -n 1)
  read -r id _ <<<"$line"
  join=$member
  [[ -n $line ]] || fail "$host is no member yet, and nothing is changed. On the operator's host, \
run: rkv -s $member member add $host --no-wait"
  [[ $line == *' absent' ]] || has_joined "RKVD_ID=$id" || fail "replica $id at $host has \
joined before. If its data is lost, run on the operator's host: \
rkv -s $member member replace $id $host --no-wait"
}

watch_member_list() {
  local stage doing report_at=$((SECONDS + report_interval_s))
  while :; do
    members=$(ask_members) || exit
    stage=$(awk -v id="$id" '$1 == id { print $3 }' <<<"$members")
    [[ -n $stage ]] || fail "replica $id is no member any more"
    [[ $stage != votes ]] || break
    sleep 0.2
    ((SECONDS >= report_at)) || continue
    if [[ $stage == absent ]]; then doing='has not joined'; else doing='receives the state'; fi
    say "waiting: replica $id $doing. See rkv -s $member status, and journalctl -u rkvd"
    report_at=$((SECONDS + report_interval_s))
  done
}

# Waits as long as the state needs, and says at intervals what it waits for.
wait_for_vote() {
  local said status
  until said=$(rkv -s "$member" --timeout "$report_interval_s" member add "$host" 2>&1); do
    status=$?
    said=${said##*$'\n'}
    ((status == 4)) || fail "replica $id does not vote yet: $said. Repeat the command" "$status"
    said=${said%%;*}
    say "waiting: ${said##*: }. See rkv -s $member status, and journalctl -u rkvd"
  done
}

has_joined() {   # line of the settings
  [[ -e $settings ]] || return 1
  grep -qxF "$1" "$settings" || fail "this host is a replica of a cluster already, see $settings; \
if it was removed there, remove this file and $data, and try again"
}

list_members() {
  local status
  members=$(ask_members) && return 0
  status=$?
  ((status != 5)) || fail "$member refuses this host; rkvd-join --help explains --tls" 5
  fail "$member must run, and take clients of other hosts. A replica of its own does so after this \
command on its host: rkv member move 1 $member" $status
}

split_host
check_host
call_with_tls
list_members
leave_former_cluster
withdraw_wrong_join
has_joined "# HOST: $host" || check_local_replica
if [[ -n $is_admin ]]; then add_member; else find_member; fi
install_tls_files
if ! has_joined "RKVD_ID=$id"; then
  systemctl stop rkvd.service || fail 'the local replica does not stop'
  remove_data
  printf '%s\n' '# Written by rkvd-join.' "# HOST: $host" "# CLUSTER: $cluster" "RKVD_ID=$id" \
    "RKVD_JOIN=$join" >"$settings.new" && mv "$settings.new" "$settings" ||
    fail "$settings cannot be written"
fi
systemctl enable --quiet rkvd.service
# It is ready when it has joined, which the next command waits for.
systemctl start --no-block rkvd.service || exit
if [[ -n $is_admin ]]; then wait_for_vote; else watch_member_list; fi
[[ -z $has_gateway ]] || start_gateway
echo "ok: this host is replica $id${has_gateway:+, with a gateway at port 2379}"
