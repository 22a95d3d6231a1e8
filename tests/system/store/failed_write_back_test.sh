#!/bin/bash
# A disk fails to take one write, and works again afterwards. Linux then keeps the new content in
# memory, and a later sync succeeds without writing it. A replica that starts again must read its
# log from the disk: what it writes next would else come after a gap, and a reboot would show it.
# needs: root unshare mount umount mkfs.ext4 fallocate
# timeout: 60
# shellcheck disable=SC2154 # variables of lib.sh
[[ -n ${CHAOS_INSIDE:-} ]] || CHAOS_INSIDE=1 exec unshare --mount --pid --fork --kill-child \
  --mount-proc bash "$0"
. "$(dirname "$0")/../lib/lib.sh"

mapfile -t ports < <(free_ports 2)
rkv() { "$RKV" -s "127.0.0.1:${ports[0]}" --timeout 5 "$@"; }
answers() { rkv get absent >/dev/null 2>&1 || (($? == 1)); }

start_rkvd() {
  start_process rkvd.log "$RKVD" --listen "127.0.0.1:${ports[0]}" \
    --peer-listen "127.0.0.1:${ports[1]}" --data-dir disk/data "$@"
  wait_until "$deadline" answers || fail "rkvd does not answer: $(<rkvd.log)"
}

insert_disk() { mount -o loop below/image disk || fail 'mount: is there no loop device?'; }

# The disk is a file that grows as it is written, in a folder whose size is limited. It has no
# journal, so that only the data of files can fail.
step 'a disk that has no room below'
mkdir below disk
mount -t tmpfs -o size=300m tmpfs below
truncate -s 1G below/image
mkfs.ext4 -q -O ^has_journal below/image || fail 'mkfs.ext4'
insert_disk

for replication in paxos 2pc; do
  step "$replication: a write fails, and the replica ends"
  start_rkvd --replication "$replication"
  expect_status 0 rkv put first 1
  sync -f disk
  fallocate --dig-holes below/image
  dd if=/dev/zero of=below/filler bs=64k 2>/dev/null
  head -c 12000 /dev/zero | tr '\0' v >long
  # A loop device reports a write as done if a part of it was. So only the second put must fail.
  rkv put lost @long >/dev/null 2>&1
  ! rkv put lost @long >/dev/null 2>&1 || fail 'the disk takes writes'
  wait_for_end "$pid"
  expect_match 'the log' "$(<rkvd.log)" 'the disk failed'
  rm below/filler

  step "$replication: it starts again, takes a write, and its host is rebooted"
  start_rkvd
  expect_status 0 rkv put second 2
  kill -KILL "$pid"
  wait_for_end "$pid"
  umount disk
  insert_disk
  start_rkvd
  for key in 'first 1' 'second 2'; do
    expect_status 0 rkv get "${key% *}"
    expect_equal "the value of ${key% *}" "$output" "${key#* }"
  done
  kill -KILL "$pid"
  wait_for_end "$pid"
  rm -rf disk/data
done
umount disk
