#!/bin/bash
# kv_r.sh: starts and drives the replicas of an rkv cluster, those on this host or, over ssh, all.
# See --help. It sources kv_r_host.sh for one host, kv_r_ssh.sh for the others, kv_r_etcd.sh for the
# gateways, and the other launcher/kv_r_*.sh for a topic each.

[ -n "${BASH_VERSION:-}" ] || exec bash "$0" "$@"   # for: sh kv_r.sh
set +o posix
set -uo pipefail
# Its questions of rkv may have answers that are too long for UDP.
unset RKV_TRANSPORT
umask 077   # its files have values, passwords and keys

usage() {
  cat <<'END'
usage: kv_r.sh [-f REPLICAS.CONF] [-d DIR] [--ssh] COMMAND

  start [OPTION...]  start the replicas of the file that live on this host, each with these
                     options for rkvd (--replication 2pc, --memory-mb 1024 ...), and wait until
                     all answer and, if they are a majority, serve; under 2pc, until all see one
                     another. Creates the cluster when none has data yet. Those that run already
                     are left as they are. With --restore FILE, the new cluster has the keys of
                     this dump. With --tls, it requires certificates; with --etcd, clients of etcd
                     are served too; with --http, it has status pages and metrics: see below. A
                     start that has failed can be repeated.
  stop               stop them, and all other replicas in DIR (SIGTERM, then SIGKILL for one that
                     does not end in time)
  status             list id, pid, address and state: running, paused, stopped, dead (ended
                     without stop), elsewhere. Exit status 0: all on this host run, 3: not all do
  add HOST[:PORT[:PEER_PORT]] [OPTION...]
                     add a replica on this host to a running cluster: rkv member add, and rkvd
                     with these options. Waits until it votes. From then on, the replicas are
                     those of DIR/replicas.conf, also where -f names an older file with the earlier
                     ones. With --ssh, HOST may be any host. Without it, a host that has no replica
                     yet must be an admin, or else run rkv member add HOST --no-wait on a member
  kill ID            kill -9
  restart ID         stop the replica if it runs, and start it with the options it had. That
                     includes the variables $RKVD_... and $RKV_ETCD_... of its start, except
                     those of passwords. A variable that is set now wins, for this restart alone
  pause ID           hold the replica (SIGSTOP)
  resume ID          let it go on
  promote ID         under redis, with all replicas stopped: make the copy of this replica the
                     primary. At the next start, all others take its data in place of theirs
  certificate ...    make or renew certificates; see below
  reload             let the replicas and gateways read their certificates and rules again. With
                     --ssh, the hosts get the present files first. Fails if one keeps its old ones
  logs [ID]          the log of one replica, or the ends of all
  clean [--yes]      remove all data and logs, of healthy replicas too, and the files of --tls;
                     refused while a replica runs. On a terminal it asks first, unless --yes is
                     given
  demo [NAME]        install what is missing, build, and show a cluster at work in a temporary
                     directory, with ports of its own. NAME is paxos (the default), 2pc, or
                     acceptors: writes while acceptors fail at random

  -f FILE   the replicas; without it $RKV_REPLICAS, the file of the last start in DIR, or the
            replicas.conf that came with rkv
  -d DIR    where data, logs and pid files are kept; without it $KV_R_DIR, or
            ${XDG_STATE_HOME:-~/.local/state}/rkv

  --ssh     the command is for the replicas on all hosts of the file, see below; without it,
            $KV_R_SSH=1

With --tls, start makes roots, certificates and access rules in DIR/tls, starts a cluster that
requires them, and prints how to call it. DIR keeps this choice. The keys of the roots never leave
this host. --tls with a value, such as --tls offer, is rkvd's option, for certificates of your own.

  certificate NAME         for a client. Prints the line that DIR/tls/access needs
  certificate --etcd NAME  for a client of the gateways
  certificate --replica HOST [NAME...]
                           all files of a replica, in DIR/tls/replicas/HOST. Each NAME is another
                           name or address under which clients call it
  certificate --renew      all certificates again, with the same keys; other hosts need a copy
  --days N                 how long a certificate is valid (365)

With --etcd, start also runs a gateway for the clients of etcd, rkv-etcd, beside each replica, and
prints the endpoints. The first gateway of a host has port 2379, and further ones the next ports.
Later starts in DIR, and add, run gateways too.

  --etcd-port PORT   as --etcd, with another first port
  --no-etcd          stops the gateways, also for later starts

The gateway of replica 1 has the id E1: status lists it, and kill, restart, pause, resume and logs
take that id. While its replica is down, a gateway uses the others. stop and clean end the gateways.

With --http, each replica serves a status page, /metrics, /livez and /readyz, and each gateway the
last three; over HTTPS with --tls. Each gets a free port of its host from 8411 on, and keeps it.
start, add and status print the addresses. DIR keeps this choice; a process that runs follows it at
its restart. --http with a value, such as --http 127.0.0.1:8080, is rkvd's option.

  --http-port PORT   as --http, with another first port
  --no-http          no HTTP ports, also for later starts

With --replication redis, start also runs a Redis server for each replica of the file, at the port
for other replicas, and a Sentinel 10000 ports above. So every host has a copy of the data, and the
Sentinels replace a dead primary. status lists the Redis servers too, and the other commands are for
rkvd and its Redis together. With --redis HOST:PORT,... they are others' servers, and not touched.

A replica that has lost the data of its Redis gets a new copy. If it is the primary, start and
restart refuse, because the others would copy its empty state; promote is the way on.

A new cluster of Redis gets a password, in DIR/redis-password, off loopback or with --tls.
With --ssh, all hosts get it. Without, run start on the host of the first replica, copy that file
into DIR on each other host, and run start there. --cluster-id is not needed.

  $KV_R_TIMEOUT is how long start, stop, restart and add wait for a replica: seconds, or a time such
  as 1m30s (20). $RKVD, $RKV and $RKV_ETCD name the programs; without them they are looked for in
  build/, then beside kv_r.sh, then in $PATH. Without --ssh, a cluster on several hosts is created
  by running start on each of them with the same --cluster-id.

With --ssh, kv_r.sh runs itself on every other host of the file, by ssh to the name or address that
the file has, on all at once. rkv is installed there already. What a host says has "HOST: " before
each line; status is one table of all. A host that cannot be reached is said in one line, with
"unreachable" in the table, and the others go on; only to create the cluster all are needed. The
cluster's id is drawn once for all.

  $KV_R_SSH_COMMAND  with its options, quoted as for a shell (ssh -o BatchMode=yes
                     -o ConnectTimeout=10 -o ServerAliveInterval=5 -o ServerAliveCountMax=3);
                     users, ports and keys of hosts are for ~/.ssh/config
  $KV_R_REMOTE       kv_r.sh on the other hosts; without it, the same path as here
  $KV_R_REMOTE_DIR   DIR on the other hosts; without it as here if DIR is given here, else what
                     kv_r.sh takes there. The file goes along with each command; start puts it
                     at DIR/sent-replicas.conf there. While replicas run there with another
                     one, or for another command than start, a difference is refused

  $KV_R_TIMEOUT, $RKVD, $RKV, $RKV_ETCD and the options in $RKVD_..., $RKV_ETCD_... and
  $RKV_TLS_... hold on the other hosts too.

Exit status: 0 done, 1 failed, 2 wrong usage, 3 see status; with --ssh, 1 when a host could not be
reached or failed, else 2 or 3 when one of them says so.
END
}

