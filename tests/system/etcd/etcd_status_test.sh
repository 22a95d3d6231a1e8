#!/bin/bash
# What etcd's tools and alerts learn from rkv-etcd when replicas are down: Status, and the metrics
# with etcd's names.
# needs: python3
# timeout: 180
# quick
. "$(dirname "$0")/../lib/lib.sh"

exec python3 -B "$(dirname "$0")/status.py" "$@"
