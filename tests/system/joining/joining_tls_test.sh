#!/bin/bash
# Under TLS and access rules, a host with --name joins by its peer certificate alone.
# needs: root unshare nsenter mount ip python3 openssl
# timeout: 300
. "$(dirname "$0")/lib.sh"

run_cases secure.py "$@"
