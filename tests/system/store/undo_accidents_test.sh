#!/bin/bash
# Seeded deletes and undos, with kills and wrong clocks: see undo_accidents.py.
# timeout: 900
# shellcheck source=tests/system/lib/lib.sh
. "$(dirname "$0")/../lib/lib.sh"

python3 -B "$repository/tests/system/store/undo_accidents.py"
