#!/bin/bash
# The client in Python meets lost replies, new epochs, idle connections, lost servers and other
# clusters.
# needs: python3 openssl
# timeout: 300
# shellcheck source=tests/system/lib/lib.sh
. "$(dirname "$0")/../lib/lib.sh"

exec python3 -B "$(dirname "$0")/python_retries.py" "$@"
