# shellcheck shell=bash
# What the demo and the tests share; for bash, to be sourced.

# By a program: bash's own ways to wait need a process substitution, at whose end bash 5.2 was seen
# to wait forever.
pause_briefly() {
  sleep 0.05
}

# Runs a command again and again until it succeeds, or the deadline (in seconds) has passed. After
# the first attempts the pauses are longer, so that a long wait takes little processor time.
wait_until() {
  local end=$((SECONDS + $1)) quick_attempts=6
  shift
  until "$@"; do
    ((SECONDS < end)) || return 1
    if ((--quick_attempts > 0)); then pause_briefly; else sleep 0.2; fi
  done
}

# Prints so many ports that nobody uses now. The system gives ports from 32768 on to clients. These
# stay below that, also with the 10000 that a Sentinel or the bus of a Redis Cluster adds.
# $last_port_file, if set, keeps a later call from giving the port of a server that is down.
free_ports() {
  local count=$1 memory=${last_port_file:-/dev/null} port='' used hex
  used=$(awk '{ printf "%s ", $2 }' /proc/net/tcp /proc/net/tcp6 2>/dev/null)   # ADDRESS:PORT
  [[ ! -s $memory ]] || port=$(<"$memory")
  : "${port:=$((20000 + RANDOM % 2000))}"
  while ((count > 0)); do
    ((++port < 22768)) || port=20000
    printf -v hex %04X $port
    if [[ $used != *":$hex "* ]]; then
      echo $port >"$memory"
      echo $port
      ((--count))
    fi
  done
}

# Writes a replicas file: so many replicas on this machine, with the first ports for clients and
# the others for one another.
write_replicas_file() {   # file, count, ports...
  local file=$1 count=$2 id
  shift 2
  for ((id = 1; id <= count; ++id)); do
    echo "$id 127.0.0.1 ${*:id:1} ${*:count + id:1}"
  done >"$file"
}
