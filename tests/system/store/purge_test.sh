#!/bin/bash
# Old values leave the disks: see purge.py.
# needs: etcdctl
# timeout: 600
# shellcheck source=tests/system/lib/lib.sh
. "$(dirname "$0")/../lib/lib.sh"

python3 -B "$repository/tests/system/store/purge.py"
