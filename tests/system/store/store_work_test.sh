#!/bin/bash
# Budgets of memory and reads, for slow replicas and callers that leave: see store_promises.py.
# timeout: 600
# shellcheck source=tests/system/lib/lib.sh
. "$(dirname "$0")/../lib/lib.sh"

needs_plain_build 'the bound of memory' || export SANITIZED=1
python3 -B "$repository/tests/system/store/store_promises.py" Work
