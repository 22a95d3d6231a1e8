#!/bin/bash
# The first lease or compaction closes the way back to 0.1.0, and status says so. An attempt that
# fails on a hung member closes it for no replica.
# shellcheck disable=SC2154 # variables of lib.sh
# shellcheck source=tests/system/lib/lib.sh
. "$(dirname "$0")/../lib/lib.sh"
# shellcheck source=tests/system/lib/coordination.sh
. "$(dirname "$0")/../lib/coordination.sh"

says() {   # text
  rkv status --all 2>/dev/null | grep -qF "way back of replicas 1, 2, 3: $1"
}

without_level begin_replicas
eventually all_connected
eventually says 'open to 0.2.0 and to the second 0.1.0'

step 'a grant that a hung member stops marks no directory'
leader=$(json_field "$(statuses | head -n 1)" leader)
hung=$((leader % 3 + 1))
pause_replica "$hung"
rkv_at "$leader" --timeout 3 lease grant 10 >/dev/null 2>&1 && fail 'the grant has worked'
kill_replicas "$hung"
paused=''
start_replicas "$hung"
eventually says 'open to 0.2.0 and to the second 0.1.0'

step 'a grant that works marks all'
eventually all_connected
expect_status 0 rkv lease grant 10
eventually says 'open to 0.2.0; closed to 0.1.0'
