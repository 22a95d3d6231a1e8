#!/bin/bash
# The port of --http: methods, bad requests, pipelining, HTTPS, slow scrapers, limits, wrong values.
# needs: python3 openssl
. "$(dirname "$0")/lib.sh"

exec python3 -B "$repository/tests/system/http_port.py" "$@"
