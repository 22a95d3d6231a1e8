#!/bin/bash
# The history under access rules: see undo_rules.py.
# needs: openssl
# timeout: 600
# shellcheck source=tests/system/lib.sh
. "$(dirname "$0")/lib.sh"

python3 -B "$repository/tests/system/undo_rules.py"
