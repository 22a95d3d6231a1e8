# shellcheck shell=bash disable=SC2154 # variables of kv_r.sh, which sources this
# kv_r.sh --ssh: a command for the replicas on all hosts. It runs kv_r.sh on each of them, over ssh
# (here: without), and puts together what they say.
#
# start has three steps, so that a cluster is created on all hosts or on none, whatever fails when:
#   survey   every host says which replicas have data, and of which cluster
#   prepare  when none has any: every host notes the cluster's new id, and what is to be created
#   start    a host that is not reached now can be started later; it has its note
#
# Under redis, prepare_redis takes the place of prepare. It gives the password and the primary to
# the hosts that lack them. Hosts with a replica that has no data start after the others.
#
# With --tls, take_tls comes before prepare, join and reload: it gives each host its certificates.
#
# add asks by survey for the choice of HTTP ports, and goes on:
#   call     a member names the new host to the cluster
#   join     the new host starts the replica, and waits until it votes
#   adopt    every host takes the new replicas file. If they have gateways, the new host adopts once
#            more, with their first port

# ---- here, for all hosts -----------------------------------------------------------------------

default_ssh_command='ssh -o BatchMode=yes -o ConnectTimeout=10 -o ServerAliveInterval=5 '\
'-o ServerAliveCountMax=3'
sent_bytes_max=32768   # of a replicas file: it travels as an argument

declare -a hosts=() http_options_at_hosts=()
declare -A ids_at=() exit_of=() ssh_process_of=() cluster_at=() content_of=() state_seen=()
this_host='' revision_noted='' work='' remote_dir='' worst=0
declare -A redis_at_host=()   # new, used or elsewhere
host_without_redis=''
declare -a secrets=()   # NAME=VALUE, for the environment on the hosts

