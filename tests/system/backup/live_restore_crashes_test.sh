#!/bin/bash
# A member or rkv is killed at each step of a restore.
# needs: python3
# timeout: 660
. "$(dirname "$0")/../lib/lib.sh"

export RKV_TIMEOUT=$deadline
cases=(python3 -B "$repository/tests/system/backup/live_restore_crashes.py")

# The class Client mostly waits, so it runs beside the others.
start_process client.log "${cases[@]}" Client
"${cases[@]}" Members LostDriver
status=$?
wait "$pid" || fail "$(<client.log)"
exit "$status"
