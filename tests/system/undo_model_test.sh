#!/bin/bash
# Random undos beside other writers: see undo_model.py.
# timeout: 600
# shellcheck source=tests/system/lib.sh
. "$(dirname "$0")/lib.sh"

python3 -B "$repository/tests/system/undo_model.py"
