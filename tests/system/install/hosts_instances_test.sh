#!/bin/bash
# Replicas are added and replaced under rkvd@N; the daily backup works under each protocol.
# needs: root ip pgrep python3 openssl
# timeout: 300
# shellcheck source=tests/system/install/hosts/light.sh
. "$(dirname "$0")/hosts/light.sh"
# shellcheck source=tests/system/install/hosts/check_instances.sh
. "$repository/tests/system/install/hosts/check_instances.sh"
