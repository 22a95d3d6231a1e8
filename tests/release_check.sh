#!/bin/bash
# release_check.sh [NAME...]: runs the long checks of a release in turn, and prints a line for each.
# For make release-check, as root. docs/developing.txt lists the checks.
#
# Without a name it runs each check that has not passed yet. So it goes on where it was stopped, and
# repeats what has failed. With names it runs those checks, also if they have passed.
#
# build/release-check/VERSION has NAME.log with a check's output, and NAME.passed with its line. The
# line names the commit that was checked; a + follows it if the tree had changes. Until a suite has
# passed, NAME.tests lists its tests that have. Its next run leaves them out.
set -uo pipefail
cd "$(dirname "$0")/.." || exit 1

checks=(address thread analyzer dist seeds mutants chaos heavy-caller attacks redis-nemesis fuzzers
  upgrade bad-day network clients monitoring packages containers kubernetes newest)
version=$(sed -n 's/.*kSoftwareVersion = "\(.*\)".*/\1/p' src/base/version.h)
results=build/release-check/$version
reason_lines=12
seeds=10000
long_fuzzers=(etcd_session etcd_snapshot history_files)

# The options of an outer make, and these variables, would change what is checked.
unset MAKEFLAGS MFLAGS MAKELEVEL MAKEOVERRIDES
unset BUGS CHAOS_TESTS CLIENTS LIGHT ONLY ROWS RUNS SAN SEEDS SYSTEMS TARGETS

# ---- what the checks use ------------------------------------------------------------------------

cannot_run() {   # reason
  echo "cannot run: $1"
  return 1
}

needs_root() {
  (($(id -u) == 0)) || cannot_run 'it needs root'
}

needs_packages() {   # sets of scripts/deps.sh, besides those of the suite
  sh scripts/deps.sh build check "$@"
}

run_make() {   # arguments
  make "-j$(sh scripts/make/jobs.sh 1500)" WERROR=1 "$@"
}

# Prints a command's output. Fails if the command fails, or if it has skipped a test for another
# reason than the expected one.
skips_nothing() {   # expected reason as a pattern, command...
  local output=$results/suite.out skipped
  "${@:2}" 2>&1 | tee "$output" || return
  skipped=$(grep '^skipped ' "$output" | grep -vE "$1")
  [[ -z $skipped ]] || cannot_run "the machine lacks what these tests need:"$'\n'"$skipped"
}

# ---- the checks ---------------------------------------------------------------------------------
# The last line that one prints is its summary.

both_sets() {   # top of a source tree, variables of make...
  local quick_status=0
  sh "$1/scripts/check.sh" "PASSED=$passed_tests" "${@:2}" || quick_status=$?
  sh "$1/scripts/check.sh" long "PASSED=$passed_tests" "${@:2}" && return $quick_status
}

suite_with() {   # variables of make
  needs_root && skips_nothing 'not with a sanitizer' both_sets . "$@"
}
check_address() { suite_with SAN=address,undefined; }
check_thread() { needs_packages fuzz && suite_with CXX=clang++-22 CC=clang-22 SAN=thread; }

# Outside of the repository, so that git finds no history. A failure leaves the tree there.
check_dist() {
  local folder
  needs_root && run_make dist && folder=$(mktemp -d "${TMPDIR:-/tmp}/rkv-dist.XXXXXX") &&
    tar -xzf "build/rkv-$version.tar.gz" -C "$folder" &&
    skips_nothing 'needs the commit' both_sets "$folder/rkv-$version" &&
    rm -rf "$folder"
}

check_seeds() {
  local all=(FROM=1 SEED=1 "COUNT=$seeds" "WORKERS=$(nproc)")
  needs_packages && run_make sim-many REPLICATION=paxos "${all[@]}" &&
    run_make sim-many REPLICATION=2pc "${all[@]}" &&
    run_make sim-gateways sim-restores sim-clients sim-joins "${all[@]}" &&
    echo "$seeds seeds each of paxos, 2pc, gateways, restores, clients and joins"
}

