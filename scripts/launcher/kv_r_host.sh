# shellcheck shell=bash disable=SC2015,SC2154 # SC2154: variables of kv_r.sh, which sources this
# The replicas file, and the replicas of it that live on this host, as processes and as files.

# ---- small helpers -----------------------------------------------------------------------------

pause_briefly() {
  sleep 0.05
}

# Runs a command again and again until it succeeds, or the deadline (in seconds) has passed. Ends
# kv_r.sh if it was asked over ssh and nobody is there any more.
wait_until() {
  local end=$((SECONDS + $1))
  shift
  until "$@"; do
    [[ -z $gone ]] || exit 1
    ((SECONDS < end)) || return 1
    pause_briefly
  done
}

# Sets $rkvd, $rkv or $rkv_etcd.
find_programs() {   # name...
  local name variable path remedy
  for name; do
    variable=${name//-/_} && variable=${variable^^}
    path=${!variable:-} remedy='run make'
    [[ $name != rkv-etcd ]] || remedy='run make etcd, install the package rkv-etcd'
    [[ -n $path ]] || path=$(PATH="$here/../build:$here:$here/../sbin:$PATH" type -P "$name") ||
      fail "there is no $name: $remedy, or set $variable"
    [[ -x $path ]] || fail "$variable=$path is not a program"
    printf -v "${variable,,}" %s "$(readlink -f "$path")"
  done
}

# ---- the replicas file -------------------------------------------------------------------------

declare -a ids=() local_ids=() unlisted_ids=()
own_list='' own_name=''   # the addresses and the name of this host, once they were needed
declare -A host_of=() client_port_of=()

find_replicas_file() {
  local candidate
  if [[ -z $replicas_file ]]; then
    replicas_file=${RKV_REPLICAS:-}
  fi
  if [[ -z $replicas_file && -f $dir/replicas-file ]]; then
    replicas_file=$(<"$dir/replicas-file")
  fi
  for candidate in "$here/../replicas.conf" "$here/../share/doc/rkv/replicas.conf"; do
    [[ -n $replicas_file || ! -f $candidate ]] || replicas_file=$candidate
  done
  [[ -n $replicas_file ]] || fail 'which replicas? Give a file with -f' 2
  [[ -r $replicas_file && ! -d $replicas_file ]] || fail "cannot read $replicas_file" 2
  replicas_file=$(readlink -f "$replicas_file")
}

# rkv reads the file, so that it means the same to kv_r.sh, rkv and rkvd. $replicas_list is its
# content as rkv prints it.
read_replicas_file() {
  local id host client
  replicas_list=$(env -u RKV_TLS_CA -u RKV_TLS_CERT -u RKV_TLS_KEY \
    "$rkv" -w simple -f "$replicas_file" replicas --offline 2>&1) ||
    fail "${replicas_list#rkv: replicas: invalid: }" 2
  while read -r id host client _; do
    [[ $id != '#'* ]] || continue
    ids+=("$id")
    host_of[$id]=$host client_port_of[$id]=$client
    ! is_local "$host" || local_ids+=("$id")
  done <<<"$replicas_list"
}

# A heading or a typing error in a bare file would become a replica.
name_unknown_hosts() {
  local id host
  for id in "${ids[@]}"; do
    host=${host_of[$id]}
    [[ $host == *:* ]] || getent ahosts "$host" >/dev/null ||
      echo "kv_r.sh: $replicas_file: $host, the host of replica $id, cannot be looked up" >&2
  done
}

list_checksum() {
  cksum <<<"$replicas_list"
}

# Notes that add has made the present list of replicas outdated.
note_earlier_list() {
  list_checksum >>"$dir/earlier-lists" || exit 1
}

# A file that has the replicas from before an add stands for the file that add has written, unless
# it was written later: the added replica may have been removed again.
follow_additions() {
  [[ -f $dir/replicas.conf && ! $replicas_file -nt $dir/replicas.conf ]] &&
    grep -qsxF "$(list_checksum)" "$dir/earlier-lists" || return 0
  replicas_file=$(readlink -f "$dir/replicas.conf") ids=() local_ids=()
  read_replicas_file
}

# Sets $unlisted_ids to the replicas in $dir that the file does not have: one that was removed from
# the cluster, or one whose add was interrupted.
find_unlisted() {
  local options id
  unlisted_ids=()
  for options in "$dir"/*/options; do
    id=${options%/options} && id=${id##*/}
    [[ ! $id =~ ^[0-9]+$ || " ${ids[*]} " == *" $id "* ]] || unlisted_ids+=("$id")
  done
}

