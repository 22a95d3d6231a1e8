# shellcheck shell=bash disable=SC2154 # variables of kv_r.sh, which sources this
# Finds out which servers of kv_r_redis.sh have data, and which of them is the primary.
#
# Replicas of Redis copy their primary, even an empty one. So a server without data starts only as a
# replica of a primary that has data. The one exception is the first start of a cluster.

# What is known of the servers, by replica: "copy", "empty", or "memory" for a server that runs
# without its files; when the copy was written last; and whether its conf files are missing.
declare -A redis_content=() redis_written=() redis_lacks_files=()
# The primary, and the epoch in which Sentinels chose it. The highest epoch holds.
primary='' primary_epoch=-1

# Prints when the data of a server was written last; fails if the server would start empty. With
# appendonly, Redis reads no dump.rdb.
time_of_redis_data() {   # id
  local data=$dir/$1/data files
  files=("$data"/appendonlydir/*)
  if grep -qs '^appendonly no' "$dir/$1/redis.conf"; then
    files=("$data/dump.rdb")
  elif [[ -f $data/appendonly.aof ]]; then   # Redis 6
    files=("$data/appendonly.aof")
  elif [[ ! -s $data/appendonlydir/appendonly.aof.manifest ]]; then
    return 1
  fi
  stat -c %.6Y "${files[@]}" 2>/dev/null | tr -d ., | sort -n | tail -n 1 | grep .
}

# Prints the replica whose Redis server has this address. Sentinels write numbers in place of names.
replica_at() {   # host, port
  local id
  for id in "${ids[@]}"; do
    [[ $(redis_port_of "$id") == "$2" ]] || continue
    if [[ ${host_of[$id]} == "$1" || $'\n'$(getent ahosts "${host_of[$id]}") == *$'\n'"$1 "* ]]
    then
      echo "$id"
      return
    fi
  done
}

# Prints what the files of this host say, as lines for note_redis_fact.
redis_facts() {   # the replica that is about to be stopped, or nothing
  local id time epoch host port
  for id in "${local_ids[@]}"; do
    if time=$(time_of_redis_data "$id"); then
      echo "content $id copy $time"
    elif [[ $id != "${1:-}" ]] && redis_pid_of "$id" redis >/dev/null; then
      echo "content $id memory"
    else
      echo "content $id empty"
    fi
    [[ -s $dir/$id/redis.conf && -s $dir/$id/sentinel.conf ]] || echo "lacks-files $id"
    [[ -s $dir/$id/sentinel.conf ]] || continue
    read -r epoch host port < <(awk '$2 == "monitor" { gsub(/"/, ""); address = $4 " " $5 }
      $2 == "config-epoch" { epoch = $4 }
      END { print (epoch == "" ? 0 : epoch), address }' "$dir/$id/sentinel.conf")
    echo "primary $epoch $(replica_at "$host" "$port")"
  done
}

# Prints whom the running Sentinels take for the primary, as lines for note_redis_fact.
sentinel_facts() {
  local id fields pattern=' ip ([^ ]+) port ([0-9]+) .* config-epoch ([0-9]+) '
  for id in "${ids[@]}"; do
    fields=$(sentinel_at "$id" master "$sentinel_name")
    # During a failover, a Sentinel names the new epoch with the former primary.
    [[ $fields != *failover_in_progress* && $fields =~ $pattern ]] || continue
    echo "primary ${BASH_REMATCH[3]} $(replica_at "${BASH_REMATCH[@]:1:2}")"
  done
}

note_redis_fact() {   # the words of a line
  case $1 in
    content) redis_content[$2]=$3 redis_written[$2]=${4:-0} ;;
    lacks-files) redis_lacks_files[$2]=1 ;;
    primary) (($2 <= primary_epoch)) || primary_epoch=$2 primary=${3:-} ;;
  esac
}

note_redis_facts() {
  local words
  while read -ra words; do
    note_redis_fact "${words[@]}"
  done
}

no_redis_has_data() { [[ ${redis_content[*]} != *copy* && ${redis_content[*]} != *memory* ]]; }

# Whether one of these replicas must be told who the primary is.
needs_primary() {   # id...
  local id
  for id; do
    [[ ${redis_content[$id]:-} != empty && -z ${redis_lacks_files[$id]:-} ]] || return 0
  done
  return 1
}

# Prints the words that call kv_r.sh for this cluster, for advice.
own_call() {
  local words=("$script" -f "$replicas_file")
  [[ ! $(type -P kv_r.sh) -ef $script ]] || words[0]=kv_r.sh
  [[ -z $dir_as_given ]] || words+=(-d "$(realpath -ms -- "$dir_as_given")")
  ((!over_ssh)) || words+=(--ssh)
  [[ -n ${KV_R_CALL:-} ]] && echo "$KV_R_CALL" || printf '%q ' "${words[@]}"
}

# Ends kv_r.sh, and says how a copy becomes the primary.
advise_promotion() {   # what is wrong
  local id best='' text call
  for id in "${ids[@]}"; do
    [[ ${redis_content[$id]:-} == copy ]] || continue
    [[ -n $best ]] && ((redis_written[$id] <= redis_written[$best])) || best=$id
  done
  text="The copy of replica $best was written last. To make it the primary"
  for id in "${ids[@]}"; do
    [[ -z $best && -z ${redis_content[$id]:-} ]] || continue
    best=$id
    text="The copies of other hosts cannot be seen from here. If replica $id has the latest, make \
it the primary"
  done
  [[ -n $best ]] || fail "$1. Nothing is started: no other replica has a copy on its disk"
  all_are_local || [[ $over_ssh == 1 || -n ${KV_R_CALL:-} ]] ||
    text+=". Run each line on all hosts before the next one, and on ${host_of[$best]} first"
  call=$(own_call)
  fail "$1. Nothing is started. $text:
  ${call}stop
  ${call}promote $best
  ${call}start --replication redis"
}

# Fails unless $primary is known and has not lost its data.
check_primary() {
  if no_redis_has_data && ((${#redis_content[@]} == ${#ids[@]})); then
    fail "all replicas have lost the data of Redis. Put a copy back, or begin an empty cluster:
  $(own_call)stop
  $(own_call)clean
  $(own_call)start --replication redis"
  fi
  [[ -n $primary ]] || ! no_redis_has_data ||
    fail 'there is no data here, and no Sentinel names the primary: start the other hosts first'
  [[ -n $primary ]] || advise_promotion 'no Sentinel and no sentinel.conf names the primary'
  [[ ${redis_content[$primary]:-} != empty ]] ||
    advise_promotion "replica $primary is the primary of Redis and has lost its data; the others \
would copy it and lose theirs"
}

# Fails unless the servers of this host can start without harm. Sets $primary if one needs it.
check_redis_here() {   # the one replica to restart, or '' for all
  local id starting=("$1")
  [[ -n $1 ]] || starting=("${local_ids[@]}")
  save_redis_password
  note_redis_facts < <(redis_facts "$1")
  needs_primary "${starting[@]}" || return 0
  if [[ -f $dir/redis-new && ${starting[0]} == "${ids[0]}" ]] && no_redis_has_data; then
    primary=${ids[0]} primary_epoch=0
    return
  fi
  note_redis_facts < <(sentinel_facts)
  check_primary
  [[ " ${starting[*]} " != *" $primary "* ]] || return 0
  # Sentinels could choose an empty replica that still waits for its primary.
  for id in "${starting[@]}"; do
    [[ ${redis_content[$id]} != empty ]] || wait_until "$timeout" is_primary "$primary" ||
      fail "replica $id has no data, and the primary of Redis, replica $primary, does not answer. \
Try again when it runs, or when the Sentinels have chosen another one"
  done
}
