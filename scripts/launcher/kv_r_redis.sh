# shellcheck shell=bash disable=SC2154 # variables of kv_r.sh, which sources this
# The servers of `start --replication redis`. Each replica of the file has a Redis server at the
# port that the file has for other replicas, and a Sentinel 10000 ports above. The Sentinels choose
# another primary when it is dead.
#
# Below $dir: redis is there from such a start until clean. ID/data belongs to the Redis server,
# ID/redis.conf and ID/sentinel.conf are theirs, and they change them. $dir/redis has the word
# "elsewhere" if start was given --redis: then these servers do not exist. redis-new is there from
# the creation of the cluster until the servers here have started. redis-password has the password
# of all servers and Sentinels, if the cluster has one.

readonly sentinel_distance=10000 sentinel_name=rkv redis_answer_s=2
# A busy primary can be silent for a second, and a needless failover may lose writes.
readonly down_after_ms=3000
redis_password=''

uses_redis() { [[ -f $dir/redis ]]; }
has_redis_servers() { uses_redis && [[ $(<"$dir/redis") != elsewhere ]]; }

redis_port_of() {   # id
  awk -v id="$1" '$1 == id { print $4 }' <<<"$replicas_list"
}

sentinel_port_of() {   # id
  echo $(($(redis_port_of "$1") + sentinel_distance))
}

host_for_list() {   # id
  [[ ${host_of[$1]} == *:* ]] && echo "[${host_of[$1]}]" || echo "${host_of[$1]}"
}

