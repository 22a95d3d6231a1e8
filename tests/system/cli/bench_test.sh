#!/bin/bash
# rkv bench: what it measures adds up, it leaves no key behind, and what is wrong is said. No speed
# is tested.
# needs: script terminals
# timeout: 180
# shellcheck disable=SC2154 # variables of lib.sh
. "$(dirname "${BASH_SOURCE[0]}")/../lib/lib.sh"
. "$(dirname "${BASH_SOURCE[0]}")/../lib/terminal.sh"

unset "${!RKV_@}"
start_cluster 3
replicas=(-f "$test_directory/replicas.conf")
# What is there besides the keys of benchmarks stays.
"$RKV" "${replicas[@]}" put other/1 stays >/dev/null || fail 'put'

# A value of the JSON in $output, by a path in Python: "['get']['operations']".
result() {
  python3 -c "import json, sys; print(json.load(sys.stdin)$1)" <<<"$output"
}

# Whether this Python expression of the result r holds.
expect_result() {
  python3 -c "import json, sys; r = json.load(sys.stdin); sys.exit(not ($1))" <<<"$output" ||
    fail "this does not hold: $1"$'\n'"$output"
}

key_count() {   # prefix
  "$RKV" "${replicas[@]}" ls --count-only "$1"
}

has_keys() {   # prefix
  (($(key_count "$1") > 0))
}

expect_no_keys() {
  expect_equal 'the keys that are left' "$("$RKV" "${replicas[@]}" ls)" $'connected\nother/1'
}

expect_refused() {   # reason as an extended regular expression, arguments...
  local why=$1
  shift
  expect_status 2 "$RKV" "${replicas[@]}" bench "$@"
  expect_one_line 'the reason' "$error"
  expect_match 'the reason' "$error" "$why"
  expect_equal 'stdout' "$output" ''
}

step 'workloads'
expect_status 0 "$RKV" "${replicas[@]}" -w json bench put --operations 300 --keys 20
expect_result "r['put']['operations'] == 300 and r['get']['operations'] == 0"
expect_result "r['reads_percent'] == 0 and r['errors'] == 0 and r['errors_by_kind'] == {}"
expect_result "r['keys_left'] == 0 and r['key_prefix'].startswith('rkv-bench-')"
expect_result "r['p50_us'] <= r['p90_us'] <= r['p99_us'] <= r['p99_9_us'] <= r['max_us']"
expect_result "sum(i['operations'] for i in r['over_time']) == 300"
expect_status 0 "$RKV" "${replicas[@]}" -w json bench get --operations 300
expect_result "r['get']['operations'] == 300 and r['put']['operations'] == 0"
expect_status 0 "$RKV" "${replicas[@]}" -w json bench --reads 90 --operations 2000
expect_result "r['workload'] == 'mix' and r['put']['operations'] + r['get']['operations'] == 2000"
expect_result "1600 < r['get']['operations'] < 2000"
expect_no_keys

step 'a rate, a duration, and a plot'
expect_status 0 "$RKV" "${replicas[@]}" -w json bench --rate 200 --duration 0.5 --plot plot.svg
expect_result "r['operations'] + r['not_begun'] == 100 and r['rate'] == 200"
expect_result "r['seconds'] >= 0.5"
python3 - <<'END' || fail "this is not the plot: $(<plot.svg)"
import sys, xml.etree.ElementTree as tree
root = tree.parse('plot.svg').getroot()
paths = [each.get('d') for each in root.iter('{http://www.w3.org/2000/svg}path')]
# Throughput, and p50, p99 and max of the latency.
sys.exit(not (root.tag.endswith('}svg') and len(paths) == 4 and all(paths)))
END

step 'operations that rkv is too slow to begin lower the rate'
start_process stopped.json "$RKV" "${replicas[@]}" -w json bench put --rate 100 --duration 2 \
  --key-prefix stopped/ --connections 1 --keys 1
