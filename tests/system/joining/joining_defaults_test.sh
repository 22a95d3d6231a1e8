#!/bin/bash
# A cluster of 0.5.0 with default options is upgraded under load. Its clients have private
# addresses, and no call of theirs fails.
# needs: root unshare nsenter mount ip python3
# timeout: 300
# shellcheck disable=SC2154 # variables of lib.sh
. "$(dirname "$0")/lib.sh"

needs_release 'default options and release 0.5.0' || skip_test
RELEASED_BUILD=$released_build run_cases defaults.py "$@"
