# shellcheck shell=bash disable=SC2154 # variables of kv_r.sh, which sources this
# The certificate authority of kv_r.sh. It runs on the operator's host, and nowhere else.
#
# Below $tls, which is DIR/tls:
#   roots/              the keys of the three roots. They are never sent anywhere
#   ca.pem              the root of the client ports and of their clients
#   peer-ca.pem         the root of the peer ports
#   etcd-ca.pem         the root of the gateways' clients. These have the rights of the gateway, so
#                       a certificate of ca.pem must not let them in
#   access              the rules, which the operator edits
#   clients/, etcd-clients/     NAME.pem and NAME.key
#   replicas/HOST/      all that the replicas and gateways of a host need

readonly root_days=3650 default_certificate_days=365 name_length_max=200
readonly common_name_length_max=64   # of X.509. Only the alternative names count
readonly own_clients=(operator gateway probe)
certificate_days=$default_certificate_days

has_roots() { [[ -d $tls/roots ]]; }

# ---- names -------------------------------------------------------------------------------------
# A name becomes part of a path, of a subject and of openssl's configuration. These checks leave no
# character that has a meaning in any of them.

is_name() {
  local LC_ALL=C
  [[ $1 =~ ^[a-zA-Z0-9_][a-zA-Z0-9_-]*(\.[a-zA-Z0-9_-]+)*$ ]] && ((${#1} <= name_length_max))
}

is_address() {
  local LC_ALL=C byte='(25[0-5]|(2[0-4]|1[0-9]|[1-9])?[0-9])'
  [[ $1 =~ ^($byte\.){3}$byte$ || $1 =~ ^[0-9a-fA-F]*:[0-9a-fA-F]*:[0-9a-fA-F:.]{0,39}$ ]]
}

check_host_name() {
  is_address "$1" || { is_name "$1" && [[ ! $1 =~ ^[0-9.]+$ ]]; } ||
    fail "a certificate cannot name the host ${1@Q}: give a name or an address, without a port" 2
}

check_client_name() {
  is_name "$1" || fail "a certificate cannot have the name ${1@Q}: it takes up to \
$name_length_max letters, digits, - and _, with dots between them" 2
}

alternative_names() {   # host...
  local host
  for host; do
    if is_address "$host"; then echo "IP:$host"; else echo "DNS:$host"; fi
  done | awk '!seen[$0]++' | paste -sd,
}

# ---- openssl -----------------------------------------------------------------------------------

run_openssl() {
  local said
  said=$(openssl "$@" 2>&1 </dev/null) || fail "openssl $1 has failed in $tls: ${said//$'\n'/ }"
}

write_openssl_configuration() {   # extension...
  printf '%s\n' '[req]' 'distinguished_name = nothing' '[nothing]' '[ca]' 'default_ca = rkv' \
    '[rkv]' 'database = work/index' 'new_certs_dir = work' 'rand_serial = yes' \
    'default_md = sha256' 'policy = subject' 'x509_extensions = extensions' \
    '[subject]' 'commonName = supplied' '[extensions]' 'subjectKeyIdentifier = hash' "$@" \
    >work/configuration && : >work/index || exit 1
}

# Writes a certificate in one step. A key that is there stays, so the two files always fit together.
# The certificate is valid from an hour ago, for hosts whose clock is behind.
sign() {   # certificate, key, common name, days, option of openssl ca...
  if [[ ! -s $2 ]]; then
    run_openssl genpkey -algorithm EC -pkeyopt ec_paramgen_curve:P-256 -out work/key
    mv work/key "$2" || exit 1
  fi
  run_openssl req -new -config work/configuration -key "$2" -out work/request \
    -subj "/CN=${3:0:common_name_length_max}"
  run_openssl ca -batch -notext -config work/configuration -in work/request -out work/certificate \
    -startdate "$(date -u -d '1 hour ago' +%Y%m%d%H%M%SZ)" -days "$4" "${@:5}"
  mv work/certificate "$1" || exit 1
}

issue() {   # path without .pem, root, common name, extended key usage, alternative names
  write_openssl_configuration 'basicConstraints = critical, CA:FALSE' \
    'keyUsage = critical, digitalSignature' 'authorityKeyIdentifier = keyid' \
    "extendedKeyUsage = $4" "subjectAltName = $5"
  sign "$1.pem" "$1.key" "$3" "$certificate_days" -cert "$2.pem" -keyfile "roots/$2.key"
}

# Runs a function in $tls, one at a time. The paths are relative there, and the files are private.
in_authority() {   # function, argument...
  [[ -n $(type -P openssl) ]] || fail 'there is no openssl; on Debian: apt-get install openssl'
  mkdir -p "$dir" || fail "cannot make $dir"
  (
    umask 077
    mkdir -p "$tls" && cd "$tls" && exec 7<. || exit 1
    flock -w "$timeout" 7 || fail "another kv_r.sh is at work in $tls"
    trap 'rm -rf work' EXIT
    rm -rf work && mkdir -p work clients etcd-clients || exit 1
    "$@"
  ) || exit
}

# ---- what is made; all of this runs in_authority -----------------------------------------------

write_first_rules() {
  cat >access <<'END' || exit 1
# Who may do what; see docs/security.txt. After a change, run kv_r.sh reload.
#    who        rights       keys that begin with
name operator   admin
# The gateways of kv_r.sh start --etcd. All their clients share these rights.
name gateway    read,write   ""
# kv_r.sh, when it asks its replicas under the replication redis.
name probe      read         kv_r.sh
END
}

# roots/ appears last, so an interrupted run begins anew.
make_roots() {
  local root name
  ! has_roots || return 0
  mkdir work/roots || exit 1
  for root in ca peer-ca etcd-ca; do
    write_openssl_configuration 'basicConstraints = critical, CA:TRUE, pathlen:0' \
      'keyUsage = critical, keyCertSign'
    sign "$root.pem" "work/roots/$root.key" "rkv $root $(draw_cluster_id)" "$root_days" \
      -selfsign -keyfile "work/roots/$root.key"
  done
  [[ -f access ]] || write_first_rules
  mv work/roots roots || exit 1
  echo "kv_r.sh: the roots in $tls are new. Keep a copy of that folder, and keep it secret" >&2
}

make_own_clients() {
  local name
  for name in "${own_clients[@]}"; do
    [[ -f clients/$name.pem && -f clients/$name.key ]] || make_client "$name"
  done
}

make_client() { issue "clients/$1" ca "$1" clientAuth "DNS:$1"; }
make_etcd_client() { issue "etcd-clients/$1" etcd-ca "$1" clientAuth "DNS:$1"; }

# The client port also has the names of loopback, for calls on its host and through a container's
# published port. Further names are kept for a renewal.
make_host() {   # host, further name...
  local folder=replicas/$1 further=("${@:2}")
  mkdir -p "$folder" || exit 1
  (($# > 1)) || [[ ! -f $folder/names ]] || mapfile -t further <"$folder/names"
  issue "$folder/server" ca "$1" serverAuth \
    "$(alternative_names "$1" "${further[@]}" localhost 127.0.0.1 ::1)"
  issue "$folder/peer" peer-ca "$1" serverAuth,clientAuth "$(alternative_names "$1")"
  (($# == 1)) || printf '%s\n' "${further[@]}" >"$folder/names" || exit 1
  fill_host_folder "$1"
}

# Copies what all hosts have in common. The units for systemd read rkvd.env.
fill_host_folder() {   # host
  local file folder=replicas/$1
  tls_settings /etc/rkv/tls | awk -F= '{ gsub(/-/, "_", $1); print "RKVD_" toupper($1) "=" $2 }' \
    >work/rkvd.env || exit 1
  for file in {,peer-,etcd-}ca.pem access clients/{gateway,probe}.{key,pem} work/rkvd.env; do
    ! cmp -s "$file" "$folder/${file##*/}" || continue
    cp "$file" work/copy && mv work/copy "$folder/${file##*/}" || exit 1
  done
}

# Makes what is missing for these hosts, and brings their folders up to date.
provide_for_hosts() {   # host...
  local host
  make_roots
  make_own_clients
  for host; do
    if [[ -f replicas/$host/rkvd.env ]]; then fill_host_folder "$host"; else make_host "$host"; fi
  done
}

renew_all() {
  local file name
  for file in {clients,etcd-clients}/*.pem; do
    name=${file##*/} && name=${name%.pem}
    is_name "$name" || continue
    if [[ $file == clients/* ]]; then make_client "$name"; else make_etcd_client "$name"; fi
  done
  for file in replicas/*/server.pem; do
    name=${file#*/} && name=${name%/*}
    ! { is_name "$name" || is_address "$name"; } || make_host "$name"
  done
}

# ---- the command -------------------------------------------------------------------------------

print_client_settings() {   # name
  printf '  export RKV_TLS_CA=%q\n  export RKV_TLS_CERT=%q\n  export RKV_TLS_KEY=%q\n' \
    "$tls/ca.pem" "$tls/clients/$1.pem" "$tls/clients/$1.key"
}

certify_client() {   # name
  in_authority make_client "$1"
  echo "The client $1 needs these three files:"
  print_client_settings "$1"
  ! grep -qsiE "^[[:space:]]*name[[:space:]]+\"?${1//./\\.}\"?[[:space:]]" "$tls/access" || return 0
  echo "It has no rights yet. Add a line like this one to $tls/access, and run kv_r.sh reload:"
  echo "  name $1 read,write $1/"
}

certify_etcd_client() {   # name
  in_authority make_etcd_client "$1"
  echo "The etcd client $1 has all rights of the gateways, with these three files:"
  printf '  export ETCDCTL_CACERT=%q\n  export ETCDCTL_CERT=%q\n  export ETCDCTL_KEY=%q\n' \
    "$tls/ca.pem" "$tls/etcd-clients/$1.pem" "$tls/etcd-clients/$1.key"
}

certify_host() {   # host, further name...
  in_authority make_host "$@"
  echo "The files for $1 are in $tls/replicas/$1"
  echo 'kv_r.sh --ssh sends them by itself. docs/security.txt says where else they go.'
}

certify_all_again() {
  in_authority renew_all
  echo "All certificates in $tls are valid for $certificate_days days from now."
  echo 'Give the clients their new .pem files. The keys have not changed.'
  echo 'Servers notice new files by themselves. kv_r.sh --ssh reload sends them to other hosts.'
  echo "With the packages, copy the files of $tls/replicas/HOST to /etc/rkv/tls at each host"
  echo 'instead, and for a gateway to /etc/rkv/etcd-tls.'
}

# Sets $kind, $names and $certificate_days.
parse_certificate_options() {
  local name
  while (($# > 0)); do
    case $1 in
      --replica | --etcd | --renew)
        [[ $kind == client ]] || usage_error "$kind and $1 do not go together"
        kind=$1 ;;
      --days) certificate_days=${2:-} && shift ;;
      --days=*) certificate_days=${1#*=} ;;
      -*) usage_error "certificate has no option ${1@Q}" ;;
      *) names+=("$1") ;;
    esac
    (($# == 0)) || shift
  done
  certificate_days=${certificate_days%d}
  if [[ ! $certificate_days =~ ^[1-9][0-9]{0,3}$ ]] || ((certificate_days > root_days)); then
    usage_error "--days takes a number from 1 to $root_days"
  fi
  case $kind:${#names[@]} in
    client:1 | --etcd:1) check_client_name "${names[0]}" ;;
    --renew:0) ;;
    --replica:[1-9]*) for name in "${names[@]}"; do check_host_name "$name"; done ;;
    *) usage_error 'certificate takes NAME, --etcd NAME, --replica HOST [NAME...], or --renew' ;;
  esac
}

command_certificate() {
  local kind=client names=()
  parse_certificate_options "$@"
  if ! has_roots && [[ $kind == --renew || -d $tls/replicas ]]; then
    fail "there are no roots in $tls: run this on the operator's host, with the -d of start --tls"
  fi
  in_authority provide_for_hosts
  case $kind in
    client) certify_client "${names[0],,}" ;;
    --etcd) certify_etcd_client "${names[0],,}" ;;
    --replica) certify_host "${names[@]}" ;;
    --renew) certify_all_again ;;
  esac
}