# Makes this the replicas file of $dir. Replicas that run know of the change by themselves.
use_replicas_file() {   # file
  local id
  replicas_file=$1 ids=() local_ids=()
  read_replicas_file
  for id in "${local_ids[@]}"; do
    [[ ! -d $dir/$id ]] || echo "$replicas_list" >"$dir/$id/replicas"
  done
  echo "$replicas_file" >"$dir/replicas-file"
}

# The host in HOST[:PORT[:PEER_PORT]].
host_in() {
  local host=${1#'['}
  case $1 in
    '['*) echo "${host%%]*}" ;;
    *::* | *:*:*:*) echo "$1" ;;
    *) echo "${1%%:*}" ;;
  esac
}

# The addresses of this host, one per line, with a space around each.
own_addresses() {
  awk '/\|--/ { address = $2 } /host LOCAL/ { print " " address " " }' /proc/net/fib_trie \
    2>/dev/null
  hostname -I 2>/dev/null | tr ' ' '\n' | sed 's/.*/ & /'
}

is_local_address() {
  case $1 in
    127.* | ::1 | ::ffff:127.*) return 0 ;;
  esac
  [[ -n $own_list ]] || own_list=$(own_addresses)
  [[ $own_list == *" $1 "* ]]
}

is_local() {
  local address rest
  if [[ $1 == localhost ]] || is_local_address "$1"; then
    return 0
  fi
  [[ $1 != "${own_name:=$(hostname)}" ]] || return 0
  [[ $1 =~ ^[0-9.]+$ || $1 == *:* ]] && return 1
  while read -r address rest; do
    is_local_address "$address" && return 0
  done < <(getent ahosts "$1")
  return 1
}

address_of() {
  if [[ ${host_of[$1]} == *:* ]]; then
    echo "[${host_of[$1]}]:${client_port_of[$1]}"
  else
    echo "${host_of[$1]}:${client_port_of[$1]}"
  fi
}

# Where rkvd listens if the file has this host: a name stands for all addresses.
listen_host_for() {   # host; an IPv6 address in brackets
  if [[ $1 =~ ^([0-9.]+|.*:.*|localhost)$ ]]; then echo "$1"; else echo '*'; fi
}

