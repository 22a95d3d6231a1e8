#!/bin/bash
# Which hosts a cluster with --name takes, and which directories need a person.
# needs: root unshare nsenter mount ip python3
# timeout: 500
. "$(dirname "$0")/lib.sh"

run_cases returning.py "$@"
