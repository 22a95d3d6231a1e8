#!/bin/bash
# Three replicas have the same options at each start. --init founds them, and a disk is replaced.
# quick
# shellcheck disable=SC2154 # variables of lib.sh
. "$(dirname "$0")/../lib/lib.sh"

prepare_cluster 3

start_host() {   # number
  mkdir -p "replicas/$1"
  start_process "replicas/$1/log" "$RKVD" --data-dir "replicas/$1/data" --join "$servers" \
    --name "$(awk -v id="$1" '$1 == id { print $2 ":" $3 ":" $4 }' replicas.conf)"
  pid_of_replica[$1]=$pid
}

# Prints the ids of all members, if all vote.
voters() {
  "$RKV" -s "$servers" member list | awk '$1 ~ /^[0-9]+$/ { print $4 == "votes" ? $1 : "none" }' |
    xargs
}

has_voters() {   # ids
  [[ $(voters 2>/dev/null) == "$1" ]]
}

step 'empty hosts wait for --init'
for number in 1 2 3; do start_host "$number"; done
for number in 1 2 3; do
  wait_until "$deadline" grep -q -e --init "replicas/$number/log" || fail "$number does not wait"
done
expect_status 3 "$RKV" -s "$servers" --timeout 0.5 put greeting hello

step '--init ends when all vote'
expect_status 0 timeout $((3 * deadline)) "$RKVD" --data-dir replicas/1/data --init
expect_equal 'the voters' "$(voters)" '1 2 3'
expect_status 0 "$RKV" -s "$servers" --timeout "$deadline" put greeting hello

step 'the founder loses its disk, and takes its place again with a new id'
kill_replicas 1
rm -r replicas/1/data
start_host 1
wait_until "$deadline" has_voters '2 3 4' || fail "the voters are $(voters)"
expect_status 0 rkv_at 1 --timeout "$deadline" --consistency eventual get greeting
expect_equal 'the value' "$output" hello
stop_cluster
