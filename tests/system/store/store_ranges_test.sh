#!/bin/bash
# What counts and range deletes read: see store_ranges.py.
# timeout: 600
# shellcheck source=tests/system/lib/lib.sh
. "$(dirname "$0")/../lib/lib.sh"

python3 -B "$repository/tests/system/store/store_ranges.py" Counts Deletes
