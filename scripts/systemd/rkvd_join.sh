#!/bin/bash
# rkvd-join; the usage is below.
set -uo pipefail

usage() {
  cat <<'END'
usage: rkvd-join [--discard-local-data] [--tls FOLDER] [--etcd] MEMBER[:PORT]
                 HOST[:PORT[:PEER_PORT]]

Makes the replica of rkvd.service on this host a member of a running cluster. MEMBER is a replica
of that cluster, and HOST a name or address of this host, under which all members reach it. Only an
admin may add a member. So run the first command on a member's host, and then the second one here,
as root. A host that the members trust (rkvd --trust) needs only the second one.

    rkv -s kv1.example.org member add kv4.example.org --no-wait
    rkvd-join kv1.example.org kv4.example.org

A host with RKVD_NAME joins by itself, and needs no rkvd-join (docs/install.txt).

The replica begins with the data of the cluster. So rkvd-join refuses if the local replica has keys;
--discard-local-data removes them for good. The command ends when the new member votes. If it is
interrupted, run it again. If HOST was wrong and the replica does not vote yet, run it again with
the right one.

If the cluster requires TLS, FOLDER has the files that kv_r.sh certificate --replica HOST has made.
They are copied to /etc/rkv/tls; without --tls, those that are there count. The first command then
needs an admin's certificate. Or set RKV_TLS_CA, RKV_TLS_CERT and RKV_TLS_KEY to such files here.

--etcd also starts rkv-etcd.service, at port 2379 of all addresses. With TLS it gets its files from
the same FOLDER, and takes only clients of kv_r.sh certificate --etcd.

A host that is a member already keeps its data, also after rkv restore. Run the command on the first
host too, once the cluster has grown: its replica then never starts as a new cluster.

If the data of this host is lost, use --discard-local-data after this command:

    rkv -s MEMBER member replace ID HOST --no-wait

To leave the cluster: rkv -s MEMBER member remove ID, then systemctl disable --now rkvd.

Files: /etc/rkv/joined.env has the id of the replica, and the members to ask when it starts.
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
outage_max_s=10   # of MEMBER: a single replica restarts after its first change
restarts_max=3    # of the local replica, while this command waits for it

discards='' has_gateway='' tls_source='' is_own_name=yes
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
command -v rkv >/dev/null || fail 'there is no rkv in PATH'
[[ -d /run/systemd/system ]] ||
  fail 'this host does not run systemd; docs/operating.txt has the steps'
[[ -z $has_gateway ]] || systemctl cat rkv-etcd.service >/dev/null 2>&1 ||
  fail '--etcd needs the package rkv-etcd' 2

field() {   # JSON, name
  sed -nE "s/^ *\"$2\": \"?([^\",]*)\"?,?\$/\\1/p" <<<"$1" | head -n 1
}

# ---- the cluster --------------------------------------------------------------------------------

# Sets $is_finished, and $members to a line for each member: its id, its address, its stage (absent,
# joined or votes), and the id that it replaces. After a failure, $answer has the reason.
ask_members() {
  local status end=$((SECONDS + outage_max_s))
  until answer=$(rkv -s "$member" -w json member list 2>&1); do
    status=$?
    ((status == 3 && SECONDS < end)) || return "$status"
    sleep 0.5
  done
  is_finished=$(field "$answer" finished)
  members=$(tr -d '",' <<<"$answer" | awk '{ field[$1] = $2 } $1 == "replaces:" {
    host = field["host:"] ~ /:/ ? "[" field["host:"] "]" : field["host:"]
    stage = field["votes:"] == "true" ? "votes" : field["joined:"] == "true" ? "joined" : "absent"
    print field["id:"], tolower(host) ":" field["client_port:"], stage, $2 }' | sort -n)
}

advise_to_add() {
  fail "$host is no member yet, and nothing is changed. As an admin, such as on a member's \
host, run: rkv -s $member member add $host --no-wait"
}

# Sets $id and $stage to those of the newest member at HOST, or to nothing. Sets $join to the
# addresses of the other voters.
find_member() {
  local status=0
  ask_members || status=$?
  # A peer certificate gives a right only while it names a member.
  [[ $status != 5 || $answer != *', and no member'* ]] || advise_to_add
  [[ $status != 5 || $answer != *--trust* ]] || advise_to_add
  ((status == 0)) || echo "$answer" >&2
  ((status != 5)) || fail "$member refuses this host; rkvd-join --help explains --tls" 5
  ((status == 0)) || fail "$member must run, and take clients of other hosts. A replica of its own \
does so after this command on its host: rkv member move 1 $member" "$status"
  read -r id _ stage _ <<<"$(awk -v own="${own_address,,}" '$2 == own' <<<"$members" | tail -n 1)"
  join=$(awk -v own="${own_address,,}" '$2 != own && $3 == "votes" { print $2 }' <<<"$members" |
    paste -sd,)
  [[ -n $join ]] || fail "$host is the only voter of the cluster at $member: MEMBER must be \
another replica than HOST"
}

# Sets $cluster to its id, as the other members tell it.
find_cluster() {
  cluster=$(rkv -s "$member" --timeout 5 -w json status 2>/dev/null | tr -d '",' |
    awk -v own="${own_address,,}" '$1 == "address:" { address = tolower($2) }
      $1 == "cluster:" && address != own { print $2; exit }')
  [[ -n $cluster ]] || fail "no other member tells its status; see rkv -s $member status" 3
}

has_joined() {
  [[ $stage == joined || $stage == votes ]]
}

# Whether a replica votes, and no other one is to replace it.
is_needed() {   # id
  awk -v id="$1" '$1 == id && $3 == "votes" { votes = 1 } $4 == id { is_replaced = 1 }
    END { exit !votes || is_replaced }' <<<"$members"
}

is_admin() {
  [[ $(field "$(rkv -s "$member" -w json whoami 2>/dev/null)" admin) == true ]]
}

add_member() {
  is_admin || advise_to_add
  answer=$(rkv -s "$member" -w json member add "$host" --no-wait) || exit
  id=$(field "$answer" id)
  [[ $id =~ ^[0-9]+$ ]] || fail "rkv member add has no id: $answer"
}

# ---- this host ----------------------------------------------------------------------------------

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
}

install_tls_files() {
  [[ -n $tls_source && ! $tls_source -ef $tls ]] || return 0
  install -d -m 700 "$tls" || exit
  install -m 600 -t "$tls" -- "${tls_files[@]/#/"$tls_source/"}" || fail "$tls cannot be written"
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
  is_own_name=''
  say "warning: $name is no address of this host; the members must reach this host there"
}

setting() {   # how its line begins
  sed -n "s/^$1//p" "$settings" 2>/dev/null
}

# The stage of the member that has the id and the host of the settings. MEMBER may be of another
# cluster, whose replica with this id is at another host.
noted_stage() {
  awk -v id="$(setting RKVD_ID=)" -v noted="$(setting '# HOST: \[*')" '$1 == id {
    sub(/:[0-9]+$/, "", $2); gsub(/[][]/, "", $2); noted = tolower(noted)
    if (index(noted ":", $2 ":") == 1 || index(noted, $2 "]") == 1) print $3 }' <<<"$members"
}

