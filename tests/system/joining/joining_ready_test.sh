#!/bin/bash
# A replica that has just started is ready when all that serve reach it. It waits a minute at most
# for a member that is down.
# needs: root unshare nsenter mount ip python3
# timeout: 300
. "$(dirname "$0")/lib.sh"

run_cases readiness.py "$@"
