#!/bin/bash
# Old values leave the disks: see purge.py.
# needs: etcdctl
# timeout: 600
# shellcheck source=tests/system/lib/lib.sh
. "$(dirname "$0")/../lib/lib.sh"

if needs_release 0.3.0 'a Defragment beside an older replica'; then
  export OLD_RKVD=$released_build/rkvd
fi
python3 -B "$repository/tests/system/store/purge.py"
