#!/bin/bash
# Every procedure of kv.x with every kind of caller, under every replication.
# needs: python3 openssl redis-server
# timeout: 180
. "$(dirname "$0")/../lib/lib.sh"

exec python3 -B "$(dirname "$0")/access_matrix.py" "$@"
