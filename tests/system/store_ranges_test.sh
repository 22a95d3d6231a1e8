#!/bin/bash
# What counts and range deletes read, and counts across releases: see store_ranges.py.
# timeout: 600
# shellcheck source=tests/system/lib.sh
. "$(dirname "$0")/lib.sh"

python3 -B "$repository/tests/system/store_ranges.py" Counts Deletes || exit
needs_release 0.3.0 'counts and histories after a way back' || exit 0
OLD_RKVD=$released_build/rkvd python3 -B "$repository/tests/system/store_ranges.py" WayBack
