# shellcheck shell=bash disable=SC2154 # what tests/system/lib/lib.sh sets
# Runs the commands of a page of the manual as the page prints them. To be sourced after
# tests/system/lib/lib.sh.
#
# A recipe is a command of rkv, rkvd or kv_r.sh: at the beginning of an indented line, up to two
# blanks; or in backquotes. Words in backquotes that only name the command of an indented line, as
# `rkv member add` does, are no recipe. Hosts, ports and folders are replaced by $in_place_of, and
# those that the page leaves out come from the environment.

declare -A in_place_of=() was_run=()
declare -a recipes=()
recipe_programs='(rkv|rkvd|kv_r\.sh)'

mkdir bin
ln -s "$RKV" bin/rkv
ln -s "$RKVD" bin/rkvd
ln -s "$repository/scripts/kv_r.sh" bin/kv_r.sh
export PATH=$test_directory/bin:$PATH KV_R_DIR=$test_directory/cluster

# Prints a page from one heading on, and up to another one. An empty heading stands for the
# beginning or the end of the page. Fails if the page lacks a heading.
part_of_page() {   # name of a page in docs/, first heading, heading after the part
  awk -v first="$2" -v after="$3" '
    BEGIN { has_begun = first == "" }
    /^(-+|=+)$/ && previous == first { has_begun = 1 }
    /^(-+|=+)$/ && after != "" && previous == after { has_ended = 1; exit }
    has_begun { print }
    { previous = $0 }
    END { exit !has_begun || after != "" && !has_ended }' "$repository/docs/$1"
}

# The parts of the manual whose recipes are tested, by page.
declare -A tested_part=()
tested_part[operating.txt]=$(part_of_page operating.txt Members '') ||
  fail 'docs/operating.txt has no heading "Members"'
tested_part[recovery.txt]=$(part_of_page recovery.txt '' 'Damaged data') ||
  fail 'docs/recovery.txt has no heading "Damaged data"'

indented_commands() {   # text...
  printf '%s\n' "$@" | sed -nE "s/^ {4,}($recipe_programs( [^ ]+)+).*/\1/p"
}

quoted_commands() {   # text
  tr -s '\n ' ' ' <<<"$1" | tr '`' '\n' | sed -n '2~2p' | grep -E "^$recipe_programs "
}

# Sets $recipes to those in the tested part of a page.
read_recipes() {   # name of a page in docs/
  local quoted indented
  page=$repository/docs/$1
  indented=$(indented_commands "${tested_part[@]}")
  mapfile -t recipes < <({
    indented_commands "${tested_part[$1]}"
    quoted_commands "${tested_part[$1]}" | while read -r quoted; do
      grep -qE "^${quoted// /( .*)? }( |\$)" <<<"$indented" || echo "$quoted"
    done
  } | sort -u)
}

# Sets $recipe_line to the only recipe that matches, with its replacements.
find_recipe() {   # glob pattern
  local each found=() words
  for each in "${recipes[@]}"; do
    # shellcheck disable=SC2053 # it is a pattern
    [[ $each != $1 ]] || found+=("$each")
  done
  ((${#found[@]} == 1)) || fail "$page has ${#found[@]} recipes like '$1'"
  was_run[${found[0]}]=1
  read -ra words <<<"${found[0]}"
  recipe_line=''
  for each in "${words[@]}"; do recipe_line+="${in_place_of[$each]:-$each} "; done
  echo "  $recipe_line"
}

# Runs a recipe, which must succeed. Sets $output.
run_recipe() {   # glob pattern
  find_recipe "$1"
  expect_status 0 timeout $((3 * deadline)) bash -c "exec $recipe_line"
}

# Starts a recipe that serves or waits. Sets $pid.
start_recipe() {   # log, glob pattern
  find_recipe "$2"
  : >"$1"
  start_process "$1" bash -c "exec $recipe_line"
}

expect_all_recipes_run() {
  local each
  for each in "${recipes[@]}"; do
    [[ -n ${was_run[$each]:-} ]] || fail "no test runs this recipe of $page: $each"
  done
}

# ---- what both pages need -----------------------------------------------------------------------

declare -a own_processes=()   # replicas that kv_r.sh does not know

remove_replicas() {
  ((${#own_processes[@]} == 0)) || end_processes "${own_processes[@]}"
  own_processes=()
  [[ ! -d cluster ]] || expect_status 0 kv_r.sh stop
  rm -rf cluster joined
}

# Three replicas, with one key.
begin_cluster() {   # rkvd options...
  remove_replicas
  prepare_cluster 3
  expect_status 0 kv_r start "$@"
  expect_status 0 rkv_at 1 --timeout "$deadline" put color blue
}

# Lets a word of the page stand for a new address. Sets $new_address to its part for clients.
name_new_host() {   # word
  local ports
  mapfile -t ports < <(free_ports 2)
  new_address=127.0.0.1:${ports[0]}
  in_place_of[$1]=$new_address:${ports[1]}
}

# Lets a word stand for the host of a replica.
name_host_of() {   # word, id
  new_address=${address_of_replica[$2]}
  in_place_of[$1]=$(awk -v id="$2" '$1 == id { print $2 ":" $3 ":" $4 }' replicas.conf)
}

has_color() {   # address
  [[ $(rkv -s "$1" --timeout 2 get color 2>/dev/null) == blue ]]
}

expect_color_at() {   # address
  wait_until "$deadline" has_color "$1" || fail "there is no color at $1"
}

lose_disk() {   # id
  expect_status 0 kv_r kill "$1"
  rm -r "cluster/$1/data"
}

# Starts the new replica with the command that rkv has printed. Its further lines name the options
# of TLS, which come from the environment.
join_as_told() {
  local words
  read -ra words < <(grep -o 'rkvd --join .*DIR[^\\]*' change.log)
  ! with_tls || wait_until "$deadline" grep -q -e '--access FILE' change.log ||
    fail "the advice lacks the options of TLS: $(<change.log)"
  start_process joined.log "${words[@]/#DIR/joined/${words[4]}}"
}

# Runs a recipe that calls for a new replica at $new_address, and starts that replica.
run_recipe_with_newcomer() {   # glob pattern, command that starts the replica (join_as_told)...
  local change
  start_recipe change.log "$1"
  change=$pid
  wait_until "$deadline" grep -q 'rkvd --join' change.log || fail "no advice: $(<change.log)"
  shift
  "${@:-join_as_told}"
  own_processes+=("$pid")
  wait_for_end "$change"
  expect_equal "the exit status after '$(<change.log)'" "$ended_with" 0
  expect_color_at "$new_address"
  expect_status 0 rkv -s "$new_address" --timeout "$deadline" put after change
}
