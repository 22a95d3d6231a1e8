#!/bin/bash
# The migration from etcd and back, as docs/migration.txt prints it.
# needs: root ip pgrep python3 openssl etcd etcdctl script terminals
# timeout: 600
# shellcheck source=tests/system/install/hosts/light.sh
. "$(dirname "$0")/hosts/light.sh"
# shellcheck source=tests/system/install/hosts/check_move.sh
. "$repository/tests/system/install/hosts/check_move.sh"
