#!/bin/bash
# The life of a StatefulSet, on emulated pods with one command line. Each start has a new address,
# and names are late or stale. No acknowledged write is lost, and only --init founds a cluster.
# needs: root unshare nsenter mount ip python3
# timeout: 400
. "$(dirname "$0")/lib.sh"

run_cases pods.py "$@"
