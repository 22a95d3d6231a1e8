#!/bin/bash
# A short run of `make heavy-caller`, with TLS and access rules.
# needs: python3 openssl
# timeout: 900
# alone
. "$(dirname "$0")/../lib/lib.sh"

options=(--cap-mb 1024)
needs_plain_build 'the bound of memory' || options=(--cap-mb 0)
exec python3 -B "$(dirname "$0")/heavy_caller.py" --minutes 0.15 --seed 1 --tls "${options[@]}"
