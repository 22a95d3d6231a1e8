#!/bin/bash
# Runs a few seeds of each simulator. The long set has many more, which begin at 1.
# quick
# timeout: 600
# only computes
set -euo pipefail

first=5001
for protocol in paxos 2pc forward; do
  "$BUILD/tests" sim --from $first --count 15 --replication $protocol --replicas 3 --log disk
  "$BUILD/tests" sim --from $first --count 10 --replication $protocol --replicas 5
done
"$BUILD/tests" gateway-sim $first 100
"$BUILD/tests" restore-sim $first 100
"$BUILD/tests" join-sim $first 100
