#!/bin/bash
# container_check.sh: scripts/docker with a real engine, which has a network and folders of its own.
# Five containers; clients over TCP and UDP; one container is killed, one is cut off, one comes back
# with another address, all are restarted, and one is replaced. Then the same by compose, also with
# volumes of --create. Last, it builds the image of docs/kubernetes.txt, and saves it as
# build/image.tar for make check-kubernetes. For make check-containers, as root.
# shellcheck disable=SC2154 # variables of the sourced files
top=$(cd "$(dirname "${BASH_SOURCE[0]}")/../../.." && pwd)
scratch=$(mktemp -d -p "$top/build") && cd "$scratch" || exit
. "$top/tests/system/lib/lib.sh"
. "$top/tests/system/install/bare_debian.sh"

deadline=60
engine=rkv-engine-$$
export DOCKER_HOST=unix://$scratch/engine/sock DOCKER_CONFIG=$scratch/config

fail() {
  echo "FAILED: $*"
  local name
  for name in $(docker ps --all --format '{{.Names}}'); do
    echo "== $name"
    docker logs --tail 10 "$name" 2>&1
  done
  tail -n 5 engine.log
  exit 1
}

# Where the engine is: there its published ports are.
there() {
  nsenter --net="/run/netns/$engine" "$@"
}

end_engine() {
  local status=$?
  trap '' INT TERM HUP
  # shellcheck disable=SC2046 # ids
  docker rm --force $(docker ps --all --quiet) >/dev/null 2>&1
  if [[ -n ${engine_process:-} ]]; then
    kill -TERM "$engine_process"
    wait "$engine_process" 2>/dev/null
  fi
  ip netns delete "$engine" 2>/dev/null
  umount "$scratch/engine/data" 2>/dev/null   # which the engine has mounted on itself
  cd / && rm -rf --one-file-system "$scratch"
  exit "$status"
}
trap end_engine EXIT

engine_answers() { docker version >/dev/null 2>&1; }

start_engine() {
  mkdir engine config
  ip netns add "$engine" && ip -n "$engine" link set lo up || fail 'no network for the engine'
  nsenter --net="/run/netns/$engine" dockerd --data-root "$scratch/engine/data" \
    --exec-root "$scratch/engine/exec" -H "$DOCKER_HOST" --pidfile "$scratch/engine/pid" \
    >engine.log 2>&1 &
  engine_process=$!
  wait_until "$deadline" engine_answers || { cat engine.log; fail 'the engine does not start'; }
}

deploy() { there bash "$top/scripts/docker/deploy.sh" "$@"; }
rkv_in() { docker exec "$1" rkv --timeout 5 "${@:2}"; }   # container, arguments
is_healthy() { rkv_in "$1" health >/dev/null 2>&1; }
all_are_up() {   # container; as that replica sees it
  ! rkv_in "$1" -w json status 2>/dev/null | grep -q '"up": false'
}
has_key() { [[ $(rkv_in "$1" get "$2" 2>/dev/null) == "$3" ]]; }   # container, key, value
fetch() { there curl --noproxy '*' -fsS "$@"; }
address_in() { docker inspect --format '{{.NetworkSettings.Networks.rkv.IPAddress}}' "$1"; }

