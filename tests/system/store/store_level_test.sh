#!/bin/bash
# A new cluster raises its level at once, and an upgraded one does not: see store_promises.py.
# timeout: 600
# shellcheck source=tests/system/lib/lib.sh
. "$(dirname "$0")/../lib/lib.sh"

python3 -B "$repository/tests/system/store/store_promises.py" NewCluster || exit
needs_release 0.2.0 'an upgraded cluster' || exit 0
OLD_RKVD=$released_build/rkvd python3 -B "$repository/tests/system/store/store_promises.py" Upgraded
