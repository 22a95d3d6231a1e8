# shellcheck shell=bash disable=SC2016,SC2154 # text for other programs; what hosts/lib.sh sets
# What the packages have, what they need, and their sizes.

step 'lintian'
lintian --fail-on error,warning --tag-display-limit 0 "$packages"/*.changes || fail 'lintian'

expect_file() {   # package, path below /usr/share
  dpkg-deb -c "$packages/$1"_*.deb | grep -F "./usr/share/$2" | grep -v '\.gz$' >/dev/null ||
    fail "$1 has no $2"
}

step 'the manual has the names by which it is cited, and the library has examples'
for file in docs/{operating,migration}.txt src/replication/paxos/PROTOCOL.txt \
  docs/examples/kv_{client,wire}.py; do
  expect_file rkv "doc/rkv/$file"
done
dpkg-deb -c "$packages"/librkv-dev_*.deb | grep '/examples/visits\.cc$' >/dev/null ||
  fail 'librkv-dev has no example'
for file in librkvConfig.cmake librkvConfigVersion.cmake; do
  dpkg-deb -c "$packages"/librkv-dev_*.deb | grep "/cmake/librkv/$file\$" >/dev/null ||
    fail "librkv-dev has no $file"
done
expect_file rkvd rkv/rkv_alerts.yml

step 'only rkv-etcd needs protobuf and nghttp2'
expect_equal 'the packages that need them' "$(for package in "$packages"/*.deb; do
  dpkg-deb -f "$package" Depends | grep -qE 'protobuf|nghttp2' && dpkg-deb -f "$package" Package
done)" rkv-etcd

step 'sizes in MB, of the package and installed; docs/install.txt has them within a quarter'
for package in "$packages"/*.deb; do
  [[ $package == *-dbgsym_* ]] ||
    echo "$(dpkg-deb -f "$package" Package) $(stat -c %s "$package")" \
      "$(dpkg-deb -f "$package" Installed-Size)"
done | awk '
  function is_near(said, real) { return (said - real) ^ 2 <= (real / 4 + 0.05) ^ 2 }
  NR == FNR { if ($3 == "MB") { file[$1] = $2; installed[$1] = $4 }; next }
  { printf "  %-12s %4.1f %4.1f\n", $1, $2 / 1e6, $3 * 1024 / 1e6 }
  !is_near(file[$1], $2 / 1e6) || !is_near(installed[$1], $3 * 1024 / 1e6) { is_wrong = 1 }
  END { exit is_wrong }' "$repository/docs/install.txt" - || fail 'docs/install.txt has other sizes'
