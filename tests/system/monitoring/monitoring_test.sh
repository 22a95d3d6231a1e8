#!/bin/bash
# What /metrics, /readyz and /status.json say of real clusters and gateways, and the table of
# metrics in the man pages. UPDATE=1 rewrites that table.
# needs: python3 openssl redis-server
# timeout: 180
# quick
. "$(dirname "$0")/../lib/lib.sh"

exec python3 -B "$(dirname "$0")/monitoring.py" "$@"
