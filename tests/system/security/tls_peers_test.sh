#!/bin/bash
# TLS with peers that others wrote: Python's ssl, gnutls-cli and stunnel.
# needs: python3 openssl gnutls-cli stunnel
# timeout: 180
. "$(dirname "$0")/../lib/lib.sh"

exec python3 -B "$(dirname "$0")/tls_peers.py" "$@"