step 'an engine, and a base image without a registry'
make_bare_debian || fail 'mmdebstrap'
start_engine
docker import "$debian/base.tar" "$base_image" >/dev/null || fail 'docker import'
mkdir context && cp "$packages"/*.deb "$debian"/needed/*.deb context || fail 'make deb comes first'

step 'deploy.sh'
expect_status 0 deploy --packages context
expect_equal 'the addresses' "$output" "$(printf 'rkv%s 127.0.0.1:741%s\n' 1 1 2 2 3 3 4 4 5 5)"
expect_equal 'what others can reach' "$(there ss -Hltun | grep -v '127\.0\.0\.')" ''
expect_equal 'the user' "$(docker exec rkv1 id)" \
  'uid=100(rkvd) gid=101(rkvd) groups=101(rkvd)'
expect_equal 'its numbers' "$(docker image inspect --format '{{.Config.User}}' rkv)" 100:101
for name in rkv1 rkv2 rkv3 rkv4 rkv5; do
  expect_equal "errors of $name" "$(docker logs "$name" 2>&1 | grep -i ' error ')" ''
done
expect_status 0 docker exec rkv1 sh -c '! command -v gcc && ! command -v cc'
echo "  the image has $(($(docker image inspect --format '{{.Size}}' rkv) / 1000000)) MB," \
  "$(($(docker image inspect --format '{{.Size}}' "$base_image") / 1000000)) of them Debian"

step 'the status pages'
expect_status 0 deploy status
for id in 1 2 3 4 5; do
  expect_match 'stderr' "$error" "status page of rkv$id: http://127.0.0.1:841$id/"
  expect_equal "/readyz of rkv$id" "$(fetch "http://127.0.0.1:841$id/readyz")" ok
done

step 'the Docker host is an admin, another container only writes, and a web page gets nothing'
expect_status 0 there "$RKV" -s 127.0.0.1:7411 limit 1GiB
beside() { docker run --rm --network rkv --entrypoint rkv rkv -s rkv1 "$@"; }
expect_status 0 beside put color blue
expect_status 5 beside limit 2GiB
expect_match 'the refusal' "$error" '--trust'
expect_status 22 fetch --header 'Host: rebound.example' http://127.0.0.1:8411/status.json

step 'run_client.sh, over TCP and UDP'
run_client() { there bash "$top/scripts/docker/run_client.sh" "$@"; }
time='^[0-9-]{10} [0-9:]{8}\.[0-9]{3} +[0-9]+\.[0-9] ms  '
for transport in TCP UDP; do
  [[ $transport == TCP ]] && port=7411 || port=7414
  run_client "client-$transport" $port $transport < <(printf 'put by %s\nget by\nget absent\n' \
    "$transport") >client.out || fail "run_client.sh: $(<client.out)"
  cat client.out
  cmp -s client.out "client-$transport.log" || fail 'the log differs from the output'
  for what in "put client-$transport/5 value-5 -> ok version 1" \
    "get client-$transport/5 -> value-5" "del client-$transport/5 -> ok" \
    "get by -> $transport" 'get absent -> .*not found.*'; do
    grep -qE "$time$what\$" client.out || fail "no line '$what'"
  done
  expect_equal 'the number of operations' "$(wc -l <client.out)" 18
done

step 'a gateway for the clients of etcd'
recipe=$(sed -n '/^    docker run -d --name rkv-etcd/,/^$/p' "$top/docs/etcd.txt")
expect_status 0 bash -ec "$recipe"
etcd_reads() { [[ $(there etcdctl get "$1" --print-value-only 2>&1) == "$2" ]]; }   # key, value
wait_until "$deadline" etcd_reads by UDP || fail "the gateway: $(docker logs rkv-etcd 2>&1)"
expect_status 0 there etcdctl lease list
expect_status 22 fetch --header 'Host: rebound.example' --data '{"key":"Ynk="}' \
  http://127.0.0.1:2379/v3/kv/range
docker rm --force --volumes rkv-etcd >/dev/null

step 'a backup and a restore'
mapfile -t recipes < <(grep '^    docker exec .*all\.dump$' "$top/docs/install.txt")
expect_status 0 bash -c "${recipes[0]}"
expect_status 0 rkv_in rkv2 put by mistake
expect_status 0 bash -c "${recipes[1]}"
has_key rkv5 by UDP || fail 'rkv5 lacks the restored value'

step 'a container is killed: the others go on, and it catches up'
docker kill rkv1 >/dev/null || fail 'docker kill'
wait_until "$deadline" rkv_in rkv2 put killed 1 >/dev/null 2>&1 || fail 'no write without rkv1'
expect_status 3 deploy status
expect_match 'status without rkv1' "$output" 'rkv2:7411 +(leader|follower)'
expect_status 0 run_client client-of-rkv1 7411 TCP <<<'get killed'
expect_match 'the client of rkv1' "$output" 'get killed -> 1$'
expect_status 2 run_client u 7412 TCP
docker start rkv1 >/dev/null
wait_until "$deadline" has_key rkv1 killed 1 || fail 'rkv1 does not catch up'

step 'one is cut off from the network'
docker network disconnect rkv rkv2 || fail 'disconnect'
wait_until "$deadline" rkv_in rkv3 put cut 2 >/dev/null 2>&1 || fail 'no write without rkv2'
expect_status 3 rkv_in rkv2 health   # it cannot know what the others have written
docker network connect rkv rkv2 || fail 'connect'
wait_until "$deadline" has_key rkv2 cut 2 || fail 'rkv2 does not catch up'

step 'one comes back with another address'
before=$(address_in rkv3)
docker stop rkv3 >/dev/null
docker run --detach --name squatter --network rkv rkv >/dev/null || fail 'docker run'
docker start rkv3 >/dev/null
[[ $(address_in rkv3) != "$before" ]] || fail "rkv3 still has $before"
began=${EPOCHREALTIME/./}
for name in rkv3 rkv1 rkv2 rkv4 rkv5; do
  wait_until "$deadline" all_are_up "$name" ||
    fail "$name does not see all: $(rkv_in "$name" status)"
done
echo "  the others follow within $(((${EPOCHREALTIME/./} - began) / 1000)) ms"
docker rm --force --volumes squatter >/dev/null

step 'all are restarted'
docker restart rkv1 rkv2 rkv3 rkv4 rkv5 >/dev/null || fail 'docker restart'
for name in rkv1 rkv2 rkv3 rkv4 rkv5; do
  wait_until "$deadline" has_key "$name" cut 2 || fail "$name does not serve"
done

step 'one loses its data and is replaced'
docker rm --force rkv4 >/dev/null && docker volume rm rkv4 >/dev/null || fail 'docker rm'
expect_status 0 rkv_in rkv1 member replace 4 rkv6 --no-wait
recipe=$(sed -nE 's/^    (docker volume create .* rkv6)  .*/\1/p' "$top/docs/recovery.txt")
expect_status 0 bash -ec "$recipe"
expect_status 0 deploy --packages context
expect_status 0 docker exec rkv1 rkv --timeout "$deadline" member replace 4 rkv6
wait_until "$deadline" has_key rkv6 cut 2 || fail 'rkv6 does not have the data'
expect_status 0 run_client client-of-rkv6 7416 UDP <<<'get cut'
expect_match 'the client of rkv6' "$output" 'get cut -> 2$'

