# shellcheck shell=bash disable=SC2154 # variables of kv_r.sh, which sources this
# A cluster of `start --tls`: how its replicas get their files, how kv_r.sh calls them, and reload.
# kv_r_certificates.sh makes the files, and lists them.
#
# The operator's host has all of $tls, and $tls/required from start --tls until clean. Every other
# host has only $tls/replicas/HOST.

wants_tls=0            # whether start or add was given --tls
sent_tls_files=''      # from the operator's host: a tar file in base64
declare -A root_at=()  # by host that has files: the checksum of its ca.pem

uses_tls() {
  [[ -f $tls/required ]] || { [[ -d $tls/replicas ]] && ! has_roots; }
}

note_tls_required() {
  (umask 077 && : >"$tls/required") || exit 1
}

tls_folder_of() {   # id
  echo "$tls/replicas/${host_of[$1]:-$added_host}"
}

# Prints the options of rkvd as NAME=VALUE, each on a line.
tls_settings() {   # folder
  printf '%s\n' tls=require "cert=$1/server.pem" "key=$1/server.key" "ca=$1/ca.pem" \
    "access=$1/access" peer-tls=require "peer-cert=$1/peer.pem" "peer-key=$1/peer.key" \
    "peer-ca=$1/peer-ca.pem"
}

