# shellcheck shell=bash disable=SC2034,SC2154 # what tests use; what the other libraries set
# For tests of rkv-etcd. To be sourced after tests/system/lib/coordination.sh. The log of gateway ID
# is gateway-ID.log.

RKV_ETCD=$BUILD/rkv-etcd
declare -a pid_of_gateway=() address_of_gateway=()
export ETCDCTL_API=3 DEADLINE=$deadline
unset http_proxy HTTP_PROXY https_proxy HTTPS_PROXY   # etcdctl would use them

# Runs a program of tests/system/etcd, and fails the test if it does.
check() {   # name, arguments...
  python3 -B "$repository/tests/system/etcd/$1.py" "${@:2}" ||
    fail "$*"$'\n'"$(tail -n 12 gateway-*.log)"
}

# Prints the whole response.
http_get() {   # address, path
  (
    exec 3<>"/dev/tcp/${1%:*}/${1#*:}" &&
      printf 'GET %s HTTP/1.1\r\nHost: test\r\nConnection: close\r\n\r\n' "$2" >&3 &&
      timeout "$deadline" cat <&3
  ) 2>/dev/null
}

# Prints the revision of a linearizable read.
revision_at() {   # address
  PYTHONPATH=$repository/tests/system/etcd python3 -B -c 'import json_client, sys
print(json_client.Client(sys.argv[1]).call("kv/range", key="AA==")["header"]["revision"])' "$1"
}

is_healthy() {   # address
  [[ $(http_get "$1" /health) == 'HTTP/1.1 200 '*'"health":"true"'* ]]
}

is_unhealthy() {   # address
  [[ $(http_get "$1" /health) == 'HTTP/1.1 503 '* ]]
}

# Starts a gateway without waiting. It keeps its address when it is started again.
launch_gateway() {   # id, options...
  : "${address_of_gateway[$1]:=127.0.0.1:$(free_ports 1)}"
  start_process "gateway-$1.log" "$RKV_ETCD" --listen "${address_of_gateway[$1]}" "${@:2}"
  pid_of_gateway[$1]=$pid
}

wait_for_gateway() {   # id
  wait_until "$deadline" is_healthy "${address_of_gateway[$1]}" ||
    fail "gateway $1 is not healthy: $(tail "gateway-$1.log")"
}

# Starts a gateway to all replicas. Sets $gateway to its address.
start_gateway() {   # id, options...
  launch_gateway "$1" -s "$servers" "${@:2}"
  wait_for_gateway "$1"
  gateway=${address_of_gateway[$1]}
}

stop_gateway() {   # id
  kill -TERM "${pid_of_gateway[$1]}" || fail "gateway $1 has ended: $(tail "gateway-$1.log")"
  wait_for_end "${pid_of_gateway[$1]}"
  expect_equal "the exit status of gateway $1, which says '$(tail "gateway-$1.log")'," \
    "$ended_with" 0
}

# Starts a real etcd. Sets $etcd to its address.
# shellcheck disable=SC2120 # the arguments are optional
start_etcd() {   # [a further URL for clients, options...]
  local ports peer
  mapfile -t ports < <(free_ports 2)
  etcd=127.0.0.1:${ports[0]} peer=http://127.0.0.1:${ports[1]}
  start_process etcd.log etcd --name one --data-dir "$test_directory/etcd" --logger zap \
    --log-level error --listen-client-urls "http://$etcd${1:+,$1}" \
    --advertise-client-urls "http://$etcd" --listen-peer-urls "$peer" \
    --initial-advertise-peer-urls "$peer" --initial-cluster "one=$peer" "${@:2}"
  wait_until "$deadline" is_healthy "$etcd" || fail "etcd does not start: $(tail etcd.log)"
}

# Runs etcdctl against $gateway.
ctl() {
  etcdctl --endpoints "$gateway" --dial-timeout "${deadline}s" --command-timeout "${deadline}s" "$@"
}

# Starts it with its output in a file. Sets $pid.
start_ctl() {   # file, arguments...
  start_process "$1" etcdctl --endpoints "$gateway" --dial-timeout "${deadline}s" \
    --command-timeout "${deadline}s" "${@:2}"
}

expect_ctl() {   # output, arguments...
  expect_status 0 ctl "${@:2}"
  expect_equal "the output of etcdctl ${*:2}" "$output" "$1"
}