step 'the cluster outlives a prune of its network, and of its containers'
for what in network system; do
  expect_status 0 deploy stop
  expect_status 0 docker "$what" prune --force
  expect_status 0 deploy --packages context
  expect_equal 'the addresses' "$output" "$(printf 'rkv%s 127.0.0.1:741%s\n' 1 1 2 2 3 3 5 5 6 6)"
  expect_equal "the value after $what prune" "$(rkv_in rkv6 get cut)" 2
done
expect_status 0 deploy stop
expect_status 0 docker system prune --force

step 'clean; then three replicas, other ports, and a restart'
expect_status 0 deploy clean
expect_equal 'what is left' \
  "$(docker ps -aq; docker volume ls -q; docker network ls -qf name=rkv)" ''
expect_status 0 deploy --packages context --replicas 3 --port 7500 --publish 127.0.0.2
expect_equal 'the addresses' "$output" "$(printf 'rkv%s 127.0.0.2:750%s\n' 1 0 2 1 3 2)"
expect_status 0 rkv_in rkv1 put kept value
expect_status 0 deploy stop
docker rm rkv2 >/dev/null   # as for a new image; its volume is there
expect_status 2 deploy --packages context --replicas 5
expect_match 'stderr' "$error" 'created with --replicas 3'
expect_status 2 deploy --packages context --port 1111
expect_match 'stderr' "$error" 'published at 127.0.0.2:7500.*docker rm --force rkv1 rkv3$'
expect_status 0 deploy --packages context
expect_equal 'the addresses' "$output" "$(printf 'rkv%s 127.0.0.2:750%s\n' 1 0 2 1 3 2)"
expect_equal 'the value' "$(rkv_in rkv2 get kept)" value
expect_status 0 deploy status
expect_match 'status' "$output" 'rkv3:7411 +(leader|follower)'
expect_status 2 deploy --replicas many

