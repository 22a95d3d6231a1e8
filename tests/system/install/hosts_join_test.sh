#!/bin/bash
# rkvd-join and its recipes in the manual; such a cluster takes --name.
# needs: root ip pgrep python3
# timeout: 600
# shellcheck source=tests/system/install/hosts/light.sh
. "$(dirname "$0")/hosts/light.sh"
# shellcheck source=tests/system/install/hosts/check_join.sh
. "$repository/tests/system/install/hosts/check_join.sh"
