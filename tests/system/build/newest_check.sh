#!/bin/bash
# make check-newest: builds all programs with the newest compiler and libraries of conda-forge, and
# runs the demos and etcdctl on them. It needs micromamba, and the packages of scripts/check.sh.
# build/newest keeps the libraries and the programs; remove it to look for newer ones.
set -euo pipefail
cd "$(dirname "$0")/../../.."
unset MAKEFLAGS MFLAGS MAKELEVEL MAKEOVERRIDES
build=build/newest
prefix=$PWD/$build/conda
extra=$PWD/$build/conda-extra

create() {   # folder, packages and options...
  micromamba create --quiet --yes --override-channels --channel conda-forge --prefix "$@"
}

install_libraries() {
  command -v micromamba >/dev/null || { echo 'check-newest: micromamba is not on PATH'; exit 1; }
  rm -rf $build
  create "$prefix" gxx fmt libboost-devel libprotobuf rocksdb pkg-config libtirpc libhiredis \
    libedit libjemalloc nlohmann_json tsl_robin_map xxhash zlib openssl libnghttp2 libxcrypt \
    simdjson isa-l libsystemd0
  # spdlog is installed apart, because its package would hold fmt back. The libraries and
  # headers that conda-forge lacks are Debian's.
  create "$extra" --no-deps spdlog
  cp -r /usr/include/{csv.h,protozero,systemd} "$extra/include"
  cp -P "$(gcc -print-file-name=libcsv.so)"* "$extra/lib"
  ln -s "$prefix/lib/libsystemd.so.0" "$extra/lib/libsystemd.so"
  touch $build/installed
}

sh scripts/deps.sh build quick
[[ -f $build/installed ]] || install_libraries
PATH=$prefix/bin:$PATH make BUILD=$build all etcd TIRPC_INCLUDE="$prefix/include/tirpc" \
  CPPFLAGS="-isystem $prefix/include -isystem $extra/include -DSPDLOG_FMT_EXTERNAL" \
  LDFLAGS="-L$prefix/lib -L$extra/lib -Wl,--disable-new-dtags,-rpath,$prefix/lib:$extra/lib"
printf '%s\n' "$prefix"/conda-meta/{gxx,fmt,libboost,libprotobuf,rocksdb}-[0-9]* |
  sed -E 's|.*/(.*)-(.*)-.*|\1 \2|'
BUILD=$build python3 tests/run.py demo_test etcd_etcdctl_test http_port_test
