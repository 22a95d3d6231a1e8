#!/bin/bash
# How a replica starts and joins: its peer port, the addresses of --join, the command that rkv
# proposes, signals, and the log of a first start.
# timeout: 120
# shellcheck disable=SC2154 # variables of lib.sh
. "$(dirname "${BASH_SOURCE[0]}")/../lib/lib.sh"

mapfile -t ports < <(free_ports 8)
nobody=127.0.0.1:${ports[6]}
export RKV_SERVERS=127.0.0.1:${ports[0]} RKVD_RPCBIND=off

expect_logged() {   # file, extended regular expression
  wait_until "$deadline" grep -qE "$2" "$1" || fail "no line '$2': $(<"$1")"
}
is_healthy() { "$RKV" health >/dev/null 2>&1; }

step 'a replica that waits for its members says so, and stops at once'
start_process waiting.log "$RKVD" --join "$nobody, 127.0.0.1:${ports[7]}" --data-dir waiting
expect_logged waiting.log "at $nobody: .*; at 127.0.0.1:${ports[7]}: .*; trying again"
kill "$pid"
wait_for_end "$pid"
expect_equal 'the exit status' "$ended_with" 0
expect_logged waiting.log 'told to stop while starting'
for wrong in 'a b' 'http://a:1' 'a,,b'; do
  expect_status 2 "$RKVD" --join "$wrong" --data-dir wrong
  expect_match 'the reason' "$error" '^rkvd: --join '
done

step 'SIGHUP is ignored'
start_process one.log env --default-signal=HUP "$RKVD" --data-dir one --listen "$RKV_SERVERS" \
  --election-ms 400
one=$pid
wait_until "$deadline" is_healthy || fail "no service: $(<one.log)"
kill -HUP "$one"
expect_logged one.log 'SIGHUP is ignored'

step 'the peer port of a single replica follows its client port, until a list stores it'
expect_status 0 "$RKV" member list
expect_match 'the members' "$output" "$RKV_SERVERS +$((ports[0] + 1)) "
expect_status 0 "$RKV" member move 1 "$RKV_SERVERS:${ports[2]}"
[[ $output != *'no member'* ]] || fail "the move reports a failure: $output"
kill "$one"
wait_for_end "$one"
start_process one.log "$RKVD" --data-dir one --listen "$RKV_SERVERS" --election-ms 400
wait_until "$deadline" is_healthy || fail "no service: $(<one.log)"
expect_status 0 "$RKV" member list
expect_match 'the members' "$output" "$RKV_SERVERS +${ports[2]} "

step 'the proposed command works, also behind a member that is down'
expect_status 0 "$RKV" member add "127.0.0.1:${ports[3]}:${ports[4]}" --no-wait
read -ra words < <(grep -o -- '--id .*' <<<"$output")
expect_equal 'the options' "${words[*]}" '--id 2 --data-dir DIR --election-ms 400'
start_process two.log "$RKVD" --join "$nobody, $RKV_SERVERS" "${words[@]}"
expect_status 0 "$RKV" member add "127.0.0.1:${ports[3]}:${ports[4]}" --timeout "$deadline"

step 'a member that comes back empty creates nothing, so a new one can use its directory'
for id in 1 2; do
  expect_status 2 "$RKVD" --join "$RKV_SERVERS" --id "$id" --data-dir lost --election-ms 400
  expect_match 'the reason' "$error" "replica $id has joined already.*rkv member replace $id HOST"
done
mapfile -t ports < <(free_ports 2)
expect_status 0 "$RKV" member replace 2 "127.0.0.1:${ports[0]}:${ports[1]}" --no-wait
read -ra words < <(grep -o -- '--join .*' <<<"${output/DIR/lost}")
start_process three.log "$RKVD" "${words[@]}"
expect_logged three.log 'has started'
expect_status 0 "$RKV" member replace 2 "127.0.0.1:${ports[0]}:${ports[1]}" --timeout "$deadline"

step 'a new cluster that waits for its replicas logs no error'
mapfile -t ports < <(free_ports 6)
write_replicas_file new.conf 2 "${ports[@]:0:4}"
start_new() {   # id
  start_process "new$1.log" "$RKVD" --id "$1" --replicas new.conf --data-dir "new$1" --create \
    --cluster-id 0123456789abcdef0123456789abcdef --replication 2pc --coordinator 1 \
    --listen "127.0.0.1:${ports[$1 + 3]}"
}
start_new 1
expect_logged new1.log 'warning .*the cluster is new'
start_new 2
RKV_SERVERS=127.0.0.1:${ports[4]}
wait_until "$deadline" "$RKV" put a 1 >/dev/null 2>&1 || fail "no service: $(<new1.log)"
! grep ' error ' new1.log new2.log || fail 'the log has errors'

step 'status where the replicas have other addresses, as at published ports'
expect_status 3 "$RKV" status
expect_match 'the errors' "$error" \
  'status: reads (and writes )?work[^,]*1 of 2 replicas did not answer.*reaches 1 of them'
expect_status 0 "$RKV" -s "$RKV_SERVERS,127.0.0.1:${ports[5]}" status

step 'the proposed command names the coordinator'
expect_status 0 "$RKV" member add 127.0.0.2:7421 --no-wait
expect_match 'the command' "$output" ' --data-dir DIR --coordinator 1$'

step 'the advice for a lost disk fits 2pc'
expect_status 2 "$RKVD" --join "$RKV_SERVERS" --id 2 --data-dir empty
expect_match 'the reason' "$error" 'member replace 2 HOST.*2pc.*--lost$'
