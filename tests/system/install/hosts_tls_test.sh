#!/bin/bash
# rkvd-join and the daily backup with TLS.
# needs: root ip pgrep python3 openssl
# timeout: 300
# shellcheck source=tests/system/install/hosts/light.sh
. "$(dirname "$0")/hosts/light.sh"
# shellcheck source=tests/system/install/hosts/check_tls.sh
. "$repository/tests/system/install/hosts/check_tls.sh"
