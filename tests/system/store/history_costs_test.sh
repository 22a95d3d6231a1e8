#!/bin/bash
# Reads of the past, a full history, and the memory of a range delete: see history_costs.py.
# timeout: 900
# shellcheck source=tests/system/lib/lib.sh
. "$(dirname "$0")/../lib/lib.sh"

python3 -B "$repository/tests/system/store/history_costs.py" Past || exit
needs_plain_build 'the memory of a range delete' || exit 0
python3 -B "$repository/tests/system/store/history_costs.py" Memory
