#!/bin/bash
# Clusters of 0.4.0 take --name under load, one host after the other. They go back, also after all
# that is new in 0.5.0 was used.
# needs: root unshare nsenter mount ip python3
# timeout: 300
# shellcheck disable=SC2154 # variables of lib.sh
. "$(dirname "$0")/lib.sh"

needs_release 0.4.0 '--name and release 0.4.0' || skip_test
[[ -z ${FULL_LOAD:-} ]] || released_build=$released_build/optimized   # for make check-upgrade
RELEASED_BUILD=$released_build run_cases upgrade.py "$@"
