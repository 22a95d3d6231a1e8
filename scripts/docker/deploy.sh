#!/bin/bash
# The usage is below.
set -uo pipefail

usage() {
  cat <<'END'
usage: deploy.sh [OPTION...] [start|status|stop|clean]

  start     build the image, start the replicas in containers (rkv1, rkv2 ...) on a private network,
            and print their addresses. The default. Goes on with the data of an earlier start. A
            container that was removed is made again, from the new image, if its volume is there
  status    print the addresses, and what the replicas say of themselves; also for compose.yaml
  stop      stop the containers
  clean     remove them and all data, which is in volumes of the same names

  --replicas N          how many, 3 to 16 or 1 (5)
  --port P              the port at which rkv1 is published (7411); the others follow. The status
                        pages and metrics are 1000 ports above, or below if P is over 64000
  --publish ADDRESS     publish the ports at this address of the host instead of 127.0.0.1.
                        Without --tls, all hosts of private networks can read and write
  --tls DIR             require TLS and access rules, with the files of kv_r.sh in DIR/tls. They
                        are made if there are none. Each start renews the replicas' certificates,
                        and passes DIR/tls/access on
  --builder IMAGE       a Debian with GCC 16, in which the sources are compiled (gcc:16-trixie).
                        That takes about 20 minutes on 2 cores, and again after each change
  --packages DIR        compile nothing, and take the packages of make deb from DIR. It also needs
                        what they depend on, if there is no network
  --base IMAGE          the system of the image. Without it, the Debian release of the builder, or
                        with --packages that of this host

A cluster keeps --replicas, --port, --publish and --tls: a later start needs none of them.
END
}

here=$(cd "$(dirname "${BASH_SOURCE[0]}")" && pwd)
# shellcheck source=scripts/docker/containers.sh
. "$here/containers.sh"
top=$here/../..
network=rkv
health_timeout_s=60
files_inside=/var/lib/rkvd/tls
http_port_inside=8411 http_distance=1000
command=start count='' port='' address='' packages='' base='' builder=gcc:16-trixie
tls_directory=''

read_options() {
  while (($# > 0)); do
    case $1 in
      -h | --help) usage; exit 0 ;;
      --replicas | --port | --publish | --packages | --builder | --base | --tls)
        [[ -n ${2:-} ]] || fail "$1 needs a value" 2
        case $1 in
          --replicas) count=$2 ;;
          --port) port=$2 ;;
          --publish) address=$2 ;;
          --packages) packages=$2 ;;
          --builder) builder=$2 ;;
          --base) base=$2 ;;
          --tls) tls_directory=$(readlink -m -- "$2") ;;
        esac
        shift 2 ;;
      start | status | stop | clean) command=$1; shift ;;
      *) fail "what is '$1'? See deploy.sh --help" 2 ;;
    esac
  done
  [[ ${count:-5} =~ ^([1-9]|1[0-6])$ ]] || fail "'$count' replicas?" 2
  [[ ${port:-7411} =~ ^[1-9][0-9]{0,4}$ ]] && ((${port:-7411} + ${count:-5} <= 65536)) ||
    fail "port '$port'?" 2
}

# Packages need the libraries of the system on which they were built.
image_like() (   # the text of that system's /etc/os-release
  field() { sed -n "s/^$1=//p" <<<"$release" | tr -d '"'; }
  release=$1 version=$(field VERSION_ID)
  case $(field ID) in
    debian) echo "debian:${version:-$(field VERSION_CODENAME)}-slim" ;;
    ubuntu) echo "ubuntu:$version" ;;
    *) echo debian:12-slim ;;
  esac
)

docker_build() {   # context, further options of docker build...
  docker build --tag rkv --build-arg "BASE=$base" --file "$here/Dockerfile" "${@:2}" "$1"
}

# The engine's cache skips all that is unchanged.
build_from_sources() {
  local release
  release=$(docker run --rm --entrypoint cat "$builder" /etc/os-release) ||
    fail "the image $builder does not run; --builder names another Debian with GCC 16"
  base=${base:-$(image_like "$release")}
  docker_build "$top" --build-arg "BUILDER=$builder" >&2 ||
    fail "the image cannot be built with $builder and $base"
}

