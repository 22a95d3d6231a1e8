#!/bin/bash
# Ways around access rules: transactions, ranges, tokens, retries, watchers and leases.
# needs: python3 openssl
# timeout: 180
. "$(dirname "$0")/../lib/lib.sh"

exec python3 -B "$(dirname "$0")/access_leaks.py" "$@"
