#!/bin/bash
# Callers without a right, and few descriptors, shut nobody out and end no replica.
# needs: python3 openssl
# timeout: 300
. "$(dirname "$0")/../lib/lib.sh"

export RKVD_CLIENT_CERT=optional   # many clients of these cases have no certificate
exec python3 -B "$(dirname "$0")/tls_strangers.py" "$@"
