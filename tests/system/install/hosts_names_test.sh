#!/bin/bash
# The recipes of docs/install.txt for --name, --join and --init, with and without TLS.
# needs: root ip pgrep python3 openssl script terminals
# timeout: 600
# shellcheck source=tests/system/install/hosts/light.sh
. "$(dirname "$0")/hosts/light.sh"
# shellcheck source=tests/system/install/hosts/check_names.sh
. "$repository/tests/system/install/hosts/check_names.sh"
