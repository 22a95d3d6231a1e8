#!/bin/bash
# The lines of docs/clients.txt that use python3-etcd3 for a watch and a lock.
# needs: /usr/bin/python3
# shellcheck disable=SC2154 # variables of the libraries
. "$(dirname "$0")/../lib/lib.sh"
. "$(dirname "$0")/../lib/coordination.sh"
. "$(dirname "$0")/../etcd/etcd_lib.sh"

python=(/usr/bin/python3 -B)   # the one that has Debian's packages
"${python[@]}" -c 'import etcd3' || {
  ((EUID != 0)) || fail 'python3-etcd3 is missing: sh scripts/deps.sh check'
  echo 'SKIPPED: needs python3-etcd3'
  skip_test
}

start_cluster 1
start_gateway 1
sed -n "/^    import etcd3/,/^\$/ { s/^    //; s/2379/${gateway#*:}/; p }" \
  "$repository/docs/clients.txt" >example.py

step 'it takes the lock, and sees its own change'
expect_status 0 timeout "$deadline" "${python[@]}" example.py
expect_equal 'the change' "$output" "b'done'"
expect_status 0 rkv_at 1 get jobs/report
expect_equal 'the value' "$output" 'done'
expect_status 1 rkv_at 1 get /locks/report

# The example gives no sign that its watch has begun, so the change is repeated.
ends_after_a_change() {   # pid
  rkv_at 1 put jobs/other later >/dev/null && process_ended "$1"
}

step 'another program holds the lock, and rkv makes the change'
expect_status 0 rkv_at 1 del jobs/report
expect_status 0 "${python[@]}" -c "import etcd3
assert etcd3.client('127.0.0.1', ${gateway#*:}).lock('report', ttl=600).acquire(timeout=0)"
start_process printed "${python[@]}" example.py
wait_until "$deadline" ends_after_a_change "$pid" || fail "it sees no change: $(<printed)"
expect_equal 'the change' "$(<printed)" "b'later'"
expect_status 1 rkv_at 1 get jobs/report
