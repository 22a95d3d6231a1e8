#!/bin/bash
# Release 0.3.0 refuses a directory in the midst of a restore, and takes it afterwards.
# needs: python3
# timeout: 360
. "$(dirname "$0")/../lib/lib.sh"

needs_release 0.3.0 "a restore and release 0.3.0" || skip_test
export RELEASED_RKVD=$released_build/rkvd
RKV_TIMEOUT=$deadline exec python3 -B "$(dirname "$0")/live_restore_release.py" "$@"