check_analyzer() { needs_packages lint && run_make analyze; }
check_mutants() { needs_packages && run_make mutants; }
check_chaos() { needs_root && needs_packages && run_make chaos ROUNDS=10; }
check_heavy_caller() { needs_packages && run_make heavy-caller MINUTES=10; }
check_attacks() { needs_packages && run_make attacks; }
check_redis_nemesis() { needs_packages && run_make redis-nemesis MINUTES=5; }

check_fuzzers() {
  needs_packages fuzz && run_make fuzz-run SECONDS=60 &&
    run_make fuzz-run SECONDS=240 TARGETS="${long_fuzzers[*]}" &&
    echo "60 s for each target, and 240 s more for ${long_fuzzers[*]}"
}

check_upgrade() {
  needs_root && needs_packages && skips_nothing '^$' run_make check-upgrade
}

check_bad_day() {
  needs_packages && BAD_DAY_REPLICATION=2pc run_make check TESTS=bad_day_test &&
    BAD_DAY_REPLICATION=forward run_make check TESTS=bad_day_test
}

check_network() { needs_root && needs_packages && run_make check-network; }
check_clients() { needs_packages && run_make check-clients; }
check_monitoring() { needs_packages monitoring && run_make check-monitoring; }
check_packages() { needs_root && needs_packages check-packages && run_make check-packages; }
check_containers() { needs_root && needs_packages check-containers && run_make check-containers; }

# It takes the image that the check of the containers has built.
check_kubernetes() {
  needs_root && needs_packages || return
  [[ -f build/image.tar ]] || cannot_run 'the check "containers" has left no image' || return
  run_make check-kubernetes IMAGE=build/image.tar
}

check_newest() { run_make check-newest; }

# ---- running them -------------------------------------------------------------------------------

present_commit() {
  git describe --always --abbrev=8 --exclude='*' --dirty=+ 2>/dev/null || echo -
}

# The lines of a log that say how a check has ended, without those of make itself.
last_lines() {   # count, log
  grep -avE '^(make(\[[0-9]+\])?: (\*\*\*|Leaving|Entering)|$)' "$2" | tail -n "$1"
}

run_check() {   # name
  local log=$results/$1.log commit began=$SECONDS result=ok summary line
  local passed_tests=$PWD/$results/$1.tests resumed=''
  commit=$(present_commit)
  [[ ! -s $passed_tests ]] || resumed=", after an earlier run of $(wc -l <"$passed_tests") tests"
  rm -f "$results/$1.passed"
  if ("check_${1//-/_}") >"$log" 2>&1 </dev/null; then
    summary=$(last_lines 1 "$log")$resumed
    rm -f "$passed_tests"
  else
    result=FAILED summary="see $log"
  fi
  printf -v line '%-7s %-14s %3d min  %-10s %s' "$result" "$1" $(((SECONDS - began + 59) / 60)) \
    "$commit" "$summary"
  echo "$line"
  if [[ $result == ok ]]; then
    echo "$line" >"$results/$1.passed"
  else
    last_lines $reason_lines "$log" | sed 's/^/    /'
    return 1
  fi
}

for name; do
  [[ " ${checks[*]} " == *" $name "* ]] && continue
  echo "release-check: there is no check '$name', only: ${checks[*]}" >&2
  exit 2
done
mkdir -p "$results" || exit 1
trap 'exit 130' INT
chosen=("$@") passed=0 failed=0
(($# > 0)) || chosen=("${checks[@]}")
for name in "${chosen[@]}"; do
  if { (($# == 0)) && cat "$results/$name.passed" 2>/dev/null; } || run_check "$name"; then
    ((++passed))
  else
    ((++failed))
  fi
done
echo "$passed passed, $failed failed"
((failed == 0))
