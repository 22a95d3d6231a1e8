#!/bin/bash
# rkv trace, --log-level trace and stopped roles, on real clusters: see traces.py.
# needs: python3 openssl
# timeout: 400
# shellcheck source=tests/system/lib/lib.sh
. "$(dirname "$0")/../lib/lib.sh"

traces() {
  python3 -B "$repository/tests/system/monitoring/traces.py" "$@" || exit
}

traces Paxos TwoPhaseCommit EveryProtocol Limits StoppedRoles
if unshare --time --boottime 1 --fork true 2>/dev/null; then
  traces Clocks
else
  echo 'SKIPPED: clocks that are minutes apart: needs a time namespace'
fi
