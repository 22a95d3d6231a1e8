#!/bin/bash
# Leases end, but never early. They are a part of the state, of transfers and of backups.
# timeout: 300
# shellcheck disable=SC2154 # variables of lib.sh
. "$(dirname "$0")/../lib/lib.sh"
. "$(dirname "$0")/../lib/chaos/lib.sh"
. "$(dirname "$0")/../lib/coordination.sh"
. "$(dirname "$0")/../lib/chaos/members.sh"

# Makes faults until a key with this TTL is gone, which must not be too early.
expect_expiry_during() {   # seconds, command...
  local began_ms
  began_ms=$(now_ms)
  expect_status 0 rkv put --ttl "$1" brief x
  until key_count_is brief 0; do
    (($(now_ms) - began_ms < 4000 * deadline)) || fail "the key stays: $(rkv lease list)"
    "${@:2}"
  done
  echo "  gone after $(($(now_ms) - began_ms)) ms"
  (($(now_ms) - began_ms >= $1 * 1000)) || fail 'that is too early'
}

has_passed() {   # time in ms
  (($(now_ms) >= $1))
}

move_lead_after() {   # milliseconds
  local end_ms=$(($(now_ms) + $1))
  eventually has_passed "$end_ms"
  wait_for_leader
  rkv member move-leader $((leader % 3 + 1)) >/dev/null 2>&1
}

restart_all_after() {   # milliseconds
  eventually has_passed $(($(now_ms) + $1))
  kill_replicas 1 2 3
  launch_all
}

begin_replicas --replication paxos

step 'a cluster that has never had a lease'
expect_status 0 rkv lease list
for words in 'lease show 1f' 'lease renew 1f' 'lease renew --keep 1f' 'lease revoke 1f' \
  'put --lease 1f a b'; do
  # shellcheck disable=SC2086 # its words
  expect_status 1 rkv $words
done
for words in lease 'lease grant' 'lease grant 0' 'lease grant 5x' 'lease show xyz' 'lease list 1' \
  'lease renew 0' 'lease grant 5 --keep' 'lease extend 1' 'put --ttl 5 --lease 1 a b'; do
  # shellcheck disable=SC2086 # its words
  expect_status 2 rkv $words
done

step 'leases need only a majority'
lease=$(wait_until "$deadline" rkv lease grant 600 2>/dev/null) || fail 'no lease is granted'
kill_replicas 3
other=$(rkv lease grant 600) || fail 'no second lease is granted'
launch 3

step 'keys on a lease'
expect_status 0 rkv put --lease "$lease" a/1 x
expect_status 0 rkv txn - <<<"if lease a/1 = $lease"$'\nthen\n'"put a/2 y --lease $lease"
expect_status 1 rkv txn - <<<"if lease a/1 = $other"$'\nthen\nput a/3 z'
expect_equal 'the lease of the key' "$(field_of lease get a/2)" "$lease"
expect_equal 'the lease in a range' "$(field_of lease get --prefix a/)" "$lease"
expect_equal 'the lease over UDP' "$(field_of lease -t udp get a/2)" "$lease"
expect_status 0 rkv lease show "$lease"
expect_match 'what it shows' "$output" "^lease $lease: [0-9.]+ of 600 s left, 2 keys.a/1.a/2$"
expect_equal 'the renewal' "$(rkv -t udp lease renew "$lease")" 'ok, 600 s'
expect_status 1 rkv put --ttl 600 --if-absent a/1 y
expect_equal 'the leases' "$(rkv lease list | awk 'NR > 1 { print $1 }' | sort)" \
  "$(printf '%s\n' "$lease" "$other" | sort)"

step 'they survive a restart, and reach a new member'
kill_replicas 1 2 3
launch_all
add_member 4 1 add
cluster_size=4
expect_equal_states
expect_match 'the lease there' "$(rkv_at 4 lease show "$lease")" '2 keys'
expect_status 0 rkv member remove 4
forget_member 4
cluster_size=3

step 'a revoke removes the keys at one revision'
start_rkv seen watch --prefix a/ --count 2
eventually sum_is watches 1
expect_equal 'the revoke' "$(rkv lease revoke "$lease")" 'ok, 2 keys removed'
expect_end "$pid" 0 seen
expect_equal 'the revisions' "$(awk '{ print $1, $2 }' seen | uniq | wc -l)" 1
expect_status 1 rkv lease revoke "$lease"

step 'a lease that is renewed outlives an outage; one that is not ends'
kept=$(rkv lease grant 4) || fail 'no lease is granted'
start_rkv keeper lease renew --keep "$kept"
keeper=$pid
expect_status 0 rkv put --lease "$kept" kept x
expect_expiry_during 2 pause_briefly
kill -STOP "${pid_of_replica[@]}"
eventually grep -q 'may end' keeper.err
eventually has_passed $(($(now_ms) + 2000))
kill -CONT "${pid_of_replica[@]}"
eventually grep -q 'works again' keeper.err

step 'also while the lead moves, and while all replicas restart'
expect_expiry_during 7 move_lead_after 5000
expect_expiry_during 7 restart_all_after 4000
expect_status 0 rkv get kept
expect_status 0 rkv lease revoke "$kept"
expect_end "$keeper" 1 keeper

step 'a backup has the leases of its keys'
expect_status 0 rkv txn - <<<"put b/1 x --lease $other"$'\n'"put b/2 y --lease $other"
expect_status 0 rkv put --ttl 5 lock/1 me
expect_status 0 rkv dump leased.dump
expect_match 'the dump' "$(<leased.dump)" "\"rkv_dump\":3.*\"lease\":\"$other\",\"ttl_ms\":600000"
sed 's/600000/600001/' leased.dump >changed.dump
expect_status 2 rkv load changed.dump
expect_restored() {
  local new
  new=$(field_of lease get b/1)
  [[ -n $new && $new != "$other" ]] || fail "the lease of b/1 is '$new'"
  expect_match 'the new lease' "$(rkv lease show "$new")" 'of 600 s left, 2 keys'
  eventually key_count_is lock/ 0
}
expect_status 0 rkv lease revoke "$other"
expect_status 0 rkv load leased.dump
expect_restored
expect_status 0 rkv put b/1 x
expect_status 0 rkv put b/2 y
expect_status 0 rkv load --replace leased.dump
expect_restored

step 'a replica that is recovered alone, and a restored one'
expect_status 0 rkv put --ttl 5 lock/1 me
expect_equal_states
kill_replicas 1 2 3
expect_status 0 "$RKVD" --recover-alone --yes --data-dir replicas/1/data
export RKV_SERVERS=${address_of_replica[1]}
start_process alone.log "$RKVD" --data-dir replicas/1/data --listen "$RKV_SERVERS"
eventually takes_a_put 1
expect_restored
end_processes "$pid"
start_process restored.log "$RKVD" --restore leased.dump --data-dir restored --listen "$RKV_SERVERS"
eventually takes_a_put 1
expect_restored
expect_status 2 "$RKVD" --restore leased.dump --data-dir refused --replication forward
expect_match 'the error' "$error" 'leases, which need replication paxos'
