#!/bin/bash
# Callers without a right, and few descriptors, shut nobody out and end no replica.
# needs: python3 openssl
# timeout: 300
. "$(dirname "$0")/../lib/lib.sh"

exec python3 -B "$(dirname "$0")/tls_strangers.py" "$@"
