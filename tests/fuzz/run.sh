#!/bin/bash
# Runs libFuzzer targets, one on each core, and prints a line for each. They begin with their seeds,
# tests/fuzz/corpus and what earlier runs have found. The status is 1 if a target finds something.
#
#   run.sh SECONDS RUNS TARGET...     how long, or how many executions, for each; '' is no limit
#
# What is new goes to build/fuzz/corpus/TARGET, an input that breaks something to
# build/fuzz/TARGET-crash-..., the output of libFuzzer to build/fuzz/TARGET.log.
set -uo pipefail
cd "$(dirname "$0")/../.." || exit 1
seconds_each=$1 runs_each=$2
shift 2
[[ -n $seconds_each$runs_each ]] || { echo 'say SECONDS=n or RUNS=n, for each target' >&2; exit 2; }
limits=()
[[ -z $seconds_each ]] || limits+=("-max_total_time=$seconds_each")
[[ -z $runs_each ]] || limits+=("-runs=$runs_each")

# What is freed is kept from use for a while, to see its use: less of it than usual, as large blocks
# come and go many thousand times a second.
export ASAN_OPTIONS=quarantine_size_mb=16

statistic() {   # name; of $log
  sed -n "s/^stat::$1: *//p" "$log"
}

# Longer inputs only slow these targets down: the others need room for many fields.
longest() {   # target
  case $1 in
    call_header | reply_header | connection) echo 1024 ;;
    *) echo 4096 ;;
  esac
}

print_row() {
  printf '%-16s %13s %9s %11s %7s %7s\n' "$@"
}

run_target() {   # target
  local log=build/fuzz/$1.log found=build/fuzz/corpus/$1 kept=build/fuzz/kept/$1 started=$SECONDS
  rm -rf "$kept"
  mkdir -p "$found"
  build/tests fuzz unpack "$1" "tests/fuzz/corpus/$1" "$kept" >"$log" 2>&1 &&
    "build/fuzz/$1" "${limits[@]}" -print_final_stats=1 -timeout=10 -rss_limit_mb=3000 \
      -max_len="$(longest "$1")" -dict=tests/fuzz/dictionary.txt \
      -artifact_prefix="build/fuzz/$1-" "$found" "$kept" >"$log" 2>&1 || return
  print_row "$1" "$(statistic number_of_executed_units)" $((SECONDS - started)) \
    "$(statistic average_exec_per_sec)" \
    "$(sed -n 's/^#[0-9]*\tDONE *cov: \([0-9]*\) .*/\1/p' "$log")" "$(statistic new_units_added)"
}

print_row target executions seconds per-second edges new
declare -A process_of=()
for target; do
  (($(jobs -pr | wc -l) < $(nproc))) || wait -n
  run_target "$target" &
  process_of[$target]=$!
done
failed=()
for target; do
  wait "${process_of[$target]}" || failed+=("build/fuzz/$target.log")
done
((${#failed[@]} > 0)) || exit 0
tail -v -n 40 "${failed[@]}"
printf 'FAILED: see %s\n' "${failed[@]}"
exit 1
