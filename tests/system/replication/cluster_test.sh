#!/bin/bash
# Five replicas. Loads a tree of more than a thousand binary files through replica 1, and reads it
# back byte for byte at each other replica: everything with a dump, and some files with a get each.
# Repeats that after a kill -9 of one replica.
# needs: python3
# timeout: 240
. "$(dirname "$0")/../lib/lib.sh"

single_gets=40   # at each replica

# The machine's time zone files, with links followed; if there are none, as many files made by the
# test.
make_tree() {
  local i
  mkdir tree
  if [[ -d /usr/share/zoneinfo ]]; then
    cp -rL /usr/share/zoneinfo/. tree/
  fi
  if (($(find tree -type f | wc -l) < 1000)); then
    for ((i = 0; i < 1000; ++i)); do
      mkdir -p "tree/made/$((i % 20))"
      head -c $((i * 7 % 5000)) /dev/urandom >"tree/made/$((i % 20))/$i"
    done
  fi
  (cd tree && find . -type f -printf '%P\n' | sort) >keys
}

# Compares all values at a replica with the files: those in a dump, and some that are read with get.
compare_at() {   # id
  local key
  rkv_at "$1" dump - >"dump-$1" || return 1
  python3 - "dump-$1" <<'PYTHON' || return 1
import base64, json, os, sys

def field(entry, name):
    """The bytes of a field, which is text or base64."""
    return entry[name].encode() if name in entry else base64.b64decode(entry[name + "_base64"])

missing = set(os.fsencode(key) for key in open("keys", encoding="utf-8").read().splitlines())
with open(sys.argv[1], encoding="utf-8") as dump:
    for line in dump.read().splitlines()[1:-1]:
        entry = json.loads(line)
        key = field(entry, "key")
        if key not in missing:
            continue
        missing.remove(key)
        with open(b"tree/" + key, "rb") as file:
            if file.read() != field(entry, "value"):
                sys.exit(f"{sys.argv[1]}: {key} is another value")
if missing:
    sys.exit(f"{sys.argv[1]}: {len(missing)} keys are missing, {min(missing)} is one")
PYTHON
  while IFS= read -r key; do
    rkv_at "$1" get "$key" | cmp - "tree/$key" || { echo "replica $1: $key"; return 1; }
  done < <(shuf -n "$single_gets" keys)
}

compare_at_all() {   # ids...
  local id
  for id; do
    compare_at "$id" || fail 'not every value came back as it was'
  done
}

make_tree
start_cluster 5
step "load $(wc -l <keys) files through replica 1"
expect_status 0 rkv_at 1 load tree
expect_match 'what load says' "$output$error" "$(wc -l <keys)"
step 'read every value at replicas 2 to 5'
compare_at_all 2 3 4 5
expect_equal_hashes

step 'kill -9 and restart replica 4'
kill_replicas 4
start_replicas 4
wait_until "$deadline" all_connected || fail 'the replicas do not find one another again'
compare_at_all 4
expect_equal_hashes

step 'kill -9 all under writes, restart: what was acknowledged is there, at every replica'
: >acknowledged
write_until_it_fails() {   # id
  local i
  for ((i = 1; i < 100000; ++i)); do
    rkv_at "$1" put "written-at-$1-$i" "value $i" >/dev/null 2>&1 || return
    echo "written-at-$1-$i value $i" >>acknowledged
  done
}
has_lines() { (($(wc -l <acknowledged) >= $1)); }
writers=()
for id in 1 2 3; do
  write_until_it_fails "$id" &
  writers+=("$!")
done
wait_until 60 has_lines $((30 + RANDOM % 100)) || fail 'the writers do not get on'
for id in 4 2 5 1 3; do
  kill_replicas "$id"
done
wait "${writers[@]}"
start_replicas 1 2 3 4 5
wait_until "$deadline" all_connected || fail 'the replicas do not find one another again'
for id in 1 2 3 4 5; do expect_values_at "$id" acknowledged; done
echo "  $(wc -l <acknowledged) acknowledged writes are there"

# If a write was under way when they were killed, either all replicas have it or none does.
expect_equal_hashes

step 'load the tree again: equal everywhere'
expect_status 0 rkv_at 3 load tree
compare_at_all 1 2 3 4 5
expect_equal_hashes
