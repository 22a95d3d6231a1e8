#!/bin/bash
# A counter in Python is exact, through kills of each replica and five epochs.
# needs: python3
# timeout: 180
# shellcheck source=tests/system/lib/lib.sh
. "$(dirname "$0")/../lib/lib.sh"

exec python3 -B "$(dirname "$0")/python_counter.py" "$@"
