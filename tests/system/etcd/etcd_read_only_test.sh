#!/bin/bash
# rkv-etcd warns at its start and in --check if it cannot write to its default --spool-dir.
# needs: root unshare mount
# shellcheck disable=SC2154 # variables of the libraries
. "$(dirname "$0")/../lib/lib.sh"
. "$(dirname "$0")/../lib/coordination.sh"
. "$(dirname "$0")/etcd_lib.sh"

# The mount is seen by that command alone.
read_only=(unshare --mount sh -c 'mount -o bind,ro /var/tmp /var/tmp && exec "$@"' sh)
warning='--spool-dir: /var/tmp: Read-only file system; every snapshot will fail'

step '--check warns, and passes'
expect_status 0 "${read_only[@]}" "$RKV_ETCD" --check
expect_match 'the warning' "$error" "$warning"
expect_status 0 "${read_only[@]}" "$RKV_ETCD" --check --spool-dir /dev/shm
expect_equal 'the warnings with a writable directory' "$error" ''

step 'a start warns, and serves'
make_replicas 1 --replication paxos
launch_all
address=127.0.0.1:$(free_ports 1)
start_process gateway.log "${read_only[@]}" "$RKV_ETCD" -s "$servers" --listen "$address"
eventually is_healthy "$address"
expect_match 'the log' "$(<gateway.log)" "$warning"
