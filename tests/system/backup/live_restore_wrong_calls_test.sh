#!/bin/bash
# Wrong calls of RESTORE end no replica, and change no data.
# needs: python3
# timeout: 270
. "$(dirname "$0")/../lib/lib.sh"

RKV_TIMEOUT=$deadline exec python3 -B "$(dirname "$0")/live_restore_wrong_calls.py" "$@"
