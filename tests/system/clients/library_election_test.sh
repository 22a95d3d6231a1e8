#!/bin/bash
# CMake finds what make install installs, and builds the example of an election. Its candidates run
# through kills of each replica, of all replicas and of leaders, and through five epochs. There are
# never two leaders.
# needs: cmake g++
# timeout: 300
# shellcheck disable=SC2154 # variables of the libraries
. "$(dirname "$0")/../lib/lib.sh"
. "$(dirname "$0")/../lib/coordination.sh"
. "$(dirname "$0")/library_lib.sh"
unset MAKEFLAGS   # those of the calling make are not for the one of CMake

# Prints the library and the headers that find_package() finds.
find_package() {   # folder of the package, version...
  rm -rf probe && mkdir probe
  cat >probe/CMakeLists.txt <<END
cmake_minimum_required(VERSION 3.19)
project(probe NONE)
set_property(GLOBAL PROPERTY TARGET_SUPPORTS_SHARED_LIBS TRUE)
find_package(librkv ${*:2} REQUIRED NO_DEFAULT_PATH PATHS "$1")
find_package(librkv REQUIRED NO_DEFAULT_PATH PATHS "$1")
get_target_property(library librkv::librkv IMPORTED_LOCATION)
get_target_property(headers librkv::librkv INTERFACE_INCLUDE_DIRECTORIES)
message("\${library} \${headers}")
END
  { cmake -S probe -B probe/build >/dev/null; } 2>&1
}

step 'a package with DESTDIR and LIBDIR is found where it lies, in the versions that it serves'
version=$("$RKV" --version | grep -oE '[0-9]+\.[0-9]+\.[0-9]+')
root=$(realpath .)/root
staged=(DESTDIR="$root" PREFIX=/usr LIBDIR=/usr/lib/some-arch)
make_there install "${staged[@]}"
package=$root/usr/lib/some-arch/cmake/librkv
for wanted in 0.2 "$version EXACT" "0.2...$version"; do
  expect_status 0 find_package "$package" "$wanted"
  expect_equal 'what CMake finds' "$output" \
    "$root/usr/lib/some-arch/librkv.so.1 $root/usr/include"
done
for wanted in 99.0 '0.2 EXACT' "0.2...<$version"; do
  expect_status 1 find_package "$package" "$wanted"
  expect_match 'the reason' "$output" "version: $version"
done
make_there uninstall "${staged[@]}"
expect_equal 'what is left' "$(find "$root" ! -type d -o -name librkv)" ''

step 'CMake builds the example'
make_there install
expect_status 0 cmake -S "$examples" -B examples -DCMAKE_PREFIX_PATH="$prefix" \
  -DCMAKE_CXX_FLAGS="${strict[*]} ${sanitizer[*]}"
expect_status 0 cmake --build examples --target election

# All candidates append to one file, so it has their lines in the order of time.
declare -A pid_of
start_candidate() {   # name
  start_process errors bash -c 'exec "$@" >>log' - examples/election "$servers" "$1"
  pid_of[$1]=$pid
}
rounds() {
  grep -c ' did round ' log
}
has_rounds() {   # number
  (($(rounds) >= $1))
}
expect_progress() {
  wait_until $((2 * deadline)) has_rounds $(($(rounds) + 2)) ||
    fail "nobody leads: $(tail log errors)"
}
leader() {
  grep ' leads$' log | tail -n 1
}
observer_agrees() {
  [[ $(tail -n 1 observer) == "$(leader)" ]]
}
epoch() {
  statuses | grep -oE '"epoch":[0-9]+' | cut -d: -f2 | sort -n | tail -n 1
}
has_epoch() {   # number
  (($(epoch) >= $1))
}
stop_with_signal() {   # pid
  kill -TERM "$1"
  wait_for_end "$1"
  expect_equal "the exit status after SIGTERM, with '$(tail errors)'," "$ended_with" 0
}

begin_replicas --replication paxos --epoch-s 2
touch log
start_process errors bash -c 'exec "$@" >observer' - examples/election "$servers"
observer=$pid
for name in a b c; do start_candidate $name; done
expect_progress
first_epoch=$(epoch)

for id in 1 2 3; do
  step "replica $id is killed, and the leader ends by SIGTERM meanwhile"
  kill_replicas $id
  expect_progress
  name=$(leader | cut -d' ' -f1)
  stop_with_signal "${pid_of[$name]}"
  start_candidate "$name"
  expect_progress
  eventually observer_agrees
  start_replicas $id
done

step 'the leader is killed'
name=$(leader | cut -d' ' -f1)
end_processes "${pid_of[$name]}"
echo "$name was killed" >>log
start_candidate "$name"
expect_progress

step 'all replicas are killed, until the leader has stopped'
kill_replicas 1 2 3
has_stopped() {
  [[ $(tail -n 1 log) == *' stops' ]]
}
eventually has_stopped
start_replicas 1 2 3
expect_progress
eventually has_epoch $((first_epoch + 5))
expect_progress
eventually observer_agrees

step 'SIGTERM ends the waiters, the leader and the observer, and no key stays'
for name in a b c; do stop_with_signal "${pid_of[$name]}"; done
eventually key_count_is scheduler/leader/ 0
stop_with_signal "$observer"

step 'there were never two leaders'
# A line is "NAME with fence N" and what it does.
wrong=$(awk '
  $2 == "was" { if ($1 == leader) leader = ""; next }
  $5 == "leads" && (leader != "" || $4 <= fence) { print }
  $5 == "leads" { leader = $1; fence = $4; ++terms; next }
  $1 != leader || $4 != fence { print }
  $5 == "stops" { leader = "" }
  $5 == "did" { if ($7 <= round) print; round = $7 }
  END { if (terms < 6) print "only " terms " leaders" }' log)
expect_equal 'the lines out of turn' "$wrong" ''
expect_equal 'the leaders that the observer shows out of turn' \
  "$(awk '$1 != "nobody" { if ($4 <= fence) print; fence = $4 }' observer)" ''
