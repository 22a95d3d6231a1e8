#!/bin/bash
# The file of access rules, SIGHUP, the log of refusals, and rkv with few rights.
# needs: python3 openssl
# timeout: 180
# quick
. "$(dirname "$0")/../lib/lib.sh"

exec python3 -B "$(dirname "$0")/access_file.py" "$@"
