# shellcheck shell=bash disable=SC2154 # variables of kv_r.sh, which sources this
# The servers of `start --replication redis`. Each replica of the file has a Redis server at the
# port that the file has for other replicas, and a Sentinel 10000 ports above. The Sentinels choose
# another primary when it is dead.
#
# Below $dir: redis is there from such a start until clean. ID/data belongs to the Redis server,
# ID/redis.conf and ID/sentinel.conf are theirs, and they change them. $dir/redis has the word
# "elsewhere" if start was given --redis: then these servers do not exist.

readonly sentinel_distance=10000 sentinel_name=rkv redis_answer_s=2
# A busy primary can be silent for a second, and a needless failover may lose writes.
readonly down_after_ms=3000

uses_redis() { [[ -f $dir/redis ]]; }
has_redis_servers() { uses_redis && [[ $(<"$dir/redis") != elsewhere ]]; }

redis_port_of() {   # id
  awk -v id="$1" '$1 == id { print $4 }' <<<"$replicas_list"
}

# Sets $replication and $redis_is_elsewhere from the options of start.
look_for_redis() {   # option...
  local before=''
  replication='' redis_is_elsewhere=0
  for option; do
    [[ $before != --replication ]] || replication=$option
    case $option in
      --replication=*) replication=${option#*=} ;;
      --redis | --redis=*) redis_is_elsewhere=1 ;;
    esac
    before=$option
  done
  uses_redis || return 0
  [[ ${replication:-redis} == redis ]] ||
    fail "the data in $dir is that of Redis: start with another -d DIR, or clean first"
  [[ -n $replication ]] || rkvd_options+=(--replication redis)
  replication=redis
}

# Starts the Redis servers of this host, and adds to $rkvd_options where they are.
prepare_redis() {
  local id list=() copies=1
  if ! uses_redis; then
    for id in "${local_ids[@]}"; do
      ! has_data "$id" || fail "$dir/$id/data is not that of Redis: start with another -d DIR"
    done
    ((redis_is_elsewhere)) && echo elsewhere >"$dir/redis" || echo here >"$dir/redis"
  fi
  has_redis_servers || return 0
  [[ -n $(type -P redis-server) ]] ||
    fail 'there is no redis-server; on Debian: apt-get install redis-server'
  for id in "${ids[@]}"; do
    list+=("$(host_for_list "$id"):$(($(redis_port_of "$id") + sentinel_distance))")
  done
  ((${#ids[@]} > 1)) || copies=0
  rkvd_options+=(--redis "$(IFS=,; echo "${list[*]}")" --redis-sentinel "$sentinel_name"
    --redis-copies "$copies")
  launch_redis "${local_ids[@]}"
}

host_for_list() {   # id
  [[ ${host_of[$1]} == *:* ]] && echo "[${host_of[$1]}]" || echo "${host_of[$1]}"
}

# Replica 1 of the file is the first primary. Redis and Sentinel keep later changes in these files.
write_redis_files() {   # id
  local id=$1 first=${ids[0]} port protected=no
  port=$(redis_port_of "$id")
  ! is_local_address "${host_of[$id]}" || [[ ${host_of[$id]} != 127.* ]] || protected=yes
  mkdir -p "$dir/$id/data" || fail "cannot make $dir/$id/data"
  if [[ ! -f $dir/$id/redis.conf ]]; then
    {
      printf '%s\n' "port $port" "bind ${host_of[$id]}" "protected-mode $protected" \
        "dir \"$dir/$id/data\"" 'appendonly yes' 'save ""' 'repl-diskless-sync-delay 0'
      [[ $id == "$first" ]] || echo "replicaof ${host_of[$first]} $(redis_port_of "$first")"
    } >"$dir/$id/redis.conf"
  fi
  [[ -f $dir/$id/sentinel.conf ]] || printf '%s\n' "port $((port + sentinel_distance))" \
    "bind ${host_of[$id]}" "protected-mode $protected" "dir \"$dir/$id\"" \
    'sentinel resolve-hostnames yes' \
    "sentinel monitor $sentinel_name ${host_of[$first]} $(redis_port_of "$first")\
 $((${#ids[@]} / 2 + 1))" "sentinel down-after-milliseconds $sentinel_name $down_after_ms" \
    "sentinel failover-timeout $sentinel_name 5000" >"$dir/$id/sentinel.conf"
}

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

launch_server() {   # id, redis or sentinel, option...
  local id=$1 what=$2
  shift 2
  ! redis_pid_of "$id" "$what" >/dev/null || return 0
  setsid redis-server "$dir/$id/$what.conf" "$@" </dev/null >>"$dir/$id/$what.log" 2>&1 \
    8<&- 9>&- &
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
  for id; do
    launch_server "$id" sentinel --sentinel
  done
  # The other hosts may come later.
  if ((${#local_ids[@]} == ${#ids[@]})); then
    wait_until "$timeout" sentinels_know_all "$@" ||
      fail "the Sentinels do not find one another and all replicas of Redis after $timeout s"
  fi
}

# Prints nothing if the server does not answer in time. redis-cli itself would wait for ever.
redis_at() {   # id, port, arguments...
  timeout "$redis_answer_s" redis-cli -h "${host_of[$1]}" -p "$2" "${@:3}" </dev/null 2>/dev/null |
    tr -d '\r'
}

# Whether a Redis server is the primary, or a replica that has its data; or waits for a primary that
# is on another host.
has_state() {   # id
  local info
  info=$(redis_at "$1" "$(redis_port_of "$1")" info replication)
  [[ $info == *role:master* || $info == *master_link_status:up* ]] ||
    { [[ $info == *role:slave* ]] && ((${#local_ids[@]} < ${#ids[@]})); }
}

sentinels_know_all() {   # id...
  local id fields others=$((${#ids[@]} - 1))
  for id; do
    fields=$(redis_at "$id" "$(($(redis_port_of "$id") + sentinel_distance))" \
      sentinel master "$sentinel_name" | paste -sd ' ')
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
    if ! wait_until "$timeout" redis_is_gone "$id"; then
      echo "kv_r.sh: the Redis of replica $id did not end within $timeout s and is killed" >&2
      signal_redis KILL "$id"
      wait_until "$timeout" redis_is_gone "$id" || fail "the Redis of replica $id cannot be killed"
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
