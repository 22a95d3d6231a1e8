#!/bin/bash
# Another program removes files of running and of stopped replicas.
# needs: root python3
# timeout: 500
# shellcheck disable=SC2154 # variables of lib.sh
. "$(dirname "$0")/../lib/lib.sh"

RKV_TIMEOUT=$deadline exec python3 -B "$(dirname "$0")/lost_files.py" "$@"
