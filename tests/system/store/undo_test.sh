#!/bin/bash
# The log, undo, and reads at a time: see undo.py.
# timeout: 600
# shellcheck source=tests/system/lib/lib.sh
. "$(dirname "$0")/../lib/lib.sh"

python3 -B "$repository/tests/system/store/undo.py" Undo Times || exit
needs_release 0.3.0 'an undo during an upgrade' || exit 0
OLD_RKVD=$released_build/rkvd python3 -B "$repository/tests/system/store/undo.py" Upgrade
