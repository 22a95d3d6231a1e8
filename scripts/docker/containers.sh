# shellcheck shell=bash
# What deploy.sh and run_client.sh know of the containers of replicas; to be sourced. Those of
# deploy.sh have the label rkv.replica, and those of compose.yaml the label rkv.compose.

fail() {
  echo "${0##*/}: $1" >&2
  exit "${2:-1}"
}

need_engine() {
  command -v docker >/dev/null || fail 'there is no docker'
  docker version >/dev/null || exit
}

containers() {   # label, options of docker ps...
  docker ps --all --filter "label=$1" "${@:2}" --format '{{.Names}}' | sort -V
}

# Prints ADDRESS:PORT of the host, also if the container does not run; nothing if there is none.
published_at() {   # container, its port (7411)
  local bindings="index .HostConfig.PortBindings \"${2:-7411}/tcp\""
  docker inspect --type container \
    --format "{{range $bindings}}{{println .HostIp .HostPort}}{{end}}" "$1" |
    sed -n '1 { s/^ /0.0.0.0 /; s/^\(.*:.*\) /[\1] /; s/ /:/p }'
}

# Prints the DIR of deploy.sh --tls; an empty line if the cluster has no TLS.
tls_directory_of() {   # container
  docker inspect --type container --format '{{index .Config.Labels "rkv.tls"}}' "$1"
}

network_of() {   # container
  docker inspect --type container --format '{{.HostConfig.NetworkMode}}' "$1"
}

# Prints the names under which the containers of its cluster know one another, its own first.
servers_of() {   # label, container
  local filter=()
  [[ $1 == rkv.replica ]] || filter=(--filter "network=$(network_of "$2")")
  # shellcheck disable=SC2046 # names without blanks
  docker inspect --type container --format \
    '{{or (index .Config.Labels "com.docker.compose.service") .Name}}' \
    "$2" $(containers "$1" "${filter[@]}" | grep -vxF "$2") | tr -d / | paste -sd,
}