step 'volumes without labels, as release 0.1.0 made them, and nothing else'
expect_status 0 deploy stop
expect_status 0 docker system prune --force
for name in rkv1 rkv2 rkv3; do
  folder=$(docker volume inspect --format '{{.Mountpoint}}' "$name")
  mv "$folder" kept && mkdir "$folder" && docker volume rm "$name" >/dev/null &&
    docker volume create "$name" >/dev/null && mv -T kept "$folder" || fail "$name keeps its labels"
done
expect_status 1 deploy clean
expect_match 'stderr' "$error" 'docker volume rm rkv1 rkv2 rkv3$'
expect_status 0 deploy --packages context
expect_equal 'the value' "$(rkv_in rkv3 get kept)" value
expect_status 0 deploy clean
expect_equal 'what is left' "$(docker ps -aq; docker volume ls -q)" ''

step 'deploy.sh --tls'
expect_status 0 deploy --packages context --replicas 3 --tls operator
settings=$(grep '^  export ' <<<"$error")
expect_match 'stderr' "$error" 'status page of rkv2: https://127.0.0.1:8412/'
expect_status 0 fetch --cacert operator/tls/ca.pem https://127.0.0.1:8412/readyz
as_operator() { there bash -c "$settings"$'\n''exec "$@"' bash "$RKV" "$@"; }
expect_status 0 as_operator -s localhost:7412 put greeting hello
expect_status 5 there "$RKV" -s localhost:7412 get greeting
expect_status 0 deploy status
expect_status 0 docker exec rkv1 env -u RKV_TLS_CA -u RKV_TLS_CERT -u RKV_TLS_KEY rkv-health
expect_status 2 deploy --packages context --tls another
expect_status 2 run_client alice 7411 TCP
expect_match 'stderr' "$error" 'certificate alice$'
expect_status 0 bash "$top/scripts/kv_r.sh" -d operator certificate alice
tail -n 1 <<<"$output" >>operator/tls/access
expect_status 0 deploy --packages context
expect_status 0 run_client alice 7411 TCP <<<'get greeting'
expect_match 'the client' "$output" 'get alice/5 -> value-5.*get greeting -> .*denied'
expect_status 0 as_operator -s localhost:7411 member add rkv4 --no-wait
expect_status 0 docker volume create --label rkv.replica rkv4
expect_status 0 deploy --packages context
expect_status 0 as_operator -s localhost:7414 get greeting
echo 'a wrong line' >>operator/tls/access
expect_status 1 deploy --packages context
expect_match 'stderr' "$error" 'rkv1: .*access:[0-9]+'
sed -i '$d' operator/tls/access
expect_status 0 deploy stop
expect_status 0 docker system prune --force
expect_status 0 deploy --packages context
expect_status 5 there "$RKV" -s localhost:7412 get greeting
expect_status 0 deploy clean

step 'five replicas by the compose file'
compose_file=$top/scripts/docker/compose.yaml
compose() { there docker-compose -p five -f "$compose_file" "$@"; }
compose_up() {   # sets $names
  expect_status 0 compose up -d
  mapfile -t names < <(docker ps --filter label=rkv.compose --format '{{.Names}}' | sort)
  expect_equal 'the number of containers' "${#names[@]}" 5
}
expect_all_to_serve() {
  for name in "${names[@]}"; do
    wait_until "$deadline" is_healthy "$name" || fail "$name does not serve"
  done
}
waits_for_init() { docker logs "$1" 2>&1 | grep -e --init >/dev/null; }
compose_up
for name in "${names[@]}"; do
  wait_until "$deadline" waits_for_init "$name" || fail "$name does not wait for --init"