build_from_packages() {
  local context status
  compgen -G "$packages/rkvd_*.deb" >/dev/null || fail "there is no package of rkvd in $packages"
  base=${base:-$(image_like "$(cat /etc/os-release 2>/dev/null)")}
  context=$(mktemp -d) || exit
  mkdir -p "$context"/{packages,scripts/docker} && cp "$here/../deps.sh" "$context/scripts" &&
    cp "$here"/{client,health}.sh "$context/scripts/docker" &&
    cp "$packages"/*.deb "$context/packages" &&
    rm -f "$context"/packages/{*-dbgsym_*,librkv*}.deb &&
    docker_build "$context" --quiet --build-arg "BUILDER=$base" --build-arg HAS_PACKAGES=yes \
      >/dev/null
  status=$?
  rm -r "$context"
  ((status == 0)) ||
    fail "the image cannot be built on $base. If the packages are for another system, use --base"
}

# ---- what there is of a cluster -----------------------------------------------------------------
# The volumes are the cluster: docker system prune removes stopped containers and their network.

replicas() {
  containers rkv.replica
}

volume_ids() {
  docker volume ls --quiet | sed -nE 's/^rkv([1-9][0-9]*)$/\1/p' | sort -n
}

# A setting of the first start. Release 0.1.0 wrote labels on the network alone.
label() {   # name
  local format="{{index .Labels \"rkv.$1\"}}"
  {
    docker volume ls --filter "label=rkv.$1" --format "{{.Label \"rkv.$1\"}}"
    docker network inspect --format "$format" "$network"
  } 2>/dev/null | grep -m 1 .
}

create_volumes() {
  local id cluster
  cluster=$(od -An -N16 -tx1 /dev/urandom | tr -d ' ')
  for ((id = 1; id <= count; ++id)); do
    docker volume create --label rkv.replica --label "rkv.cluster=$cluster" \
      --label "rkv.replicas=$count" --label "rkv.port=$port" --label "rkv.address=$address" \
      --label "rkv.tls=$tls_directory" "rkv$id" >/dev/null || exit
  done
}

take_tls_setting() {
  local had
  had=$(label tls)
  [[ -z $tls_directory || $tls_directory == "$had" ]] ||
    fail "the cluster was created with ${had:+--tls }${had:-no --tls}, and keeps that" 2
  tls_directory=$had
  [[ -z $had || -d $had/tls/roots ]] || fail "the roots of the cluster are no longer in $had/tls"
}

# Takes the settings of the cluster that exists. Options must not contradict them.
take_settings() {
  local had name at
  had=$(label replicas)
  [[ -z $count || -z $had || $count == "$had" ]] || fail "the cluster was created with --replicas \
$had. docs/operating.txt has changes of members; deploy.sh clean removes it and its data" 2
  count=${had:-${count:-$(volume_ids | tail -n 1)}}
  take_tls_setting
  for name in $(replicas); do
    at=$(published_at "$name")
    [[ -n $at && $name =~ ^rkv[1-9][0-9]*$ ]] || continue
    had=$((${at##*:} - ${name#rkv} + 1))
    [[ ${address:-${at%:*}}:${port:-$had} == "${at%:*}:$had" ]] || fail "$name is published at \
$at. For other ports, first remove the containers, which keeps the data: \
docker rm --force $(replicas | paste -sd' ')" 2
    address=${at%:*} port=$had
    return
  done
  port=${port:-$(label port)} address=${address:-$(label address)}
}

# ---- commands -----------------------------------------------------------------------------------

# Renews the files of a replica in its volume, where they belong to the user rkvd.
give_tls_files() {   # name of the replica
  local published=${address//[][]/} names=()
  [[ $published == 0.0.0.0 || $published == :: ]] || names=("$published")
  bash "$top/scripts/kv_r.sh" -d "$tls_directory" certificate --replica "$1" "${names[@]}" \
    >/dev/null || exit
  tar -C "$tls_directory/tls/replicas/$1" -c access {,peer-}ca.pem {server,peer}.{pem,key} |
    docker run --rm --interactive --network none --no-healthcheck --volume "$1:/var/lib/rkvd" \
      --entrypoint sh rkv -c "mkdir -p -m 700 $files_inside && tar -C $files_inside -x --touch" ||
    fail "$1 does not take its certificates"
}

# The variables of a container. rkv shows the peer certificate there, which may ask for the status.
tls_variables() {   # name of the replica
  sed "s|/etc/rkv/tls|$files_inside|" "$tls_directory/tls/replicas/$1/rkvd.env"
  printf 'RKV_TLS_%s\n' "CA=$files_inside/ca.pem" "CERT=$files_inside/peer.pem" \
    "KEY=$files_inside/peer.key"
}

# The variables of a container without TLS. The engine passes a call to a port at loopback on from
# the address of the network's router. At other addresses it may do so for strangers too.
trust_variables() {
  case $address in
    127.* | '[::1]') printf '%s\n' RKVD_TRUST=_router,rkv-etcd.rkv RKVD_CHECK_HOST=all ;;
    0.0.0.0 | '[::]') echo RKVD_TRUST=rkv-etcd.rkv ;;
    *) echo "RKVD_TRUST=${address//[][]/},rkv-etcd.rkv" ;;
  esac
}

# A reload logs a line for the certificates, and then one for the rules.
reload_ended() {   # container, how many such lines it had logged
  verdict=$(reloads_of "$1" | tail -n "+$(($2 + 1))")
  [[ $verdict == *'access rules'* ]]
}

reloads_of() {   # container
  docker logs "$1" 2>&1 | grep -aE 'reloaded|reload failed'
}

# Lets a replica that runs read its files again. After docker kill, the engine would not restart it.
reload() {   # container
  local before verdict end=$((SECONDS + health_timeout_s))
  before=$(reloads_of "$1" | wc -l)
  docker exec "$1" sh -c 'kill -HUP 1' || exit
  until reload_ended "$1" "$before"; do
    ((SECONDS < end)) || fail "the log of $1 says nothing of a reload"
    sleep 0.2
  done
  [[ $verdict != *'reload failed'* ]] || fail "$1: $(grep -o 'reload failed.*' <<<"$verdict")"
}

make_replica() {   # id, replicas file
  local name=rkv$1 at=$address:$((port + $1 - 1)) cluster variables=()
  local options=(--replicas /etc/rkv/replicas.conf)
  local http_at=$address:$((port + $1 - 1 + (port > 64000 ? -http_distance : http_distance)))
  [[ -z $(docker ps --all --quiet --filter "name=^$name\$") ]] || return 0
  cluster=$(label cluster)
  if (($1 > count)); then   # it has joined later
    options=(--join "rkv$(volume_ids | grep -vx -m 1 "$1"):7411")
  elif [[ -n $cluster ]]; then
    options+=(--create --cluster-id "$cluster")
  fi
  if [[ -n $tls_directory ]]; then
    mapfile -t variables < <(tls_variables "$name")
  else
    mapfile -t variables < <(trust_variables)
  fi
  docker create --name "$name" --hostname "$name" --network "$network" --restart unless-stopped \
    --label rkv.replica --label "rkv.tls=$tls_directory" "${variables[@]/#/--env=}" \
    --volume "$name:/var/lib/rkvd" \
    --env "RKVD_HTTP=$http_port_inside" --publish "$http_at:$http_port_inside/tcp" \
    --publish "$at:7411/tcp" --publish "$at:7411/udp" rkv --id "$1" "${options[@]}" >/dev/null &&
    docker cp "$2" "$name:/etc/rkv/replicas.conf" >/dev/null || fail "$name cannot be created"
}

# A stopped container remembers its network by an id, which is another one after a prune.
make_network() {
  local name
  ! docker network inspect "$network" >/dev/null 2>&1 || return 0
  docker network create "$network" >/dev/null || exit
  for name in $(replicas); do
    docker network disconnect --force "$network" "$name" 2>/dev/null
    docker network connect "$network" "$name" || exit
  done
}

start() {
  local id name file is_new=yes
  [[ -z $(volume_ids) ]] || { is_new='' && take_settings; }
  count=${count:-5} port=${port:-7411} address=${address:-127.0.0.1}
  if [[ -n $packages ]]; then build_from_packages; else build_from_sources; fi
  # The roots come before the volumes, which remember where they are.
  [[ -z $tls_directory || -d $tls_directory/tls/roots ]] ||
    bash "$top/scripts/kv_r.sh" -d "$tls_directory" certificate operator >/dev/null || exit
  [[ -z $is_new ]] || create_volumes
  make_network
  if [[ -n $tls_directory ]]; then
    for id in $(volume_ids); do give_tls_files "rkv$id"; done
    for name in $(containers rkv.replica --filter status=running); do reload "$name"; done
  fi
  file=$(mktemp) || exit
  chmod 644 "$file"
  for ((id = 1; id <= count; ++id)); do echo "$id rkv$id"; done >"$file"
  for id in $(volume_ids); do make_replica "$id" "$file"; done   # one without was replaced
  rm "$file"
  # shellcheck disable=SC2046 # names without blanks
  docker start $(replicas) >/dev/null || exit
  wait_for_health
  print_addresses rkv.replica
  [[ -z $tls_directory ]] || say_how_to_call >&2
}

say_how_to_call() {
  local tls=$tls_directory/tls
  echo "The cluster requires TLS. Its rules are in $tls/access. Call it as its operator:"
  printf '  export RKV_TLS_CA=%q\n  export RKV_TLS_CERT=%q\n  export RKV_TLS_KEY=%q\n' \
    "$tls/ca.pem" "$tls/clients/operator.pem" "$tls/clients/operator.key"
}

wait_for_health() {
  local end=$((SECONDS + health_timeout_s)) name
  for name in $(replicas); do
    until docker exec "$name" rkv-health >/dev/null 2>&1; do
      ((SECONDS < end)) || fail "$name does not serve; docker logs $name says why"
      sleep 0.2
    done
  done
}

say_status_page() {   # container
  local at scheme=http variables
  at=$(published_at "$1" "$http_port_inside")
  [[ -n $at ]] || return 0
  variables=$(docker inspect --type container --format '{{range .Config.Env}} {{.}} {{end}}' "$1")
  [[ $variables != *' RKVD_TLS=require '* ]] || scheme=https
  echo "status page of $1: $scheme://$at/"
}

# Scripts read the client ports from stdout, so the pages go to stderr.
print_addresses() {   # label
  local name names
  names=$(containers "$1")
  for name in $names; do echo "$name $(published_at "$name")"; done
  for name in $names; do say_status_page "$name" >&2; done
}

status() {
  local kind=rkv.replica running
  [[ -n $(replicas) ]] || kind=rkv.compose
  [[ -n $(containers $kind) ]] || fail 'there are no replicas'
  print_addresses $kind
  running=$(containers $kind --filter status=running | head -n 1)
  [[ -n $running ]] || fail 'no replica runs'
  docker exec "$running" rkv -s "$(servers_of $kind "$running")" status
}

refuse_compose() {   # command of compose
  [[ -n $(replicas) || -z $(containers rkv.compose) ]] ||
    fail "the replicas are those of compose.yaml: use its command '$1' (docs/install.txt)"
}

stop() {
  local names
  names=$(replicas)
  # shellcheck disable=SC2086 # names without blanks
  [[ -z $names ]] || docker stop $names >/dev/null || exit
}

# Removes only volumes that are known to be of the cluster.
clean() {
  local id names volumes
  names=$(replicas) count=$(label replicas)
  volumes=$({
    docker volume ls --quiet --filter label=rkv.replica
    for ((id = 1; id <= ${count:-0}; ++id)); do echo "rkv$id"; done
    echo "$names"
  } | grep . | sort -u)
  if [[ -z $volumes ]]; then
    refuse_compose 'down --volumes'
    [[ -z $(volume_ids) ]] || fail "the volumes rkvN have no label of deploy.sh. If their data may \
go: docker volume rm $(volume_ids | sed 's/^/rkv/' | paste -sd' ')"
    fail 'there is no cluster'
  fi
  stop
  # shellcheck disable=SC2086 # names without blanks
  [[ -z $names ]] || docker rm $names >/dev/null || exit
  # shellcheck disable=SC2086 # --force: one that was replaced has no volume any more
  docker volume rm --force $volumes >/dev/null || exit
  ! docker network inspect "$network" >/dev/null 2>&1 || docker network rm "$network" >/dev/null
}

read_options "$@"
need_engine
[[ $command != stop ]] || refuse_compose stop
"$command"
