#!/bin/bash
# Replication redis under load and faults: a few rounds of redis_nemesis/ in each set-up.
# make redis-nemesis runs all of them, again and again. REDIS names another server program.
# needs: redis-server redis-cli
# timeout: 400
. "$(dirname "$0")/../lib/lib.sh"

# exec: a signal must reach the nemesis, which then ends its servers.
TMPDIR=$PWD exec python3 -B "$(dirname "$0")/redis_nemesis/main.py" \
  --redis "${REDIS:-redis-server}" \
  hand:pause-primary hand:kill-gateway hand:failover-kill \
  sentinels:failover-kill \
  cluster:reshard cluster:leave cluster:failover-takeover
