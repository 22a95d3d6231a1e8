# shellcheck shell=bash disable=SC2154 # variables of kv_r.sh, which sources this
# The options of a replica or a gateway. A start keeps them for restarts: its arguments in
# $dir/ID/options, and its variables in $dir/ID/variables.

# Other users of the host can read a command line. So if these arguments have a password, kv_r.sh
# runs itself again with that password in a variable.
hide_passwords() {   # argument...
  local kept=() name has_password=''
  while (($# > 0)); do
    name=${1%%=*}
    if [[ $name == --redis-password || $name == --redis-sentinel-password ]]; then
      name=RKVD${name:1} && name=${name^^} && has_password=1
      [[ $1 == *=* ]] || set -- "$1=${2:-}" "${@:3}"
      export "${name//-/_}=${1#*=}" KV_R_KEEPS_PASSWORDS=1
    else
      kept+=("$1")
    fi
    shift
  done
  [[ -z $has_password ]] || exec bash "$script" "${kept[@]}"
}

# Releases before 0.6.0 made these directories with the user's umask.
close_to_others() {
  local options
  for options in "$dir"/*/options; do
    [[ ! -f $options ]] || chmod go-rwx "${options%/options}"
  done
}

# Notes the options that a start has in these variables. A restore is for the creation alone.
# Passwords stay off the disk, unless they were given as options.
keep_variables() {   # id of a replica or a gateway, prefix of the names
  local name
  for name in $(compgen -e "$2"); do
    [[ $name != *PASSWORD || -n ${KV_R_KEEPS_PASSWORDS:-} ]] || continue
    [[ $name == RKVD_RESTORE* ]] || printf '%s\0' "$name=${!name}"
  done >"$dir/$1/variables"
}

# Exports those variables again, unless the caller has set them.
restore_variables() {   # id of a replica or a gateway
  local setting
  [[ -f $dir/$1/variables ]] || return 0
  while IFS= read -r -d '' setting; do
    [[ -v ${setting%%=*} ]] || export "${setting?}"
  done <"$dir/$1/variables"
}

keep_options() {   # id
  : >"$dir/$1/options"
  ((${#rkvd_options[@]} == 0)) || printf '%s\0' "${rkvd_options[@]}" >"$dir/$1/options"
  keep_variables "$1" RKVD_
}

# Removes --restore and its revision from the options of a replica: they are for the creation alone.
forget_restore() {
  local id=$1 options=() kept=() i
  mapfile -d '' options <"$dir/$id/options"
  for ((i = 0; i < ${#options[@]}; ++i)); do
    case ${options[i]} in
      --restore | --restore-revision) ((++i)) ;;
      --restore=* | --restore-revision=*) ;;
      *) kept+=("${options[i]}") ;;
    esac
  done
  : >"$dir/$id/options"
  ((${#kept[@]} == 0)) || printf '%s\0' "${kept[@]}" >"$dir/$id/options"
}

# Prints the value of an option of rkvd in $options.
value_in_options() {   # name
  local i
  for i in "${!options[@]}"; do
    [[ ${options[i]} != "--$1" ]] || echo "${options[i + 1]:-}"
    [[ ${options[i]} != "--$1="* ]] || echo "${options[i]#*=}"
  done
}

# Prints the value that rkvd will take: from $options, the environment, or the file of --config.
setting_of_rkvd() {   # name, of one word
  local value variable=RKVD_${1^^} config
  value=$(value_in_options "$1") config=$(value_in_options config)
  value=${value:-${!variable:-}} config=${config:-${RKVD_CONFIG:-}}
  [[ -n $value || ! -f $config ]] ||
    value=$(sed -nE "s/^\s*$1\s*=\s*[\"']?([^\"'#;[:space:]]*).*/\1/p" "$config")
  echo "$value"
}
