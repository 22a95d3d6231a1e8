#!/bin/bash
# A new cluster raises its level at once: see store_promises.py.
# timeout: 600
# shellcheck source=tests/system/lib/lib.sh
. "$(dirname "$0")/../lib/lib.sh"

python3 -B "$repository/tests/system/store/store_promises.py" NewCluster
