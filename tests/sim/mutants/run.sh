#!/bin/bash
# Runs the simulator with each bug of planted.patch in turn, until it finds a failure. Prints the
# failure and the number of seeds that it took. Fails if a bug is not found within $SEEDS seeds
# (2000) of 3 and as many of 5 replicas, or if the first seeds fail with no bug planted.
# The bugs of gateway.patch, restore.patch, client.patch and join.patch have their own simulators.
#
# Some bugs harm only replicas that have another bug too, or have effects that the simulator cannot
# see: live records that are not carried forward, old votes taken for chosen after a second start
# (also by a learner, or below a received state), counting the lease of a stopped acceptor,
# forgetting an earlier leader's lease, unbounded replies, and replicas files of an upgraded cluster
# that are not compared. The unit tests of the log, of recovery, of the acceptor, of the session
# table and of the admission find these.
#
# Four bugs are too rare for these seeds. These unit tests find them:
#
#   MembersTest      a new leader proposes a list of members before an entry of its ballot is chosen
#   ElectionsTest    a replica without room does not wait for a slow candidate
#   AdmissionTest    a replica forgets the last start of a peer before it has told the next one
#   ListKeeperTest   a late vote counts for a lost coordinator, though a retry was committed
#
#   run.sh SIMULATOR [BUG...]
set -u
sim=$1
shift
here=$(cd "$(dirname "$0")" && pwd)
seeds=${SEEDS:-2000}
chunk=5   # seeds in one run; most bugs show within the first few

bugs=("$@")
((${#bugs[@]})) || mapfile -t bugs < <(grep -oE 'planted\("[a-z_]+"\)' "$here"/*.patch |
  cut -d'"' -f2 | awk '!seen[$0]++')

is_planted_in() {   # bug, folder of src
  awk -v bug="planted(\"$1\")" -v folder="b/$2/" '/^\+\+\+ / { is_in = index($2, folder) == 1 }
    is_in && index($0, bug) { found = 1 } END { exit !found }' "$here/planted.patch"
}

# Bugs of the log need the log on a simulated disk.
log_of() {
  if is_planted_in "$1" store/log; then echo --log disk; fi
}

# Bugs of the admission need replicas that lose their disks.
faults_of() {
  [[ $1 != timer_* ]] || return 0   # a trial of progress needs all replicas
  if is_planted_in "$1" replication/admission; then echo --lost-disks; fi
}

# Bugs of two-phase commit, and of its changes of members, need that protocol.
protocol_of() {
  if [[ $1 == txn_* || $1 == members_* ]]; then echo --replication 2pc; fi
}

# Prints the first failure within the seeds of a chunk.
first_failure() {   # bug, replicas, from
  if [[ $1 == gateway_* || $1 == restore_* || $1 == client_* || $1 == join_* ]]; then
    (($2 == 3)) && RKV_PLANTED=$1 "$sim" "${1%%_*}-sim" "$3" $chunk 2>/dev/null | grep -m 1 FAILED
    return
  fi
  # shellcheck disable=SC2046 # words
  RKV_PLANTED=$1 "$sim" --replicas "$2" --from "$3" --count $chunk \
    $(log_of "$1") $(protocol_of "$1") $(faults_of "$1") 2>/dev/null |
    grep -m 1 FAILED
}

found_within() {   # bug: prints the failure, or fails
  local from replicas failure
  for ((from = 1; from <= seeds; from += chunk)); do
    for replicas in 3 5; do
      failure=$(first_failure "$1" $replicas $from)
      [[ $failure =~ ^seed\ ([0-9]+)\ FAILED[^:]*:\ (.*)$ ]] || continue
      printf '%-30s %4d seeds of %d: %s\n' "$1" "${BASH_REMATCH[1]}" $replicas \
        "${BASH_REMATCH[2]:0:110}"
      return 0
    done
  done
  printf '%-30s NOT FOUND within %d seeds\n' "$1" "$seeds"
  return 1
}

# A failure without a bug would be taken for each of the bugs.
RKV_PLANTED='' "$sim" gateway-sim 1 500 | grep FAILED && exit 1
RKV_PLANTED='' "$sim" restore-sim 1 500 | grep FAILED && exit 1
RKV_PLANTED='' "$sim" join-sim 1 500 | grep FAILED && exit 1
for log in fast disk; do
  for protocol in paxos 2pc; do
    for replicas in 3 5; do
      RKV_PLANTED= "$sim" --replicas $replicas --from 1 --count 50 --workers 2 --log $log \
        --replication $protocol >/dev/null || {
        echo "with no bug planted a seed of $protocol fails, $replicas replicas, log $log"
        exit 1
      }
    done
  done
done

results=$(mktemp) || exit 1
trap 'rm -f "$results"' EXIT
export -f is_planted_in log_of faults_of protocol_of first_failure found_within
export sim here seeds chunk
# shellcheck disable=SC2016 # the child expands it
printf '%s\n' "${bugs[@]}" | xargs -n 1 -P "$(nproc)" bash -c 'found_within "$0"' | tee "$results"
missed=$((${#bugs[@]} - $(grep -c ' seeds of [35]: ' "$results")))
echo "$((${#bugs[@]} - missed)) passed, $missed failed"
((missed == 0))
