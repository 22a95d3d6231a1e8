#!/bin/bash
# A short run of `make heavy-caller`, with TLS and access rules.
# needs: python3 openssl
# timeout: 900
. "$(dirname "$0")/../lib/lib.sh"

cap_mb=1024 factor=${TIMEOUT_FACTOR:-1}
if sanitized; then cap_mb=0; fi
# Other tests load the machine, and must not cause elections here.
exec python3 -B "$(dirname "$0")/heavy_caller.py" --minutes 0.15 --seed 1 --tls --patient \
  --cap-mb "$cap_mb" -- --election-ms $((2000 * factor)) --request-timeout-ms $((5000 * factor))
