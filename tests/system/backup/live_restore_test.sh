#!/bin/bash
# rkv restore replaces all data of a running cluster.
# needs: python3
# timeout: 700
. "$(dirname "$0")/../lib/lib.sh"

needs_plain_build 'the bound of memory' || export IS_SANITIZED=1
RKV_TIMEOUT=$deadline exec python3 -B "$(dirname "$0")/live_restore.py" "$@"
