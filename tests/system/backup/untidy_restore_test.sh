#!/bin/bash
# Backups and restores beside wrong set-ups, foreign files, overlays and old holders of locks.
# needs: root unshare mount python3
# timeout: 500
# shellcheck disable=SC2154 # variables of lib.sh
[[ -n ${HAS_OWN_MOUNTS:-} ]] || HAS_OWN_MOUNTS=1 exec unshare --mount bash "$0" "$@"
. "$(dirname "$0")/../lib/lib.sh"

RKV_TIMEOUT=$deadline exec python3 -B "$(dirname "$0")/untidy_restore.py" "$@"
