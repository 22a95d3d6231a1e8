#!/bin/bash
# Small batches of the log bypass the page cache, and large ones do not. A disk with sectors of
# 4 KiB refuses that, and gets all of them through the cache. After a reboot every write is there.
# needs: root unshare mount umount mkfs.ext4 losetup strace
# timeout: 60
# shellcheck disable=SC2154 # variables of lib.sh
[[ -n ${CHAOS_INSIDE:-} ]] || CHAOS_INSIDE=1 exec unshare --mount --pid --fork --kill-child \
  --mount-proc bash "$0"
. "$(dirname "$0")/../lib/lib.sh"

# The leak check of the address sanitizer does not work under strace.
export ASAN_OPTIONS=${ASAN_OPTIONS:+$ASAN_OPTIONS:}detect_leaks=0
mapfile -t ports < <(free_ports 2)
rkv() { "$RKV" -s "127.0.0.1:${ports[0]}" --timeout 10 "$@"; }
answers() { rkv get absent >/dev/null 2>&1 || (($? == 1)); }
is_traced() { ! grep -q '^TracerPid:[[:space:]]*0$' /proc/"$rkvd"/task/*/status; }

start_rkvd() {
  start_process rkvd.log "$RKVD" --listen "127.0.0.1:${ports[0]}" \
    --peer-listen "127.0.0.1:${ports[1]}" --data-dir disk/data
  rkvd=$pid
  wait_until "$deadline" answers || fail "rkvd does not answer: $(<rkvd.log)"
}

kill_rkvd() {
  kill -KILL "$rkvd"
  wait_for_end "$rkvd"
}

# The loop device goes away with its last user.
insert_disk() {   # bytes of a sector
  local device
  device=$(losetup --find --show --sector-size "$1" image) || fail 'is there no loop device?'
  mount "$device" disk || fail 'mount'
  losetup --detach "$device"
}

# Prints "direct" or "buffered" for the descriptor that has written this text to the log.
way_of() {   # text
  local descriptor flags
  descriptor=$(sed -nE "/$1/s|.*pwrite64\(([0-9]+)<[^>]*/log/.*|\1|p" trace | tail -1)
  flags=$(awk '$1 == "flags:" { print $2 }' "/proc/$rkvd/fdinfo/$descriptor")
  # Only the direct descriptor is for writing alone.
  if (((flags & 3) == 1)); then echo direct; else echo buffered; fi
}

mkdir disk
head -c 200000 /dev/zero | tr '\0' L >long
for disk in '512 direct' '4096 buffered'; do
  step "sectors of ${disk% *} bytes"
  rm -f image
  truncate -s 1G image
  mkfs.ext4 -q -b 4096 image || fail 'mkfs.ext4'
  insert_disk "${disk% *}"
  start_rkvd
  start_process strace.log strace -f -y -qq -s 2000 -e trace=pwrite64 -o trace -p "$rkvd"
  tracer=$pid
  wait_until "$deadline" is_traced || fail "strace does not start: $(<strace.log)"
  expect_status 0 rkv put before early-value
  expect_status 0 rkv put long @long
  expect_status 0 rkv put after late-value
  expect_equal 'the way of a large batch' "$(way_of LLLLLLLL)" buffered
  expect_equal 'the way of a small batch' "$(way_of late-value)" "${disk#* }"
  kill_rkvd
  wait_for_end "$tracer"

  umount disk
  insert_disk "${disk% *}"
  start_rkvd
  for entry in 'before early-value' "long $(<long)" 'after late-value'; do
    expect_status 0 rkv get "${entry% *}"
    [[ $output == "${entry#* }" ]] || fail "${entry% *} has another value"
  done
  kill_rkvd
  umount disk
done
