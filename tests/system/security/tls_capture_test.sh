#!/bin/bash
# A capture of all ports shows no key and no value. Runs in a network without other traffic.
# needs: root unshare ip tshark dumpcap python3 openssl
# timeout: 300
if [[ -z ${IN_OWN_NETWORK:-} ]]; then
  IN_OWN_NETWORK=1 exec unshare --net bash "$0" "$@"
fi
. "$(dirname "$0")/../lib/lib.sh"

ip link set lo up
export RKVD_CLIENT_CERT=optional   # many clients of these cases have no certificate
exec python3 -B "$(dirname "$0")/tls_capture.py" "$@"
