#!/bin/sh
# rkv-health: the health check of the image. If the replica has TLS and the container has no
# RKV_TLS_CA, rkv takes the replica's own files. A peer certificate needs no access rule.
if [ "${RKVD_TLS:-off}" != off ] && [ -z "${RKV_TLS_CA:-}" ]; then
  export RKV_TLS_CA="${RKVD_CA:?the health check needs RKVD_CA or RKV_TLS_CA}"
  [ -z "${RKVD_PEER_CERT:-}" ] ||
    export RKV_TLS_CERT="$RKVD_PEER_CERT" RKV_TLS_KEY="${RKVD_PEER_KEY:-}"
fi
exec rkv health
