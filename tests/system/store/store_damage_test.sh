#!/bin/bash
# Damage and I/O errors in a state that a start does not read: see store_promises.py.
# timeout: 600
# shellcheck source=tests/system/lib/lib.sh
. "$(dirname "$0")/../lib/lib.sh"

python3 -B "$repository/tests/system/store/store_promises.py" Damage
