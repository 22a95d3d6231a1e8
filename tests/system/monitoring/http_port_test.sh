#!/bin/bash
# The port of --http: methods, bad requests, pipelining, HTTPS, slow scrapers, limits, wrong values.
# needs: python3 openssl
. "$(dirname "$0")/../lib/lib.sh"

exec python3 -B "$(dirname "$0")/http_port.py" "$@"
