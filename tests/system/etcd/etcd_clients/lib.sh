# shellcheck shell=bash disable=SC2034,SC2154 # what the checks use; what the sourced files set
# Three replicas with a gateway before each, for the checks of run.sh; to be sourced. A check has a
# network of its own, so its ports are fixed.
# shellcheck source=tests/system/lib/lib.sh
. "$(dirname "${BASH_SOURCE[0]}")/../../lib/lib.sh"
# shellcheck source=tests/system/lib/chaos/lib.sh
. "$repository/tests/system/lib/chaos/lib.sh"
# shellcheck source=tests/system/lib/tls_lib.sh
. "$repository/tests/system/lib/tls_lib.sh"

deadline=$((120 * ${TIMEOUT_FACTOR:-1}))   # the clients are large programs
unset "${!ETCD@}" "${!PATRONI@}" "${!PG@}" "${!TRAEFIK@}" "${!RKV_@}" {http,https,all}_proxy \
  {HTTP,HTTPS,ALL}_PROXY

declare -A pid_of=()   # the gateways and clients that must be running, by name
address_of_gateway=('' 127.0.0.1:2379 127.0.0.1:2479 127.0.0.1:2579)
gateways=$(IFS=,; echo "${address_of_gateway[*]:1}")
scheme=http gateway_urls=http://${gateways//,/,http://}
replica_options=() gateway_options=() curl_options=()

# Before start_servers: every connection gets certificates, and only the gateways and rkv have
# rights. A client of the gateways needs ca.pem, client.pem and client.key.
use_certificates() {
  local root
  for root in ca peer-ca etcd-ca; do make_root "$root"; done
  make_certificate server ca IP:127.0.0.1 '' serverAuth
  make_certificate peer peer-ca IP:127.0.0.1
  make_certificate gateway ca DNS:gateway '' clientAuth
  make_certificate admin ca DNS:admin '' clientAuth
  make_certificate client etcd-ca '' '' clientAuth
  printf '%s\n' 'name admin admin' 'name gateway read,write ""' >rules
  replica_options=(--tls require --cert server.pem --key server.key --ca ca.pem --access rules
    --peer-tls require --peer-cert peer.pem --peer-key peer.key --peer-ca peer-ca.pem)
  gateway_options=(--tls-cert server.pem --tls-key server.key --tls-ca etcd-ca.pem
    --ca ca.pem --cert gateway.pem --key gateway.key)
  curl_options=(--cacert ca.pem --cert client.pem --key client.key)
  scheme=https gateway_urls=${gateway_urls//http:/https:}
  export RKV_TLS_CA=ca.pem RKV_TLS_CERT=admin.pem RKV_TLS_KEY=admin.key
}

fail() {
  local log
  echo "FAILED: $*"
  for log in *.log replicas/*/log; do
    [[ -s $log ]] || continue
    echo "== the end of $log"
    tail -n 5 "$log" | command cut -c 1-300
  done
  exit 1
}

# Starts a program that must run until kill_program ends it. Its output is in NAME.log.
start_program() {   # name, command...
  start_process "$1.log" "${@:2}"
  pid_of[$1]=$pid
}

kill_program() {   # name
  end_processes "${pid_of[$1]}" 2>/dev/null   # the shell tells of each killed process
  unset "pid_of[$1]"
}

expect_programs_run() {
  local name
  for name in "${!pid_of[@]}"; do
    ! process_ended "${pid_of[$name]}" || fail "$name has ended by itself"
  done
}

# Waits until a command succeeds. Its last output is in $output.
eventually() {   # what fails otherwise, command...
  wait_until "$deadline" try "${@:2}" || fail "$1: $output"
}

try() {   # command...
  expect_programs_run
  output=$("$@" 2>&1)
}

prints() {   # text, command...
  local printed
  printed=$("${@:2}" 2>&1)
  echo "$printed"
  [[ $printed == "$1" ]]
}

http() {   # arguments of curl...
  curl --disable --silent --show-error --fail --max-time "$deadline" "$@"
}

ctl() {   # arguments of etcdctl...
  etcdctl --endpoints "$gateways" --dial-timeout "${deadline}s" --command-timeout "${deadline}s" \
    "$@"
}

# Starts the gateway that prefers this replica, and waits until it serves.
start_gateway() {   # id
  local id list=${address_of_replica[$1]}
  for id in $(others "$1"); do list+=,${address_of_replica[id]}; done
  start_program "gateway-$1" "$BUILD/rkv-etcd" -s "$list" \
    --listen "${address_of_gateway[$1]}" --advertise "$gateway_urls" "${gateway_options[@]}"
  eventually "gateway $1 does not serve" \
    http "${curl_options[@]}" "$scheme://${address_of_gateway[$1]}/health"
}

start_servers() {
  local id
  make_replicas 3 "${replica_options[@]}"
  launch_all
  for id in $(all_ids); do start_gateway "$id"; done
}

# Whether Status at each gateway names this replica among its errors.
is_named_down() {   # id
  local url
  for url in ${gateway_urls//,/ }; do
    http "${curl_options[@]}" --data '{}' "$url/v3/maintenance/status" |
      grep "replica $1 is down" || return 1
  done
}

# Kills a replica, whose gateway goes on. The command runs when all gateways tell of that. Then the
# replica is started again.
without_replica() {   # id, command...
  kill_replicas "$1" 2>/dev/null
  eventually "Status does not name replica $1" is_named_down "$1"
  "${@:2}"
  launch "$1"
  wait_for_cluster
}

# Kills the leader, and perhaps a gateway at the same moment. The command runs while they are down.
# Then they are started again.
without_leader() {   # id of the gateway or "none", command...
  local gateway=$1 killed
  wait_for_leader
  killed=$leader
  expect_programs_run
  kill_replicas "$killed" 2>/dev/null
  [[ $gateway == none ]] || kill_program "gateway-$gateway"
  "${@:2}"
  launch "$killed"
  wait_for_cluster
  [[ $gateway == none ]] || start_gateway "$gateway"
}
