# Five replicas on a private network; their data is in volumes. deploy.sh does the same without
# compose, and builds the image.
#
#   docker compose -p rkv -f scripts/docker/compose.yaml up -d
#   docker compose -p rkv -f scripts/docker/compose.yaml exec rkv1 rkvd --init      once
#   docker compose -p rkv -f scripts/docker/compose.yaml exec rkv1 rkv put greeting hello
#
# The status page is at http://127.0.0.1:8411/. Within the network, each container has port 8411.
#
# With --profile etcd before the command, a gateway serves the clients of etcd at 127.0.0.1:2379.
# Its metrics are at http://127.0.0.1:8379/metrics.
#
# The older program docker-compose works too. The file names no project: the names of the volumes
# begin with the project's, so a cluster that was started without -p would not find its data.
version: "3.7"

x-replica: &replica
  image: rkv
  restart: unless-stopped
  labels: [rkv.compose]   # for deploy.sh status and run_client.sh
  # A cluster of 0.4.0 or earlier was made with CLUSTER_ID, and its volumes lack the members'
  # addresses. It needs the replicas file until rkv status says that the file may go.
  entrypoint: [sh, -c, 'exec rkvd $${CLUSTER_ID:+--replicas /etc/rkv/replicas.conf} "$$@"', rkvd]
  environment:
    RKVD_JOIN: rkv1,rkv2,rkv3,rkv4,rkv5
    RKVD_HTTP: "8411"
    # The Docker host calls from the address of the network's router. Take _router out of this file
    # if you publish a port at another address than loopback.
    RKVD_TRUST: _router,etcd
    RKVD_CHECK_HOST: all
    CLUSTER_ID: ${CLUSTER_ID:-}

services:
  rkv1:
    <<: *replica
    command: --name rkv1
    ports: ["127.0.0.1:7411:7411/tcp", "127.0.0.1:7411:7411/udp", "127.0.0.1:8411:8411"]
    volumes: ["./replicas.conf:/etc/rkv/replicas.conf:ro", "rkv1:/var/lib/rkvd"]
  rkv2:
    <<: *replica
    command: --name rkv2
    volumes: ["./replicas.conf:/etc/rkv/replicas.conf:ro", "rkv2:/var/lib/rkvd"]
  rkv3:
    <<: *replica
    command: --name rkv3
    volumes: ["./replicas.conf:/etc/rkv/replicas.conf:ro", "rkv3:/var/lib/rkvd"]
  rkv4:
    <<: *replica
    command: --name rkv4
    volumes: ["./replicas.conf:/etc/rkv/replicas.conf:ro", "rkv4:/var/lib/rkvd"]
  rkv5:
    <<: *replica
    command: --name rkv5
    volumes: ["./replicas.conf:/etc/rkv/replicas.conf:ro", "rkv5:/var/lib/rkvd"]
  etcd:
    profiles: [etcd]   # the host may have an etcd at this port
    image: rkv
    restart: unless-stopped
    entrypoint: rkv-etcd
    command: --servers rkv1,rkv2,rkv3,rkv4,rkv5
    environment:
      # Where its clients reach it. For clients in containers of this network: http://etcd:2379
      RKV_ETCD_ADVERTISE: ${RKV_ETCD_ADVERTISE:-http://127.0.0.1:2379}
      RKV_ETCD_HTTP: "8411"
      RKV_ETCD_TRUST: _router
      RKV_ETCD_CHECK_HOST: all
    ports: ["127.0.0.1:2379:2379", "127.0.0.1:8379:8411"]
    healthcheck:
      test:
        - CMD
        - bash
        - -c
        - exec 3<>/dev/tcp/127.0.0.1/2379 &&
          printf 'GET /health HTTP/1.1\r\nHost:etcd\r\n\r\n' >&3 &&
          head -n 1 <&3 | grep ' 200 '

volumes:
  rkv1:
  rkv2:
  rkv3:
  rkv4:
  rkv5:
