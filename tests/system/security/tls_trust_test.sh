#!/bin/bash
# Intermediates as anchors, revocation lists, failed reloads, and the causes in messages.
# needs: python3 openssl
# timeout: 300
. "$(dirname "$0")/../lib/lib.sh"

export RKVD_CLIENT_CERT=optional   # many clients of these cases have no certificate
exec python3 -B "$(dirname "$0")/tls_trust.py" "$@"
