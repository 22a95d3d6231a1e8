#!/bin/bash
# Runs the scenarios of the protocols and compares each step with their transcripts.
# quick
# shellcheck source=tests/system/lib/lib.sh
. "$(dirname "$0")/../lib/lib.sh"

"$BUILD/tests" scenario "$repository"/tests/sim/scenario/*.script ||
  fail 'a transcript differs; make scenarios writes them anew, for review with git diff'
