# shellcheck shell=bash disable=SC2154 # variables of kv_r.sh, which sources this
# The gateways of `start --etcd`: one rkv-etcd beside each replica. That of replica 1 has the id E1,
# which the functions for processes in kv_r_host.sh take as they take the id of a replica.
#
# Below $dir: etcd-port has the port of the first gateway of a host. It is there from start --etcd
# until start --no-etcd or clean. E1/log, E1/pid and E1/variables are as for a replica. E1/place has
# the address at which that gateway was started, and the URLs that it advertises.

readonly default_etcd_port=2379 gateway_answer_s=5
declare -a etcd_options=()      # those of start or add that are for the gateways
declare -A gateway_port_of=()   # by the id of the replica
first_etcd_port=''              # empty: there are no gateways

is_gateway() { [[ $1 == E* ]]; }

# ---- ports and addresses -----------------------------------------------------------------------

check_etcd_port() {   # port
  if [[ ! $1 =~ ^[1-9][0-9]{0,4}$ ]] || (($1 + ${#ids[@]} > 65536)); then
    usage_error "--etcd-port takes a port from 1 to $((65536 - ${#ids[@]})), not '$1'"
  fi
}

# Sets $first_etcd_port from $dir and $etcd_options, and $gateway_port_of. The replicas of a host
# get consecutive ports. Each host must come to the same ports, so it compares the hosts as the file
# spells them, unless all replicas are here.
plan_gateways() {
  local option id host
  local -A count_at=()
  first_etcd_port=$(cat "$dir/etcd-port" 2>/dev/null)
  for option in "${etcd_options[@]}"; do
    case $option in
      --etcd) first_etcd_port=${first_etcd_port:-$default_etcd_port} ;;
      --etcd-port=*) first_etcd_port=${option#*=} ;;
      --no-etcd) first_etcd_port='' ;;
    esac
  done
  [[ -n $first_etcd_port ]] || return 1
  for id in "${ids[@]}"; do
    host=${host_of[$id]}
    ! all_are_local || host=here
    gateway_port_of[$id]=$((first_etcd_port + ${count_at[$host]:-0}))
    count_at[$host]=$((${count_at[$host]:-0} + 1))
  done
}

gateway_address_of() {   # id of the replica
  echo "$(host_for_list "$1"):${gateway_port_of[$1]}"
}

gateways_have_tls() { uses_tls || [[ -n ${RKV_ETCD_TLS_CERT:-} ]]; }

gateway_urls() {   # id of a replica...
  local id scheme=http
  ! gateways_have_tls || scheme=https
  for id; do echo "$scheme://$(gateway_address_of "$id")"; done | paste -sd,
}

# Prints where a gateway listens, by the rule of rkvd, and on a second line the URLs to advertise.
# There are none if rkv-etcd finds the right ones itself; it then follows changes of the members.
place_of() {   # id of the replica
  local id
  echo "$(listen_host_for "$(host_for_list "$1")"):${gateway_port_of[$1]}"
  if [[ -n ${RKV_ETCD_ADVERTISE:-} ]]; then
    echo "$RKV_ETCD_ADVERTISE"
    return
  fi
  for id in "${ids[@]}"; do
    [[ ${gateway_port_of[$id]} != "$first_etcd_port" ]] || continue
    # shellcheck disable=SC2046 # numbers
    gateway_urls $(printf '%s\n' "${ids[@]}" | sort -n)
    return
  done
}

# The gateways that were started in $dir, also those of replicas that the file no longer has.
known_gateways() {
  local place
  for place in "$dir"/E*/place; do
    [[ ! $place =~ /(E[0-9]+)/place$ ]] || echo "${BASH_REMATCH[1]}"
  done
}

# ---- checks before a start ---------------------------------------------------------------------

need_paxos() {   # replication; nothing is the default
  [[ ${1:-paxos} == paxos ]] ||
    fail "rkv-etcd needs the replication paxos, not $1: start without gateways, by --no-etcd" 2
}

gateway_here_has_port() {   # port
  local gateway
  for gateway in $(known_gateways); do
    ! runs "$gateway" || [[ $(head -n 1 "$dir/$gateway/place") != *":$1" ]] || return 0
  done
  return 1
}

# Fails unless rkv-etcd is there, and the ports of these gateways are free.
check_gateways() {   # id of a replica...
  local id
  find_programs rkv-etcd
  for id; do
    if awk -v host="${host_of[$id]}" -v port="${gateway_port_of[$id]}" \
      '$2 == host && ($3 == port || $4 == port) { found = 1 } END { exit !found }' \
      <<<"$replicas_list"; then
      fail "gateway E$id cannot have $(gateway_address_of "$id"), which is a port of a replica: \
choose other ports with start --etcd-port PORT"
    fi
    gateway_here_has_port "${gateway_port_of[$id]}" ||
      ! takes_calls "${host_of[$id]}" "${gateway_port_of[$id]}" ||
      fail "gateway E$id cannot have $(gateway_address_of "$id"): another program listens there. \
Stop it (Debian's etcd: systemctl stop etcd), or choose other ports with start --etcd-port PORT"
  done
}

# ---- processes ---------------------------------------------------------------------------------

# Whether a process is this gateway. It has no data directory, and works in its folder instead.
is_process_of_gateway() {   # id of the gateway, pid
  [[ /proc/$2/cwd -ef $dir/$1 ]] && grep -qzxe --servers "/proc/$2/cmdline"
}

launch_gateway() {   # id of the replica
  local folder=$dir/E$1 id servers place files options=()
  if uses_tls; then
    files=$(tls_folder_of "$1")
    options=(--tls-cert "$files/server.pem" --tls-key "$files/server.key"
      --tls-ca "$files/etcd-ca.pem" --ca "$files/ca.pem" --cert "$files/gateway.pem"
      --key "$files/gateway.key")
  fi
  servers=$(address_of "$1")
  for id in "${ids[@]}"; do
    [[ $id == "$1" ]] || servers+=,$(address_of "$id")
  done
  mkdir -p "$folder" && place_of "$1" >"$folder/place" || exit 1
  mapfile -t place <"$folder/place"
  add_http_option "E$1"
  wait_until "$timeout" has_ended "E$1" || :
  setsid env -C "$folder" -u RKV_ETCD_REPLICAS "$rkv_etcd" --servers "$servers" \
    --listen "${place[0]}" ${place[1]:+--advertise "${place[1]}"} "${options[@]}" </dev/null \
    >>"$folder/log" 2>&1 8<&- 9>&- &
  disown
  echo $! >"$folder/pid"
  wait_until 5 launched "E$1" $! || :
}

# kv_r.sh has no certificate for a gateway's port. It asks the replica as the gateway does.
tls_gateway_answers() {   # id of the replica, path
  local files
  takes_calls "${host_of[$1]}" "${gateway_port_of[$1]}" || return 1
  uses_tls && [[ $2 == /health ]] || return 0
  files=$(tls_folder_of "$1")
  RKV_TLS_CERT=$files/gateway.pem RKV_TLS_KEY=$files/gateway.key all_serve "$1"
}

# Whether a gateway answers a GET with status 200, or has ended.
gateway_answers_or_ended() {   # id of the replica, path
  if gateways_have_tls; then
    tls_gateway_answers "$@" || is_gone "E$1"
    return
  fi
  # shellcheck disable=SC2016 # arguments of that shell
  timeout "$gateway_answer_s" bash -c 'exec 3<>"/dev/tcp/$0/$1" &&
    printf "GET %s HTTP/1.1\r\nHost: rkv\r\nConnection: close\r\n\r\n" "$2" >&3 &&
    read -r _ status _ <&3 && [[ $status == 200 ]]' \
    "${host_of[$1]}" "${gateway_port_of[$1]}" "$2" 2>/dev/null || is_gone "E$1"
}

# As with the replicas: the gateways must serve if a majority runs here, and else only answer.
wait_for_gateways() {   # id of a replica...
  local id path=/version why_not=''
  ! majority_runs || path=/health
  for id; do
    wait_until "$timeout" gateway_answers_or_ended "$id" "$path" || fail "gateway E$id does not \
serve at $(gateway_address_of "$id") after $timeout s: ${why_not:-$(last_log_line "E$id")}"
    runs "E$id" || { say_ended "E$id"; exit 1; }
  done
}

# Starts the gateways of these replicas, unless they run. Others that run here are started anew if
# their port or the advertised URLs have changed, and stopped if the file has lost their replica.
start_gateways() {   # id of a replica...
  local gateway id wanted=("$@") outdated=()
  for gateway in $(known_gateways); do
    id=${gateway#E}
    if [[ " ${local_ids[*]} " != *" $id "* ]]; then
      outdated+=("$gateway")
    elif runs "$gateway" &&
      [[ $(<"$dir/$gateway/place") != "$(restore_variables "$gateway"; place_of "$id")" ]]; then
      outdated+=("$gateway") wanted+=("$id")
    fi
  done
  check_gateways "${wanted[@]}"
  stop_replicas "${outdated[@]}"
  echo "$first_etcd_port" >"$dir/etcd-port" || exit 1
  for id in "${wanted[@]}"; do
    runs "E$id" || (restore_variables "E$id"; launch_gateway "$id") || exit
  done
  wait_for_gateways "${wanted[@]}"
}

stop_gateways() {
  # shellcheck disable=SC2046 # ids
  stop_replicas $(known_gateways)
}

# Starts or stops the gateways of this host, as $dir and $etcd_options say. The replicas run.
settle_gateways() {
  local status id
  if ! plan_gateways; then
    stop_gateways
    rm -f "$dir/etcd-port"
    return
  fi
  # The replication may come from a file of options, or from an earlier start.
  status=$("$rkv" -s "$(address_of "${local_ids[0]}")" --timeout 1 -w json status 2>/dev/null)
  [[ ! $status =~ \"replication\":\ *\"([a-z0-9]+)\" ]] || need_paxos "${BASH_REMATCH[1]}"
  for id in "${local_ids[@]}"; do
    runs "E$id" || { mkdir -p "$dir/E$id" && keep_variables "E$id" RKV_ETCD_; } || exit 1
  done
  start_gateways "${local_ids[@]}"
  echo "etcd endpoints: $(gateway_urls "${local_ids[@]}")"
}

restart_gateway() {   # id of the gateway
  plan_gateways || fail "the gateways in $dir are turned off; see start --etcd"
  check_gateways "${1#E}"
  stop_replicas "$1"
  start_gateways "${1#E}"
}

# Prints a line for each gateway of this host. Fails unless all of them run.
list_gateways() {
  local id state status=0 address
  plan_gateways || return 0
  for id in "${local_ids[@]}"; do
    state=$(state_of "E$id") address=$(gateway_address_of "$id")
    # The file may have changed since its start.
    is_gone "E$id" || address=${address%:*}:$(sed -n '1s/.*://p' "$dir/E$id/place")
    print_process "E$id" "$(pid_of "E$id" || echo -)" "$address" "$state"
    [[ $state == running ]] || status=1
  done
  return "$status"
}
