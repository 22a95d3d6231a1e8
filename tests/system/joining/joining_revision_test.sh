#!/bin/bash
# Gateways that wait for --init add no revision to the new cluster.
# needs: root unshare nsenter mount ip python3
# timeout: 180
. "$(dirname "$0")/lib.sh"

run_cases revision.py "$@"
