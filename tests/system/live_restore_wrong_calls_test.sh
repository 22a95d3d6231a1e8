#!/bin/bash
# Wrong calls of RESTORE end no replica, and change no data.
# needs: python3
# timeout: 270
. "$(dirname "$0")/lib.sh"

RKV_TIMEOUT=$deadline exec python3 -B "$repository/tests/system/live_restore_wrong_calls.py" "$@"