need_replica() {
  (($# == 1)) || usage_error "$command takes the id of one replica"
  [[ -n ${host_of[$1]:-} ]] || fail "there is no replica $1 in $replicas_file" 2
}

# Fails unless the argument is the id of a replica, or that of its gateway.
need_process() {
  [[ $# != 1 || ! $1 =~ ^E[0-9]+$ ]] || set -- "${1#E}"
  need_replica "$@"
}

named() {   # id
  if is_gateway "$1"; then echo "gateway $1"; else echo "replica $1"; fi
}

need_local_id() {
  need_process "$@"
  [[ " ${local_ids[*]} " == *" ${1#E} "* ]] ||
    fail "$(named "$1") lives on ${host_of[${1#E}]}, not here" 2
  [[ -d $dir/$1 ]] || fail "$(named "$1") was never started in $dir; see start"
}

# ---- processes ---------------------------------------------------------------------------------
# Below $dir: ID/data belongs to rkvd, ID/log is what it said, ID/pid is there from its start to its
# stop, ID/options are those of its start, and ID/replicas is the list of that time. cluster-id is
# there from the cluster's creation, and to-create-ID from then until that replica has answered for
# the first time. restore-revision is the first revision if the cluster is created with --restore,
# and ID/restored is the last line of that dump. to-join-ID has the address of a member until an
# added replica votes, and replicas.conf is the replicas file since then. earlier-lists has the
# checksums of the lists before. sent-replicas.conf is the file that kv_r.sh --ssh has sent.

# Prints the pid of a replica if it runs. A pid file can be older than the last boot: the process
# must be rkvd with this replica's data directory.
pid_of() {
  local pid program argument
  [[ -f $dir/$1/pid ]] || return 1
  pid=$(<"$dir/$1/pid")
  [[ $pid =~ ^[0-9]+$ && -d /proc/$pid ]] || return 1
  if is_gateway "$1"; then
    is_process_of_gateway "$1" "$pid" && echo "$pid"
    return
  fi
  if [[ ! /proc/$pid/exe -ef $rkvd ]]; then   # it may be another version
    program=$(readlink "/proc/$pid/exe") || return 1
    program=${program% (deleted)}
    [[ ${program##*/} == rkvd || $program == "$rkvd" ]] || return 1
  fi
  # A gateway to Redis has no data directory.
  if uses_redis && [[ /proc/$pid/fd/1 -ef $dir/$1/log ]]; then
    echo "$pid"
    return 0
  fi
  while IFS= read -rd '' argument; do
    if [[ $argument == "$dir/$1/data" ]]; then
      echo "$pid"
      return 0
    fi
  done <"/proc/$pid/cmdline"
  return 1
} 2>/dev/null

runs() { pid_of "$1" >/dev/null; }
is_gone() { ! runs "$1"; }

# Whether a process has begun to exit, and may still hold its ports and its lock. /proc/PID/exe
# vanishes early in an exit. The state Z only says that the main thread has ended.
is_ending() {   # pid file
  local pid stat fields exiting_flag=4
  read -r pid <"$1" && [[ $pid =~ ^[0-9]+$ ]] && read -r stat <"/proc/$pid/stat" || return 1
  read -ra fields <<<"${stat##*) }"   # 0 is the state, 6 the flags, 17 the number of threads
  ((fields[6] & exiting_flag)) && [[ ${fields[0]} != [ZX] || ${fields[17]} -gt 1 ]]
} 2>/dev/null

is_not_ending() { ! is_ending "$1"; }
has_ended() { is_gone "$1" && is_not_ending "$dir/$1/pid"; }

process_is_paused() {   # pid
  grep -q '^State:[[:space:]]*[Tt]' "/proc/$1/status" 2>/dev/null
}

is_paused() {
  local pid
  pid=$(pid_of "$1") && process_is_paused "$pid"
}
is_not_paused() { ! is_paused "$1"; }

signal() {
  local pid
  pid=$(pid_of "$2") || fail "$(named "$2") does not run"
  kill "-$1" "$pid" || fail "$(named "$2") (pid $pid) cannot be sent SIG$1"
}

state_of() {
  if is_paused "$1"; then
    echo paused
  elif runs "$1"; then
    echo running
  elif [[ -f $dir/$1/pid ]]; then
    echo dead
  else
    echo stopped
  fi
}

# Whether a replica runs, but was started with another list of replicas than the file has now.
is_outdated() {
  runs "$1" && [[ -f $dir/$1/replicas && $(<"$dir/$1/replicas") != "$replicas_list" ]]
}

# Names the replicas that must be started anew before the replicas file is true.
say_outdated() {
  local id outdated=()
  for id in "${local_ids[@]}"; do
    ! is_outdated "$id" || outdated+=("$id")
  done
  ((${#outdated[@]} == 0)) ||
    echo "kv_r.sh: $replicas_file has changed since these replicas were started: ${outdated[*]}." \
      'Restart each of them with restart ID' >&2
  ((${#outdated[@]} == 0))
}

has_data() {
  [[ -d $dir/$1/data && -n $(ls -A "$dir/$1/data") ]]
}

# Whether rkvd has finished the creation of the replica. If not, its next start begins anew.
is_created() {
  has_data "$1" && [[ $(ls -A "$dir/$1/data") != lock && ! -e $dir/$1/data/unfinished ]]
}

# Whether the replica answers a STATUS call; rkv may ask others too, whose answers do not matter.
answers() {
  local status
  status=$("$rkv" -s "$(address_of "$1")" --timeout 1 -w json status 2>/dev/null | tr -d ' \n')
  [[ $status =~ \{\"id\":$1,\"address\":\"[^\"]*\",\"reachable\":true ]]
}

# Sets $stage to how far a replica has come: "has not joined", "receives the state" or "votes". It
# is empty if the member list does not have the replica, or no member answers.
read_stage() {
  local list member="\\{\"id\":$1,[^}]*\"joined\":([a-z]+),\"votes\":([a-z]+)"
  list=$("$rkv" -f "$replicas_file" -w json member list 2>/dev/null | tr -d ' \n')
  stage=''
  [[ $list =~ $member ]] || return 0
  stage='has not joined'
  [[ ${BASH_REMATCH[1]} == false ]] || stage='receives the state'
  [[ ${BASH_REMATCH[2]} == false ]] || stage=votes
}

votes_or_ended() {
  read_stage "$1"
  [[ $stage == votes ]] || ! runs "$1"
}

# Whether no replica says that one of those that run here is down.
all_connected() {
  local id members status
  # A replica that was removed since sees nobody.
  members=$("$rkv" -f "$replicas_file" --timeout 1 -w simple replicas 2>/dev/null) ||
    members=$replicas_list
  status=$("$rkv" -f <(echo "$members") --timeout 1 -w json status 2>/dev/null | tr -d ' \n')
  for id in "${local_ids[@]}"; do
    if [[ $status == *"{\"id\":$id,\"up\":false"* && $(state_of "$id") == running ]]; then
      return 1
    fi
  done
}

# Whether this replica is of a cluster of 2pc, in which a write needs every replica.
writes_need_all() {
  local status
  status=$("$rkv" -s "$(address_of "$1")" --timeout 1 -w json status 2>/dev/null | tr -d ' \n')
  [[ $status == *'"replication":"2pc"'* ]]
}

# Whether a majority of the cluster runs here, so that it can be served without other hosts.
majority_runs() {
  local id count=0
  for id in "${local_ids[@]}"; do
    [[ $(state_of "$id") != running ]] || ((++count))
  done
  ((count > ${#ids[@]} / 2))
}

# Whether each of these answers a read: replicas of paxos need a leader for it.
# The reason why one does not is in $why_not. health needs no right to any key.
all_serve() {
  local id
  for id; do
    why_not=$("$rkv" -s "$(address_of "$id")" --timeout 1 health 2>&1 >/dev/null) || return 1
  done
}

all_run() {
  local id
  for id; do
    runs "$id" || return 1
  done
}

answers_or_ended() {
  answers "$1" || ! runs "$1"
}

all_serve_or_one_ended() {
  all_serve "$@" || ! all_run "$@"
}

say_ended() {
  echo "kv_r.sh: $(named "$1") ended: $(last_log_line "$1")" >&2
}

# Prints why a replica refuses kv_r.sh, if that is for TLS or by its rules.
refusal_by() {   # id
  local why_not
  why_not=$("$rkv" -s "$(address_of "$1")" --timeout 1 health 2>&1 >/dev/null)
  (($? == 5)) && echo "${why_not#rkv: health: }${RKV_TLS_CA:+ (RKV_TLS_CA=$RKV_TLS_CA)}"
}

last_log_line() {
  local line
  line=$(tail -n 1 "$dir/$1/log" 2>/dev/null)
  echo "${line:-there is nothing in $dir/$1/log}"
}

# Starts rkvd for a replica with the options in its file; does not wait.
launch() {
  local id=$1 options=() cluster=(--replicas "$replicas_file") data=(--data-dir "$dir/$1/data")
  ! is_created "$id" || forget_restore "$id"
  mapfile -d '' options <"$dir/$id/options"
  add_tls_options "$id"
  add_http_option "$id"
  [[ ! -f $dir/to-join-$id ]] || cluster=(--join "$(<"$dir/to-join-$id")")
  if uses_redis; then
    data=()
  elif [[ -e $dir/to-create-$id ]] && ! is_created "$id"; then
    options+=(--create --cluster-id "$(<"$dir/cluster-id")")
  fi
  if has_redis_servers && [[ -n $redis_password ]]; then
    local -x RKVD_REDIS_PASSWORD=$redis_password
  fi
  wait_until "$timeout" has_ended "$id" || :   # rkvd reports a port or a lock that is in use
  setsid "$rkvd" --id "$id" "${cluster[@]}" "${data[@]}" "${options[@]}" </dev/null \
    >>"$dir/$id/log" 2>&1 8<&- 9>&- &
  disown
  echo $! >"$dir/$id/pid"
  echo "$replicas_list" >"$dir/$id/replicas"
  # The process is rkvd only from when setsid has become it.
  wait_until 5 launched "$id" $! || :
}

launched() {
  runs "$1" || ! kill -0 "$2" 2>/dev/null
}

# Waits until the replicas answer; says which do not, and why. If all do, they have a moment more to
# find one another, or as long as it takes where every write needs all of them; and where a majority
# runs here, time to elect a leader: writes are taken then.
wait_for_answers() {
  local id end=$((SECONDS + timeout)) left status=0
  for id; do
    ! is_outdated "$id" || continue
    left=$((end - SECONDS))
    wait_until "$((left > 0 ? left : 0))" answers_or_ended "$id"
    has_restored "$id" || { wait_for_restore "$id"; end=$((SECONDS + timeout)); }
    if ! runs "$id"; then
      say_ended "$id"
      status=1
    elif ! answers "$id"; then
      echo "kv_r.sh: replica $id does not answer at $(address_of "$id") after $timeout s:" \
        "$(refusal_by "$id" || last_log_line "$id")" >&2
      status=1
    elif [[ -e $dir/to-create-$id ]]; then
      rm -f "$dir/to-create-$id"
    fi
  done
  ((status == 0)) || return 1
  # Replicas with different lists need not find one another. restart goes on with the next one.
  say_outdated || { [[ $command == restart ]]; return; }
  if ! wait_until 5 all_connected && writes_need_all "$1" &&
    ! wait_until "$timeout" all_connected; then
    echo "kv_r.sh: the replicas answer, but do not all reach one another after $timeout s, and" \
      "every write needs all of them; see rkv status" >&2
    return 1
  fi
  if majority_runs && ! wait_until "$timeout" all_serve_or_one_ended "$@"; then
    echo "kv_r.sh: the replicas answer, but not all serve after $timeout s:" \
      "${why_not#rkv: health: }" >&2
    return 1
  fi
  for id; do
    runs "$id" || { say_ended "$id"; status=1; }
  done
  return "$status"
}

# ---- new members -------------------------------------------------------------------------------

# Names a host to the running cluster. Sets $id of the new replica and $join, the address of a
# member; that is empty if the replica has joined already.
# shellcheck disable=SC2034 # both are for the caller
name_member() {   # HOST[:PORT[:PEER_PORT]]
  local answer
  answer=$(call_as_admin -w json member add "$1" --no-wait) || {
    (($? != 5)) || ((over_ssh)) ||
      fail "run this on a member's host, and repeat add: rkv member add $1 --no-wait"
    exit 1
  }
  id=$(sed -n 's/^ *"id": *\([0-9]*\).*/\1/p' <<<"$answer")
  join=$(sed -n 's/^ *"join": *"\(.*\)".*/\1/p' <<<"$answer")
}

# Starts that replica here with $rkvd_options, and waits until it votes. Only the transfer of the
# state may take longer than $timeout.
start_member() {   # id, address of a member
  local stage
  if ! runs "$1"; then
    mkdir -p "$dir/$1" || fail "cannot make $dir/$1"
    [[ -z $2 ]] || echo "$2" >"$dir/to-join-$1"
    keep_options "$1"
    launch "$1"
  fi
  until wait_until "$timeout" votes_or_ended "$1"; do
    [[ $stage == 'receives the state' ]] || fail "replica $1 ${stage:-is in no list of members} \
after $timeout s. It goes on trying, and add may be repeated. Its log: $(last_log_line "$1")"
    echo "kv_r.sh: replica $1 still receives the state" >&2
  done
  runs "$1" || { say_ended "$1"; exit 1; }
}

stop_replicas() {
  local id
  for id; do
    runs "$id" || continue
    signal TERM "$id"
    kill -CONT "$(<"$dir/$id/pid")" 2>/dev/null
  done
  for id; do
    if ! wait_until "$timeout" has_ended "$id"; then
      echo "kv_r.sh: $(named "$id") did not end within $timeout s of SIGTERM and is killed" >&2
      is_gone "$id" || signal KILL "$id"
      wait_until "$timeout" has_ended "$id" || fail "$(named "$id") cannot be killed"
    fi
    rm -f "$dir/$id/pid"
  done
}


# ---- the creation of a cluster -----------------------------------------------------------------

takes_calls() {   # host, port
  # shellcheck disable=SC2016 # arguments of that shell
  timeout 1 bash -c ': <"/dev/tcp/$0/$1"' "$1" "$2" 2>/dev/null
}

# Fails if another program takes calls where a replica of a new cluster is to take them.
check_ports_are_free() {
  local id
  [[ " ${rkvd_options[*]}" != *' --listen'* && -z ${RKVD_LISTEN:-} ]] || return 0
  for id in "${local_ids[@]}"; do
    ! takes_calls "${host_of[$id]}" "${client_port_of[$id]}" ||
      fail "replica $id cannot have $(address_of "$id"): another program listens \
there. Stop it (the package's replica: systemctl stop rkvd), or name other ports in a file for -f"
  done
}

draw_cluster_id() {
  od -An -N16 -tx1 /dev/urandom | tr -d ' \n'
}

# 2^20 for each second since 2020, as in src/os/posix/first_revision.cc. A cluster that is restored
# begins there: above every earlier one, also above one that was restored from the same dump.
draw_revision() {
  local seconds microseconds
  read -r seconds microseconds < <(date '+%s %6N')
  echo $((seconds < 1577836800 ? 0 : ((seconds - 1577836800) << 20) + 10#$microseconds))
}

# Notes that the replicas here are to be created in this cluster. The id comes last: with it, the
# note is complete.
note_creation() {   # cluster id, first revision for --restore or nothing
  local id
  for id in "${local_ids[@]}"; do
    : >"$dir/to-create-$id" || exit 1
  done
  echo "$2" >"$dir/restore-revision" || exit 1
  echo "$1" >"$dir/cluster-id" || exit 1
}

noted_revision() {
  cat "$dir/restore-revision" 2>/dev/null
}

creation_is_unfinished() {
  local notes=("$dir"/to-create-*)
  [[ -e ${notes[0]} ]]
}

# The last line of a dump has its hash. A pipe can be read only once, and that is for rkvd.
end_of_dump() {   # file
  [[ ! -f $1 ]] || tail -c 200 "$1" | tr -d '\0' | tail -n 1
}

# Fails unless the replicas here can be restored from this dump. A start that has failed may have
# restored some of them from it already.
check_restore() {   # file
  local id
  for id in "${local_ids[@]}"; do
    ! runs "$id" || continue
    if is_created "$id"; then
      creation_is_unfinished && [[ -s $dir/$id/restored &&
        $(<"$dir/$id/restored") == "$(end_of_dump "$1")" ]] ||
        fail "replica $id has data in $dir, and --restore is only for a new cluster: name an empty \
directory with -d, or leave --restore out"
    fi
    # Its answers would be taken for those of the new replica.
    ! answers "$id" ||
      fail "another replica $id answers at $(address_of "$id"): stop the old cluster first"
  done
}
