#!/bin/bash
# A new store is at revision 1, as in etcd, whenever its gateways start.
# needs: python3
# timeout: 180
# quick
# shellcheck disable=SC2154 # variables of the libraries
. "$(dirname "$0")/../lib/lib.sh"
. "$(dirname "$0")/../lib/coordination.sh"
. "$(dirname "$0")/etcd_lib.sh"

# Each prefers another replica, as far as there are any.
launch_gateways() {
  local id
  for id in 1 2 3; do
    launch_gateway "$id" -s "${address_of_replica[id]:-$servers},$servers"
  done
}

expect_revision() {   # revision
  local id
  for id in 1 2 3; do wait_for_gateway "$id"; done
  for id in 1 2 3; do
    expect_equal "the revision at gateway $id" "$(revision_at "${address_of_gateway[id]}")" "$1"
  done
  for id in 1 2 3; do stop_gateway "$id"; done
}

step 'the gateways start before the cluster'
# A founder waits 1 s for the others, or this time. A slower founding takes revisions.
make_replicas 3 --election-ms $((1000 * ${TIMEOUT_FACTOR:-1}))
launch_gateways
for id in 1 2 3; do eventually is_unhealthy "${address_of_gateway[id]}"; done
for id in 1 2 3; do launch "$id"; done
expect_revision 1

step 'they start after it, and again after a write'
launch_gateways
expect_revision 1
expect_status 0 rkv_at 1 put key value
launch_gateways
expect_revision 2
end_replicas

step 'a single replica starts together with them'
make_replicas 1
launch 1
launch_gateways
expect_revision 1