all_are_local() { ((${#local_ids[@]} == ${#ids[@]})); }

# ---- start -------------------------------------------------------------------------------------

# Sets $replication and $redis_is_elsewhere from the options of start.
read_redis_options() {   # option...
  local option before=''
  replication='' redis_is_elsewhere=0
  for option; do
    [[ $before != --replication ]] || replication=$option
    case $option in
      --replication=*) replication=${option#*=} ;;
      --redis | --redis=* | --redis-cluster | --redis-cluster=*) redis_is_elsewhere=1 ;;
    esac
    before=$option
  done
}

# Makes redis the replication of this start.
keep_to_redis() {   # where the data is
  [[ ${replication:-redis} == redis ]] ||
    fail "the data $1 is that of Redis: start with another -d DIR, or clean first"
  [[ -n $replication ]] || rkvd_options+=(--replication redis)
  replication=redis
}

look_for_redis() {   # option...
  read_redis_options "$@"
  ! is_mark_of_failed_start || rm -f "$dir/redis"
  ! uses_redis || keep_to_redis "in $dir"
}

# Version 0.1.0 left $dir/redis, and nothing else, when there was no redis-server.
is_mark_of_failed_start() {
  local folders=("$dir"/*/)
  uses_redis && [[ ! -d ${folders[0]} && ! -f $dir/replicas-file && ! -f $dir/redis-new ]]
}

has_redis_programs() { [[ -n $(type -P redis-server) && -n $(type -P redis-cli) ]]; }

need_redis_programs() {
  has_redis_programs ||
    fail 'there is no redis-server or no redis-cli; on Debian: apt-get install redis-server'
}

refuse_other_data() {
  local id
  ! uses_redis || return 0
  for id in "${local_ids[@]}"; do
    ! has_data "$id" || fail "$dir/$id/data is not that of Redis: start with another -d DIR"
  done
}

# Starts the Redis servers of this host, and adds to $rkvd_options where they are.
prepare_redis() {
  # With the primary, that many copies are a majority.
  local id list=() copies=$((${#ids[@]} / 2))
  refuse_other_data
  uses_redis || ((!redis_is_elsewhere)) || echo elsewhere >"$dir/redis"
  ! uses_redis || has_redis_servers || return 0
  need_redis_programs
  uses_redis || create_or_join_redis
  check_redis_here ''
  echo here >"$dir/redis" || exit 1
  ! uses_tls || is_on_loopback ||
    echo 'kv_r.sh: --tls does not encrypt the connections to and between the Redis servers' >&2
  [[ -n $redis_password ]] || needs_no_password ||
    echo "kv_r.sh: the Redis servers and Sentinels of this cluster have no password; see \
docs/security.txt" >&2
  for id in "${ids[@]}"; do
    list+=("$(host_for_list "$id"):$(sentinel_port_of "$id")")
  done
  rkvd_options+=(--redis "$(IFS=,; echo "${list[*]}")" --redis-sentinel "$sentinel_name"
    --redis-copies "$copies")
  launch_redis "${local_ids[@]}"
}

# Decides what a start in a new $dir is. On several hosts, only the host of the first replica
# creates a cluster, and only with a password that it draws. So a host that has lost all of $dir
# cannot empty the others: they do not know the new password. With the old one, it joins them.
create_or_join_redis() {
  local id answer first=${ids[0]} answering=''
  if ! all_are_local; then
    [[ -z $redis_password ]] || return 0
    for id in "${ids[@]}"; do
      answer=$(sentinel_at "$id" master "$sentinel_name")
      [[ $answer != *config-epoch* ]] || return 0   # a cluster without a password
      [[ -z $answer ]] || answering=$id
    done
    [[ -z $answering ]] || fail "the cluster runs on ${host_of[$answering]} and has a password: \
copy redis-password from its directory there to $dir, and start again"
    [[ ${local_ids[0]} == "$first" ]] || fail "there is no $dir/redis-password: copy it from a \
host that has it. A new cluster is started on ${host_of[$first]} first, which makes that file"
  fi
  [[ -n $redis_password ]] || needs_no_password || redis_password=$(draw_password)
  save_redis_password
  : >"$dir/redis-new" && echo here >"$dir/redis" || exit 1
  all_are_local || echo "The cluster is new. Copy $dir/redis-password into the directory of \
kv_r.sh on each other host, and run start there. If those hosts have data already, run stop and \
clean here instead, and copy their file to this host."
}

# ---- the password ------------------------------------------------------------------------------

is_on_loopback() {
  local id
  for id in "${ids[@]}"; do
    [[ ${host_of[$id]} =~ ^(127(\.[0-9]+){3}|::1|localhost)$ ]] || return 1
  done
}

# With TLS, other users of this host must not get past the rules by way of Redis.
needs_no_password() { is_on_loopback && ! uses_tls; }

draw_password() {
  od -An -N32 -tx1 /dev/urandom | tr -d ' \n'
}

# Sets $redis_password. If its file is lost, the files of the servers still have it.
read_redis_password() {
  if [[ -f $dir/redis-password ]]; then
    redis_password=$(<"$dir/redis-password") || exit 1
  elif has_redis_servers; then
    redis_password=$(sed -nE 's/^requirepass "?([0-9a-f]{64})"?$/\1/p' "$dir"/*/redis.conf \
      2>/dev/null | head -n 1)
  fi
}

# A file that was copied by hand may be damaged, or readable by others.
save_redis_password() {
  [[ -n $redis_password || -f $dir/redis-password ]] || return 0
  [[ $redis_password =~ ^[0-9a-f]{64}$ ]] ||
    fail "$dir/redis-password does not have 64 hexadecimal digits: copy it again, or remove it"
  write_private_file "$dir/redis-password" "$redis_password"
}

# Replaces a file in one step. Only its owner can read it.
write_private_file() {   # file, line...
  rm -f "$1.new"
  printf '%s\n' "${@:2}" >"$1.new" || fail "cannot write $1"
  mv "$1.new" "$1" || exit 1
}

# ---- the files of the servers ------------------------------------------------------------------

# Writes the files that are missing, for $primary. Redis and Sentinel keep later changes in them.
write_redis_files() {   # id
  local id=$1 protected=no announced='' common lines
  # A server at 127.0.0.2 connects from 127.0.0.1, so it must name its address.
  [[ ! ${host_of[$id]} =~ ^127(\.[0-9]+){3}$ ]] || announced=${host_of[$id]}
  [[ ${host_of[$id]} != 127.* && -z $redis_password ]] || protected=yes
  common=("bind ${host_of[$id]}" "protected-mode $protected")
  [[ -z $redis_password ]] || common+=("requirepass $redis_password")
  mkdir -p "$dir/$id/data" || fail "cannot make $dir/$id/data"
  if [[ ! -s $dir/$id/redis.conf ]]; then
    lines=("port $(redis_port_of "$id")" "${common[@]}" "dir \"$dir/$id/data\"" 'appendonly yes'
      'save ""' 'repl-diskless-sync-delay 0')
    [[ -z $redis_password ]] || lines+=("masterauth $redis_password")
    [[ -z $announced ]] || lines+=("replica-announce-ip $announced")
    write_private_file "$dir/$id/redis.conf" "${lines[@]}" "$(replicaof_line "$id")"
  elif [[ ${redis_content[$id]:-} == empty ]]; then
    point_redis_at_primary "$id"   # its file may be from a time when it was the primary
  fi
  if [[ ! -s $dir/$id/sentinel.conf ]]; then
    lines=("port $(sentinel_port_of "$id")" "${common[@]}" "dir \"$dir/$id\""
      'sentinel resolve-hostnames yes'
      "sentinel monitor $sentinel_name $(primary_address) $((${#ids[@]} / 2 + 1))"
      "sentinel down-after-milliseconds $sentinel_name $down_after_ms"
      "sentinel failover-timeout $sentinel_name 5000")
    [[ -z $redis_password ]] || lines+=("sentinel auth-pass $sentinel_name $redis_password")
    [[ -z $announced ]] || lines+=("sentinel announce-ip $announced")
    write_private_file "$dir/$id/sentinel.conf" "${lines[@]}" "$(epoch_lines)"
  fi
}

primary_address() { echo "${host_of[$primary]} $(redis_port_of "$primary")"; }

replicaof_line() {   # id
  [[ $1 == "$primary" ]] || echo "replicaof $(primary_address)"
}

epoch_lines() {
  echo "sentinel config-epoch $sentinel_name $primary_epoch"
  echo "sentinel current-epoch $primary_epoch"
}

point_redis_at_primary() {   # id
  local file=$dir/$1/redis.conf kept
  kept=$(sed -E '/^(replicaof|slaveof) /d' "$file") || exit 1
  write_private_file "$file" "$kept" "$(replicaof_line "$1")"
}

point_sentinel_at_primary() {   # id
  local file=$dir/$1/sentinel.conf kept
  kept=$(awk -v address="$(primary_address)" '$2 == "monitor" { $4 = address; $5 = $6; NF = 5 }
    $2 !~ /^(known-replica|known-slave|config-epoch|current-epoch)$/' "$file") || exit 1
  write_private_file "$file" "$kept" "$(epoch_lines)"
}

# Fails unless this replica can become the primary, as far as it is known here.
check_promotion() {   # id
  [[ ${redis_content[$1]:-copy} == copy ]] ||
    fail "replica $1 has no data of Redis: as the primary it would empty the others"
}

# Makes a replica the primary in the files of this host. Its epoch is the time. So it is above the
# epochs of all earlier failovers, also for a host that is down now.
promote_here() {   # id
  local id
  for id in "${ids[@]}"; do
    if ! redis_is_gone "$id" || [[ -n $(redis_at "$id" "$(redis_port_of "$id")" ping) ]]; then
      fail "the Redis of replica $id runs; stop all replicas first"
    fi
  done
  note_redis_facts < <(redis_facts)
  check_promotion "$1"
  primary=$1 primary_epoch=$((primary_epoch < EPOCHSECONDS ? EPOCHSECONDS : primary_epoch + 1))
  for id in "${local_ids[@]}"; do
    write_redis_files "$id"
    point_redis_at_primary "$id"
    point_sentinel_at_primary "$id"
  done
}

# ---- processes ---------------------------------------------------------------------------------

# The pid of a server if it runs: its output goes to the file of this replica.
redis_pid_of() {   # id, redis or sentinel
  local pid
  [[ -f $dir/$1/$2.pid ]] || return 1
  pid=$(<"$dir/$1/$2.pid")
  [[ $pid =~ ^[0-9]+$ && -f $dir/$1/$2.log && /proc/$pid/fd/1 -ef $dir/$1/$2.log ]] || return 1
  echo "$pid"
} 2>/dev/null

redis_is_paused() {   # id
  local pid
  pid=$(redis_pid_of "$1" redis) && process_is_paused "$pid"
}

redis_is_gone() { ! redis_pid_of "$1" redis >/dev/null && ! redis_pid_of "$1" sentinel >/dev/null; }

redis_has_ended() {   # id
  redis_is_gone "$1" && ! is_ending "$dir/$1/redis.pid" && ! is_ending "$dir/$1/sentinel.pid"
}

launch_server() {   # id, redis or sentinel, option...
  local id=$1 what=$2
  shift 2
  ! redis_pid_of "$id" "$what" >/dev/null || return 0
  wait_until "$timeout" is_not_ending "$dir/$id/$what.pid" || :
  setsid redis-server "$dir/$id/$what.conf" "$@" </dev/null >>"$dir/$id/$what.log" 2>&1 8<&- 9>&- &
  disown
  echo $! >"$dir/$id/$what.pid"
}

# A Sentinel learns of replicas when it asks the primary, which it does seldom. So they come first.
launch_redis() {   # id...
  local id
  for id; do
    ! redis_is_paused "$id" || fail "the Redis server of replica $id is paused; see resume"
  done
  for id; do
    write_redis_files "$id"
    launch_server "$id" redis
  done
  for id; do
    wait_until "$timeout" has_state "$id" || fail "the Redis server of replica $id has no data \
after $timeout s: $(tail -n 1 "$dir/$id/redis.log")"
  done
  rm -f "$dir/redis-new"
  for id; do
    launch_server "$id" sentinel --sentinel
  done
  for id; do
    if ! wait_until "$timeout" sentinel_answers_or_ended "$id" || sentinel_has_ended "$id"; then
      fail "the Sentinel of replica $id does not answer: $(tail -n 1 "$dir/$id/sentinel.log")"
    fi
  done
  # The other hosts may come later.
  if all_are_local; then
    wait_until "$timeout" sentinels_know_all "$@" ||
      fail "the Sentinels do not find one another and all replicas of Redis after $timeout s"
  fi
}

# Prints nothing if the server does not answer in time. redis-cli itself would wait for ever.
redis_at() {   # id, port, arguments...
  [[ -z $redis_password ]] || local -x REDISCLI_AUTH=$redis_password
  timeout "$redis_answer_s" redis-cli -h "${host_of[$1]}" -p "$2" "${@:3}" </dev/null 2>/dev/null |
    tr -d '\r'
}

# Prints the answer as one line.
sentinel_at() {   # id, arguments of SENTINEL...
  redis_at "$1" "$(sentinel_port_of "$1")" sentinel "${@:2}" | paste -sd ' '
}

is_primary() {   # id
  [[ $(redis_at "$1" "$(redis_port_of "$1")" role) == master* ]]
}

# Whether a Redis server is the primary, or a replica that has its data; or has a copy and waits for
# a primary that is on another host. A replica that was empty must have its copy on the disk.
has_state() {   # id
  local info
  info=$(redis_at "$1" "$(redis_port_of "$1")" info)
  [[ $info != *role:master* ]] || return 0
  if [[ ${redis_content[$1]:-} == empty ]]; then
    [[ $info == *master_link_status:up* && $info == *aof_rewrite_in_progress:0* &&
      $info == *aof_rewrite_scheduled:0* ]]
  else
    [[ $info == *master_link_status:up* ]] || { [[ $info == *role:slave* ]] && ! all_are_local; }
  fi
}

sentinel_has_ended() {   # id
  [[ ! -e /proc/$(<"$dir/$1/sentinel.pid") ]]
}

sentinel_answers_or_ended() {   # id
  sentinel_has_ended "$1" ||
    [[ $(redis_at "$1" "$(sentinel_port_of "$1")" info server) == *_mode:sentinel* ]]   # or Valkey
}

sentinels_know_all() {   # id...
  local id fields others=$((${#ids[@]} - 1))
  for id; do
    fields=$(sentinel_at "$id" master "$sentinel_name")
    [[ $fields == *" num-slaves $others num-other-sentinels $others "* ]] || return 1
  done
}

signal_redis() {   # signal, id...
  local signal=$1 id what pid
  shift
  for id; do
    for what in sentinel redis; do
      ! pid=$(redis_pid_of "$id" "$what") || kill "-$signal" "$pid" 2>/dev/null
    done
  done
}

stop_redis() {   # id...
  local id
  has_redis_servers || return 0
  signal_redis TERM "$@"
  signal_redis CONT "$@"
  for id; do
    if ! wait_until "$timeout" redis_has_ended "$id"; then
      echo "kv_r.sh: the Redis of replica $id did not end within $timeout s and is killed" >&2
      signal_redis KILL "$id"
      wait_until "$timeout" redis_has_ended "$id" ||
        fail "the Redis of replica $id cannot be killed"
    fi
    rm -f "$dir/$id/redis.pid" "$dir/$id/sentinel.pid"
  done
}

# A line for each Redis server of this host.
list_redis() {
  local id pid state
  for id in "${local_ids[@]}"; do
    state=stopped
    [[ ! -f $dir/$id/redis.pid ]] || state=dead
    if pid=$(redis_pid_of "$id" redis) && process_is_paused "$pid"; then
      state=paused
    elif [[ -n $pid ]]; then
      state=$(redis_at "$id" "$(redis_port_of "$id")" role | head -n 1)
      [[ $state != master ]] || state=primary
      [[ $state != slave ]] || state=replica
      state="running, ${state:-no answer}"
    fi
    printf '%-4s %-8s %-24s %s\n' "R$id" "${pid:--}" \
      "$(host_for_list "$id"):$(redis_port_of "$id")" "$state"
  done
}
