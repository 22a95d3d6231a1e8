# shellcheck shell=bash
# Roots and certificates for tests, made with the openssl command; to be sourced.
# NAME is a path without an ending: the files are NAME.pem and NAME.key. Keys are EC P-256.
#
#   make_root ca
#   make_certificate server ca IP:127.0.0.1,DNS:localhost
#   make_certificate old ca DNS:old.example '-1 day'
#
# A function that fails prints what openssl has said, and ends the shell.

quiet_openssl() {
  local said
  said=$(openssl "$@" 2>&1) || { echo "FAILED: openssl $*: $said" >&2; exit 1; }
}

# Uses `openssl ca`: in OpenSSL 3.0 no other command takes dates. An ISSUER that equals NAME makes
# a self-signed certificate.
issue_certificate() {   # name, issuer, begin, end, lines of extensions...
  local name=$1 issuer=$2 begin=$3 end=$4 work signer=(-cert "$2.pem")
  [[ $issuer != "$name" ]] || signer=(-selfsign)
  work=$(mktemp -d)
  : >"$work/index"
  printf '%s\n' '[ca]' 'default_ca = this' '[this]' "database = $work/index" \
    "new_certs_dir = $work" "serial = $work/serial" 'default_md = sha256' 'policy = policy' \
    '[policy]' 'commonName = supplied' '[extensions]' "${@:5}" >"$work/config"
  quiet_openssl req -new -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -keyout "$name.key" \
    -subj "/CN=${name##*/}" -out "$work/request"
  quiet_openssl ca -batch -notext -config "$work/config" -extensions extensions -rand_serial \
    "${signer[@]}" -keyfile "$issuer.key" -in "$work/request" -out "$name.pem" \
    -startdate "$(date -u -d "$begin" +%Y%m%d%H%M%SZ)" \
    -enddate "$(date -u -d "$end" +%Y%m%d%H%M%SZ)"
  rm -r "$work"
}

# With an ISSUER it is an intermediate certificate.
make_root() {   # name, [issuer]
  issue_certificate "$1" "${2:-$1}" '-30 days' '+10 years' 'basicConstraints = critical,CA:TRUE' \
    'keyUsage = critical,keyCertSign'
}

# NAMES is the subjectAltName; if it is empty, the certificate has only a common name. END and BEGIN
# are words for date -d. By default the certificate is for servers and clients, and lasts a year.
make_certificate() {   # name, issuer, names, [end], [extended key usages], [begin]
  issue_certificate "$1" "$2" "${6:--30 days}" "${4:-+1 year}" 'basicConstraints = CA:FALSE' \
    'keyUsage = critical,digitalSignature' "extendedKeyUsage = ${5:-serverAuth,clientAuth}" \
    "${3:+subjectAltName = $3}"
}

make_expired_certificate() {   # name, issuer, names
  make_certificate "$1" "$2" "$3" '-1 day'
}

# Writes NAME.pem, a list in which ISSUER revokes these certificates. It expires at END.
make_revocation_list() {   # name, issuer, end, names of certificates...
  local name=$1 issuer=$2 end=$3 work each
  work=$(mktemp -d)
  : >"$work/index"
  printf '%s\n' '[ca]' 'default_ca = this' '[this]' "database = $work/index" \
    'default_md = sha256' 'unique_subject = no' >"$work/config"
  local ca=(ca -config "$work/config" -cert "$issuer.pem" -keyfile "$issuer.key")
  for each in "${@:4}"; do quiet_openssl "${ca[@]}" -revoke "$each.pem"; done
  quiet_openssl "${ca[@]}" -gencrl -out "$name.pem" \
    -crl_lastupdate "$(date -u -d '-30 days' +%Y%m%d%H%M%SZ)" \
    -crl_nextupdate "$(date -u -d "$end" +%Y%m%d%H%M%SZ)"
  rm -r "$work"
}

make_short_root() {   # name, end
  issue_certificate "$1" "$1" '-30 days' "$2" 'basicConstraints = critical,CA:TRUE'
}
