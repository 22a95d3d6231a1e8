#!/bin/bash
# rkvd-join; the usage is below.
set -uo pipefail

usage() {
  cat <<'END'
usage: rkvd-join [--discard-local-data] MEMBER[:PORT] HOST[:PORT[:PEER_PORT]]

Makes the replica of rkvd.service on this host a member of a running cluster. MEMBER is a replica
of that cluster, and HOST a name or address of this host, under which all members reach it. As root:

    rkvd-join kv1.example.org kv4.example.org

The replica begins with the data of the cluster. So rkvd-join refuses if the local replica has keys;
--discard-local-data removes them for good. The command ends when the new member votes. If it is
interrupted, run it again. If HOST was wrong and the replica does not vote yet, run it again with
the right one.

To leave the cluster: rkv -s MEMBER member remove ID, then systemctl disable --now rkvd.

Files: /etc/rkv/joined.env has the id of the replica, and a member to ask when it starts.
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
report_interval_s=5

discards=
arguments=()
for argument; do
  case $argument in
    -h | --help) usage; exit 0 ;;
    --discard-local-data) discards=yes ;;
    -*) fail "there is no option $argument; see rkvd-join --help" 2 ;;
    *) arguments+=("$argument") ;;
  esac
done
((${#arguments[@]} == 2)) || fail 'MEMBER and HOST are needed; see rkvd-join --help' 2
member=${arguments[0]} host=${arguments[1]}
((EUID == 0)) || fail 'only root can do this'
command -v rkv >/dev/null || fail 'there is no rkv in $PATH'
[[ -d /run/systemd/system ]] ||
  fail 'this host does not run systemd; docs/members.txt has the steps'

field() {   # JSON, name
  sed -nE "s/^ *\"$2\": \"?([^\",]*)\"?,?\$/\\1/p" <<<"$1" | head -n 1
}

# Ends the command unless the local replica can go.
check_local_replica() {
  local address members keys
  [[ -n $(ls -A "$data/" 2>/dev/null) ]] || return 0
  # "replica 1 takes clients at 127.0.0.1:7411 and ..."
  address=$(systemctl show --property=StatusText --value rkvd.service |
    sed -nE 's/^.* takes clients at ([^ ,]*).*$/\1/p')
  if [[ -n $address ]]; then
    members=$(rkv -s "$address" --timeout 5 -w json member list 2>/dev/null |
      grep -c '"votes": true')
    ((members <= 1)) || fail "this host belongs to a cluster of $members replicas: remove it there \
first (rkv -s $address member remove ID)"
  fi
  [[ -z $discards ]] || return 0
  [[ -n $address ]] && keys=$(rkv -s "$address" --timeout 5 ls --count-only 2>/dev/null) ||
    fail "the local replica does not say whether it has keys: start it with systemctl start rkvd, \
or remove its data with --discard-local-data"
  [[ $keys == 0 ]] || fail "the local replica has keys ($keys): save them with \
rkv -s $address backup FILE, then use --discard-local-data"
}

# Ends the command if HOST is no known name. An address of another host may lead here, through NAT.
check_host() {
  local name=${host#'['} addresses address
  case $host in
    '['*) name=${name%%]*} ;;
    *::* | *:*:*:*) ;;
    *) name=${host%%:*} ;;
  esac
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

# Takes back an earlier join under another HOST, if that replica has not got its vote.
withdraw_wrong_join() {
  local earlier id stage
  earlier=$(setting '# HOST: ') id=$(setting RKVD_ID=)
  [[ -n $earlier && $earlier != "$host" ]] || return 0
  # MEMBER may be of another cluster, whose replica with this id is somebody else.
  stage=$(awk -v id="$id" -v earlier="${earlier#'['}" '$1 == id {
    sub(/:[0-9]+$/, "", $2); gsub(/[][]/, "", $2)
    if (index(earlier ":", $2 ":") == 1 || index(earlier, $2 "]") == 1) print }' <<<"$members")
  [[ $stage == *'has not joined'* || $stage == *'receives the state'* ]] || return 0
  say "replica $id at $earlier has no vote yet, and is removed"
  systemctl stop rkvd.service || fail 'the local replica does not stop'
  rkv -s "$member" member remove "$id" >/dev/null || exit
  remove_data
  rm "$settings" || exit
}

remove_data() {
  [[ ! -d $data ]] || find "$data/" -mindepth 1 -delete || fail "$data cannot be emptied"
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

check_host
members=$(rkv -s "$member" -w simple member list) || fail "$member must run, and take clients of \
other hosts. A replica of its own does so after this command on its host: \
rkv member move 1 $member" $?
withdraw_wrong_join
has_joined "# HOST: $host" || check_local_replica
answer=$(rkv -s "$member" -w json member add "$host" --no-wait) || exit
id=$(field "$answer" id)
[[ $id =~ ^[0-9]+$ ]] || fail "rkv member add has no id: $answer"
if ! has_joined "RKVD_ID=$id"; then
  systemctl stop rkvd.service || fail 'the local replica does not stop'
  remove_data
  printf '%s\n' '# Written by rkvd-join.' "# HOST: $host" "RKVD_ID=$id" \
    "RKVD_JOIN=$(field "$answer" join)" >"$settings.new" && mv "$settings.new" "$settings" ||
    fail "$settings cannot be written"
fi
systemctl enable --quiet rkvd.service
# It is ready when it has joined, which the next command waits for.
systemctl start --no-block rkvd.service || exit
wait_for_vote
echo "ok: this host is replica $id"
