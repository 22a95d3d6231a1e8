#!/bin/bash
# The largest and the busiest prefixes: see du.py.
# timeout: 600
# quick
# shellcheck source=tests/system/lib/lib.sh
. "$(dirname "$0")/../lib/lib.sh"

python3 -B "$repository/tests/system/store/du.py"
