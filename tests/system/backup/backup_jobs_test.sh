#!/bin/bash
# Backups as a timer makes them: packed, in a folder with --keep, and on a disk that fills up.
# needs: root unshare mount etcd gzip zstd setpriv
# shellcheck disable=SC2154 # variables of the libraries
[[ -n ${BACKUP_JOBS_INSIDE:-} ]] || BACKUP_JOBS_INSIDE=1 exec unshare --mount bash "$0"
. "$(dirname "$0")/../lib/lib.sh"
. "$(dirname "$0")/../lib/coordination.sh"
. "$(dirname "$0")/../etcd/etcd_lib.sh"

knows_backup() {
  [[ $(json_field "$(statuses | head -n 1)" last_backup_age_s) == [0-9]* ]]
}

begin_replicas --replication paxos
for i in {1..50}; do
  head -c 100000 /dev/urandom >value
  expect_status 0 rkv put "key/$i" @value
done
mkdir disk folder

step 'a backup that does not fit leaves nothing, and removes nothing'
mount -t tmpfs -o size=3M disk disk || fail 'mount'
touch disk/rkv-20010101-000000.dump.zst
expect_status 7 rkv backup disk/plain
expect_status 7 rkv backup --keep 1 disk
expect_equal 'the files' "$(ls disk)" rkv-20010101-000000.dump.zst

step 'the spool of a snapshot leaves the reserve of a replica'
mount -o remount,size=81M disk || fail 'mount'
start_gateway 1 --spool-dir disk
! ctl snapshot save snapshot.db || fail 'the spool has taken the reserve'
grep -q 'less than 80 MiB free' gateway-1.log || fail 'the log does not say why'
! knows_backup || fail 'a failed backup counts'
mount -o remount,size=100M disk || fail 'mount'
expect_status 0 ctl snapshot save snapshot.db
eventually knows_backup
stop_gateway 1

step 'so does --keep'
mount -o remount,size=130M disk || fail 'mount'
expect_status 7 rkv backup --keep 1 disk
expect_match 'the reason' "$error" 'less than 128.* MiB .*another disk'
expect_equal 'the files' "$(ls disk)" rkv-20010101-000000.dump.zst
mount -o remount,size=140M disk || fail 'mount'
expect_status 0 rkv backup --keep 1 disk
umount disk

step 'the ending chooses the packing'
for name in all all.gz all.zst; do
  expect_status 0 rkv backup "$name"
  expect_status 0 rkv load --dry-run "$name"
done
cmp <(gzip -dc all.gz | grep key/) <(grep key/ all) || fail 'gzip reads other keys'
cmp <(zstd -dc all.zst | grep key/) <(grep key/ all) || fail 'zstd reads other keys'
expect_status 0 rkv backup all.xz
expect_match 'the warning' "$error" 'plain text'
expect_status 0 rkv load --dry-run all.xz

step 'a packed backup is resumed'
! (ulimit -c 0 -f 4800 && rkv backup cut.zst) || fail 'it was not interrupted'
expect_status 0 rkv backup --resume cut.zst
expect_match 'the note' "$error" 'continues after'
expect_status 0 rkv load --dry-run cut.zst

step 'the file of a failed backup is no backup'
gzip </dev/null >failed.gz
expect_status 2 rkv load --dry-run failed.gz
expect_match 'the refusal' "$error" 'is empty'

step '--keep removes only its own old files, and never the new one'
touch folder/rkv-{2001,2998,2999}0101-000000.dump.zst folder/rkv-monday.dump.zst \
  folder/rkv-20020101-000000.dump.zst.part
expect_status 0 rkv backup --keep 2 folder/
files=(folder/*)
expect_equal 'the others' "${files[*]:1}" \
  'folder/rkv-29990101-000000.dump.zst folder/rkv-monday.dump.zst'
expect_equal 'the mode' "$(stat -c %a "${files[0]}")" 600
expect_status 0 rkv load --dry-run "${files[0]}"
for words in '0 folder' 1 '1 missing' '1 all' '1 folder --prefix k' '1 folder --resume'; do
  # shellcheck disable=SC2086 # its words
  expect_status 2 rkv backup --keep $words
done

step '--keep leaves a file that it may not read'
mkdir shared
closed=shared/rkv-20010101-000000.dump.zst
install -m 0 "${files[0]}" "$closed"
expect_status 0 setpriv --bounding-set -dac_override,-dac_read_search \
  "$RKV" -s "${address_of_replica[1]}" backup --keep 1 shared
expect_match 'the warning' "$error" 'Permission denied; it stays'
[[ -e $closed ]] || fail 'it is gone'

step '--keep needs no further option under 2pc'
start_cluster 2 --replication 2pc
expect_status 0 rkv_at 1 backup folder --keep=1
