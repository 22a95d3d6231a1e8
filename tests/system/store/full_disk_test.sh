#!/bin/bash
# Disks that are nearly full. A leader without room steps down, deletes are accepted although puts
# are not, and a start without room logs the reason. The same under 2pc and forward.
# needs: root unshare mount
# timeout: 720
# also made small
# shellcheck disable=SC2154 # variables of lib.sh
[[ -n ${FULL_DISK_INSIDE:-} ]] || FULL_DISK_INSIDE=1 exec unshare --mount bash "$0"
. "$(dirname "$0")/../lib/lib.sh"
. "$(dirname "$0")/../lib/chaos/lib.sh"

# Leaves this many MiB free on a replica's disk.
leave_free() {   # id, MiB
  local disk=replicas/$1/data free_mib
  rm -f "$disk/.filler"
  free_mib=$(df --output=avail -m "$disk" | tail -n 1)
  fallocate -l "$((free_mib - $2))M" "$disk/.filler" || fail 'fallocate'
}

make_disks() {
  local id
  for id in $(all_ids); do
    mkdir -p "replicas/$id/data"
    mount -t tmpfs -o size=200M disk "replicas/$id/data" || fail 'mount'
  done
}

remove_disks() {
  local id
  # shellcheck disable=SC2046 # its words
  kill_replicas $(all_ids)
  for id in $(all_ids); do umount "replicas/$id/data" || fail 'umount'; done
}

other_leads() {
  has_leader && [[ $leader != "$full" ]]
}

make_replicas 3
make_disks
launch_all
step 'a leader whose disk is nearly full makes way'
expect_status 0 rkv_at 1 put key value
wait_for_leader
full=$leader
leave_free "$full" 50
expect_status 0 "$RKV" -s "$servers" put other value
wait_until "$deadline" other_leads || fail "replica $full still leads"
expect_status 0 "$RKV" -s "$servers" put other again

step 'with all disks nearly full, deletes are taken'
for id in $(all_ids); do leave_free "$id" 50; done
refuses_puts() {
  ! "$RKV" -s "$servers" --timeout 3 put new value >/dev/null 2>&1
}
wait_until "$deadline" refuses_puts || fail 'puts are taken'
expect_status 3 "$RKV" -s "$servers" --timeout 5 put new value
expect_match 'stderr' "$error" \
  '(the disk of replica . is nearly full|no majority .* has room for writes).*nothing happened'
status=$("$RKV" -s "$servers" status 2>/dev/null)
expect_match 'status' "$status" 'less than 64 MiB free: only deletes'
expect_status 0 "$RKV" -s "$servers" del key
expect_status 0 "$RKV" -s "$servers" del --prefix o

step 'a start without room says so'
kill_replicas 1
leave_free 1 2
expect_status 1 "$RKVD" --id 1 --replicas replicas.conf --data-dir replicas/1/data
expect_one_line 'stderr' "$error"
expect_match 'stderr' "$error" 'its disk is full: [0-9]+ MiB are free, and a start needs 4'
leave_free 1 10
launch 1
wait_until "$deadline" answer 1 || fail 'a replica with 10 MiB free does not start'
rm replicas/*/data/.filler
wait_for_cluster
remove_disks

step '2pc: the same for deletes'
make_replicas 3 --replication 2pc
make_disks
launch_all
expect_status 0 rkv_at 1 put key value
leave_free 2 50
wait_until "$deadline" refuses_puts || fail 'puts are taken'
expect_status 0 rkv_at 1 del key
remove_disks

step 'forward: a nearly full replica stops puts at all replicas, and deletes make room'
takes_puts() {
  "$RKV" -s "$servers" --timeout 3 put key value >/dev/null 2>&1
}
make_replicas 2 --replication forward --answer-timeout-ms 10000   # making room takes time
make_disks
launch_all
mkdir values
head -c 40M /dev/urandom | split -b 1000000 - values/
expect_status 0 "$RKV" -s "$servers" load values
# The end of a flush frees a write-ahead log, and would undo leave_free. The load causes one flush,
# which begins at the next write at the latest. It makes a second log, then a file of values. Then
# it unlinks the first log. The file system frees that space a little later.
is_flushed() {
  takes_puts && [[ -n $(find replicas/2/data -name '*.blob') ]] &&
    (($(find replicas/2/data -name '[0-9]*.log' | wc -l) == 1)) &&
    (($(df --output=used -m replicas/2/data | tail -n 1) < 50))
}
wait_until "$deadline" is_flushed || fail 'the flush does not end'
leave_free 2 40
refuses_put_at() {   # id, key
  rkv_at "$1" --timeout 1 put "$2" value >put.out 2>&1
  grep -q '2 is nearly full.*nothing happened' put.out
}
wait_until "$deadline" refuses_put_at 1 new || fail 'puts are taken'
kill_replicas 1 2   # the first report of a replica counts too
launch 1
launch 2
for id in 1 2; do
  wait_until "$deadline" refuses_put_at "$id" refused || fail "replica $id takes puts"
done
expect_status 1 rkv_at 1 get refused
expect_match 'status' "$("$RKV" -s "$servers" status 2>&1)" 'less than 64 MiB free: only deletes'
for name in values/*; do expect_status 0 rkv_at 1 --timeout "$deadline" del "${name#values/}"; done
rm -r values
wait_until "$deadline" takes_puts || fail 'puts are refused'
remove_disks

step 'values that are deleted make room again'
make_replicas 1
make_disks
launch_all
expect_status 0 rkv_at 1 put key value
mkdir values
head -c 200M /dev/urandom | split -a 3 -b 1000000 - values/
"$RKV" -s "$servers" --timeout 3 load values >load.out 2>&1 && fail 'more fits than the disk has'
expect_match 'the reason' "$(<load.out)" 'nearly full|has room for writes'
expect_status 0 rkv_at 1 del --all
# A put proves little: the end of a flush alone may free enough for it.
has_room() { (($(df --output=avail -m replicas/1/data | tail -n 1) >= 100)); }
wait_until "$deadline" has_room || fail "the space is not freed: $(du -m replicas/1/data)"
wait_until "$deadline" takes_puts || fail 'puts are refused'
remove_disks

step 'a replica saves on without room to merge tables'
make_replicas 1
make_disks
mount -o remount,size=600M replicas/1/data || fail 'mount'
launch_all
rm -r values
mkdir values
head -c 90M /dev/urandom | split -a 4 -b 3000 - values/
expect_status 0 "$RKV" -s "$servers" load values
save() { expect_status 0 "$RKV" -s "$servers" --timeout "$deadline" status --state-hash; }
save
leave_free 1 85
names=(values/*)
# shellcheck disable=SC2034 # of made_small.sh
read_budget_mib=8000   # each save below hashes the state
for name in "${names[@]:0:60}"; do
  expect_status 0 "$RKV" -s "$servers" --timeout "$deadline" del "${name#values/}"
  save
done
remove_disks
