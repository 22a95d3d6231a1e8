#!/bin/bash
# Ways around access rules: transactions, ranges, tokens, retries, watchers and leases.
# needs: python3 openssl
# timeout: 180
. "$(dirname "$0")/lib.sh"

exec python3 -B "$repository/tests/system/access_leaks.py" "$@"