write_settings() {
  printf '%s\n' '# Written by rkvd-join.' "# HOST: $host" "RKVD_ID=$id" "RKVD_JOIN=$join" \
    >"$settings.new" || fail "$settings cannot be written"
  mv "$settings.new" "$settings" || exit
}

start_gateway() {
  local lines=('# Written by rkvd-join.' "RKV_ETCD_SERVERS=$own_address,$member")
  lines+=('RKV_ETCD_LISTEN=*:2379')
  if [[ -n $tls_source ]]; then
    install -d -m 700 "$gateway_tls" || exit
    install -m 600 -t "$gateway_tls" -- \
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

# ---- the unit -----------------------------------------------------------------------------------

property() {   # name
  systemctl show --property="$1" --value rkvd.service
}

# rkvd.service would lack the options of such a host.
refuse_instances() {
  compgen -G '/etc/systemd/system/*.wants/rkvd@*.service' >/dev/null || return 0
  systemctl is-enabled --quiet rkvd.service || fail "this host uses rkvd@N: see \"Add a \
replica under rkvd@N\" in docs/install.txt. To use rkvd.service too, run systemctl enable rkvd"
}

start_replica() {
  systemctl start --no-block rkvd.service || exit
  restarts=0 last_count=$(property NRestarts) report_at=$((SECONDS + report_interval_s))
}

stop_replica() {
  systemctl stop rkvd.service || fail 'the local replica does not stop'
}

# Whether the replica has ended since start_replica, for good or again and again.
has_failed() {
  local count
  count=$(property NRestarts)
  ((count <= last_count)) || ((restarts += count - last_count))
  last_count=$count
  ((restarts >= restarts_max)) ||
    [[ -z $(property Job) && $(property ActiveState) =~ ^(failed|inactive)$ ]]
}

fail_with_log() {   # advice
  journalctl --no-pager --output=cat --lines=10 --unit=rkvd.service >&2
  fail "the local replica does not start; its log is above. $1"
}

pause() {   # what the command waits for
  sleep 0.2
  ((SECONDS >= report_at)) || return 0
  say "waiting: $1. See rkv -s $member status, and journalctl -u rkvd"
  report_at=$((SECONDS + report_interval_s))
}

# Starts the replica unless it runs. Returns whether it has got ready.
run_replica() {
  start_replica
  until [[ $(property ActiveState) == active ]]; do
    ! has_failed || return 1
    pause 'the local replica starts'
  done
}

# ---- the local replica --------------------------------------------------------------------------

has_data() {
  [[ -n $(ls -A "$data/" 2>/dev/null) ]]
}

remove_data() {
  [[ ! -d $data ]] || find "$data/" -mindepth 1 -delete || fail "$data cannot be emptied"
}

# The local replica may still run without TLS.
ask_local_replica() {   # arguments of rkv...
  local address=${local_address//[][]/} line
  line="$local_id ${address%:*} ${address##*:} 1"   # a client ignores the peer port
  env -u RKV_TLS_CA -u RKV_TLS_CERT -u RKV_TLS_KEY rkv -f <(echo "$line") --timeout 5 "$@" ||
    { [[ -n ${RKV_TLS_CA:-} ]] && rkv -f <(echo "$line") --timeout 5 "$@"; }
} 2>/dev/null

# Sets $local_id, $local_address and $local_cluster. The last is empty if the replica does not
# answer. Only the replica knows its cluster, because each restore changes that id.
find_local_replica() {
  local listens
  local_id=$(setting RKVD_ID=) local_cluster=''
  [[ $(property ActiveState) == active &&
    $(property StatusText) =~ replica\ ([0-9]+).*\ takes\ clients\ at\ ([^ ,]+) ]] || return 0
  local_id=${BASH_REMATCH[1]} listens=${BASH_REMATCH[2]}
  [[ ! $listens =~ ^(0\.0\.0\.0|\[::\]|\*): ]] || listens=127.0.0.1:${listens##*:}
  # Its certificate may name only HOST.
  for local_address in "$listens" ${is_own_name:+"${own_address%:*}:${listens##*:}"}; do
    local_cluster=$(field "$(ask_local_replica -w json status)" cluster)
    [[ -z $local_cluster ]] || return 0
  done
}

# Ends the command unless the local replica is the member at HOST.
check_member() {
  local advice="Nothing is removed. If its data is lost, run as an admin: \
rkv -s $member member replace $id $host --no-wait"
  has_data || fail "replica $id at $host has joined before, and $data has no data. $advice"
  run_replica || fail_with_log "$advice"
  find_local_replica
  [[ -n $local_cluster ]] || fail 'the local replica does not answer: see journalctl -u rkvd'
  [[ $local_id == "$id" && $local_cluster == "$cluster" ]] || fail "replica $id at $host has \
joined the cluster $cluster, but this host has replica $local_id of $local_cluster. $advice"
}

# Ends the command unless the data of a replica that has joined some cluster can go.
check_former_member() {
  if [[ ${local_cluster:-$cluster} == "$cluster" || $(noted_stage) == votes ]] &&
    is_needed "$local_id"; then
    fail "this host is a replica of a cluster already, and votes as replica $local_id at another \
address: see rkv -s $member member list. If that is another host, remove $settings"
  fi
  [[ -n $discards ]] || fail "this host has the data of replica $local_id\
${local_cluster:+ of the cluster $local_cluster}. --discard-local-data removes it, and joins the \
cluster $cluster as a new replica"
}

# The same for a replica that has begun alone.
check_own_replica() {
  local voters keys=''
  if [[ -n $local_cluster ]]; then
    voters=$(ask_local_replica -w json member list | grep -c '"votes": true')
    ((voters <= 1)) || fail "this host belongs to a cluster of $voters replicas: remove it there \
first (rkv -s $local_address member remove $local_id)"
    keys=$(ask_local_replica ls --count-only)
  fi
  [[ -z $discards ]] || return 0
  [[ -n $keys ]] || fail "the local replica does not say whether it has keys: start it with \
systemctl start rkvd, or remove its data with --discard-local-data"
  [[ $keys == 0 ]] || fail "the local replica has keys ($keys): save them with \
rkv -s $local_address backup FILE, then use --discard-local-data"
}

# ---- the join -----------------------------------------------------------------------------------

# Takes back an earlier join under another HOST, if that replica has not got its vote.
withdraw_wrong_join() {
  local earlier id stage
  earlier=$(setting '# HOST: ') id=$(setting RKVD_ID=)
  [[ -n $earlier && $earlier != "$host" ]] || return 0
  stage=$(noted_stage)
  [[ $stage == absent || $stage == joined ]] || return 0
  find_local_replica
  [[ ${local_cluster:-$cluster} == "$cluster" ]] || return 0
  is_admin || fail "replica $id at $earlier has no vote yet. As an admin, run \
rkv -s $member member remove $id. Here, run systemctl stop rkvd, remove $settings, and repeat with \
--discard-local-data"
  say "replica $id at $earlier has no vote yet, and is removed"
  stop_replica
  rkv -s "$member" member remove "$id" >/dev/null || exit
  remove_data
  rm "$settings" || exit
}

# Makes room for a new replica, unless an earlier run has begun it.
prepare_new_replica() {
  # With the id of a voter, it must tell whether it is of this cluster.
  if has_data && is_needed "$(setting RKVD_ID=)"; then run_replica; fi
  find_local_replica
  if [[ -n $id && $id == "$(setting RKVD_ID=)" && ${local_cluster:-$cluster} == "$cluster" ]]; then
    stop_replica
    find_member   # it may have joined meanwhile
    if has_joined || [[ -z $discards ]]; then return 0; fi
  fi
  if has_data && [[ -e $settings || $local_cluster == "$cluster" ]]; then
    check_former_member
  elif has_data; then
    check_own_replica
  fi
  [[ -n $id ]] || add_member
  stop_replica
  remove_data
}

# Waits as long as the state needs.
wait_for_vote() {
  local wanted=$id
  start_replica
  while :; do
    find_member
    [[ $id == "$wanted" ]] || fail "replica $wanted is no member at $host any more"
    ! has_failed || fail_with_log 'Mend the cause, and repeat the command'
    case $stage,$is_finished in
      absent,*) pause "replica $id has not joined" ;;
      joined,*) pause "replica $id receives the state" ;;
      votes,false) pause 'the change of the members is not finished' ;;
      *) return 0 ;;
    esac
  done
}

refuse_instances
split_host
check_host
call_with_tls
find_member
find_cluster
withdraw_wrong_join
find_member
if has_joined; then
  install_tls_files
  check_member
else
  prepare_new_replica
  install_tls_files
fi
write_settings
systemctl enable --quiet rkvd.service
[[ $stage == votes && $(property ActiveState) == active ]] || wait_for_vote
[[ -z $has_gateway ]] || start_gateway
echo "ok: this host is replica $id${has_gateway:+, with a gateway at port 2379}"
