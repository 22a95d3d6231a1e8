#!/bin/bash
# Clusters of the last release are upgraded and take --name under load, one host after the other.
# needs: root unshare nsenter mount ip python3
# timeout: 300
# shellcheck disable=SC2154 # variables of lib.sh
. "$(dirname "$0")/lib.sh"

needs_release '--name and the last release' || skip_test
[[ -z ${FULL_LOAD:-} ]] || released_build=$released_build/optimized   # for make check-upgrade
RELEASED_BUILD=$released_build run_cases upgrade.py "$@"
