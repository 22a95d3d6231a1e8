#!/bin/bash
# What counts and range deletes read, and counts across releases: see store_ranges.py.
# timeout: 600
# shellcheck source=tests/system/lib/lib.sh
. "$(dirname "$0")/../lib/lib.sh"

python3 -B "$repository/tests/system/store/store_ranges.py" Counts Deletes || exit
needs_release 0.3.0 'counts and histories after a way back' || exit 0
OLD_RKVD=$released_build/rkvd python3 -B "$repository/tests/system/store/store_ranges.py" WayBack
