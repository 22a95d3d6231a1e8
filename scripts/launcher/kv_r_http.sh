# shellcheck shell=bash disable=SC2154 # variables of kv_r.sh, which sources this
# The HTTP ports of `start --http`: one for each replica and each gateway. A process keeps its port,
# also when the members change, because scrapers and load balancers know it.
#
# Below $dir: http-port has the first port of a host. It is there from start --http until start
# --no-http or clean. ID/http has three words from the last launch: that first port, the port of the
# process, and its URL. A replica with an option --http of its own has only the first word.

readonly default_http_port=8411 first_http_port_max=65000 gateways_max=16
declare -a http_options=()   # those of start or add that are for these ports

# ---- the choice --------------------------------------------------------------------------------

check_http_port() {   # port
  if [[ ! $1 =~ ^[1-9][0-9]{0,4}$ ]] || (($1 > first_http_port_max)); then
    usage_error "--http-port takes a port from 1 to $first_http_port_max, not '$1'"
  fi
}

# For --http with a value, which is the option of rkvd. With --ssh, each host checks for itself.
check_own_http_option() {   # how many replicas get it
  (($1 == 1 || over_ssh)) || usage_error "--http with a value is rkvd's option, and cannot be the \
same for all replicas of a host: use --http alone, or --http-port PORT"
}

# Prints nothing if there are no HTTP ports.
first_http_port() {
  cat "$dir/http-port" 2>/dev/null
}

# Keeps in $dir what $http_options say.
note_http_choice() {
  local option first
  ((${#http_options[@]} > 0)) || return 0
  first=$(first_http_port)
  for option in "${http_options[@]}"; do
    case $option in
      --http) first=${first:-$default_http_port} ;;
      --http-port=*) first=${option#*=} ;;
      --no-http) first='' ;;
    esac
  done
  if [[ -n $first ]]; then echo "$first" >"$dir/http-port"; else rm -f "$dir/http-port"; fi ||
    exit 1
}

# For survey: the options with which a new host chooses its ports as this one does.
http_facts() {
  [[ -f $dir/http-port ]] || return 0
  plan_gateways
  echo "http --http-port=$(first_http_port) ${first_etcd_port:+--etcd-port=$first_etcd_port}"
}

# ---- ports -------------------------------------------------------------------------------------

# The ports that the cluster has, or will have, for other things than HTTP.
ports_of_cluster() {
  local distance=0
  ! has_redis_servers || distance=$sentinel_distance
  awk -v distance="$distance" '!/^#/ { print $3; print $4; print $4 + distance }' \
    <<<"$replicas_list"
  # The file does not have a replica that is being added.
  [[ -z $added_host ]] || members_file | awk '{ print $3; print $4 }'
  ! plan_gateways || seq "$first_etcd_port" $((first_etcd_port + gateways_max - 1))
}

listening_ports() {
  local address state
  while read -r _ address _ state _; do
    [[ $state != 0A ]] || echo $((16#${address##*:}))
  done <<<"$(grep -hs ' 0A ' /proc/net/tcp /proc/net/tcp6)"
}

ports_given_from() {   # first port, file ID/http...
  awk -v first="$1" '$1 == first { print $2 }' "${@:2}" 2>/dev/null
}

# Prints the port that a process had, or else the first free one. Fails if there is none.
choose_http_port() {   # id, first port
  local port taken
  port=$(ports_given_from "$2" "$dir/$1/http")
  taken=$(ports_of_cluster)
  if [[ -n $port ]] && ! grep -qxF "$port" <<<"$taken"; then
    echo "$port"
    return
  fi
  taken+=$'\n'$(listening_ports; ports_given_from "$2" "$dir"/*/http)
  for ((port = $2; port <= 65535; ++port)); do
    [[ $'\n'$taken$'\n' == *$'\n'$port$'\n'* ]] || { echo "$port" && return; }
  done
  return 1
}

# ---- a launch ----------------------------------------------------------------------------------

# Adds --http to the $options of a replica or gateway, if $dir has this choice. The port is at the
# addresses of the client port.
add_http_option() {   # id
  local first port host=${host_of[${1#E}]:-$added_host} listen scheme=http path=/
  first=$(first_http_port)
  if [[ -z $first ]]; then
    rm -f "$dir/$1/http"
    return
  elif [[ -n $(value_in_options http) ]]; then
    echo "$first" >"$dir/$1/http"
    return
  fi
  port=$(choose_http_port "$1" "$first") ||
    fail "no port from $first on is free: choose others with start --http-port PORT"
  [[ $host != *:* ]] || host=[$host]
  listen=$(listen_host_for "$host")
  if is_gateway "$1"; then
    path=/metrics
    ! gateways_have_tls || scheme=https
  else
    [[ ! $(setting_of_rkvd listen) =~ ^([^,]+):[0-9]+$ ]] || listen=${BASH_REMATCH[1]}
    [[ $(setting_of_rkvd tls) != require ]] || scheme=https
  fi
  options+=(--http "$listen:$port")
  echo "$first $port $scheme://$host:$port$path" >"$dir/$1/http" || exit 1
}

# ---- what the operator is told -----------------------------------------------------------------

# Whether the last launch of a process was with the present choice.
has_chosen_http() {   # id
  [[ $(cut -d ' ' -f 1 "$dir/$1/http" 2>/dev/null) == "$(first_http_port)" ]]
}

# Prints the URL at which a process serves, or will serve again; nothing if there is none.
http_url_of() {   # id
  [[ -f $dir/$1/http ]] && { runs "$1" || has_chosen_http "$1"; } || return 0
  cut -s -d ' ' -f 3 "$dir/$1/http"
}

# A line of status.
print_process() {   # id, pid, address, state
  local url
  url=$(http_url_of "$1")
  printf '%-4s %-8s %-24s %s\n' "$1" "$2" "$3" "$4${url:+  $url}"
}

say_urls() {   # title, id...
  local id urls
  urls=$(for id in "${@:2}"; do is_gone "$id" || http_url_of "$id"; done | paste -sd ' ')
  [[ -z $urls ]] || echo "$1: $urls"
}

say_http_addresses() {
  local id outdated=() launches=("$dir"/*/http)
  [[ -f $dir/http-port || -f ${launches[0]} ]] || return 0
  say_urls 'status pages' "${local_ids[@]}"
  say_urls 'metrics of the gateways' "${local_ids[@]/#/E}"
  for id in "${local_ids[@]}" "${local_ids[@]/#/E}"; do
    is_gone "$id" || has_chosen_http "$id" || outdated+=("$id")
  done
  ((${#outdated[@]} == 0)) || echo "kv_r.sh: these were started before the choice of HTTP ports:" \
    "${outdated[*]}. Restart each of them with restart ID" >&2
}
