#!/bin/bash
# The default without access rules: the caller's address decides, and web pages get nothing.
# needs: root unshare mount ip python3 openssl
# timeout: 180
[[ -n ${HAS_OWN_MOUNTS:-} ]] || HAS_OWN_MOUNTS=1 exec unshare --net --mount bash "$0" "$@"
. "$(dirname "$0")/../lib/lib.sh"

exec python3 -B "$(dirname "$0")/by_address.py" "$@"
