# shellcheck shell=bash disable=SC2034,SC2154 # what tests use; what the other libraries set
# The levels of src/model/cluster/release.h. To be sourced after tests/system/lib/coordination.sh.

level_of_leases=8 level_050=72 level_060=$(((1 << 21) - 1))

levels_are() {   # level
  [[ $(counters_named level | sort -u) == "$1" ]]
}

# Waits until every replica that runs has this level.
expect_levels() {   # level
  wait_until "$deadline" levels_are "$1" ||
    fail "the levels are $(counters_named level | xargs), and not $1"
}

# The replica must be stopped.
expect_refusal_by() {   # rkvd, id
  timeout "$deadline" "$1" --data-dir "replicas/$2/data" --replicas replicas.conf >refusal.log 2>&1
  expect_match 'the refusal of the directory' "$(<refusal.log)" 'upgrade rkvd'
}
