#!/bin/bash
# The waits of librkv are canceled by threads and by a signal handler, also without any server.
# needs: g++
# also with TLS
# shellcheck disable=SC2154 # variables of the libraries
. "$(dirname "$0")/../lib/lib.sh"
. "$(dirname "$0")/library_lib.sh"

make_there install
build_program cancel "$repository/tests/system/clients/library_cancel.cc"
start_cluster 3
expect_status 0 timeout $((4 * deadline)) ./cancel "$servers" "127.0.0.1:$(free_ports 1)" \
  "${pid_of_replica[@]}"