# Sets $hosts, in the order of the file, and $ids_at. All names of this host count as one.
group_by_host() {
  local id host
  ((${#local_ids[@]} == 0)) || this_host=${host_of[${local_ids[0]}]}
  for id in "${ids[@]}"; do
    host=${host_of[$id]}
    [[ $host != -* && $host != */* ]] || fail "$replicas_file: '$host' is not a host" 2
    [[ " ${local_ids[*]} " != *" $id "* ]] || host=$this_host
    [[ -n ${ids_at[$host]:-} ]] || hosts+=("$host")
    ids_at[$host]+="$id "
  done
}

# The host under which a replica is grouped.
host_at() {   # id
  local host
  for host in "${hosts[@]}"; do
    [[ " ${ids_at[$host]}" != *" $1 "* ]] || echo "$host"
  done
}

# Prints words so that any shell reads them as they are.
quote_words() {
  local word quote="'\\''"
  for word; do
    printf "'%s' " "${word//\'/"$quote"}"
  done
}

# Prints the replicas file as an argument can carry it: UTF-16 has NUL bytes.
replicas_text() {
  if (($(tr -dc '\0' <"$replicas_file" | wc -c) == 0)); then
    cat "$replicas_file"
  elif is_file_bare; then
    awk '$1 !~ /^#/ { print $2 }' <<<"$replicas_list"
  else
    echo "$replicas_list"
  fi
}

# Becomes kv_r.sh on a host, with these arguments. Its stdin there never ends: when it does, ssh is
# gone (see end_with_ssh). Passwords and keys go through that stdin: others can see a command line.
become_kv_r_at() {   # host, argument...
  local host=$1 name words settings
  shift
  settings=(KV_R_SSH=0 KV_R_STEP=1 "KV_R_TIMEOUT=$timeout" "KV_R_CALL=$(own_call)")
  if [[ $host == "$this_host" ]]; then
    ((${#secrets[@]} == 0)) || export "${secrets[@]}"
    exec env "${settings[@]}" bash "$script" -f "$replicas_file" -d "$dir" "$@" </dev/null
  fi
  for name in RKVD RKV RKV_ETCD KV_R_KEEPS_PASSWORDS "${!RKVD_@}" "${!RKV_ETCD_@}"; do
    if [[ $name == *PASSWORD ]]; then
      secrets+=("$name=${!name:-}")
    elif [[ -n ${!name:-} ]]; then
      settings+=("$name=${!name}")
    fi
  done
  for name in "${!RKV_TLS_@}"; do
    uses_tls || settings+=("$name=${!name}")
  done
  [[ $1 != take_tls ]] || secrets+=("KV_R_TLS_FILES=$(pack_tls_files "$host")")
  settings+=("KV_R_SECRETS=${#secrets[@]}")
  words=(env "${settings[@]}" bash "${KV_R_REMOTE:-$script}")
  [[ -z $remote_dir ]] || words+=(-d "$remote_dir")
  words+=(--sent-replicas "$(replicas_text)" "$@")
  exec bash -c "${KV_R_SSH_COMMAND:-$default_ssh_command} \"\$@\"" ssh "$host" \
    "exec $(quote_words "${words[@]}")" <> <(print_secrets)
}

print_secrets() {
  ((${#secrets[@]} == 0)) || printf '%s\0' "${secrets[@]}"
}

note_exit() {   # exit status
  case $1 in
    0) ;;
    2) ((worst == 1)) || worst=2 ;;
    3) ((worst != 0)) || worst=3 ;;
    *) worst=1 ;;
  esac
}

# Runs kv_r.sh on hosts, on all at once. What they say is in $work/HOST.out and .err, the exit
# status in $exit_of.
run_at() {   # hosts, as words; argument...
  local host targets
  read -ra targets <<<"$1"
  shift
  for host in "${targets[@]}"; do
    become_kv_r_at "$host" "$@" >"$work/$host.out" 2>"$work/$host.err" &
    ssh_process_of[$host]=$!
  done
  for host in "${targets[@]}"; do
    wait "${ssh_process_of[$host]}"
    exit_of[$host]=$?
    unset "ssh_process_of[$host]"
    report_errors "$host"
  done
}

prefix_lines() {   # host
  prefix="$1: " awk '{ print ENVIRON["prefix"] $0 }'
}

# Shows what a host said on stderr; one line if it could not be asked.
report_errors() {   # host
  local file=$work/$1.err status=${exit_of[$1]} reason
  note_exit "$status"
  if [[ $1 != "$this_host" && $status == 255 ]]; then
    reason=$(tr -d '\r' <"$file" | grep -v '^[[:space:]]*$' | tail -n 1)
    echo "kv_r.sh: $1 cannot be reached: ${reason:-ssh does not say why}" >&2
  elif [[ $1 != "$this_host" && ($status == 126 || $status == 127) ]]; then
    reason=$(tail -n 1 "$file")
    echo "kv_r.sh: kv_r.sh is not found on $1, set KV_R_REMOTE: $reason" >&2
  else
    prefix_lines "$1" <"$file" >&2
  fi
}

report_output() {   # hosts, as words
  local host
  for host in $1; do
    ((${exit_of[$host]} == 255)) || prefix_lines "$host" <"$work/$host.out"
  done
}

# ---- the commands ------------------------------------------------------------------------------

# Asks all hosts what they have: sets $cluster_at by host, $content_of and $state_seen by replica,
# $revision_noted, and what is known of Redis.
survey() {
  local host word id content state
  run_at "${hosts[*]}" survey
  for host in "${hosts[@]}"; do
    ((${exit_of[$host]} == 0)) || continue
    while read -r word id content state; do
      case $word in
        cluster) cluster_at[$host]=$id ;;
        revision) revision_noted=${id:-$revision_noted} ;;
        replica) content_of[$id]=$content state_seen[$id]=$state ;;
        redis) redis_at_host[$host]=$id ;;
        http) http_options_at_hosts=("$id" ${content:+"$content"}) ;;
        root) root_at[$host]=$id ;;
        no-redis-server) host_without_redis=$host ;;
        password)
          [[ $command != start || ${redis_password:-$id} == "$id" ]] ||
            fail "$host has another redis-password than the hosts before it: those are two clusters"
          redis_password=$id ;;
        *) note_redis_fact "$word" "$id" "$content" "$state" ;;
      esac
    done <"$work/$host.out"
  done
}

# Prints the id of the cluster that hosts know; fails if they do not know the same.
known_cluster() {
  local host first=''
  for host in "${hosts[@]}"; do
    [[ -n ${cluster_at[$host]:-} ]] || continue
    first=${first:-$host}
    [[ ${cluster_at[$host]} == "${cluster_at[$first]}" ]] ||
      fail "$first has replicas of cluster ${cluster_at[$first]}, and $host of \
${cluster_at[$host]}: those are two clusters"
  done
  [[ -z $first ]] || echo "${cluster_at[$first]}"
}

# Has the cluster noted on all hosts when none of its replicas has data, by what survey found. A
# host that has a note from an earlier start keeps it.
prepare_cluster() {   # the id that was given, or nothing
  local given=$1 known id with='' blank='' silent=''
  known=$(known_cluster) || exit
  [[ -z $given || -z $known || ${given,,} == "${known,,}" ]] ||
    fail "the replicas are of cluster $known, not of $given"
  for id in "${ids[@]}"; do
    case ${content_of[$id]:-} in
      data) with=$id ;;
      lost) fail "replica $id has lost its data on ${host_of[$id]}. $after_a_loss" ;;
      blank) blank=$id ;;
      '') silent=$id ;;
    esac
  done
  [[ -n $blank ]] || return 0
  [[ -z $with ]] || fail "replica $blank has no data on ${host_of[$blank]}, but replica $with \
has on ${host_of[$with]}. $after_a_loss"
  [[ -z $silent ]] || fail "the cluster is not created: all hosts are needed for that, and \
${host_of[$silent]} did not answer"
  run_at "${hosts[*]}" prepare "${known:-${given:-$(draw_cluster_id)}}" \
    "${revision_noted:-$(draw_revision)}"
  ((worst == 0)) || fail 'nothing is started: the cluster could not be prepared on all hosts'
}

# Whether a host has a replica that must be told who the primary of Redis is.
host_needs_primary() {   # host
  local there
  read -ra there <<<"${ids_at[$1]}"
  needs_primary "${there[@]}"
}

# Creates the cluster of Redis, or fails unless it can start without harm, by what survey found.
prepare_redis_at_hosts() {   # hosts that have answered...
  local host id age=used targets=() secrets=() worst_before=$worst
  [[ -z $host_without_redis ]] || fail "there is no redis-server or no redis-cli on \
$host_without_redis; on Debian: apt-get install redis-server"
  needs_primary "${ids[@]}" || return 0
  for id in "${ids[@]}"; do
    [[ ${content_of[$id]:-} != data || -n ${redis_at_host[$(host_at "$id")]:-} ]] ||
      fail "the data of replica $id on ${host_of[$id]} is not that of Redis: start with another \
-d DIR"
  done
  if no_redis_has_data && [[ ${redis_at_host[*]} != *used* ]]; then
    (($# == ${#hosts[@]})) || fail 'the cluster is not created: all hosts are needed for that'
    [[ -n $redis_password ]] || needs_no_password || redis_password=$(draw_password)
    age=new primary=${ids[0]} primary_epoch=0
  else
    check_primary
  fi
  for host; do
    ! host_needs_primary "$host" || targets+=("$host")
  done
  secrets=("KV_R_REDIS_PASSWORD=$redis_password") worst=0
  run_at "${targets[*]}" prepare_redis "$age" "$primary" "$primary_epoch"
  ((worst == 0)) || fail 'nothing is started: Redis could not be prepared on all hosts'
  worst=$worst_before
}

start_at() {   # host...
  (($# > 0)) || return 0
  run_at "$*" start "${etcd_options[@]}" "${http_options[@]}" "${rkvd_options[@]}"
  report_output "$*"
}

# A replica without data needs a primary that runs, so its host comes later.
start_redis_at_hosts() {   # hosts that have answered...
  local host early=() late=()
  prepare_redis_at_hosts "$@"
  for host; do
    if host_needs_primary "$host" && [[ $host != "$(host_at "$primary")" ]]; then
      late+=("$host")
    else
      early+=("$host")
    fi
  done
  start_at "${early[@]}"
  start_at "${late[@]}"
}

start_at_hosts() {
  local host answered=()
  parse_start_options "${#ids[@]}" "$@"
  [[ -z $cluster_id || $cluster_id =~ ^[0-9a-fA-F]{32}$ ]] ||
    usage_error "--cluster-id $cluster_id is not 32 hexadecimal digits"
  survey
  for host in "${hosts[@]}"; do
    ((${exit_of[$host]} != 0)) || answered+=("$host")
  done
  read_redis_options "${rkvd_options[@]}"
  ((${#redis_at_host[@]} == 0)) || keep_to_redis 'on the hosts'
  [[ " ${etcd_options[*]}" != *' --etcd'* ]] || need_paxos "${replication:-${RKVD_REPLICATION:-}}"
  prepare_tls_at_hosts "${answered[@]}"
  if [[ $replication != redis ]]; then
    prepare_cluster "$cluster_id"
    start_at "${answered[@]}"
  elif [[ ${redis_at_host[*]} == *elsewhere* ]] ||
    ((redis_is_elsewhere && ${#redis_at_host[@]} == 0)); then
    start_at "${answered[@]}"
  else
    start_redis_at_hosts "${answered[@]}"
  fi
  ((worst != 0)) || say_how_to_call
}

# A host that has lost its directory is left out: start tells it of the primary.
promote_at_hosts() {
  need_replica "$@"
  survey
  refuse_running_replicas
  [[ ${redis_at_host[*]} == *used* ]] ||
    fail 'promote is for the Redis servers of start --replication redis, and no host has any'
  [[ -n ${redis_content[$1]:-} ]] || fail "${host_of[$1]} did not say whether replica $1 has data"
  check_promotion "$1"
  run_at "${!redis_at_host[*]}" promote "$1"
  report_output "${!redis_at_host[*]}"
}

# Prints the members as a replicas file, those that have not joined yet among them.
members_file() {
  call_as_admin -w simple member list |
    awk '$1 ~ /^[0-9]+$/ {
      host = port = $2
      sub(/:[0-9]+$/, "", host)
      sub(/.*:/, "", port)
      gsub(/[][]/, "", host)
      print $1, host, port, $3
    }'
}

add_at_host() {   # HOST[:PORT[:PEER_PORT]], options of rkvd...
  local id join host first_port earlier_list=$replicas_list
  (($# > 0)) || usage_error 'add takes the address of the new replica'
  parse_start_options 1 "${@:2}"
  check_tls_for_added_host "$(host_in "$1")"
  survey 2>/dev/null   # adopt names the hosts that do not answer
  worst=0 http_options=("${http_options_at_hosts[@]}" "${http_options[@]}")
  name_member "$1"
  members_file >"$work/replicas.conf"
  replicas_file=$work/replicas.conf ids=() local_ids=() hosts=() ids_at=()
  read_replicas_file
  group_by_host
  host=$(host_at "$id")
  [[ -n $host ]] || fail "the cluster does not know replica $id any more"
  send_tls_files "$host"
  run_at "$host" join "$id" "$join" "${http_options[@]}" "${rkvd_options[@]}"
  ((worst == 0)) || fail "replica $id does not vote yet: repeat add when $host is well"
  mkdir -p "$dir" && cp "$replicas_file" "$dir/replicas.conf" || exit 1
  replicas_list=$earlier_list note_earlier_list
  replicas_file=$dir/replicas.conf
  echo "$replicas_file" >"$dir/replicas-file"
  run_at "${hosts[*]}" adopt
  echo "added: $id. The replicas are now those of $replicas_file"
  first_port=$(sed -n 's/^etcd-port //p' "$work"/*.out | head -n 1)
  [[ -z $first_port ]] || etcd_options=("--etcd-port=$first_port" "${etcd_options[@]}")
  ((${#etcd_options[@]} + ${#http_options[@]} > 0)) || return 0
  run_at "$host" adopt "${etcd_options[@]}"
  sed -i '/^etcd-port /d' "$work/$host.out"
  report_output "$host"
}

# One table, each replica as its own host sees it.
show_status() {
  local id host row state
  run_at "${hosts[*]}" status
  printf '%-4s %-8s %-24s %s\n' id pid address state
  for id in "${ids[@]}"; do
    host=$(host_at "$id")
    row=$(awk -v id="$id" '$1 == id' "$work/$host.out")
    if [[ -z $row || ${exit_of[$host]} != [03] ]]; then
      state=unknown
      ((${exit_of[$host]} != 255)) || state=unreachable
      row=$(printf '%-4s %-8s %-24s %s' "$id" - "$(address_of "$id")" "$state")
    fi
    printf '%s\n' "$row"
  done
  for id in "${ids[@]}"; do
    awk -v id="$id" '$1 == "R" id || $1 == "E" id' "$work/$(host_at "$id").out"
  done
}

refuse_running_replicas() {
  local id
  for id in "${ids[@]}"; do
    [[ ${state_seen[$id]:-} != running && ${state_seen[$id]:-} != paused ]] ||
      fail "replica $id runs on ${host_of[$id]}; stop it first"
  done
}

# Nothing is removed anywhere while a replica runs somewhere.
clean_hosts() {
  local id with=''
  check_clean_arguments "$@"
  survey
  refuse_running_replicas
  for id in "${ids[@]}"; do
    [[ ${content_of[$id]:-} != data ]] || with+=", $id on ${host_of[$id]}"
  done
  [[ -z $with ]] || confirm_clean "replicas ${with#, }" "$@"
  run_at "${hosts[*]}" clean
  ((worst == 0)) || return 0
  rm -f "$dir/earlier-lists"
  ! uses_tls || { rm -rf -- "$tls" && rmdir --ignore-fail-on-non-empty "$dir"; }
}

end_hosts() {
  local host
  for host in "${!ssh_process_of[@]}"; do
    kill "${ssh_process_of[$host]}" 2>/dev/null
  done
  rm -rf "$work"
}

# The command of kv_r.sh --ssh. The exit status of all hosts together is in $worst.
drive_hosts() {   # command, argument...
  local command=$1
  shift
  group_by_host
  (($(stat -c %s "$replicas_file") <= sent_bytes_max)) ||
    fail "$replicas_file is longer than $sent_bytes_max bytes" 2
  remote_dir=${KV_R_REMOTE_DIR:-$dir_as_given}
  [[ -n ${KV_R_REMOTE_DIR:-} || -z $remote_dir || $remote_dir == /* ]] || remote_dir=$PWD/$dir
  work=$(mktemp -d) || exit 1
  trap end_hosts EXIT
  trap 'exit 1' INT TERM HUP
  case $command in
    start) start_at_hosts "$@" ;;
    add) add_at_host "$@" ;;
    kill | restart | pause | resume | logs)
      if [[ $command == logs && $# == 0 ]]; then
        run_at "${hosts[*]}" logs
        report_output "${hosts[*]}"
      else
        need_process "$@"
        run_at "$(host_at "${1#E}")" "$command" "$1"
        report_output "$(host_at "${1#E}")"
      fi ;;
    promote) promote_at_hosts "$@" ;;
    reload) reload_at_hosts "$@" ;;
    clean) clean_hosts "$@" ;;
    *)
      (($# == 0)) || usage_error "$command takes no arguments"
      case $command in
        status) show_status ;;
        *) run_at "${hosts[*]}" "$command" ;;
      esac ;;
  esac
}

# ---- there, for the host that asks -------------------------------------------------------------

# Takes the passwords that become_kv_r_at has sent into the environment. The files of TLS may be too
# long for it.
# shellcheck disable=SC2034 # for kv_r_tls.sh
receive_secrets() {
  local count secret
  for ((count = ${KV_R_SECRETS:-0}; count > 0; --count)); do
    IFS= read -rd '' -t "$timeout" secret ||
      fail 'a password or key has not arrived: KV_R_SSH_COMMAND must pass its stdin on'
    case $secret in
      KV_R_TLS_FILES=*) sent_tls_files=${secret#*=} ;;
      *) export "${secret?}" ;;
    esac
  done
}

# From now on the end of stdin, which ssh holds open, ends kv_r.sh at its next wait: nobody is there
# any more to wait for it. rkvd has a session of its own and stays.
end_with_ssh() {
  exec 8<&0 </dev/null
  trap 'gone=1' TERM
  {
    read -r
    kill -TERM $$
  } <&8 8<&- >/dev/null 2>&1 &
  watcher=$!
  trap 'kill "$watcher" 2>/dev/null; [[ -z ${unsaved:-} ]] || rm -f "$unsaved"' EXIT
}

any_runs_here() {
  local pid_file id
  for pid_file in "$dir"/*/pid; do
    id=${pid_file%/pid}
    ! runs "${id##*/}" || return 0
  done
  return 1
}

# Sets $replicas_file to the file that was sent, which start keeps in $dir.
take_sent_replicas() {
  local kept=$dir/sent-replicas.conf
  unsaved=$(mktemp) || exit 1
  printf '%s\n' "$sent_replicas" >"$unsaved" || exit 1
  replicas_file=$unsaved
  if [[ -f $kept ]] && ! cmp -s "$unsaved" "$kept"; then
    case $command in
      call | join | adopt | take_tls) ;;
      start | prepare* | survey)
        ! any_runs_here || fail "replicas run with another replicas file, $kept: stop them with \
that one first" ;;
      *) fail "$kept is another replicas file than the one that was sent: use that one, or replace \
it with start" ;;
    esac
    [[ $command =~ ^(survey|call|join|adopt|take_tls)$ ]] ||
      echo "kv_r.sh: $kept was another one and is replaced" >&2
  fi
  if [[ $command == start || $command == prepare* || $command == join || $command == adopt ]]; then
    cp "$unsaved" "$kept.new" && mv "$kept.new" "$kept" || exit 1
  fi
  [[ ! -f $kept || $command =~ ^(survey|call|take_tls)$ ]] || replicas_file=$kept
}

# What start and clean must know of all hosts before they change one of them.
command_survey() {
  local id content
  [[ ! -f $dir/cluster-id ]] || echo "cluster $(<"$dir/cluster-id")"
  [[ ! -f $dir/cluster-id ]] || echo "revision $(noted_revision)"
  for id in "${local_ids[@]}"; do
    if has_data "$id"; then
      content=data
    elif [[ ! -f $dir/cluster-id ]]; then
      content=blank
    elif [[ -e $dir/to-create-$id ]]; then
      content=to-create
    else
      content=lost
    fi
    echo "replica $id $content $(state_of "$id")"
  done
  has_redis_programs || echo no-redis-server
  [[ -z $redis_password ]] || echo "password $redis_password"
  tls_facts
  http_facts
  redis_facts
  if ! uses_redis || is_mark_of_failed_start; then
    return 0
  elif ! has_redis_servers; then
    echo 'redis elsewhere'
  elif [[ -f $dir/redis-new ]]; then
    echo 'redis new'
  else
    echo 'redis used'
  fi
}

command_prepare_redis() {   # new or used, the primary, its epoch
  local id
  refuse_other_data
  redis_password=${KV_R_REDIS_PASSWORD:-} primary=$2 primary_epoch=$3
  save_redis_password
  [[ $1 != new ]] || : >"$dir/redis-new" || exit 1
  echo here >"$dir/redis" || exit 1
  for id in "${local_ids[@]}"; do
    write_redis_files "$id"
  done
}

command_prepare() {   # cluster id, first revision for --restore
  local id
  [[ ! -f $dir/cluster-id || $(<"$dir/cluster-id") == "$1" ]] ||
    fail "$dir belongs to cluster $(<"$dir/cluster-id")"
  for id in "${local_ids[@]}"; do
    ! has_data "$id" || fail "replica $id has data in $dir/$id/data"
  done
  name_unknown_hosts
  note_creation "$1" "${2:-}"
}

command_join() {   # id, address of a member, options of rkvd...
  parse_start_options 1 "${@:3}"
  note_http_choice
  start_member "$1" "$2"
  rm -f "$dir/to-join-$1"
}

command_adopt() {   # options for the gateways...
  use_replicas_file "$replicas_file"
  [[ ! -f $dir/etcd-port ]] || echo "etcd-port $(<"$dir/etcd-port")"
  parse_start_options 1 "$@"
  settle_gateways
  say_http_addresses
}
