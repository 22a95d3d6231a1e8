#!/bin/bash
# rkv trace shows the tries of the client, failed conditions and a legend, and works in the shell:
# see traces.py.
# needs: python3 openssl
# timeout: 200
# shellcheck source=tests/system/lib/lib.sh
. "$(dirname "$0")/../lib/lib.sh"

traces=$repository/tests/system/monitoring/traces.py
python3 -B "$traces" Tries Words || exit
needs_release 0.4.0 'a cluster with a replica of 0.4.0' || exit 0
OLD_RKVD=$released_build/rkvd python3 -B "$traces" FirstReleaseWithTrace
