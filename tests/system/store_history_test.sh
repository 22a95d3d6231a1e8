#!/bin/bash
# What the history keeps, and what its readers read: see store_promises.py.
# timeout: 600
# shellcheck source=tests/system/lib.sh
. "$(dirname "$0")/lib.sh"

python3 -B "$repository/tests/system/store_promises.py" History
