#!/bin/bash
# Builds rkvd and rkv of a released version from the history of this repository, for tests of
# upgrades: DIRECTORY/rkvd and DIRECTORY/rkv. Every clean run of the tests does this, so it must be
# quick: several folders are compiled as one, and common headers are compiled once.
#
#   build.sh COMMIT DIRECTORY
set -euo pipefail
commit=$1
rm -rf "$2"
mkdir -p "$2/source"
directory=$(realpath "$2")
cd "$(dirname "$0")/../../.."
top=$PWD
git archive "$commit" Makefile kv.x src tests/unit/rpc/ledger.x | tar x -C "$directory/source"
cd "$directory/source"

stubs=(build/gen/kv_{xdr,svc,clnt}.o)
make -s "${stubs[@]}" OPTIMIZE=-O0 >log 2>&1 || { cat log; exit 1; }

# clang comes with the packages of the lint, and is quicker. GCC is quicker with -Og than with -O0.
compiler=(g++ -Og)
! command -v clang++-14 >/dev/null || compiler=(clang++-14 -O0 -fpch-instantiate-templates)
compiler+=(-std=c++20 -w -pthread -DSPDLOG_COMPILED_LIB -iquote src -isystem build/gen
  -isystem /usr/include/tirpc)
printf '#include <%s>\n' algorithm chrono deque filesystem fmt/format.h functional map memory \
  mutex optional set string thread variant vector >common.h
"${compiler[@]}" -x c++-header -o common.h.gch common.h

compile() {   # name, sources...
  bash "$top/scripts/compile_as_one.sh" "$1.o" "${@:2}" -- "${compiler[@]}" -include common.h -MD
}

# Several folders make one unit. These sources define the same names as others of their folder.
apart='client/(async_client_sending|operations)|service/(client_transactions|twopc_codec)'
apart+='|rkv/(help_texts|history_file|load_place|status_report|txn_command|words)|rpc/rpcbind_call'
further_apart='client/loader|rpc/(datagram_channel|xdr)'
compile_folders() {   # name, folders...
  mapfile -t sources < <(find "${@:2}" -name '*.cc' ! -name main.cc |
    grep -vE "/($apart|$further_apart)\.cc" | sort)
  compile "$1" "${sources[@]}"
}
compile_matching() {   # name, regular expression
  mapfile -t sources < <(find src -name '*.cc' | grep -E "/($2)\.cc" | sort)
  compile "$1" "${sources[@]}"
}

# Two at a time.
{ compile_folders 1 src/rkv src/client; compile_folders 2 src/{rkvd,paxos,replica,forward}; } &
compile_folders 3 src/{posix,storage,kv,base}
compile_folders 4 src/{twopc,service,rpc}
compile_matching 5 "$apart"
compile_matching 6 "$further_apart"
wait
compile main-rkvd src/rkvd/main.cc
compile main-rkv src/rkv/main.cc
mapfile -t objects < <(printf '%s\n' *.o | grep -v ^main-)
ar rcs all.a "${objects[@]}" "${stubs[@]}"
libraries=(-lrocksdb -ltirpc -lspdlog -lfmt -lboost_program_options -lxxhash -ledit)
g++ -pthread -o "$directory/rkvd" main-rkvd.o all.a "${libraries[@]}" -ljemalloc
g++ -pthread -o "$directory/rkv" main-rkv.o all.a "${libraries[@]}"
rm -rf "$directory/source"
