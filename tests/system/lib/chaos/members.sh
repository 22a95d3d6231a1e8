# shellcheck shell=bash disable=SC2034,SC2154 # what tests use; what the other libraries set
# Replicas that join, replace others and leave. To be sourced after tests/system/lib/lib.sh.

declare -a peer_port_of_replica=()

# Gives replicas free ports.
give_ports() {   # id...
  local ports
  mapfile -t ports < <(free_ports $((2 * $#)))
  while (($# > 0)); do
    port_of_replica[$1]=${ports[$# * 2 - 1]} peer_port_of_replica[$1]=${ports[$# * 2 - 2]}
    address_of_replica[$1]=127.0.0.1:${port_of_replica[$1]}
    shift
  done
}

# Writes the line of a new replica into replicas.conf.
note_member() {   # id
  [[ -n ${peer_port_of_replica[$1]:-} ]] || give_ports "$1"
  echo "$1 127.0.0.1 ${port_of_replica[$1]} ${peer_port_of_replica[$1]}" >>replicas.conf
}

# The replicas that run, as rkv's -s wants them.
present_servers() {
  local id list=()
  for id in "${!pid_of_replica[@]}"; do list+=("${address_of_replica[id]}"); done
  (IFS=,; echo "${list[*]}")
}

# Starts a replica that joins the cluster by way of another one. After its first start it needs only
# its data directory.
launch_new() {   # id, by way of
  mkdir -p "replicas/$1/data"
  start_process "replicas/$1/log" "$RKVD" --join "${address_of_replica[$2]}" --id "$1" \
    --data-dir "$test_directory/replicas/$1/data"
  pid_of_replica[$1]=$pid
}

# Starts a member again. It needs no replicas file.
launch_again() {   # id
  start_process "replicas/$1/log" "$RKVD" --data-dir "$test_directory/replicas/$1/data"
  pid_of_replica[$1]=$pid
}

# Names the next replica to the cluster, with `rkv member add` or `replace ID`, and does not wait.
name_member() {   # id, by way of, arguments of rkv member...
  note_member "$1"
  expect_status 0 "$RKV" -s "${address_of_replica[$2]}" --timeout "$deadline" member "${@:3}" \
    "${address_of_replica[$1]}:${peer_port_of_replica[$1]}" --no-wait
  expect_match 'what to do' "$output" "rkvd --join .* --id $1 "
}

# Waits until that replica votes, with the same command.
await_member() {   # id, arguments of rkv member...
  expect_status 0 "$RKV" -s "$(present_servers)" --timeout "$deadline" member "${@:2}" \
    "${address_of_replica[$1]}:${peer_port_of_replica[$1]}"
}

add_member() {   # id, by way of, arguments of rkv member...
  name_member "$@"
  launch_new "$1" "$2"
  # A single replica restarts after its first change.
  wait_until "$deadline" takes_a_put "$2" || fail "replica $2 takes no put"
  await_member "$1" "${@:3}"
}

says_removed() {   # id
  [[ $("$RKV" -s "${address_of_replica[$1]}" --timeout 1 get first 2>&1) == \
    *"replica $1 was removed from this cluster"* ]]
}

# Ends a replica that was removed from the cluster.
forget_member() {   # id
  kill_replicas "$1"
  unset "pid_of_replica[$1]"
  sed -i "/^$1 /d" replicas.conf
}
