#!/bin/bash
# A load of a backup leaves the keys of live leases and of locks alone.
# timeout: 120
# also with TLS
# shellcheck disable=SC2154 # variables of lib.sh
. "$(dirname "${BASH_SOURCE[0]}")/../lib/lib.sh"

start_cluster 1
export RKV_SERVERS=${address_of_replica[1]}

state_of() {   # key; prints its value and its lease
  local entry
  entry=$("$RKV" -w json get "$1" | json_objects)
  echo "$(json_field "$entry" value) $(json_field "$entry" lease)"
}

expect_on_new_lease() {   # key, value
  expect_match "$1" "$(state_of "$1")" "^$2 [0-9a-f]+$"
  [[ $(state_of "$1") != *"$held" ]] || fail "$1 is on the lease that is renewed"
}

expect_status 0 "$RKV" del --all
held=$("$RKV" lease grant 600)
later=$("$RKV" lease grant 600)
for key in same changed moved gone "job/$held" "released/$held"; do
  expect_status 0 "$RKV" put --lease "$held" "$key" old
done
expect_status 0 "$RKV" backup all.dump
expect_status 0 "$RKV" put --lease "$held" changed new
expect_status 0 "$RKV" put --lease "$later" moved new
expect_status 0 "$RKV" put --lease "$later" "job/$later" ''
expect_status 0 "$RKV" del "released/$held"

expect_left_alone() {   # count, arguments of load...
  expect_status 0 "$RKV" del gone
  expect_status 0 "$RKV" -w json load "${@:2}"
  expect_match 'the summary' "$output" "\"left_alone\": $1,"
  expect_equal 'same' "$(state_of same)" "old $held"
  expect_equal 'changed' "$(state_of changed)" "new $held"
  expect_equal 'moved' "$(state_of moved)" "new $later"
  expect_equal 'the holder' "$(state_of "job/$held")" "old $held"
  expect_status 0 "$RKV" get "job/$later"
  expect_status 1 "$RKV" get "released/$held"
  expect_on_new_lease gone old
}

step 'a dump of this cluster'
expect_left_alone 5 all.dump
expect_left_alone 5 - < <(gzip <all.dump)
expect_left_alone 6 --replace all.dump

step 'no lease is granted if all keys stay'
leases=$("$RKV" lease list | wc -l)
expect_status 0 "$RKV" load all.dump
expect_match 'the summary' "$output$error" 'loaded 0 keys.*left alone 6 keys'
expect_equal 'the leases' "$("$RKV" lease list | wc -l)" "$leases"

step 'a dump of another cluster with the same lease id'
sed -E '1s/"cluster":"[^"]*"/"cluster":"0123456789abcdef0123456789abcdef"/' all.dump >other.dump
expect_status 0 "$RKV" load --ignore-hash other.dump
expect_on_new_lease changed old
expect_on_new_lease "released/$held" old
expect_equal 'the holder' "$(state_of "job/$held")" "old $held"

if with_tls; then
  step 'a caller that is no admin, and does not own the lease'
  expect_status 0 "$RKV" put --lease "$held" app/kept old
  expect_status 0 "$RKV" put --lease "$held" app/gone old
  expect_status 0 "$RKV" dump --prefix app/ app.dump
  for option in --resume --replace; do
    expect_status 0 "$RKV" del app/gone
    RKV_TLS_CERT=$tls_directory/app.pem RKV_TLS_KEY=$tls_directory/app.key \
      expect_status 0 "$RKV" load "$option" app.dump
    expect_equal 'app/kept' "$(state_of app/kept)" "old $held"
    expect_on_new_lease app/gone old
  done
fi

step 'done'
