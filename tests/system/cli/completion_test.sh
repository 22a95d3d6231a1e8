#!/bin/bash
# The tab key completes commands, options, keys and files of rkv in bash, zsh and fish, with the
# scripts that make install puts where these shells look for them.
# needs: script terminals zsh fish
# timeout: 120
# shellcheck disable=SC2154 # variables of lib.sh
. "$(dirname "${BASH_SOURCE[0]}")/../lib/lib.sh"
. "$(dirname "${BASH_SOURCE[0]}")/../lib/terminal.sh"

step 'make install'
# What has been built is installed as it is.
make -s -C "$repository" -o all -o "$BUILD/rkv" BUILD="$BUILD" DESTDIR="$test_directory/root" \
  PREFIX=/usr/local "$BUILD/rkv.1" install || fail 'make install'
share=$test_directory/root/usr/local/share
grep -q '^.SS ls' "$share/man/man1/rkv.1" || fail 'the man page lacks the commands'

start_cluster 1
export RKV_SERVERS=${address_of_replica[1]}
for pair in color=blue user:1=Ada 'two words=2' 'dir/größe=5' 'dir/$HOME=6'; do
  "$RKV" put "${pair%=*}" "${pair##*=}" >/dev/null || fail "put $pair"
done
# Keys that a shell would run or change. Each is its own value.
# shellcheck disable=SC2016
odd_keys=('a$(touch ran)' 'b`touch ran`' "j';touch ran;'" 'k";touch ran;"' "e\\" 'f!!'
  'g:$(touch ran)' 'h*' 'i=~ {1,2}')
for key in "${odd_keys[@]}" --all; do
  "$RKV" put -- "$key" "$key" >/dev/null || fail "put $key"
done
echo 'from a file' >value.txt

output_is() {
  [[ -e out && $(<out) == "$1" ]]
}

# Typing these keys, including tabs, must print this output.
expect_typed() {   # keys, output
  rm -f out
  type_keys "$1 >out\n"
  wait_until "$deadline" output_is "$2" ||
    fail "$shell: '$1' does not print '$2': $(cat out; screen_text)"
}

export HOME=$test_directory PATH=$test_directory/root/usr/local/bin:$PATH LC_ALL=C.UTF-8
export XDG_DATA_DIRS=$share:/usr/share
echo ". '$share/bash-completion/completions/rkv'" >bashrc
echo "fpath=('$share/zsh/site-functions' \$fpath); autoload -Uz compinit; compinit -u" >.zshrc
for shell in 'bash --noprofile --rcfile bashrc -i' 'zsh -i' 'fish -i'; do
  step "$shell"
  start_on_terminal "$shell"
  expect_typed 'echo ready' ready
  expect_typed 'rkv ge\tcolor' blue
  expect_typed 'rkv get col\t' blue
  expect_typed 'rkv get color --timeo\t3' blue
  expect_typed 'rkv --output js\tget color | grep -c value' 1
  expect_typed 'rkv get us\t' Ada
  expect_typed 'rkv get user:\t' Ada
  expect_typed 'rkv get tw\t' 2
  expect_typed 'rkv get dir/g\t' 5
  expect_typed 'rkv get dir/\\$\t' 6
  expect_typed 'rkv get "two w\t' 2
  expect_typed 'rkv get --prefix col\t--count-only' 1
  expect_typed 'rkv -f replicas.\tget color' blue
  expect_typed 'rkv put file @val\t' 'ok version 1'
  expect_equal 'the value from a file' "$("$RKV" get file)" 'from a file'
  "$RKV" del file >/dev/null || fail 'del file'
  if [[ $shell == bash* ]]; then
    for key in "${odd_keys[@]}"; do
      for quote in '' '"' "'"; do expect_typed "rkv get $quote${key:0:1}\t" "$key"; done
    done
    expect_typed "rkv get j'\t" "${odd_keys[2]}"
    expect_typed 'rkv get g:\t' "${odd_keys[6]}"
    expect_typed 'rkv get g:"\t' "${odd_keys[6]}"
    [[ ! -e ran ]] || fail 'a key was run as a command'
  fi
  type_keys 'exit\n'
  leave 0
done

step 'a key is not offered where it would be an option, or be quoted by other rules'
expect_status 0 "$RKV" completion words 'rkv del '
[[ $output != *--all* ]] || fail "the keys: $output"
expect_status 0 "$RKV" completion bash-words "rkv get \$'' 'a" a
expect_equal 'the keys' "$output" ''

step 'no server'
stop_cluster
expect_status 0 "$RKV" completion words 'rkv get col'
expect_equal 'the keys' "$output" ''
