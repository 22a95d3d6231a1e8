#!/bin/bash
# A restore that is refused leaves the cluster as it was.
# needs: root unshare mount python3
# timeout: 500
[[ -n ${HAS_OWN_MOUNTS:-} ]] || HAS_OWN_MOUNTS=1 exec unshare --mount bash "$0" "$@"
. "$(dirname "$0")/../lib/lib.sh"

RKV_TIMEOUT=$deadline exec python3 -B "$(dirname "$0")/live_restore_refusals.py" "$@"
