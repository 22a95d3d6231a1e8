#!/bin/bash
# Deletes free their space, and small files are merged: see store_promises.py.
# needs: root unshare mount
# timeout: 600
# shellcheck source=tests/system/lib/lib.sh
. "$(dirname "$0")/../lib/lib.sh"

unshare --mount python3 -B "$repository/tests/system/store/store_promises.py" Space