done
read -ra recipe < <(sed -n 's/^    docker compose .* exec //p' "$top/docs/install.txt")
expect_status 0 compose exec -T "${recipe[@]}"
expect_all_to_serve
expect_status 0 run_client client-of-compose 7411 TCP <<<'put greeting hello'
expect_status 0 rkv_in "${names[4]}" get greeting
expect_equal 'the value' "$output" hello
expect_status 0 deploy status
expect_match 'status' "$output" 'rkv5:7411 +(leader|follower)'
expect_match 'stderr' "$error" 'status page of five.rkv1.1: http://127.0.0.1:8411/'
expect_status 0 fetch http://127.0.0.1:8411/readyz
expect_status 1 deploy stop
expect_match 'stderr' "$error" 'those of compose.yaml'

step 'a container of compose loses its volume, and takes its own place again'
votes_anew() {
  rkv_in "${names[0]}" member list | tr '\n' ' ' | grep -E ' 6 +rkv4:7411 [ 0-9]*votes.*is finished'
}
expect_to_replace_itself() {
  expect_status 0 compose rm --stop --force rkv4
  expect_status 0 docker volume rm five_rkv4
  compose_up
  wait_until "$deadline" votes_anew >/dev/null || fail "$(rkv_in "${names[0]}" member list)"
  wait_until "$deadline" has_key "${names[3]}" greeting hello || fail 'rkv4 does not have the data'
}
expect_to_replace_itself

step 'the gateway of the compose file'
expect_status 0 compose --profile etcd up -d
wait_until "$deadline" etcd_reads greeting hello || fail "the gateway: $(compose logs etcd)"
expect_match 'the members' "$(there etcdctl member list)" 'http://127.0.0.1:2379'
expect_status 0 there etcdctl lease list
expect_match 'the metrics' "$(fetch http://127.0.0.1:8379/metrics)" rkv_etcd_
gateway_is_healthy() { [[ -n $(docker ps --quiet -f name=etcd -f health=healthy) ]]; }
wait_until "$deadline" gateway_is_healthy || fail 'the health check of the gateway fails'
compose --profile etcd down --volumes >compose.log 2>&1 || fail "docker-compose: $(<compose.log)"

step 'volumes of --create, as the compose file of 0.4.0 made them, go on under this one'
export CLUSTER_ID=000102030405060708090a0b0c0d0e0f
cp "$top/scripts/docker/replicas.conf" .
sed -E "/RKVD_JOIN/d; s/--name rkv(.)/--id \1 --create --cluster-id $CLUSTER_ID/" \
  "$compose_file" >older.yaml
compose_file=$PWD/older.yaml compose_up
expect_all_to_serve
expect_status 0 rkv_in "${names[0]}" put greeting hello
compose_up
expect_all_to_serve
says_file_may_go() { rkv_in "$1" status 2>&1 | grep -e '--replicas .* may go' >/dev/null; }
for name in "${names[@]}"; do
  wait_until "$deadline" says_file_may_go "$name" || fail "$name: $(rkv_in "$name" status)"
done
unset CLUSTER_ID
compose_up
expect_all_to_serve
expect_to_replace_itself
expect_status 0 compose down --volumes

step 'the image of docs/kubernetes.txt'
mkdir -p page/packages && cp "$packages"/rkv{,d,-etcd}_*.deb "$debian"/needed/*.deb page/packages &&
  cp -r "$top/scripts" page || fail 'no tree'
line=$(sed -nE 's/^    (docker build)/\1/p' "$top/docs/kubernetes.txt")
skip="--build-arg BUILDER=$base_image --build-arg BASE=$base_image --build-arg HAS_PACKAGES=yes"
expect_status 0 env -C page bash -ec "$line $skip"
expect_status 0 docker tag registry.example/rkv:1 rkv
expect_status 0 docker save --output "$top/build/image.tar" rkv
echo 'passed: deploy.sh, run_client.sh and compose.yaml'
