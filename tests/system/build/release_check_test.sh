#!/bin/bash
# tests/release_check.sh in a tree of stand-ins: it prints a line for each check, goes on where it
# was stopped, and fails a check that cannot run.
# needs: root
# shellcheck disable=SC2016,SC2154 # the stand-ins expand it; variables of lib.sh
# shellcheck source=tests/system/lib/lib.sh
. "$(dirname "$0")/../lib/lib.sh"

mkdir -p tree/{tests,scripts/make,src/base,build} bin
cp "$repository/tests/release_check.sh" tree/tests
cp "$repository/scripts/make/jobs.sh" tree/scripts/make
echo 'kSoftwareVersion = "9.9.9";' >tree/src/base/version.h
# Each stand-in notes its call, and then does what the file "script" says.
cat >bin/make <<EOF
#!/bin/sh
call="\${0##*/} \$*"
echo "\$call" >>"$test_directory/calls"
. "$test_directory/script"
echo "the end of \$call"
EOF
chmod +x bin/make
cp bin/make tree/scripts/check.sh
cp bin/make tree/scripts/deps.sh
tar -czf tree/build/rkv-9.9.9.tar.gz --transform 's|^tree|rkv-9.9.9|' tree/scripts

release_check() {   # script of the stand-ins, names of checks...
  echo "$1" >script
  : >calls
  PATH=$test_directory/bin:$PATH bash tree/tests/release_check.sh "${@:2}"
}

step 'a failure, a missing package or image, and a skipped test fail their checks, with the reason'
expect_status 1 release_check 'case $call in
  *mutants) echo "a bug is NOT FOUND"; echo "make: *** [mutants] Error 1"; exit 2 ;;
  deps.sh*monitoring) echo "could not install chromium"; exit 1 ;;
  *SAN=address*) echo "skipped  memory_test  a step: not with a sanitizer" ;;
  *SAN=thread) echo "skipped  power_cut_test  needs a loop device" ;;
  check.sh*dist.tests) echo "skipped  upgrade_test  needs the commit 1234" ;;
esac'
expect_equal 'the failures' "$(awk '/^FAILED/ { print $2 }' <<<"$output" | xargs)" \
  'thread mutants monitoring kubernetes'
for reason in 'NOT FOUND' 'could not install chromium' 'needs a loop device' 'left no image'; do
  expect_match 'a reason' "$output" $'\n    [^\n]*'"$reason"
done
expect_match 'a line' "$output" $'\nok +chaos +[0-9]+ min [^\n]* the end of make [^\n]*chaos'
expect_equal 'the last line' "$(tail -n 1 <<<"$output")" '16 passed, 4 failed'

step 'the next run repeats only these, and prints all lines'
touch tree/build/image.tar
expect_status 0 release_check :
expect_equal 'the calls' "$(grep -v '^deps.sh' calls | awk '{ print $NF }' | xargs)" \
  'SAN=thread SAN=thread mutants check-monitoring IMAGE=build/image.tar'
expect_equal 'the calls of the long set' "$(grep -c '^check.sh long ' calls)" 1
expect_equal 'the lines' "$(grep -c '^ok ' <<<"$output")" 20

step 'a named check runs again, and loses its pass if it is stopped'
expect_status 1 release_check 'kill -TERM $$' attacks
expect_status 0 release_check :
expect_equal 'the calls' "$(grep -v '^deps.sh' calls | awk '{ print $NF }')" attacks

step 'a suite goes on with the tests that have not passed'
printf 'unit_1_of_%s\t7 passed, 0 failed\n' $((2 * $(getconf _NPROCESSORS_ONLN))) >passed
suite=(python3 -B "$repository/tests/run.py" --passed passed "$(cut -f 1 passed)" include_rules)
expect_status 0 "${suite[@]}"
expect_equal 'the earlier passes' "$(grep -c 'in an earlier run' <<<"$output")" 1
expect_status 0 "${suite[@]}"
expect_equal 'the earlier passes' "$(grep -c 'in an earlier run' <<<"$output")" 3
expect_equal 'the sum' "$(tail -n 1 <<<"$output")" '9 passed, 0 failed'

step 'the manual lists each check, and an unknown name is refused'
while read -r _ name _; do
  grep -q "^    $name  " "$repository/docs/developing.txt" || fail "the manual lacks $name"
done < <(cat tree/build/release-check/9.9.9/*.passed)
expect_status 2 release_check : nothing
expect_match 'the refusal' "$error" "no check 'nothing', only: address"
