#!/bin/bash
# The golden tests: compare the output of rkv, word for word, for every command, format and failure.
# See tests/system/cli/golden/readme.txt; UPDATE=1 replaces the expected output.
# timeout: 240
# quick
# also with TLS
# shellcheck disable=SC2154 # variables of lib.sh
unset "${!RKV_@}"
. "$(dirname "${BASH_SOURCE[0]}")/../lib/lib.sh"
[[ ${UPDATE:-} != 1 ]] || ! with_tls || exit 0   # the run without TLS writes the files

golden=$repository/tests/system/cli/golden
passed=0 failed=0

rkv() {
  "$RKV" "$@"
}

pause() {   # id of a replica
  pause_replica "$1"
}

resume() {   # id of a replica
  resume_replica "$1"
}

# Replaces everything that differs between runs by the names of tests/system/cli/golden/readme.txt.
# The widths of tables must not differ: ports have five digits, and their names five characters.
# Ports are replaced last and as whole words, because their digits may be part of a time or of a
# cluster's id.
normalized() {
  local id
  local -a names=()
  for ((id = 1; id <= cluster_size; ++id)); do
    names+=(-e "s/\b${address_of_replica[id]//./\\.}\b/ADDRESS$id/g"
            -e "s/\b${port_of_replica[id]}\b/PORT$id/g")
    [[ -z ${peer_port_of_replica[id]:-} ]] ||
      names+=(-e "s/\b${peer_port_of_replica[id]}\b/PEER$id/g")
  done
  # A paused replica does not finish the handshake, so the call is never sent.
  ! with_tls || names+=(-e 's/not sent (within M ms): there is no connection yet/no answer \1/')
  sed -E -e 's/in [0-9]+\.[0-9]{3} s/in T s/' -e 's/\([0-9]+ keys\/s\)/(R keys\/s)/' \
    -e 's/within [0-9]+ ms/within M ms/g' -e 's/of revision [0-9]+/of revision P/' \
    -e 's/"(created|modified|position|revision)": ?[0-9]+/"\1": P/g' \
    -e 's/"(seconds|keys_per_second)": [0-9.e+-]+/"\1": T/' \
    -e 's/"header_xxh3_128":"[0-9a-f]{32}"/"header_xxh3_128":"HASH"/' \
    -e 's/"cluster":"[0-9a-f]+"/"cluster":"CLUSTER"/' \
    -e 's/this one, [0-9a-f]{32}/this one, CLUSTER/' -e 's/\(replica [0-9]+/(replica N/g' \
    -e 's/^(\| [^|]* \| +[0-9]+ \|) +[0-9]+ (\|)/\1 P \2/' -e 's/^\+-[-+]+$/+---+/' \
    -e 's/^(\| [^|]* \| version \|) +modified/\1 modified/' "${names[@]}"
}

# Runs a line and prints its output and exit status.
run_line() {
  local status parts=()
  printf '$ %s\n' "$1"
  (eval "$1") </dev/null >line.stdout 2>line.stderr
  status=$?
  mapfile -d '' parts <line.stdout   # the text between null bytes
  printf %s "${parts[@]}"
  [[ ! -s line.stdout || ${parts[-1]} == *$'\n' ]] || printf '\n\\ no newline at the end\n'
  [[ ! -s line.stderr ]] || tr -d '\0' <line.stderr | sed 's/^/! /'
  echo "exit $status"
}

# Runs a file of tests/system/cli/golden; a command with an open quote continues on the next line.
run_file() {   # without its ending
  local line lines=''
  while IFS= read -r line || [[ -n $line ]]; do
    [[ -n $lines || ($line != '#'* && -n $line) ]] || continue
    lines+=$line
    # An open quote makes the next line part of this one. The definition only checks the syntax.
    if ! (eval "parsed() { $lines"$'\n}') 2>/dev/null; then
      lines+=$'\n'
      continue
    fi
    run_line "$lines"
    lines=''
  done <"$1.cmd"
}

compare() {   # without its ending
  local name=${1#"$golden/"}
  run_file "$1" | normalized >actual
  if [[ ${UPDATE:-} == 1 ]]; then
    cp actual "$1.out" || fail "$name.out cannot be written"
    ((++passed))
  elif diff -u --label "$name.out" --label 'what came' "$1.out" actual; then
    ((++passed))
  else
    ((++failed))
  fi
}

run_folder() {
  local file
  mkdir "files-$1"
  cd "files-$1" || exit 1
  for file in "$golden/$1"/*.cmd; do
    compare "${file%.cmd}"
  done
  cd "$test_directory" || exit 1
}

export LC_ALL=C.UTF-8
declare -a peer_port_of_replica=()

step 'without a server'
mapfile -t ports < <(free_ports 1)
cluster_size=1 address_of_replica=('' "127.0.0.1:${ports[0]}") port_of_replica=('' "${ports[0]}")
export RKV_SERVERS=${address_of_replica[1]}
# load retries until its time is over.
RKV_TIMEOUT=0.3 run_folder none

for replication in paxos 2pc forward; do
  step "$replication"
  start_cluster 3 --replication "$replication" --request-timeout-ms 1000
  mapfile -t peer_port_of_replica < <(echo; awk '$1 ~ /^[0-9]+$/ {print $4}' replicas.conf)
  export RKV_SERVERS=${address_of_replica[1]}
  run_folder "$replication"
done

echo "$passed passed, $failed failed"
((failed == 0))