is_overwritten() {   # prefix; the first put comes before the run
  [[ $("$RKV" "${replicas[@]}" -w json get "${1}00000000" 2>&1) =~ \"version\":\ ([0-9]+) ]] &&
    ((BASH_REMATCH[1] > 1)) || process_ended "$pid"
}
wait_until "$deadline" is_overwritten stopped/ || fail 'the run does not begin'
kill -STOP "$pid" 2>/dev/null   # on a very slow machine it has ended
sleep 2   # the duration of the run
kill -CONT "$pid" 2>/dev/null
wait_for_end "$pid"
output=$(<stopped.json)
expect_result "r['operations'] + r['not_begun'] == 200 and r['seconds'] >= 2"

step 'sizes, connections and those in flight'
"$RKV" "${replicas[@]}" --history calls bench put --value-size 1000 --keys 3 --key-prefix my/ \
  --operations 9 --connections 5 --in-flight 2 >text || fail 'bench put'
expect_match 'the text' "$(<text)" \
  'put: 3 keys, values of 1000 bytes, 2 in flight, 5 connections'$'\n''9 operations in '
python3 - <<'END' || fail "these are not the calls: $(cut -c 1-200 calls)"
import base64, json, sys
calls = [json.loads(line) for line in open('calls')]
puts = [call for call in calls if call['operation'] == 'put']
sizes = {len(base64.b64decode(put['arguments']['value_base64'])) for put in puts}
keys = {put['arguments']['key'] for put in puts}
dels = [call['arguments']['key'] for call in calls if call['operation'] == 'del']
moments = [(call['invoked_us'], 1) for call in puts[-9:]]
moments += [(call['returned_us'], -1) for call in puts[-9:]]
most = under_way = 0
for _, change in sorted(moments):
    under_way += change
    most = max(most, under_way)
# Five puts come first, so that each connection is used.
sys.exit(not (len(puts) == 5 + 9 and sizes == {1000} and len(keys) == 3 and most <= 2 and
              all(key.startswith('my/') for key in keys) and sorted(keys) == sorted(dels)))
END
expect_no_keys

step 'wrong usage'
expect_refused "'frob' is no workload: put, get or mix" frob
expect_refused -- '--reads goes with mix only' put --reads 5
expect_refused '--reads is 101, but must be a number from 0 to 100' --reads 101
expect_refused '--value-size is 3145729, but must be bytes from 0 to 3145728, such as 100 or 4Ki' \
  --value-size 3145729
expect_refused '--keys is 0, but must be a number from 1 to ' --keys 0
expect_refused '--in-flight is many, but must be a number from 1 to ' --in-flight many
expect_refused '--connections is -1, but must be a number from 1 to ' --connections=-1
expect_refused '--rate is 0, but must be a number from 1 to ' --rate 0
expect_refused '--duration is 0, but must be seconds from 0.001 to ' --duration 0
expect_refused '--operations is 0, but must be a number from 1' --operations 0
expect_refused '--in-flight times --value-size is ' --in-flight 1000 --value-size 1000000
expect_refused '--key-prefix is empty' --key-prefix ''
expect_refused '--key-prefix is longer than ' --key-prefix "$(printf '%01020d' 0)"
expect_refused 'there are keys that begin with other/; the benchmark would' --key-prefix other/
expect_refused -- '--plot: cannot write into nowhere' --plot nowhere/plot.svg
expect_refused -- '--plot needs the name of a file' --plot .
expect_no_keys

step 'on a terminal; ^C'
# A shell without job control has its background processes ignore SIGINT.
start_on_terminal \
  "env --default-signal=INT '$RKV' -f replicas.conf bench --key-prefix t/ --duration 600"
expect_on_screen '\[#*\.*\] +[0-9]+%  mix, [0-9]+ operations/s, 0 errors'
type_keys '\003'
expect_on_screen 'mix with 50 % gets: 10000 keys.* operations in .* 0 errors'
wait_for_end "$pid"
exec 9>&-
expect_no_keys

step 'other signals'
for signal in TERM HUP; do
  start_process "$signal.log" "$RKV" "${replicas[@]}" bench --duration 600
  wait_until "$deadline" has_keys rkv-bench- || fail 'no key was put'
  kill -"$signal" "$pid"
  wait_for_end "$pid"
  expect_equal 'the exit status' "$ended_with" $((128 + $(kill -l "$signal")))
  expect_no_keys
done

step 'latency counts from when an operation was due'
# With one operation in flight, all those that are due during a pause have to wait. If latency began
# when an operation is sent, only one of them would be slow.
start_process paused.json "$RKV" -s "${address_of_replica[1]}" -w json bench put --keys 1 \
  --connections 1 --in-flight 1 --rate 100 --operations 500 --key-prefix slow/
wait_until "$deadline" is_overwritten slow/ || fail 'the run does not begin'
for id in 1 2 3; do pause_replica "$id"; done
sleep 2   # the length of the pause
for id in 1 2 3; do resume_replica "$id"; done
wait_for_end "$pid"
output=$(<paused.json)
expect_equal 'the exit status' "$ended_with" 0
expect_result "r['operations'] == 500 and r['p90_us'] > 500000"
expect_no_keys

step 'a cluster without a leader'
start_process lost.log "$RKV" "${replicas[@]}" --timeout 2 bench put --duration 600 --keys 5 \
  --key-prefix 'lost keys/'
is_measuring() {   # the puts before that make no version of two digits
  "$RKV" "${replicas[@]}" -w json get --prefix 'lost keys/' |
    grep -E '"version":[0-9]{2}' >/dev/null
}
wait_until "$deadline" is_measuring || fail 'no key was put'
kill_replicas 2 3
has_no_leader() {
  ! "$RKV" "${replicas[@]}" --timeout 1 get other/1 >/dev/null 2>&1
}
wait_until "$deadline" has_no_leader || fail 'one replica of three serves'
kill -TERM "$pid"
wait_for_end "$pid"
expect_match 'the errors' "$(<lost.log)" 'rkv: bench: [0-9]+ times '
expect_match 'the errors' "$(<lost.log)" 'rkv: bench: removing the keys: '
why='up to 5 keys may still be there; this removes them'
command=$(sed -n "s/^rkv: bench: $why: rkv //p" lost.log)
expect_match 'the command' "$command" "^-f .*replicas.conf del --prefix 'lost keys/'\$"
expect_status 3 "$RKV" "${replicas[@]}" --timeout 1 bench
expect_one_line 'the reason' "$error"
expect_match 'the reason' "$error" '^rkv: bench: not available: '
start_replicas 2 3
wait_until "$deadline" all_connected || fail 'the replicas do not find one another'
eval "'$RKV' $command" >/dev/null || fail "this does not remove the keys: $command"
expect_no_keys

# There, ranges can be read as one replica has them, and cannot be removed. That replica may lag.
are_keys_removed() {
  left=$("$RKV" "${replicas[@]}" --consistency eventual ls) && [[ $left == connected ]]
}
for replication in 2pc forward; do
  step "$replication"
  start_cluster 3 --replication "$replication"
  expect_status 0 "$RKV" "${replicas[@]}" -w json bench --operations 100 --keys 10
  expect_result "r['operations'] == 100 and r['keys_left'] == 0"
  wait_until "$deadline" are_keys_removed || fail "these keys are left: $left"
done
