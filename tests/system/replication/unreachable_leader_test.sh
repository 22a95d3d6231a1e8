#!/bin/bash
# A firewall in one direction: the leader can call the others, but they cannot call it. They must
# elect another leader without any write at the old one, and the old one must not win again.
# A connection that stalls in one direction must not end as soon as one to a silent host.
# needs: root unshare nsenter ip
# timeout: 120
# alone
# shellcheck disable=SC2154 # variables of lib.sh
[[ -n ${CHAOS_INSIDE:-} ]] || CHAOS_INSIDE=1 exec unshare --net --mount --pid --fork --kill-child \
  --mount-proc bash "$0"
. "$(dirname "$0")/../lib/lib.sh"
. "$(dirname "$0")/../lib/chaos/lib.sh"

# Adds or removes the rule for connections of one replica to the peer port of another. With
# "prohibit" they fail at once. With "table 7" their packets are lost.
firewall() {   # add|del, from, to, action...
  at_replica "$2" ip rule "$1" to "$network.$3" ipproto tcp dport 7412 "${@:4}" || fail 'ip rule'
}

serve() {   # id...
  local id
  for id; do
    rkv_at "$id" --timeout 1 put key "$id" >/dev/null 2>&1 &&
      [[ $(rkv_at "$id" --timeout 1 get key 2>&1) == "$id" ]] || return 1
  done
}

another_leads() {
  has_leader && [[ $leader != "$walled" ]]
}

choose_leader() {
  wait_for_leader
  walled=$leader
  read -ra rest <<<"$(others "$walled")"
}

wall_in_leader() {   # action...
  local id began
  choose_leader
  for id in "${rest[@]}"; do firewall add "$id" "$walled" "$@"; done
  began=${EPOCHREALTIME/./}
  holds_within 8000 another_leads || fail "replica $walled still leads: $(statuses)"
  holds_within 3000 serve "${rest[@]}" || fail "the majority does not serve: $(statuses)"
  echo "  replicas ${rest[*]} serve after $(((${EPOCHREALTIME/./} - began) / 1000)) ms"
}

open_wall() {   # action...
  local id
  for id in "${rest[@]}"; do firewall del "$id" "$walled" "$@"; done
  wait_for_cluster
}

times_elected() {   # id
  grep -c "the leader is replica $1," "replicas/$1/log"
}

# Drops what a replica sends on the connections that another one has opened to it.
stall() {   # add|del, caller, callee
  at_replica "$3" ip rule "$1" to "$network.$2" sport 7412 blackhole || fail 'ip rule'
}

times_down() {   # id, peer
  grep -c "replica $2 is down" "replicas/$1/log"
}

make_hosts 5
for id in $(all_ids); do
  at_replica "$id" ip neighbor add "$network.254" lladdr 02:00:00:00:ff:ff dev eth0 nud permanent
  at_replica "$id" ip route add default via "$network.254" table 7 || fail 'ip route'
done
launch_all

step 'a stalled connection gets several timeouts while its peer is heard on another one'
choose_leader
wait_until "$deadline" serve "${rest[0]}" || fail "replica ${rest[0]} does not serve: $(statuses)"
downs=$(times_down "$walled" "${rest[0]}")
has_closed() {
  (($(times_down "$walled" "${rest[0]}") > downs))
}
began_us=${EPOCHREALTIME/./}
stall add "$walled" "${rest[0]}"
wait_until "$deadline" has_closed || fail 'a dead connection stays open'
# One timeout is 1 s, and three are due. A slow machine only adds to this time.
open_ms=$(((${EPOCHREALTIME/./} - began_us) / 1000))
((open_ms > 2000)) || fail "the connection was closed after $open_ms ms"
stall del "$walled" "${rest[0]}"
wait_for_cluster

step 'the firewall refuses connections'
wall_in_leader prohibit

step 'status names the replica at which writes fail'
! rkv_at "$walled" --timeout 3 put key walled >/dev/null 2>&1 || fail 'it takes a write'
says_where() {
  serve "${rest[0]}" && error=$("$RKV" -f replicas.conf status 2>&1 >/dev/null) &&
    [[ $error == *"and writes at replica "?", but not at replica "?": "* ]] &&
    [[ $("$RKV" -f replicas.conf status 2>/dev/null) == *"replica $walled has a problem: "*fail* ]]
}
wait_until "$deadline" says_where || fail "status says: $error"

step 'the old leader does not win the next election'
elected=$(times_elected "$walled")
((elected > 0)) || fail "the log of replica $walled does not say that it has led"
wait_for_leader
killed=$leader
kill_replicas "$killed"
read -ra left <<<"$(others "$walled" "$killed")"
wait_until "$deadline" serve "${left[@]}" || fail "the majority does not serve: $(statuses)"
expect_equal "the elections that replica $walled has won" "$(times_elected "$walled")" "$elected"
launch "$killed"
open_wall prohibit

step 'the firewall drops packets'
wall_in_leader table 7
open_wall table 7

step 'a leader that a majority can call stays'
choose_leader
firewall add "${rest[0]}" "$walled" prohibit
says_why() {
  ! error=$(rkv_at "${rest[0]}" --timeout 1 get key 2>&1) &&
    [[ $error == *"the leader, replica $walled, cannot be called from here"* ]]
}
wait_until "$deadline" says_why || fail "a read at replica ${rest[0]} says: $error"
serve "$walled" "${rest[@]:1}" || fail "the majority does not serve: $(statuses)"

step 'the replica that cannot call the leader votes for it when no majority is left without it'
kill_replicas "${rest[@]:2}"
wait_until "$deadline" serve "${rest[1]}" || fail "replica ${rest[1]} does not serve: $(statuses)"
for id in "${rest[@]:2}"; do launch "$id"; done
firewall del "${rest[0]}" "$walled" prohibit
wait_for_cluster
expect_equal_states
