#!/bin/bash
# Random undos beside other writers: see undo_model.py.
# timeout: 600
# quick
# shellcheck source=tests/system/lib/lib.sh
. "$(dirname "$0")/../lib/lib.sh"

python3 -B "$repository/tests/system/store/undo_model.py"
