#!/bin/bash
# Only rkvd --init founds a cluster, and only if every other host says that it is empty.
# needs: root unshare nsenter mount ip python3
# timeout: 500
. "$(dirname "$0")/lib.sh"

run_cases founding.py "$@"