fail() {
  echo "kv_r.sh: $1" >&2
  exit "${2:-1}"
}

usage_error() {
  fail "$1; see kv_r.sh --help" 2
}

# Prints the seconds of a time such as 90, 90s, 30min or 1h30m. Fails unless they are 1 to 999999.
seconds_of() {   # text
  local number='([0-9]{1,6})' text=$1
  [[ $text == *[!0-9]* ]] || text+=s
  [[ $text =~ ^(${number}d)?(${number}h)?(${number}m(in)?)?(${number}s)?$ ]] || return
  local days=0${BASH_REMATCH[2]} hours=0${BASH_REMATCH[4]} minutes=0${BASH_REMATCH[6]}
  local seconds=$((((10#$days * 24 + 10#$hours) * 60 + 10#$minutes) * 60 + 10#0${BASH_REMATCH[9]}))
  ((seconds > 0 && seconds < 1000000)) && echo "$seconds"
}

# The other files are in the source tree, beside this one, or where make install puts them.
script=$(readlink -f "$0")
here=${script%/*}
for parts in "$here/launcher" "$here" "$here/../share/rkv"; do
  [[ ! -f $parts/kv_r_host.sh ]] || break
done
for part in host bare ssh admin etcd http redis redis_primary certificates tls; do
  [[ -r $parts/kv_r_$part.sh ]] ||
    fail "kv_r_$part.sh and others are neither in $here nor in $parts: install rkv again"
done
# shellcheck source=scripts/launcher/kv_r_host.sh
. "$parts/kv_r_host.sh"
# shellcheck source=scripts/launcher/kv_r_bare.sh
. "$parts/kv_r_bare.sh"
# shellcheck source=scripts/launcher/kv_r_ssh.sh
. "$parts/kv_r_ssh.sh"
# shellcheck source=scripts/launcher/kv_r_admin.sh
. "$parts/kv_r_admin.sh"
# shellcheck source=scripts/launcher/kv_r_etcd.sh
. "$parts/kv_r_etcd.sh"
# shellcheck source=scripts/launcher/kv_r_options.sh
. "$parts/kv_r_options.sh"
# shellcheck source=scripts/launcher/kv_r_http.sh
. "$parts/kv_r_http.sh"
# shellcheck source=scripts/launcher/kv_r_redis.sh
. "$parts/kv_r_redis.sh"
# shellcheck source=scripts/launcher/kv_r_redis_primary.sh
. "$parts/kv_r_redis_primary.sh"
# shellcheck source=scripts/launcher/kv_r_certificates.sh
. "$parts/kv_r_certificates.sh"
# shellcheck source=scripts/launcher/kv_r_tls.sh
. "$parts/kv_r_tls.sh"

# ---- commands ----------------------------------------------------------------------------------

after_a_loss="A replica cannot come back without its data; the others go on, once each is started \
with restart. 'A lost disk' in docs/recovery.txt says how to have all replicas again"

# Creates the cluster, on paper, when none of its replicas has data: names it, and notes that each
# replica is to be created. A replica that has lost its data must not come back blank.
create_cluster() {
  local id with=() without=() given=$1 revision=''
  for id in "${local_ids[@]}"; do
    if has_data "$id"; then
      with+=("$id")
    elif [[ ! -e $dir/to-create-$id ]]; then
      without+=("$id")
    fi
  done
  if ((${#without[@]} == 0)); then
    return   # all there, or the rest is what an earlier start did not get to
  fi
  if ((${#without[@]} < ${#local_ids[@]})); then
    fail "replica ${without[0]} has lost its data, $dir/${without[0]}/data. $after_a_loss"
  fi
  name_unknown_hosts
  if ((${#local_ids[@]} < ${#ids[@]})); then
    [[ ! -f $dir/cluster-id ]] ||
      fail "all replicas here have lost their data in $dir. $after_a_loss"
    [[ -n $given ]] || fail "not all replicas of $replicas_file live here: to create the cluster, \
run start on each host with the same --cluster-id, 32 hexadecimal digits"
  else
    revision=$(draw_revision)   # not with other hosts, each of which would draw its own
  fi
  check_ports_are_free
  note_creation "${given:-$(draw_cluster_id)}" "$revision"
}

# Sets $cluster_id, $etcd_options, $http_options, $wants_tls and $rkvd_options from those of start.
parse_start_options() {   # how many replicas get them, argument...
  local count=$1
  shift
  cluster_id='' etcd_options=() http_options=() rkvd_options=()
  while (($# > 0)); do
    case $1 in
      --cluster-id) cluster_id=${2:-} && shift ;;
      --cluster-id=*) cluster_id=${1#*=} ;;
      --create) ;;
      --tls) if [[ ${2:--} == -* ]]; then wants_tls=1; else rkvd_options+=("$1"); fi ;;
      --etcd | --no-etcd) etcd_options+=("$1")
        [[ ! ${2:-} =~ ^[0-9] ]] || usage_error "$1 takes no value: a port goes with --etcd-port" ;;
      --etcd-port) check_etcd_port "${2:-}" && etcd_options+=("$1=$2") && shift ;;
      --etcd-port=*) check_etcd_port "${1#*=}" && etcd_options+=("$1") ;;
      --etcd*) usage_error "there is no option $1, but --etcd and --etcd-port PORT" ;;
      --http | --http=*)
        if [[ $1 == --http && ${2:--} == -* ]]; then
          http_options+=("$1")
        else
          check_own_http_option "$count" && rkvd_options+=("$1")
        fi ;;
      --no-http) http_options+=("$1") ;;
      --http-port) check_http_port "${2:-}" && http_options+=("$1=$2") && shift ;;
      --http-port=*) check_http_port "${1#*=}" && http_options+=("$1") ;;
      --http*) usage_error "there is no option $1, but --http and --http-port PORT" ;;
      --id | --id=* | --replicas | --replicas=* | --data-dir | --data-dir=*)
        usage_error "${1%%=*} is for kv_r.sh to give to each replica" ;;
      --listen | --listen=* | --peer-listen | --peer-listen=*)
        ((count == 1)) || usage_error "${1%%=*} cannot be the same for all replicas"
        rkvd_options+=("$1") ;;
      *) rkvd_options+=("$1") ;;
    esac
    (($# == 0)) || shift
  done
  cluster_id=${cluster_id//-/}   # uuidgen writes dashes
}

# Sets $dump to the file of --restore, if $rkvd_options have one. Its path becomes absolute, for a
# restart from another directory.
find_dump() {
  local i
  [[ " ${rkvd_options[*]} " != *' --restore'[\ =]'- '* ]] ||
    fail '--restore needs a file here, because each replica reads it: save the dump first' 2
  for i in "${!rkvd_options[@]}"; do
    if [[ ${rkvd_options[i]} == --restore=* ]]; then
      dump=$(realpath -ms -- "${rkvd_options[i]#*=}")
      rkvd_options[i]=--restore=$dump
    elif [[ ${rkvd_options[i]} == --restore && -n ${rkvd_options[i + 1]:-} ]]; then
      dump=$(realpath -ms -- "${rkvd_options[i + 1]}")
      rkvd_options[i + 1]=$dump
    fi
  done
}

has_restored() {   # id
  ! runs "$1" || [[ $(last_log_line "$1") != *'restoring the keys of '* ]]
}

# A large dump takes longer than $timeout.
wait_for_restore() {   # id
  until wait_until "$timeout" has_restored "$1"; do
    echo "kv_r.sh: replica $1 still restores the dump" >&2
  done
  wait_until "$timeout" answers_or_ended "$1"
}

# Gives a restore the revision that was noted for the cluster, unless the operator gives one.
add_restore_revision() {
  local revision
  revision=$(noted_revision)
  [[ -z $revision || -n ${RKVD_RESTORE_REVISION:-} ||
    " ${rkvd_options[*]}" == *' --restore-revision'* ]] ||
    rkvd_options+=(--restore-revision "$revision")
}

command_start() {
  local id to_start=() dump=''
  parse_start_options "${#local_ids[@]}" "$@"
  ((${#local_ids[@]} > 0)) || fail "none of the replicas in $replicas_file lives on this host"
  look_for_redis "${rkvd_options[@]}"
  if plan_gateways; then
    need_paxos "${replication:-${RKVD_REPLICATION:-}}"
    check_gateways "${local_ids[@]}"
  fi
  prepare_tls
  if [[ $replication == redis ]]; then
    prepare_redis
    call_with_tls
  else
    find_dump
    [[ -z $dump ]] || check_restore "$dump"
    create_cluster "$cluster_id"
    [[ -z $dump ]] || add_restore_revision
  fi
  echo "$replicas_file" >"$dir/replicas-file"
  note_http_choice
  for id in "${local_ids[@]}"; do
    if ! runs "$id"; then
      mkdir -p "$dir/$id" || fail "cannot make $dir/$id"
      keep_options "$id"
      [[ -z $dump ]] || end_of_dump "$dump" >"$dir/$id/restored"
      launch "$id"
      to_start+=("$id")
    fi
  done
  wait_for_answers "${local_ids[@]}" || exit 1
  if ((${#to_start[@]} > 0)); then
    echo "started: ${to_start[*]}"
  else
    echo 'all replicas run already'
  fi
  settle_gateways
  say_http_addresses
  say_how_to_call
}

command_stop() {
  (($# == 0)) || usage_error 'stop takes no arguments'
  stop_gateways
  stop_replicas "${local_ids[@]}" "${unlisted_ids[@]}"
  stop_redis "${local_ids[@]}"
}

command_status() {
  local id pid state status=0
  (($# == 0)) || usage_error 'status takes no arguments'
  [[ ! -t 1 ]] || echo "replicas of $replicas_file, with their data in $dir"
  printf '%-4s %-8s %-24s %s\n' id pid address state
  for id in "${ids[@]}"; do
    pid=- state=elsewhere
    if [[ " ${local_ids[*]} " == *" $id "* ]]; then
      pid=$(pid_of "$id") || pid=-
      state=$(state_of "$id")
      [[ $state == running ]] || status=3
    fi
    print_process "$id" "$pid" "$(address_of "$id")" "$state"
  done
  ! has_redis_servers || list_redis
  list_gateways || status=3
  for id in "${unlisted_ids[@]}"; do
    is_gone "$id" || echo "kv_r.sh: replica $id runs too, and is not in $replicas_file" >&2
  done
  say_outdated
  return $status
}

# May be interrupted and repeated, as rkv member add may.
command_add() {
  local id join new_file=$dir/replicas.conf
  (($# > 0)) || usage_error 'add takes the address of the new replica'
  is_local "$(host_in "$1")" ||
    fail "$(host_in "$1") is not this host: run add there, or with --ssh" 2
  parse_start_options 1 "${@:2}"
  added_host=$(host_in "$1")
  prepare_tls_for_new_host "$added_host"
  name_member "$1"
  note_http_choice
  start_member "$id" "$join"
  "$rkv" -f "$replicas_file" -w simple replicas >"$new_file.new" || exit 1
  mv "$new_file.new" "$new_file" || exit 1
  rm -f "$dir/to-join-$id"
  note_earlier_list
  use_replicas_file "$new_file"
  ! uses_tls || need_tls_files_of "$id"   # the cluster may spell its host in another way
  echo "added: $id. The replicas are now those of $new_file"
  settle_gateways
  say_http_addresses
}

command_kill() {
  need_local_id "$@"
  ! has_redis_servers || signal_redis KILL "$1"
  signal KILL "$1"
  wait_until "$timeout" has_ended "$1" && wait_until "$timeout" redis_has_ended "$1" ||
    fail "$(named "$1") is still there $timeout s after SIGKILL"
}

command_restart() {
  need_local_id "$@"
  restore_variables "$1"
  if is_gateway "$1"; then
    restart_gateway "$1"
    return
  fi
  [[ -e $dir/to-create-$1 ]] || uses_redis || has_data "$1" ||
    fail "replica $1 has lost its data, $dir/$1/data. $after_a_loss"
  if has_redis_servers; then
    need_redis_programs
    check_redis_here "$1"
    [[ -f $dir/$1/options ]] || fail "replica $1 has lost its options, $dir/$1/options: use start"
  fi
  ! uses_tls || need_tls_files_of "$1"
  stop_replicas "$1"
  stop_redis "$1"
  ! has_redis_servers || launch_redis "$1"
  launch "$1"
  wait_for_answers "$1"
}

command_pause() {
  need_local_id "$@"
  ! has_redis_servers || signal_redis STOP "$1"
  signal STOP "$1"
  wait_until "$timeout" is_paused "$1" || fail "$(named "$1") is not paused after $timeout s"
}

command_resume() {
  need_local_id "$@"
  ! has_redis_servers || signal_redis CONT "$1"
  signal CONT "$1"
  wait_until "$timeout" is_not_paused "$1" ||
    fail "$(named "$1") is still paused after $timeout s"
}

command_promote() {
  need_replica "$@"
  has_redis_servers || [[ -n $redis_password ]] ||
    fail "promote is for the Redis servers of start --replication redis, and $dir has none"
  need_redis_programs
  promote_here "$1"
  echo "replica $1 is the primary at the next start"
}

command_logs() {
  local id
  if (($# > 0)); then
    need_local_id "$@"
    cat "$dir/$1/log"
    return
  fi
  for id in "${local_ids[@]}" "${local_ids[@]/#/E}"; do
    if [[ -f $dir/$id/log ]]; then
      echo "== $(named "$id"): the end of $dir/$id/log"
      tail -n 20 "$dir/$id/log"
    fi
  done
}

# Asks before data is removed, if a person is there to answer and has not given --yes. A script that
# runs clean without a terminal needs no --yes: it never did.
confirm_clean() {   # what is removed, argument of clean...
  local answer=''
  [[ ${2:-} != --yes && -t 0 ]] || return 0
  read -rp "This removes all data of $1. Type yes to go on: " answer
  [[ ${answer,,} == yes ]] || fail 'nothing is removed'
}

check_clean_arguments() {
  [[ $# == 0 || $* == --yes ]] || usage_error 'clean takes no argument but --yes'
}

command_clean() {
  local id files with=() all=("${local_ids[@]}" "${unlisted_ids[@]}")
  check_clean_arguments "$@"
  for id in "${all[@]}"; do
    is_gone "$id" && redis_is_gone "$id" || fail "replica $id runs; stop it first"
  done
  # Is there anything of kv_r.sh's here?
  [[ -f $dir/cluster-id || -f $dir/sent-replicas.conf || -f $dir/redis-password ]] ||
    uses_redis || uses_tls || return 0
  for id in "${all[@]}"; do
    ! has_data "$id" || with+=("$id")
  done
  ((${#with[@]} == 0)) || confirm_clean "replicas ${with[*]} in $dir" "$@"
  stop_gateways
  for id in "${all[@]}" $(known_gateways); do
    rm -rf -- "${dir:?}/$id" "$dir/to-create-$id" "$dir/to-join-$id" || exit 1
  done
  files=(cluster-id restore-revision etcd-port http-port redis redis-new redis-password
    redis-password.new replicas-file replicas.conf earlier-lists sent-replicas.conf lock)
  rm -f "${files[@]/#/"$dir/"}"
  # The roots stay while other hosts may need them.
  if uses_tls && { all_are_local || ! has_roots; }; then rm -rf -- "$tls"; fi
  rmdir --ignore-fail-on-non-empty "$dir"
}

command_demo() {
  [[ ${*,,} =~ ^(paxos|2pc|acceptors)?$ ]] || usage_error 'the demos are paxos, 2pc and acceptors'
  [[ -f $parts/demo.sh && -f $here/../kv.x ]] ||
    fail 'the demo builds rkv first: run scripts/kv_r.sh in the source tree'
  exec bash "$parts/demo.sh" "${@,,}"
}

# ---- main --------------------------------------------------------------------------------------

rkvd='' rkv='' rkv_etcd='' replicas_file='' sent_replicas='' gone=''
added_host=''   # the host of a replica that the file does not have yet
dir=${KV_R_DIR:-}
over_ssh=${KV_R_SSH:-0}
timeout=$(seconds_of "${KV_R_TIMEOUT:-20}") ||
  usage_error "KV_R_TIMEOUT=$KV_R_TIMEOUT is no time from 1s to 11d, such as 90 or 1m30s"
[[ $over_ssh == [01] ]] || usage_error "KV_R_SSH=$over_ssh is neither 1 nor 0"

hide_passwords "$@"
while (($# > 0)); do
  case $1 in
    -f | -d | --sent-replicas)
      (($# > 1)) || usage_error "$1 takes a value"
      case $1 in
        -f) replicas_file=$2 ;;
        -d) dir=$2 ;;
        *) sent_replicas=$2 ;;   # from kv_r.sh --ssh on another host
      esac
      shift 2 ;;
    --ssh) over_ssh=1; shift ;;
    -h | --help) usage; exit 0 ;;
    -*) usage_error "there is no option $1" ;;
    *) break ;;
  esac
done
(($# > 0)) || usage_error 'there is no command'
command=$1
shift

case $command in
  help) usage; exit 0 ;;
  demo) ((over_ssh == 0)) || usage_error 'demo is for this host alone'
    command_demo "$@" ;;
  add | start | stop | status | kill | restart | pause | resume | promote | logs | clean) ;;
  certificate | reload) ;;
  survey | prepare | prepare_redis | call | join | adopt | take_tls)   # steps of --ssh
    [[ -n ${KV_R_STEP:-} ]] || usage_error "there is no command $command" ;;
  *) usage_error "there is no command $command" ;;
esac

dir_as_given=$dir
if [[ -z $dir ]]; then
  [[ -n ${XDG_STATE_HOME:-}${HOME:-} ]] || fail 'where is the data? Give a directory with -d' 2
  dir=${XDG_STATE_HOME:-$HOME/.local/state}/rkv
fi
tls=$(readlink -m -- "$dir")/tls
if [[ $command == certificate ]]; then
  command_certificate "$@"
  exit
fi
if ((over_ssh)); then
  find_programs rkv
  find_replicas_file
  read_replicas_file
  follow_additions
  call_with_tls
  drive_hosts "$command" "$@"
  exit "$worst"
fi

if [[ -n $sent_replicas ]]; then
  receive_secrets
  end_with_ssh
fi
find_programs rkvd rkv
if [[ $command =~ ^(start|prepare.*|add|join|take_tls)$ ]]; then
  mkdir -p "$dir" || fail "cannot make $dir"
fi
dir=$(readlink -m "$dir")
if [[ -d $dir && $command != status && $command != logs ]]; then
  # One at a time for a directory.
  exec 9>"$dir/lock" || fail "cannot write in $dir"
  wait_until "$((timeout * 3))" flock -n 9 || fail "another kv_r.sh is at work in $dir"
  close_to_others
fi
if [[ -n $sent_replicas ]]; then
  take_sent_replicas
else
  find_replicas_file
fi
read_replicas_file
[[ -n $sent_replicas ]] || follow_additions
[[ $command =~ ^(stop|clean)$ ]] || check_bare_ids
find_unlisted
[[ -z $sent_replicas ]] || ((${#local_ids[@]} > 0)) ||
  fail "none of the replicas of the file has an address of this host, $(hostname)"
[[ $command == clean ]] || read_redis_password
call_with_tls
"command_$command" "$@"
