#!/bin/bash
# A host with --name replaces a disk whose state is beyond the cache and the kept log.
# needs: root unshare nsenter mount ip python3
# timeout: 300
. "$(dirname "$0")/lib.sh"

run_cases large_state.py "$@"
