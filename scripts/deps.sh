#!/bin/sh
# Installs the Debian packages that are missing for what is asked:
#   build   to compile rkvd and rkv          check   to run the tests
#   etcd    also to compile rkv-etcd         demo    also rpcinfo, for kv_r.sh demo
#   lint    to run make lint                 fuzz    to run make fuzz
#   bench   what make bench compares with    deb     to run make deb
#   check-packages, check-containers         to run the targets of make with these names
#   monitoring                               to run make check-monitoring
#   all     what build, check, lint and fuzz need (the default)
# As root, or through sudo where there is one; otherwise it says what to install and fails. When
# nothing is missing it does nothing. No service is started by it.
set -eu

build_packages='g++ gcc cpp make libc6-dev libtirpc-dev rpcsvc-proto libboost-program-options-dev
  librocksdb-dev libsnappy-dev libspdlog-dev libfmt-dev nlohmann-json3-dev libxxhash-dev libedit-dev
  libjemalloc-dev robin-map-dev zlib1g-dev libzstd-dev libhiredis-dev libabsl-dev libcsv-dev
  libssl-dev'
etcd_packages='libnghttp2-dev libprotobuf-dev protobuf-compiler'
# Tests run an rpcbind and an sshd of their own, where nothing else sees them.
check_packages='libcppunit-dev pkg-config rpcbind strace python3 tshark openssh-client
  openssh-server iproute2 patch e2fsprogs mount zsh fish redis-server etcd-server etcd-client
  openssl gnutls-bin stunnel4 curl procps'
lint_packages='clang-format clang-tidy git python3 shellcheck flake8 mypy'
# llvm has the symbolizer, which names the functions in a sanitizer's report.
fuzz_packages='clang libclang-rt-dev llvm'
bench_packages='etcd-server libzookeeper-java default-jre-headless redis-server openssl
  python3 strace iproute2'
monitoring_packages='prometheus chromium chromium-driver fonts-dejavu-core'
deb_packages="debhelper build-essential $etcd_packages"
bare_hosts_packages="$deb_packages mmdebstrap iproute2 procps etcd-client openssl"
check_packages_packages="$bare_hosts_packages lintian systemd-container"
check_containers_packages="$bare_hosts_packages docker.io docker-compose curl"
# From Debian 13 on, the command docker has a package of its own.
if grep -qsE '^(1[3-9]|[2-9][0-9])\.' /etc/debian_version; then
  check_containers_packages="$check_containers_packages docker-cli"
fi
policy=/usr/sbin/policy-rc.d

fail() {
  echo "deps.sh: $1" >&2
  exit "${2:-1}"
}

wanted=
[ $# -gt 0 ] || set -- all
for set_name; do
  case $set_name in
    build) wanted="$wanted $build_packages" ;;
    demo) wanted="$wanted rpcbind" ;;
    etcd) wanted="$wanted $etcd_packages" ;;
    check) wanted="$wanted $etcd_packages $check_packages" ;;
    lint) wanted="$wanted $etcd_packages $lint_packages" ;;
    fuzz) wanted="$wanted $etcd_packages $fuzz_packages" ;;
    bench) wanted="$wanted $etcd_packages $bench_packages" ;;
    deb) wanted="$wanted $deb_packages" ;;
    monitoring) wanted="$wanted $monitoring_packages" ;;
    check-packages) wanted="$wanted $check_packages_packages" ;;
    check-containers) wanted="$wanted $check_containers_packages" ;;
    all)
      wanted="$wanted $build_packages $etcd_packages $check_packages $lint_packages $fuzz_packages"
      ;;
    -h | --help) sed -n '2,/^set/s/^# \{0,1\}//p' "$0"; exit 0 ;;
    *) fail "no such set of packages: $set_name; sh scripts/deps.sh --help lists them" 2 ;;
  esac
done

command -v dpkg-query >/dev/null ||
  fail "this is not a Debian system; install what these packages have: ${wanted# }"

# shellcheck disable=SC2086 # one word for each package
installed=$(dpkg-query -W -f '${db:Status-Status} ${Package}\n' $wanted 2>/dev/null |
  sed -n 's/^installed //p')
missing=
for package in $wanted; do
  case "
$installed
" in
    *"
$package
"*) ;;
    *) missing="$missing $package" ;;
  esac
done
[ -n "$missing" ] || exit 0

as_root=
if [ "$(id -u)" != 0 ]; then
  if command -v sudo >/dev/null && sudo -n true 2>/dev/null; then
    as_root='sudo -n'
  elif command -v sudo >/dev/null && [ -t 0 ]; then
    as_root=sudo
  else
    fail "as root, run: apt-get install --no-install-recommends$missing"
  fi
fi

echo "deps.sh: installing$missing" >&2

# Where a package brings a service (rpcbind), installing it would start it. Debian asks this
# program whether it may; it is there only while this script runs, and one that exists is kept.
remove_policy() {
  $as_root rm -f "$policy"
}
if [ ! -e "$policy" ]; then
  trap remove_policy EXIT
  trap 'exit 1' INT TERM HUP
  printf '#!/bin/sh\nexit 101\n' | $as_root tee "$policy" >/dev/null
  $as_root chmod 755 "$policy"
fi

apt="$as_root env DEBIAN_FRONTEND=noninteractive apt-get -q -o DPkg::Lock::Timeout=300"
$apt update >&2 </dev/null || fail 'apt-get update failed; is there a network?'
# shellcheck disable=SC2086
$apt install -y --no-install-recommends $missing >&2 </dev/null ||
  fail "apt-get could not install$missing"
