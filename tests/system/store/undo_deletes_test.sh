#!/bin/bash
# del, the list of deletes, undo --deleted and its plan: see undo_deletes.py.
# timeout: 600
# shellcheck source=tests/system/lib/lib.sh
. "$(dirname "$0")/../lib/lib.sh"

python3 -B "$repository/tests/system/store/undo_deletes.py"
