# A replica of rkv, its client, and the gateway rkv-etcd. deploy.sh builds this image. By hand, at
# the top of the source tree:
#
#   docker build --tag rkv --file scripts/docker/Dockerfile .
#   docker run -d --name rkv1 -v rkv1:/var/lib/rkvd rkv           a replica of its own
#   docker exec rkv1 rkv put greeting hello

# A Debian with GCC 16, and the same release of Debian without it.
ARG BUILDER=gcc:16-trixie
ARG BASE=debian:13-slim

FROM $BUILDER AS packages
# Not empty: the context has the Debian packages in packages/ already, and this stage builds
# nothing. That directory also has what they depend on, if there is no network.
ARG HAS_PACKAGES=
WORKDIR /rkv
COPY scripts/deps.sh scripts/
RUN [ -n "$HAS_PACKAGES" ] || sh scripts/deps.sh build deb
COPY . .
RUN [ -n "$HAS_PACKAGES" ] || { make deb && mkdir packages \
    && mv build/deb/rkv_*.deb build/deb/rkvd_*.deb build/deb/rkv-etcd_*.deb packages; }

FROM $BASE
COPY --from=packages /rkv/packages/*.deb /packages/
COPY scripts/docker/client.sh scripts/docker/health.sh /packages/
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
