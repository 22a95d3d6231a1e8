#!/bin/bash
# The history under access rules: see undo_rules.py.
# needs: openssl
# timeout: 600
# shellcheck source=tests/system/lib/lib.sh
. "$(dirname "$0")/../lib/lib.sh"
PYTHONPATH+=:$repository/tests/system/security

python3 -B "$repository/tests/system/store/undo_rules.py"
