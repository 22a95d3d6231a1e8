#!/bin/bash
# The time in which kube-apiserver creates config maps of 1 KiB, with 32 requests in flight. It runs
# on three replicas with three gateways, and then on three members of etcd. OBJECTS (5000) is their
# number in a run. The figures are the medians of RUNS (3) runs.
# shellcheck disable=SC2154 # variables of the sourced files
. "$(dirname "${BASH_SOURCE[0]}")/lib.sh"
. "$(dirname "${BASH_SOURCE[0]}")/api_server.sh"

objects=${OBJECTS:-5000} runs=${RUNS:-3}
[[ $objects =~ ^[1-9][0-9]{0,5}$ ]] || fail "OBJECTS=$objects is no number from 1 to 999999"
[[ $runs =~ ^[1-9][0-9]?$ ]] || fail "RUNS=$runs is no number from 1 to 99"

# The members take clients at the addresses of the gateways.
start_etcd() {
  local id cluster=m1=http://127.0.0.1:2381,m2=http://127.0.0.1:2382,m3=http://127.0.0.1:2383
  for id in 1 2 3; do
    start_program "etcd-$id" etcd --name "m$id" --data-dir "etcd-$id" \
      --listen-client-urls "http://${address_of_gateway[id]}" \
      --advertise-client-urls "http://${address_of_gateway[id]}" \
      --listen-peer-urls "http://127.0.0.1:238$id" \
      --initial-advertise-peer-urls "http://127.0.0.1:238$id" --initial-cluster "$cluster" \
      --logger zap --log-level error
  done
  for id in 1 2 3; do
    eventually "member $id of etcd does not serve" http "http://${address_of_gateway[id]}/health"
  done
}

processor_ms() {   # pid...
  local process fields ticks=0
  for process; do
    read -ra fields <"/proc/$process/stat"
    ((ticks += fields[13] + fields[14]))   # in user mode and in the kernel
  done
  echo $((ticks * 1000 / $(getconf CLK_TCK)))
}

median_s() {   # milliseconds...
  printf '%s\n' "$@" | sort -n |
    awk '{ all[NR] = $1 } END { printf "%.2f", all[int(NR / 2) + 1] / 1000 }'
}

print_row() {   # four columns
  printf '    %-14s %10s %16s %19s\n' "$@"
}

# Prints the line of a store that runs.
measure() {   # name, pids of its servers...
  local run store_before api_before clock=() store=() api_times=() api_server
  start_api_server "$gateway_urls"
  api_server=${pid_of[kube-apiserver]}
  expect_status 0 kubectl create namespace check
  create_config_maps check warm-up- 100 1024
  for ((run = 1; run <= runs; ++run)); do
    store_before=$(processor_ms "${@:2}") api_before=$(processor_ms "$api_server")
    create_config_maps check "run-$run-" "$objects" 1024
    clock+=("$creation_ms")
    store+=($(($(processor_ms "${@:2}") - store_before)))
    api_times+=($(($(processor_ms "$api_server") - api_before)))
  done
  print_row "$1" "$(median_s "${clock[@]}")" "$(median_s "${store[@]}")" \
    "$(median_s "${api_times[@]}")"
  kill_program kube-apiserver
}

echo "$(kube-apiserver --version) creates $objects objects; seconds, medians of $runs runs"
print_row '' '' 'processor time' 'processor time'
print_row '' 'time' 'of the store' 'of the API server'
start_servers
measure rkv "${pid_of_replica[@]}" "${pid_of[@]}"
for id in 1 2 3; do kill_program "gateway-$id"; done
kill_replicas 1 2 3 2>/dev/null
start_etcd
measure "etcd $(etcd --version | awk 'NR == 1 { print $3 }')" "${pid_of[@]}"
