#!/bin/sh
# Installs the Debian packages that are missing for what is asked:
#   build   to compile rkvd and rkv          check   to run all tests
#   quick   to run the quick set of tests    arm64   to run make check-arm64
#   etcd    also to compile rkv-etcd         demo    also rpcinfo, for kv_r.sh demo
#   lint    to run make lint                 fuzz    to run make fuzz
#   bench   what make bench compares with    deb     to run make deb
#   check-packages, check-containers, check-kubernetes    for the targets of make with these names
#   monitoring                               to run make check-monitoring
#   all     what build, check, lint and fuzz need (the default)
# GCC 16, and CMake 4.4 for one test, are not among them: Debian 12 and 13 have older versions.
# As root, or through sudo where there is one; otherwise it says what to install and fails. When
# nothing is missing it does nothing. It starts no service, and leaves none enabled that it has
# installed. Without dpkg it names the packages, and succeeds.
set -eu

build_packages='g++ gcc cpp make libc6-dev libtirpc-dev rpcsvc-proto libboost-program-options-dev
  librocksdb-dev libsnappy-dev libspdlog-dev libfmt-dev nlohmann-json3-dev libxxhash-dev libedit-dev
  libjemalloc-dev robin-map-dev zlib1g-dev libzstd-dev libhiredis-dev libabsl-dev libcsv-dev
  libsimdjson-dev libssl-dev libisal-dev libprotozero-dev libsystemd-dev'
etcd_packages='libnghttp2-dev libprotobuf-dev protobuf-compiler pkg-config'
# Tests run servers of their own, such as Redis and sshd, where nothing else sees them.
quick_packages='libcppunit-dev python3 iproute2 procps openssl rpcbind redis-server etcd-client
  tini'
check_packages="$quick_packages strace tshark openssh-client openssh-server patch e2fsprogs mount
  zsh fish etcd-server gnutls-bin stunnel4 curl python3-etcd3 ccache"
lint_packages='clang-format-22 clang-tidy-22 git python3 shellcheck flake8 mypy'
# llvm has the symbolizer, which names the functions in a sanitizer's report.
fuzz_packages='clang-22 libclang-rt-22-dev llvm-22'
bench_packages='etcd-server libzookeeper-java default-jre-headless redis-server openssl
  python3 strace iproute2'
monitoring_packages='prometheus chromium chromium-driver fonts-dejavu-core'
deb_packages="debhelper build-essential $etcd_packages"
bare_hosts_packages="$deb_packages mmdebstrap iproute2 procps etcd-client openssl"
check_packages_packages="$bare_hosts_packages lintian systemd-container"
check_containers_packages="$bare_hosts_packages docker.io docker-compose curl"
check_kubernetes_packages='containerd runc containernetworking-plugins iptables iproute2 procps
  openssl curl etcd-client python3'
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
    quick) wanted="$wanted $etcd_packages $quick_packages" ;;
    arm64) wanted="$wanted g++-aarch64-linux-gnu qemu-user" ;;
    lint) wanted="$wanted $etcd_packages $lint_packages" ;;
    fuzz) wanted="$wanted $etcd_packages $fuzz_packages" ;;
    bench) wanted="$wanted $etcd_packages $bench_packages" ;;
    deb) wanted="$wanted $deb_packages" ;;
    monitoring) wanted="$wanted $monitoring_packages" ;;
    check-packages) wanted="$wanted $check_packages_packages" ;;
    check-containers) wanted="$wanted $check_containers_packages" ;;
    check-kubernetes) wanted="$wanted $check_kubernetes_packages" ;;
    all)
      wanted="$wanted $build_packages $etcd_packages $check_packages $lint_packages $fuzz_packages"
      ;;
    -h | --help) sed -n '2,/^set/s/^# \{0,1\}//p' "$0"; exit 0 ;;
    *) fail "no such set of packages: $set_name; sh scripts/deps.sh --help lists them" 2 ;;
  esac
done

if ! command -v dpkg-query >/dev/null; then
  # shellcheck disable=SC2086 # one line
  echo 'deps.sh: this system has no dpkg. It needs what these Debian packages have:' $wanted >&2
  exit 0
fi

installed_packages() {   # their states, as a pattern
  dpkg-query -W -f '${db:Status-Status} ${Package}\n' | sed -nE "s/^($1) //p"
}
installed=$(installed_packages installed)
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

# Debian enables the services of a package by links in /etc. This undoes the links to the files of
# new packages, as `systemctl disable` would. It needs no systemd, and spares a user's own unit of
# the same name.
present='installed|unpacked|half-[a-z]+|triggers-[a-z]+'
before=$(installed_packages "$present")
disable_new_services() {
  new=$(installed_packages "$present" | grep -vxF "$before") || return 0
  # shellcheck disable=SC2086 # one word for each package
  files=$(dpkg-query -L $new | sed -nE 's|^(/usr)?(/lib/systemd/)|\2|p; s|^/etc(/init.d/)|..\1|p')
  disabled=$(find /etc/systemd /etc/rc?.d/S* -type l -printf '%l %p\n' 2>/dev/null |
    while read -r target link; do
      printf '%s\n' "$files" | grep -qxF "${target#/usr}" || continue
      case $link in
        /etc/rc*) $as_root mv "$link" "${link%/S*}/K${link##*/S}" ;;
        *) $as_root rm "$link" ;;
      esac
      echo "${target##*/}"
    done | sort -u | xargs)
  [ -z "$disabled" ] || echo "deps.sh: these new services do not start at boot: $disabled" >&2
}

has_own_policy=
finish() {
  [ -z "$has_own_policy" ] || $as_root rm -f "$policy"
  disable_new_services
}
trap finish EXIT
trap 'exit 1' INT TERM HUP

# Debian asks this program whether a new service may start. It is there only while this script runs,
# and one that exists is kept.
if [ ! -e "$policy" ]; then
  has_own_policy=yes
  printf '#!/bin/sh\nexit 101\n' | $as_root tee "$policy" >/dev/null
  $as_root chmod 755 "$policy"
fi

apt="$as_root env DEBIAN_FRONTEND=noninteractive apt-get -q -o DPkg::Lock::Timeout=300"
$apt update >&2 </dev/null || fail 'apt-get update failed; is there a network?'
# shellcheck disable=SC2086
$apt install -y --no-install-recommends $missing >&2 </dev/null ||
  fail "apt-get could not install$missing"
