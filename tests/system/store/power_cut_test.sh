#!/bin/bash
# Five replicas under writes, on file systems of their own. The power of all is cut at once: data
# that was not synced is lost, even if the page cache would have kept it. Afterwards every
# acknowledged write must be present.
# needs: root unshare mount umount mkfs.ext4 python3
# timeout: 120
[[ -n ${CHAOS_INSIDE:-} ]] || CHAOS_INSIDE=1 exec unshare --mount --pid --fork --kill-child \
  --mount-proc bash "$0"
. "$(dirname "$0")/../lib/lib.sh"
. "$(dirname "$0")/../lib/chaos/lib.sh"

cuts=$((rounds * 2))
image_size=512M

make_disk() {   # id
  mkdir -p "replicas/$1/data"
  truncate -s "$image_size" "disk-$1"
  mkfs.ext4 -q "disk-$1" || fail 'mkfs.ext4'
  insert_disk "$1"
  rmdir "replicas/$1/data/lost+found" && sync -f "replicas/$1/data"
}

insert_disk() {   # id
  mount -o loop "disk-$1" "replicas/$1/data" || fail "mount: is there no loop device?"
}

# The file systems accept no more writes, and do not write their cached data, including their
# journal: FS_IOC_SHUTDOWN with FSOP_GOING_FLAGS_NOLOGFLUSH.
cut_power() {
  python3 - replicas/*/data <<'PYTHON'
import fcntl, os, struct, sys
FS_IOC_SHUTDOWN, NOLOGFLUSH = 0x8004587d, 2
disks = [os.open(directory, os.O_RDONLY) for directory in sys.argv[1:]]
for disk in disks:
    fcntl.ioctl(disk, FS_IOC_SHUTDOWN, struct.pack("I", NOLOGFLUSH))
PYTHON
}

# The test depends on this: of two files, only the synced one exists afterwards.
check_that_power_is_cut() {
  local disk=replicas/1/data
  echo synced >"$disk/synced"
  sync "$disk/synced"
  echo lost >"$disk/lost"
  cut_power || fail 'FS_IOC_SHUTDOWN'
  umount "$disk" && insert_disk 1
  expect_equal 'what was synced' "$(<"$disk/synced")" synced
  [[ ! -s $disk/lost ]] || fail 'what was not synced has outlived the cut'
  rm -f "$disk/synced" "$disk/lost"
}

make_replicas 5
for id in $(all_ids); do make_disk "$id"; done
step 'what is not synced is lost'
check_that_power_is_cut
for id in 2 3 4 5; do
  umount "replicas/$id/data" && insert_disk "$id"
done
launch_all

for ((cut = 1; cut <= cuts; ++cut)); do
  step "cut $cut of $cuts"
  start_load record --record record --clients 20 --pause-ms 10
  random_moment 3000
  cut_power || fail 'FS_IOC_SHUTDOWN'
  # Some may have ended by themselves, because their disks have failed.
  end_processes "${pid_of_replica[@]}"
  stop_load
  for id in $(all_ids); do
    umount "replicas/$id/data" || fail "umount of disk $id"
    insert_disk "$id"
  done
  launch_all
  expect_equal_states
  expect_record record
done
