#!/bin/bash
# Runs every fuzz target on its seeds and kept inputs, and on mutations of them that are the same
# each time: none may abort. tests/fuzz/readme.txt describes the targets.
# timeout: 300
. "$(dirname "$0")/../lib/lib.sh"
export ASAN_OPTIONS="${ASAN_OPTIONS:+$ASAN_OPTIONS:}abort_on_error=1"

# For each input: about fifteen seconds in all, more with a sanitizer. The thread sanitizer has
# little to find in programs with one thread, and is slow.
mutations=1000
! grep -q __tsan_init "$RKVD" || mutations=20
mutations=${FUZZ_MUTATIONS:-$mutations}

targets=$("$BUILD/tests" fuzz targets | sort)
expect_equal 'the targets with a corpus' "$(ls "$repository/tests/fuzz/corpus")" "$targets"
inputs=0
for target in $targets; do
  step "$target"
  if ! "$BUILD/tests" fuzz replay "$target" "$repository/tests/fuzz/corpus/$target" "$mutations" \
    >output 2>errors; then
    cat errors
    [[ ! -f crash ]] || base64 <crash
    fail "$target: an input breaks it; it is in the file crash, and above in base64"
  fi
  cat output
  ((inputs += $(cut -d' ' -f1 output)))
done

step 'no type of kv.x is forgotten'
declared=$(grep -o '^extern  *bool_t xdr_kv_[a-z0-9_]*' "$BUILD/gen/kv.h" | sed 's/.*xdr_//' |
  sort -u)
listed=$(sed -n 's/^KV_TYPE(\(.*\))$/\1/p' "$BUILD/gen/kv_types.inc" | sort -u)
expect_equal 'the list of types' "$listed" "$declared"
[[ -n $declared ]] || fail 'kv.h declares no type'
echo "$inputs inputs in all"
