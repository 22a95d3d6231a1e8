# shellcheck shell=bash disable=SC2154 # what tests/system/lib/lib.sh sets
# The keys in the samples of releases: how they are written, and what must be read. To be sourced
# after tests/system/lib/lib.sh. `kind` is the replication that the sample was written with.

# Values of every kind, changed and removed keys, and results that are remembered for retries.
write_keys() {   # kind, address
  local kind=$1 rkv=(expect_status 0 "$RKV" -s "$2") number
  for number in {1..50}; do "${rkv[@]}" put "kept/$number" "value $number"; done
  for number in {1..50..7}; do "${rkv[@]}" put "kept/$number" "again $number"; done
  "${rkv[@]}" del kept/50
  "${rkv[@]}" put kept/text 'plain text'
  "${rkv[@]}" put kept/bytes - < <(printf 'a\0b\377')
  "${rkv[@]}" put kept/large - < <(head -c 100000 /dev/zero)
  [[ $kind != forward ]] || return 0
  "${rkv[@]}" incr kept/counter 5
  "${rkv[@]}" append kept/log 'a line'
  "${rkv[@]}" txn - <<<$'if exists kept/1\nthen\n  put kept/txn yes\nelse\n  put kept/txn no'
}

# Whether the sample of a release has leases.
has_leases() {   # commit, kind
  [[ $2 == paxos && $(commits_since 0.2.0) == *$1* ]]
}

# Whether it has a long key with a long value, a limit of size, and a history on disk.
has_large() {   # commit, kind
  [[ $2 == paxos && $(commits_since 0.3.0) == *$1* ]]
}

# Whether it began with `rkv restore`, and has counts of its keys and times in its history.
has_restore() {   # commit, kind
  [[ $2 == paxos && $(commits_since 0.4.0) == *$1* ]]
}

# Whether its history has the steps of a transaction, and it knows its id from before the restore.
has_steps() {   # commit, kind
  [[ $2 == paxos && $(commits_since 0.5.0) == *$1* ]]
}

write_steps() {   # address
  expect_status 0 "$RKV" -s "$1" txn - <<<$'then\n  put steps/z first\n  put steps/a second'
}

# For the replica that has run restore_keys and write_steps.
expect_steps_and_former_ids() {   # address
  expect_status 0 "$RKV" -s "$1" -w json get steps/a
  expect_status 0 python3 -B "$repository/tests/system/upgrade/released/steps_and_former_ids.py" \
    "$1" "$(json_field "${output//[[:space:]]/}" modified)"
  expect_equal 'the number of former ids, and the steps of steps/a and steps/z' "$output" '1 1 0'
}

# A replica keeps files of counts only for so many keys, and only after a count.
restored_keys=5000

restore_keys() {   # address
  local rkv=(expect_status 0 "$RKV" -s "$1")
  seq -f 'restored/%g,v' "$restored_keys" >sample.csv
  "${rkv[@]}" load sample.csv
  "${rkv[@]}" dump sample.dump
  "${rkv[@]}" put restored/later v
  "${rkv[@]}" restore --yes --no-backup sample.dump
  "${rkv[@]}" get --prefix restored/ --count-only
}

# For the replica that has run restore_keys and write_keys.
expect_restore_counts_and_times() {   # address
  local rkv=(expect_status 0 "$RKV" -s "$1")
  "${rkv[@]}" status
  expect_match 'the status' "$output$error" '[Rr]estored .*sample.dump'
  "${rkv[@]}" get --prefix restored/ --count-only
  expect_equal 'the number of restored keys' "$output" "$restored_keys"
  "${rkv[@]}" -w json log --prefix kept/txn
  expect_match 'the history' "$output" '"time_is_exact": *true.*kept/txn'
}

sample_long_key=long/$(printf 'k%.0s' {1..4000})

write_large() {   # address
  expect_status 0 "$RKV" -s "$1" put "$sample_long_key" - < <(head -c 2000000 /dev/zero)
  expect_status 0 "$RKV" -s "$1" limit 1G
}

expect_large() {   # address
  "$RKV" -s "$1" get "$sample_long_key" | cmp - <(head -c 2000000 /dev/zero) ||
    fail "the long value differs at $1"
}

# Only the replica that has run write_keys has the first value of kept/1 in its history.
expect_history_and_limit() {   # address
  local rkv=(expect_status 0 "$RKV" -s "$1")
  "${rkv[@]}" -w json get kept/2
  "${rkv[@]}" get --at "$(json_field "${output//[[:space:]]/}" created)" kept/1
  expect_equal 'a value in the history' "$output" 'value 1'
  "${rkv[@]}" -w json limit
  expect_match 'the limit' "$output" "$((1 << 30))"
}

# A lease with two keys below leased/NAME/, and a revoked one. A replica begins the time to live
# anew at its start, so the sample does not expire.
write_leases() {   # name, address
  local rkv=(expect_status 0 "$RKV" -s "$2") lease
  "${rkv[@]}" lease grant 3600
  lease=$output
  "${rkv[@]}" put --lease "$lease" "leased/$1/a" "$1"
  "${rkv[@]}" put --lease "$lease" "leased/$1/b" "$1"
  "${rkv[@]}" lease grant 3600
  lease=$output
  "${rkv[@]}" put --lease "$lease" "leased/$1/revoked" "$1"
  "${rkv[@]}" lease revoke "$lease"
}

# Fails unless the leases "state" and "log" are there, each with its time to live and its two keys.
# It revokes them.
expect_leases() {   # address
  local rkv=(expect_status 0 "$RKV" -s "$1") name lease
  "${rkv[@]}" -w json lease list
  expect_equal 'the number of leases' "$(grep -cE '"ttl": 3600(\.0)?,' <<<"$output")" 2
  for name in state log; do
    "${rkv[@]}" get --prefix "leased/$name/"
    expect_equal 'the leased keys' "$output" "$(printf "leased/$name/%s\t$name\n" a b)"
    "${rkv[@]}" -w json get "leased/$name/a"
    lease=$(json_field "$(tr -d ' \n' <<<"$output")" lease) || fail "no lease in $output"
    "${rkv[@]}" lease renew "$lease"
    "${rkv[@]}" lease revoke "$lease"
    "${rkv[@]}" get --prefix "leased/$name/" --count-only
    expect_equal 'the number of keys after the end of their lease' "$output" 0
  done
}

# What `rkv get --prefix kept/` prints for them, without the two values that are not text.
text_keys() {   # kind
  local number word
  for number in {1..49}; do
    word=value
    ((number % 7 != 1)) || word=again
    printf 'kept/%s\t%s\n' "$number" "$word $number"
  done
  printf 'kept/%s\t%s\n' text 'plain text'
  [[ $1 == forward ]] || printf 'kept/%s\t%s\n' counter 5 log 'a line' txn yes
}

# Fails unless a server has exactly these keys below kept/, with their values.
expect_keys() {   # kind, address
  local get=("$RKV" -s "$2" --consistency eventual get)
  "${get[@]}" --prefix kept/ >found || fail "$2 does not list its keys"
  expect_equal "what differs at $2" \
    "$(grep -av $'^kept/\\(bytes\\|large\\)\t' found | diff - <(text_keys "$1" | LC_ALL=C sort))" ''
  "${get[@]}" kept/bytes | cmp - <(printf 'a\0b\377') || fail "kept/bytes differs at $2"
  "${get[@]}" kept/large | cmp - <(head -c 100000 /dev/zero) || fail "kept/large differs at $2"
}
