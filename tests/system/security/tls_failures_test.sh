#!/bin/bash
# Each failure of TLS names its cause at both ends. PEM files as people have them.
# needs: python3 openssl
# timeout: 180
. "$(dirname "$0")/../lib/lib.sh"

export RKVD_CLIENT_CERT=optional   # many clients of these cases have no certificate
exec python3 -B "$(dirname "$0")/tls_failures.py" "$@"
