# A replica of rkv, its client, and the gateway rkv-etcd. deploy.sh builds this image, from a folder
# with client.sh, health.sh and the packages of `make deb`. What they depend on comes from Debian,
# or from the same folder if there is no network.
#
#   docker run -d --name rkv1 -v rkv1:/var/lib/rkvd rkv           a replica of its own
#   docker exec rkv1 rkv put greeting hello

# The system on which the packages were built.
ARG BASE=debian:12-slim
FROM $BASE
COPY *.deb client.sh health.sh /packages/
# Kubernetes needs the user as a number. The volumes of older images belong to these numbers too.
RUN groupadd --system --gid 101 rkvd \
    && useradd --system --uid 100 --gid rkvd --home-dir /var/lib/rkvd -s /usr/sbin/nologin rkvd \
    && install="apt-get install -q -y --no-install-recommends" \
    && { $install /packages/*.deb || { apt-get update -q && $install /packages/*.deb; }; } \
    && install -m 755 /packages/client.sh /usr/bin/rkv-client \
    && install -m 755 /packages/health.sh /usr/bin/rkv-health \
    && rm -rf /packages /var/lib/apt/lists/* /var/cache/apt/* /var/log/apt /var/log/dpkg.log
USER 100:101
VOLUME /var/lib/rkvd
EXPOSE 7411/tcp 7411/udp 7412/tcp 2379/tcp 8411/tcp
ENV RKVD_DATA_DIR=/var/lib/rkvd/data RKVD_RPCBIND=off RKV_ETCD_LISTEN=*:2379
HEALTHCHECK --interval=5s --timeout=5s --start-period=60s CMD ["rkv-health"]
ENTRYPOINT ["rkvd"]
