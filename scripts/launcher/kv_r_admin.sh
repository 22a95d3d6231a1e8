# shellcheck shell=bash disable=SC2154 # variables of kv_r.sh, which sources this
# Calls that need an admin. Without certificates, the members trust only their own hosts.

# Runs rkv against the cluster. With --ssh it runs on a member's host that has answered the survey,
# unless this host has a certificate, or access rules refuse that member.
call_as_admin() {   # arguments of rkv...
  local host status
  if ((over_ssh)) && [[ -z ${RKV_TLS_CERT:-} ]]; then
    for host in "${hosts[@]}"; do
      [[ ${exit_of[$host]:-} == 0 ]] || continue
      (become_kv_r_at "$host" call "$@") 2>"$work/call.err"
      status=$?
      ((status != 5)) || break
      cat "$work/call.err" >&2
      return "$status"
    done
  fi
  "$rkv" -f "$replicas_file" "$@"
}

# The step of --ssh on that member.
command_call() {   # arguments of rkv...
  "$rkv" -f "$replicas_file" "$@"
}
