#!/bin/bash
# What make install installs is enough to build programs elsewhere: in C++ with librkv, and in C
# with kv.x alone. They work, also while replicas are killed. make uninstall removes everything.
# needs: pkg-config rpcgen g++ gcc
# timeout: 600
# also with TLS
# shellcheck disable=SC2154 # variables of lib.sh
. "$(dirname "${BASH_SOURCE[0]}")/../lib/lib.sh"
. "$(dirname "${BASH_SOURCE[0]}")/library_lib.sh"

step 'make install'
make_there install
export PKG_CONFIG_PATH=$prefix/lib/pkgconfig LD_LIBRARY_PATH=$prefix/lib
expect_equal 'the version' "librkv $(pkg-config --modversion librkv)" \
  "librkv $("$prefix/bin/rkv" --version | grep -oE '[0-9]+\.[0-9]+\.[0-9]+')"
for unit in rkvd.service rkvd@.service; do
  grep -q "^ExecStart=$prefix/sbin/rkvd " "$prefix/lib/systemd/system/$unit" ||
    fail "$unit does not start the installed rkvd"
done

step 'programs are compiled outside of the source tree'
read -ra flags < <(pkg-config --cflags --libs librkv)
compile "${cxx[@]}" -std=c++17 "${strict[@]}" -o visits "$examples/visits.cc" "${flags[@]}"
client=$repository/tests/system/clients/library_client.cc
compile "${cxx[@]}" -std=c++17 "${strict[@]}" -o library_client "$client" "${flags[@]}"
read -ra static < <(pkg-config --cflags --libs --static librkv)
compile "${cxx[@]}" -std=c++23 -o static_client "$client" \
  "${static[@]/#-lrkv/$prefix/lib/librkv.a}"
names=(features coordination)
needs_plain_build 'the program process' && names+=(process)
! with_tls || names+=(tls)
for name in "${names[@]}"; do
  compile "${cxx[@]}" -std=c++17 "${strict[@]}" -o "$name" "${client/_client/_$name}" "${flags[@]}"
done
cp "$examples/hello.c" "$prefix/include/rpcsvc/kv.x" .
rpcgen -M kv.x || fail 'rpcgen'
compile "${cc[@]}" -I/usr/include/tirpc -o hello hello.c kv_clnt.c kv_xdr.c -ltirpc

step 'the library has no names but those of its header'
exported=$(nm -DC --defined-only "$prefix/lib/librkv.so" | cut -d' ' -f3- |
  grep -vE '^(librkv::|LIBRKV_1)')
expect_equal 'what else is exported' "$exported" ''

step 'every function'
start_cluster 3
expect_status 0 ./library_client "$servers"
"$RKV" -s "$servers" del --all >/dev/null || fail 'the keys cannot be removed'
expect_status 0 ./features "$servers" replicas.conf

step 'watchers, leases and locks'
expect_status 0 ./coordination "$servers"

step 'a program forks, and runs out of descriptors and of memory'
sanitized || expect_status 0 ./process "$servers"   # a sanitizer has an allocator of its own

if ! with_tls && needs_release 'the programs that tested librkv 0.5.0 compile unchanged'; then
  for name in client features coordination; do
    git -C "$repository" show "$released_commit:tests/system/clients/library_$name.cc" \
      >"old_$name.cc"
    compile "${cxx[@]}" -std=c++17 -fsyntax-only -I"${client%/*}" "old_$name.cc" "${flags[@]}"
  done
fi

step 'the static library'
"$RKV" -s "$servers" del --all >/dev/null || fail 'the keys cannot be removed'
unset LD_LIBRARY_PATH
expect_status 0 ./static_client "${address_of_replica[3]}"

if ! with_tls; then   # neither UDP nor libtirpc has TLS
  step 'UDP'
  "$RKV" -s "$servers" del --all >/dev/null || fail 'the keys cannot be removed'
  expect_status 0 ./static_client "${address_of_replica[2]}" udp

  step 'a C program with stubs of rpcgen'
  expect_status 0 ./hello 127.0.0.1 "${port_of_replica[1]}" 127.0.0.1 "${port_of_replica[2]}"
  expect_equal 'what it has put' "$(rkv_at 3 get hello)" world
fi

step 'visits are counted once each, while every replica is killed'
# Runs the program again and again until there is a file "stop", and checks the sum after each run.
visit() {
  local sum=0 said servers=${address_of_replica[1]}
  until [[ -e stop ]]; do
    ((sum += 3000))
    said=$(LD_LIBRARY_PATH=$prefix/lib ./visits "$servers" index.html 3000) || exit 1
    expect_equal 'what it says' "$said" "$sum index.html"
    servers=$(IFS=,; echo "${address_of_replica[*]:1}")   # replica 1 may be down now
  done
}
start_process visits.log visit
visits=$pid
visits_exceed() {   # number
  (($(rkv_at "$2" get visits/index.html 2>/dev/null || echo 0) > $1))
}
for id in 1 2 3; do
  wait_until "$deadline" visits_exceed $((id * 100)) "$id" || fail "no visits: $(<visits.log)"
  kill_replicas "$id"
  start_replicas "$id"
done
touch stop
wait_for_end "$visits"
((ended_with == 0)) || fail "the visits: $(<visits.log)"

if with_tls; then
  step 'files that the program names: access rules, the way to the leader, and renewals'
  expect_status 0 "$RKV" -s "$servers" member move-leader 2
  expect_status 0 env -u RKV_TLS_CA -u RKV_TLS_CERT -u RKV_TLS_KEY LD_LIBRARY_PATH="$prefix/lib" \
    ./tls "${address_of_replica[@]:1:2}" "$tls_directory/"{ca.pem,app.pem,app.key}
fi

step 'make uninstall'
make_there uninstall
expect_equal 'what is left' "$(find "$prefix" ! -type d)" ''
[[ ! -e $prefix/share/doc/rkv && ! -e $prefix/share/rkv ]] || fail 'folders of rkv are left'
