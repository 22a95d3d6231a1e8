#!/bin/bash
# Volumes that are mounted after rkvd has started, or that go away while it runs. No data is lost.
# needs: root unshare nsenter mount ip python3
# timeout: 300
. "$(dirname "$0")/lib.sh"

run_cases volumes.py "$@"
