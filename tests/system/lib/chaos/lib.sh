# shellcheck shell=bash disable=SC2034,SC2154 # what tests use; what tests/system/lib/lib.sh sets
# For tests with faults: loads of build/tests, checks of their results, and hosts whose links can be
# cut. To be sourced after tests/system/lib/lib.sh, which starts, kills and pauses the replicas.
#
# CHAOS_ROUNDS (1) makes a test longer: it is the number of rounds. make chaos sets it.

rounds=${CHAOS_ROUNDS:-1}
[[ $rounds =~ ^[1-9][0-9]{0,5}$ ]] || { echo "CHAOS_ROUNDS=$rounds is no number"; exit 2; }

random_below() {   # number
  echo $((SRANDOM % $1))
}

# A random time of up to this many milliseconds, so that the next fault hits the load anywhere.
random_moment() {   # milliseconds
  local moment
  moment=$(random_below "$1")
  sleep "$((moment / 1000)).$(printf %03d $((moment % 1000)))"
}

# ---- status of the replicas ---------------------------------------------------------------------

# The leader according to most of the replicas that answer; nothing if they name none.
leader_of() {   # statuses
  sed -n 's/.*"leader":\([1-9][0-9]*\).*/\1/p' <<<"$1" | sort | uniq -c | sort -rn |
    awk 'NR == 1 { print $2 }'
}

# Whether there is a leader that reports itself as such; sets $leader.
has_leader() {
  local all
  all=$(statuses)
  leader=$(leader_of "$all")
  [[ -n $leader ]] &&
    [[ $(json_field "$(grep "^{\"id\":$leader," <<<"$all")" leader) == "$leader" ]]
}

wait_for_leader() {
  wait_until "$deadline" has_leader || fail "there is no leader: $(statuses)"
}

# Whether these replicas answer reads.
answer() {   # id...
  local id
  for id; do
    rkv_at "$id" --timeout 1 get absent >/dev/null 2>&1 || (($? == 1)) || return 1
  done
}

# Whether all replicas have the same state at the same position. If not, $unequal has the reason.
states_are_equal() {
  local object states=()
  while IFS= read -r object; do
    states+=("$(json_field "$object" state_hash_position) $(json_field "$object" state_hash)")
  done < <(statuses --state-hash)
  unequal=$(printf '%s\n' "${states[@]}")
  ((${#states[@]} == cluster_size)) && [[ $unequal =~ ^[0-9]+\ [0-9a-f]{32}$'\n' ]] &&
    (($(sort -u <<<"$unequal" | wc -l) == 1))
}

# All replicas must reach the same state at the same position, without further writes.
expect_equal_states() {
  wait_until "$deadline" states_are_equal ||
    fail "the states differ, position and hash of each replica:"$'\n'"$unequal"
}

# ---- loads --------------------------------------------------------------------------------------

# Starts chaos_load in a mode, for a day, and waits until an operation has been acknowledged.
start_load() {   # mode, options...
  rm -f load.ready
  start_process "load.log" "$BUILD/tests" load "$@" --servers "$servers" --seconds 86400 \
    --ready load.ready
  load=$pid
  wait_until "$deadline" test -e load.ready || fail "the load gets nothing done: $(<load.log)"
}

# Ends the load; its report is in $output.
stop_load() {
  kill -TERM "$load" || fail "the load has ended by itself: $(<load.log)"
  wait_for_end "$load"
  output=$(<load.log)
  rm load.log
  ((ended_with == 0)) || fail "the load ended with status $ended_with: $output"
  echo "  load: ${output%%,\"servers\"*}}"
  (($(json_field "$output" acknowledged) > 0)) || fail "the load got nothing done: $output"
}

# Every acknowledged write of the record must be present at every replica.
expect_record() {   # file
  expect_status 0 "$BUILD/tests" load verify --servers "$servers" --record "$1" \
    --seconds "$deadline"
  echo "  record: $output"
}

# check_history must find the history linearizable.
expect_linearizable() {   # file
  expect_status 0 "$BUILD/tests" check-history "$1"
  echo "  history: $output"
}

# ---- hosts and links ----------------------------------------------------------------------------

network=10.78.0   # used by this test only, because it is in namespaces

# Runs a command on the host of a replica.
at_replica() {   # id, command...
  local id=$1
  shift
  if [[ -n ${host_process[id]:-} ]]; then
    nsenter -t "${host_process[id]}" --net "$@"
  else
    "$@"
  fi
}

mac_of() {   # host number
  printf '02:00:00:00:00:%02x' "$1"
}

has_own_network() {   # pid
  [[ $(readlink "/proc/$1/ns/net") != "$(readlink /proc/self/ns/net)" ]]
}

# Prepares this many replicas, each on a host of its own: a network namespace. A bridge connects the
# hosts with one another and with the test, which has address .100. Starts nothing.
make_hosts() {   # count, rkvd options...
  local id
  cluster_size=$1
  rkvd_options=("${@:2}" --trust "$network.100")
  address_of_replica=('')
  ip link set lo up
  ip link add bridge type bridge || fail 'ip link add: is there no bridge in this kernel?'
  ip address add "$network.100/24" dev bridge
  ip link set bridge up
  for id in $(all_ids); do
    start_process "host-$id.log" unshare --net tail -f /dev/null
    host_process[id]=$pid
    wait_until "$deadline" has_own_network "$pid" || fail "host $id has no network"
    ip link add "port-$id" type veth peer name eth0 netns "$pid" || fail 'ip link add'
    ip link set "port-$id" master bridge up
    at_replica "$id" ip link set lo up
    at_replica "$id" ip link set eth0 address "$(mac_of "$id")"
    at_replica "$id" ip address add "$network.$id/24" dev eth0
    at_replica "$id" ip link set eth0 up
    echo "$id $network.$id" >>replicas.conf
    address_of_replica[id]=$network.$id:7411
  done
  servers=$(IFS=,; echo "${address_of_replica[*]:1}")
  heal_all
}

# From now on messages of one replica to another are lost without an error: they go to an address
# that does not exist.
cut_one_way() {   # from, to
  at_replica "$1" ip neighbor replace "$network.$2" lladdr 02:00:00:00:ff:ff dev eth0 \
    nud permanent || fail 'ip neighbor'
}

cut() {   # id, id
  cut_one_way "$1" "$2"
  cut_one_way "$2" "$1"
}

# Cuts all links between two groups of replicas; each argument is a list of ids.
cut_groups() {   # ids, ids
  local one other
  for one in $1; do
    for other in $2; do cut "$one" "$other"; done
  done
}

heal_all() {
  local id peer
  for id in $(all_ids); do
    for peer in $(all_ids); do
      ((id == peer)) || at_replica "$id" ip neighbor replace "$network.$peer" \
        lladdr "$(mac_of "$peer")" dev eth0 nud permanent || fail 'ip neighbor'
    done
  done
}

# All replicas except these.
others() {   # ids...
  local id
  for id in $(all_ids); do
    [[ " $* " == *" $id "* ]] || printf '%s ' "$id"
  done
}
