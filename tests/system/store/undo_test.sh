#!/bin/bash
# The log, undo, and reads at a time: see undo.py.
# timeout: 600
# shellcheck source=tests/system/lib/lib.sh
. "$(dirname "$0")/../lib/lib.sh"

python3 -B "$repository/tests/system/store/undo.py" Undo Times
