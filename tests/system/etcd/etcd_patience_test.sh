#!/bin/bash
# rkv-etcd waits for a majority that is away, but not for a client that has stopped reading.
# Both parts mostly wait. So they run side by side, each on a cluster of its own.
# needs: python3
# timeout: 200
# shellcheck disable=SC2154 # variables of the libraries
. "$(dirname "$0")/../lib/lib.sh"
. "$(dirname "$0")/../lib/chaos/lib.sh"
. "$(dirname "$0")/../lib/coordination.sh"
. "$(dirname "$0")/etcd_lib.sh"

declare -A pid_of_part=()

start_part() {   # name
  start_process "$1.log" python3 -B "$repository/tests/system/etcd/patience.py" "$1" "$gateway"
  pid_of_part[$1]=$pid
}

wait_for_file() {   # name
  wait_until $((3 * deadline)) test -e "$1" || fail "there is no file $1: $(<outage.log)"
}

single=127.0.0.1:$(free_ports 1)
start_process single.log "$RKVD" --data-dir single --listen "$single"
servers=$single start_gateway 1 --spool-dir "$PWD"
start_part stopped_readers

begin_replicas --replication paxos
wait_for_leader
survivor=$((leader % 3 + 1))
majority=("$leader" $((survivor % 3 + 1)))
servers=${address_of_replica[survivor]} start_gateway 2
start_part outage
wait_for_file outage-begins
kill_replicas "${majority[@]}"
wait_for_file outage-ends
start_replicas "${majority[@]}"

for part in outage stopped_readers; do
  wait_for_end "${pid_of_part[$part]}"
  cat "$part.log"
  ((ended_with == 0)) || fail "$part"$'\n'"$(tail -n 12 gateway-*.log)"
done
stop_gateway 1
stop_gateway 2
