#!/bin/sh
# Prints how many compilers may run at once: one for each core, as far as the free memory goes.
#
#   jobs.sh MIB [ROOT]     MIB is the memory of one compiler. ROOT is the folder of proc and sys
set -eu
root=${2:-}
jobs=$(nproc)
bound() {   # free bytes
  fit=$(($1 / 1048576 / mib))
  [ "$fit" -ge "$jobs" ] || jobs=$((fit > 1 ? fit : 1))
}
mib=$1

free_kib=$(awk '$1 == "MemAvailable:" { print $2 }' "$root/proc/meminfo" 2>/dev/null || true)
[ -z "$free_kib" ] || bound $((free_kib * 1024))

# A container sees the memory of its host. Its limit is in its cgroup, or in one above that.
groups=$(sed -nE 's|^0::||p; s|^[0-9]+:memory:|/memory|p' "$root/proc/self/cgroup" 2>/dev/null ||
  true)
for group in $groups; do
  group=$group/
  while [ -n "$group" ]; do
    group=${group%/*}
    for file in memory.max memory.limit_in_bytes; do
      if limit=$(grep -sxE '[0-9]+' "$root/sys/fs/cgroup$group/$file"); then bound "$limit"; fi
    done
  done
done
echo "$jobs"
