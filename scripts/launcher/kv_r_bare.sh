# shellcheck shell=bash disable=SC2015,SC2154 # SC2154: variables of kv_r.sh, which sources this
# A bare replicas file has hosts without ids. So an edit of it may change ids that nobody sees.

# Whether the file has hosts without ids. rkv has read it, so one line with an id says that all do.
is_file_bare() {
  local with_id=$'^[^#]*[0-9][ \t\v\f]+[^# \t\v\f]'
  (($(tr -d '\0' <"$replicas_file" | tr '\r' '\n' | LC_ALL=C grep -acE "$with_id") == 0))
}

# Refuses a bare file that gives a host another id than the replicas here were started with. rkvd
# does so too. But kv_r.sh would first stop a replica, or look for its data under the wrong id.
check_bare_ids() {
  local list id host
  local -A ids_of=()
  is_file_bare || return 0
  for list in "$dir"/*/replicas; do
    id=${list%/replicas}
    [[ -f $list ]] && { has_data "${id##*/}" || uses_redis; } || continue
    while read -r id host _; do
      [[ $id == '#'* ]] || ids_of[${host,,}]+="$id "
    done <"$list"
  done
  for id in "${ids[@]}"; do
    host=${host_of[$id],,}
    [[ " ${ids_of[$host]:-$id }" == *" $id "* ]] ||
      fail "$replicas_file: ${host_of[$id]} is replica ${ids_of[$host]%% *}, but its place among \
the hosts makes it replica $id; put the lines back as they were, or write each host's id before \
it, as 'rkv replicas' prints them" 2
  done
}
