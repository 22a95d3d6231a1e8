#!/bin/bash
# Replicas, clients and gateways tell a cluster from its former self, and from a new one.
# needs: python3 openssl
# timeout: 500
# shellcheck disable=SC2154 # variables of lib.sh
. "$(dirname "$0")/../lib/lib.sh"

RKV_TIMEOUT=$deadline exec python3 -B "$(dirname "$0")/former_selves.py" "$@"
