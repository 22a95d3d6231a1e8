#!/bin/bash
# A follower cannot save its state, so chosen commands wait there. Reads of other keys pass them,
# with the present revision: the gateway would take a lower one for another cluster.
# needs: python3
# timeout: 200
. "$(dirname "$0")/../lib/lib.sh"

exec python3 -B "$(dirname "$0")/lagging_follower.py"
