#!/bin/bash
# The programs start where GCC is only on PATH, so that the loader does not know its libstdc++.
# needs: root unshare mount dpkg
# timeout: 120
[[ -n ${HAS_OWN_MOUNTS:-} ]] || HAS_OWN_MOUNTS=1 exec unshare --mount bash "$0" "$@"
. "$(dirname "$0")/../lib/lib.sh"
needs_plain_build 'the programs find their libstdc++' || skip_test
unset MAKEFLAGS LD_LIBRARY_PATH

step 'make install'
# With -o, make builds nothing anew beside the other tests.
expect_status 0 make -C "$repository" -o all -o etcd BUILD="$BUILD" STAGE="$PWD/stage" \
  PREFIX="$PWD/prefix" install

# A host may have replaced Debian's library, or have told the loader of the compiler's.
debians=$(dpkg -L libstdc++6 | grep -m 1 -E '/libstdc\+\+\.so\.6\.[0-9.]+$')
used=$(readlink -f "${debians%/*}/libstdc++.so.6")
[[ $debians -ef $used ]] || mount --bind "$debians" "$used" || fail 'the library cannot be hidden'
touch no-cache
mount --bind no-cache /etc/ld.so.cache || fail 'the cache cannot be hidden'

step 'the programs of the build, and the installed ones'
for program in "$BUILD"/{rkv,rkvd,rkv-etcd,failpoints/rkvd} prefix/{bin/rkv,sbin/rkv{d,-etcd}}; do
  expect_status 0 "$program" --version
done

step 'a program of another compiler loads librkv'
LD_BIND_NOW=1 LD_PRELOAD="libstdc++.so.6 $PWD/prefix/lib/librkv.so.1" expect_status 0 /bin/true
expect_equal 'stderr' "$error" ''
