#!/bin/bash
# Gateways that fall silent, the traces of an outage, and a replacement under way, as the status
# page and rkv status show them.
# needs: python3
# timeout: 180
. "$(dirname "$0")/../lib/lib.sh"

exec python3 -B "$(dirname "$0")/on_call.py" "$@"
