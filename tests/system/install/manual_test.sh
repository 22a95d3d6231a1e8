#!/bin/bash
# What make install installs: the manual names only files that are there, unless it speaks of the
# source tree. The Python example runs as the manual prints it. The units restart without a limit.
# needs: make python3
# shellcheck source=tests/system/lib/lib.sh
. "$(dirname "$0")/../lib/lib.sh"

prefix=$test_directory/prefix
doc=$prefix/share/doc/rkv

# Prints PLACE PATH for each path that a page names. PLACE is "source" if the section, or the text
# before the first section, has the words "source tree".
paths_in() {   # page
  awk '/^---+$/ { ++section }
    { text[section + 0] = text[section + 0] " " $0 }
    END {
      for (each in text) {
        place = (text[0] text[each]) ~ /source +tree/ ? "source" : "installed"
        rest = text[each]
        while (match(rest, /[ (`"](docs|src|tests|scripts|build)\/[A-Za-z0-9_.@\/-]*[A-Za-z0-9]/)) {
          print place, substr(rest, RSTART + 1, RLENGTH - 1)
          rest = substr(rest, RSTART + RLENGTH)
        }
      }
    }' "$1"
}

step 'make install'
make -s -C "$repository" -o all BUILD="$BUILD" DESTDIR= PREFIX="$prefix" install || fail 'make'

step 'the files that the manual, the scripts and the programs name'
strings "$RKV" "$RKVD" | grep -oE 'docs/[a-z_]+\.txt' | sed 's/^/ /' >messages
grep -ohE 'docs/[a-z_]+\.txt' "$prefix"/{bin/kv_r.sh,sbin/rkvd-join,share/rkv/*,lib/systemd/*/*} |
  sed 's/^/ /' >>messages
missing=''
for page in messages "$doc"/{readme.txt,docs/*.txt,docs/examples/*} "$prefix"/share/man/*/*; do
  while read -r place path; do
    [[ ! -e $doc/$path ]] || continue
    # These pages describe the code. They abbreviate its names.
    [[ $path == docs/* || ! ${page##*/} =~ ^(architecture|developing)\.txt$ ]] ||
      continue
    [[ $place == source && ($path == build/* || -e $repository/$path) ]] ||
      missing+=" ${page##*/}:$path"
  done < <(paths_in "$page")
done
expect_equal 'what is not there' "$missing" ''

step 'the index has every page'
for page in "$doc"/docs/*.txt; do
  grep -q "^    docs/${page##*/}  " "$doc/readme.txt" || fail "the readme lacks ${page##*/}"
done

step 'the units'
for unit in rkvd.service rkvd@.service; do
  sed '/^\[Service]/q' "$prefix/lib/systemd/system/$unit" | grep -qx 'StartLimitIntervalSec=0' ||
    fail "systemd gives $unit up after some failures"
done

step 'the example in Python, as a command and as a module'
start_cluster 1
printed() {   # range of lines, for sed
  sed -n "$1 { s/^    //; s/7411/${port_of_replica[1]}/; p }" "$doc/docs/clients.txt"
}
expect_status 0 env -C "$doc" bash -c "$(printed '/^    python3 /')"
expect_status 0 env -C "$doc/docs/examples" python3 -B -c "$(printed '/^    from kv_client/,/^$/')"
expect_equal 'the value' "$output" "b'blue'"
