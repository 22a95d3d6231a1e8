#!/bin/bash
# Runs the same jobs under flock(1) and under rkv lock, each with a good end and with each signal.
# Both must keep the next holder out while a process works, and give the same status and log.
# needs: flock dash setsid
# timeout: 240
# shellcheck disable=SC2154,SC2016 # variables of lib.sh, and of the jobs
. "$(dirname "$0")/../lib/lib.sh"
. "$(dirname "$0")/../lib/coordination.sh"

# `work` waits for a line from the test, and then prints 50 lines. `stay` keeps a job running that
# is to get a signal.
declare -A job_of=(
  [pipe]='work | cat >log'
  [substitution]='exec > >(work >log; cat); stay'
  [timeout]='timeout 600 work >log; true'
  [job_control]='set -m; work >log & stay'
  [wrappers]='nice env A=1 nohup dash -c "work; true" >log; true'
  [daemon]='(setsid work >log &); stay'
)
ends=(good TERM INT HUP QUIT USR1 USR2 KILL)
printf '%s\n' '#!/bin/dash' 'echo $$ >worker; read -r _ <>gate; seq 50' >bin/work
printf '%s\n' '#!/bin/dash' '[ "$END" = good ] || read -r _ <>gate' >bin/stay
# The first process dies by each of these signals at once: dash does so while it is in `wait`.
printf '%s\n' '#!/bin/dash' 'echo $$ >first' 'env --default-signal bash -c "$1" & wait; exit 7' \
  >bin/job
chmod +x bin/work bin/stay bin/job
ulimit -c 0

# Runs one job in the directory TOOL.JOB.END, and leaves `status` and `seen` there.
run_case() {   # tool, job, end
  local lock=(flock -E 75) name=lock once=-n holder
  [[ $1 == flock ]] || lock=(rkv lock -E 75 --linger 600) name=$2.$3 once=--no-wait
  [[ $1.$3 != rkv.KILL ]] || lock+=(--ttl $((3 * ${TIMEOUT_FACTOR:-1})))
  mkdir "$1.$2.$3" && cd "$1.$2.$3" && touch log && mkfifo gate && exec 8<>gate || exit 1
  END=$3 setsid env --default-signal "${lock[@]}" "$name" job "${job_of[$2]}" </dev/null 8>&- &
  holder=$!
  trap 'printf "\n\n" >&8; end_processes "$holder"' EXIT
  eventually test -s worker
  if [[ $3 != good ]]; then
    kill "-$3" -- "-$holder"   # as a terminal or a supervisor does
    eventually is_gone "$(<first)"
  elif [[ ${job_of[$2]} == *stay ]]; then
    eventually is_gone "$(<first)"
  fi
  # The lock may be free only if the signal has ended the work.
  "${lock[@]}" "$once" "$name" true
  case $? in
    0) eventually is_gone "$(<worker)" ;;
    75) ;;
    *) fail 'the lock cannot be tried' ;;
  esac
  [[ $1.$3 != rkv.KILL ]] || eventually is_gone "$(<worker)"
  printf '\n\n' >&8
  "${lock[@]}" "$name" wc -l log >seen || fail 'the next holder has failed'
  wait "$holder"
  echo $? >status
}

begin_replicas --replication paxos

for job in "${!job_of[@]}"; do
  step "$job"
  declare -A pid_of_case=()
  for end in "${ends[@]}"; do
    for tool in flock rkv; do
      (pid_of_replica=(); run_case "$tool" "$job" "$end") >"$tool.$job.$end.out" 2>&1 &
      pid_of_case[$tool.$job.$end]=$!
    done
  done
  for name in "${!pid_of_case[@]}"; do
    wait "${pid_of_case[$name]}" || fail "$name: $(<"$name.out")"
  done
  expect_equal 'the log after a good end' "$(<"rkv.$job.good/seen")" '50 log'
  for end in "${ends[@]}"; do
    expect_equal "the status after $end" "$(<"rkv.$job.$end/status")" \
      "$(<"flock.$job.$end/status")"
    # A job outlives flock, but must not outlive the renewals of rkv.
    expected=$(<"flock.$job.$end/seen")
    [[ $end != KILL ]] || expected='0 log'
    expect_equal "the log after $end" "$(<"rkv.$job.$end/seen")" "$expected"
  done
done
