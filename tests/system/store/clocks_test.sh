#!/bin/bash
# Clocks that are wrong or jump, and the age of the history: see clocks.py.
# needs: redis-server
# timeout: 600
# shellcheck source=tests/system/lib/lib.sh
. "$(dirname "$0")/../lib/lib.sh"

python3 -B "$repository/tests/system/store/clocks.py" Times Age Redis
