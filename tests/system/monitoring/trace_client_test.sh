#!/bin/bash
# rkv trace shows the tries of the client, failed conditions and a legend, and works in the shell:
# see traces.py.
# needs: python3 openssl
# timeout: 200
# shellcheck source=tests/system/lib/lib.sh
. "$(dirname "$0")/../lib/lib.sh"

python3 -B "$repository/tests/system/monitoring/traces.py" Tries Words