# Adds them to $options. On the operator's host, an error in the rules names the file to edit.
add_tls_options() {   # id
  local name value
  uses_tls || return 0
  while IFS='=' read -r name value; do
    [[ $name != peer-* ]] || ! uses_redis || continue
    [[ $value != /* ]] || value=$(tls_folder_of "$1")$value
    [[ $name != access ]] || ! has_roots || value=$tls/access
    options+=("--$name" "$value")
  done <<<"$(tls_settings '')"
}

# Makes rkv show the operator's certificate. On another host it shows the peer certificate, which
# needs no rule. Redis has no peers.
call_with_tls() {
  local folder=$tls name=clients/operator
  uses_tls || return 0
  if ! has_roots; then
    # Only an admin may add a member.
    [[ $command != add || -z ${RKV_TLS_CERT:-} ]] || return 0
    ((${#local_ids[@]} > 0)) || return 0
    folder=$(tls_folder_of "${local_ids[0]}") name=peer
    ! uses_redis || name=probe
  fi
  export RKV_TLS_CA=$folder/ca.pem RKV_TLS_CERT=$folder/$name.pem RKV_TLS_KEY=$folder/$name.key
}

# ---- start and add -----------------------------------------------------------------------------

refuse_own_tls_options() {
  local option
  for option in "${rkvd_options[@]}"; do
    [[ ! $option =~ ^--((peer-)?(tls|cert|key|ca)|access)(=|$) ]] ||
      usage_error "with --tls, ${option%%=*} is for kv_r.sh to give to each replica"
  done
}

refuse_plain_replica() {   # id
  fail "replica $1 runs without the certificates of kv_r.sh: run stop, then start --tls. \
docs/security.txt says how to move to TLS without a pause"
}

# Makes the files of these hosts, or fails unless they were copied here.
need_tls_files() {   # host...
  local host
  for host; do check_host_name "$host"; done
  if has_roots; then
    in_authority provide_for_hosts "$@"
    return
  fi
  for host; do
    [[ -f $tls/replicas/$host/server.pem ]] || fail "there are no certificates for $host: on the \
operator's host, run kv_r.sh certificate --replica $host, and copy its folder to \
$tls/replicas/$host. Or use kv_r.sh --ssh there"
  done
}

need_tls_files_of() {   # id...
  local id names=()
  for id; do names+=("${host_of[$id]}"); done
  need_tls_files "${names[@]}"
}

# For start. Hosts that each made roots of their own would not trust one another.
prepare_tls() {
  local id
  ((wants_tls)) || uses_tls || return 0
  refuse_own_tls_options
  for id in "${local_ids[@]}"; do
    check_host_name "${host_of[$id]}"
    uses_tls || is_gone "$id" || refuse_plain_replica "$id"
  done
  [[ -d $tls/replicas ]] || ! all_are_local || in_authority make_roots
  need_tls_files_of "${local_ids[@]}"
  ! has_roots || note_tls_required
  call_with_tls
}

# For add, before the cluster hears of the host.
prepare_tls_for_new_host() {   # host
  ((wants_tls)) || uses_tls || return 0
  refuse_own_tls_options
  uses_tls || ! has_roots || fail 'the cluster was not started with --tls' 2
  need_tls_files "$1"
  has_roots || [[ -n ${RKV_TLS_CERT:-} ]] || fail "only an admin may add a replica: run kv_r.sh \
--ssh add on the operator's host, or set RKV_TLS_CA, RKV_TLS_CERT and RKV_TLS_KEY here"
}

say_how_to_call() {
  uses_tls && has_roots && [[ -z ${KV_R_STEP:-} ]] || return 0
  echo "The cluster requires TLS. Its rules are in $tls/access. Call it as its operator:"
  print_client_settings operator
  printf '  rkv -f %q whoami\n' "$replicas_file"
  echo 'For other clients: kv_r.sh certificate NAME, or certificate --etcd NAME'
}

# ---- reload ------------------------------------------------------------------------------------

# Whether a process has read its SIGHUP, which is the lowest bit of the pending signals.
has_taken_sighup() {   # id
  ! grep -qsE '^ShdPnd:.*[13579bdf]$' "/proc/$(pid_of "$1")/status"
}

send_sighup() {   # id
  signal HUP "$1"
  wait_until "$timeout" has_taken_sighup "$1"
}

# A process ends its reload before it does anything else: a replica answers a call, and a gateway
# takes another signal. The log does not tell, because --log-level may hide a success.
wait_for_reload() {   # id
  send_sighup "$1" || return 1
  if is_gateway "$1"; then send_sighup "$1"; else wait_until "$timeout" answers_or_refuses "$1"; fi
}

answers_or_refuses() { answers "$1" || refusal_by "$1" >/dev/null; }

reload_process() {   # id
  local bytes problem
  bytes=$(stat -c %s "$dir/$1/log") || return 1
  if is_paused "$1"; then
    signal HUP "$1"
    problem='it is paused, and reloads after resume'
  elif ! wait_for_reload "$1" || is_gone "$1"; then
    problem="it does not answer: $(last_log_line "$1")"
  else
    problem=$(tail -c "+$((bytes + 1))" "$dir/$1/log" | grep -ao -m 1 'reload failed.*')
    [[ -n $problem ]] || is_gateway "$1" || problem=$(refusal_by "$1")
  fi
  [[ -z $problem ]] || echo "kv_r.sh: $(named "$1"): $problem" >&2
  [[ -z $problem ]]
}

command_reload() {
  local id status=0 reloaded=()
  (($# == 0)) || usage_error 'reload takes no arguments'
  ! uses_tls || need_tls_files_of "${local_ids[@]}"
  for id in "${local_ids[@]}" $(known_gateways); do
    runs "$id" || continue
    if reload_process "$id"; then reloaded+=("$id"); else status=1; fi
  done
  ((${#reloaded[@]} == 0)) || echo "reloaded: ${reloaded[*]}"
  ((${#reloaded[@]} > 0 || status)) || echo 'no replica runs here'
  all_are_local || [[ -n ${KV_R_STEP:-} ]] || ! has_roots ||
    echo 'kv_r.sh: the other hosts keep their files: use kv_r.sh --ssh reload' >&2
  return "$status"
}

# ---- with --ssh: here --------------------------------------------------------------------------

# Prints the folder of a host for command_take_tls.
pack_tls_files() {   # host
  tar -C "$tls" -cz "replicas/$1" | base64 -w 0
}

# Fails unless the hosts and this one can have the same roots, by what survey found.
check_roots_of_hosts() {
  local host
  has_roots || return 0
  for host in "${!root_at[@]}"; do
    [[ ${root_at[$host]} == "$(root_checksum "$tls/ca.pem")" ]] || fail "$host has certificates of \
other roots than those in $tls. Use the directory that has made them, or stop the cluster and \
remove the folder tls on the hosts"
  done
}

# Sends their files to hosts, if the roots are here. Fails if one does not take them.
send_tls_files() {   # host...
  local host id targets=() worst_before=$worst
  uses_tls && has_roots || return 0
  for host; do
    # shellcheck disable=SC2086 # ids
    need_tls_files_of ${ids_at[$host]}
    [[ $host == "$this_host" ]] || targets+=("$host")
  done
  worst=0
  run_at "${targets[*]}" take_tls
  ((worst == 0)) || fail 'not all hosts have taken their certificates'
  worst=$worst_before
}

# For start, after survey. Without the roots, it can start hosts that have their files.
prepare_tls_at_hosts() {   # hosts that have answered...
  local host id
  ((wants_tls || ${#root_at[@]} > 0)) || uses_tls || return 0
  refuse_own_tls_options
  check_roots_of_hosts
  for host; do
    [[ -z ${root_at[$host]:-} ]] || continue
    has_roots || ((${#root_at[@]} == 0)) || fail "$host has no certificates, and their roots are \
not in $tls: run this on the operator's host"
    for id in ${ids_at[$host]}; do
      check_host_name "${host_of[$id]}"
      [[ ${state_seen[$id]:-} != running && ${state_seen[$id]:-} != paused ]] ||
        refuse_plain_replica "$id"
    done
  done
  if ! has_roots; then
    ((${#root_at[@]} == 0)) || return 0
    (($# == ${#hosts[@]})) || fail 'no roots are made: all hosts are needed for that'
    in_authority make_roots
  fi
  note_tls_required
  send_tls_files "$@"
}

# For add, before the cluster hears of the host.
check_tls_for_added_host() {   # host
  ((wants_tls)) || uses_tls || return 0
  if ! uses_tls || ! has_roots; then
    fail "$tls is not that of start --tls: run add on the operator's host, with the same -d"
  fi
  refuse_own_tls_options
  check_host_name "$1"
}

reload_at_hosts() {
  local host answered=()
  (($# == 0)) || usage_error 'reload takes no arguments'
  survey
  for host in "${hosts[@]}"; do
    ((${exit_of[$host]} != 0)) || answered+=("$host")
  done
  check_roots_of_hosts
  if ((${#root_at[@]} > 0)) && has_roots; then
    note_tls_required   # the hosts may have got their folders by hand
  elif ((${#root_at[@]} > 0)); then
    echo "kv_r.sh: there are no roots in $tls, so the hosts read the files that they have" >&2
  fi
  send_tls_files "${answered[@]}"
  run_at "${answered[*]}" reload
  report_output "${answered[*]}"
}

# ---- with --ssh: there -------------------------------------------------------------------------

root_checksum() {   # file
  cksum <"$1" | tr ' ' -
}

tls_facts() {
  local file
  uses_tls || return 0
  for file in "$tls/ca.pem" "$tls"/replicas/*/ca.pem; do
    [[ ! -f $file ]] || { echo "root $(root_checksum "$file")" && return; }
  done
}

# Replaces each file in one step.
command_take_tls() (
  local file
  uses_tls || ! has_roots || fail "$tls has roots of its own: move that folder away"
  umask 077
  mkdir -p "$tls" && cd "$tls" && rm -rf arriving && mkdir arriving || exit 1
  base64 -d <<<"$sent_tls_files" | tar -C arriving -xz --no-same-owner ||
    fail 'the certificates have not arrived whole'
  for file in arriving/replicas/*/*; do
    file=${file#arriving/}
    mkdir -p "${file%/*}" && mv "arriving/$file" "$file" || exit 1
  done
  rm -r arriving
)
