#!/bin/bash
# One caller takes nothing from the others: neither the memory for retries nor their listings.
# needs: python3 openssl
# timeout: 240
. "$(dirname "$0")/../lib/lib.sh"

exec python3 -B "$(dirname "$0")/access_shares.py" "$@"
