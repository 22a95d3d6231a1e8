#!/bin/bash
# The usage is below.
set -uo pipefail

usage() {
  cat <<'END'
usage: run_client.sh NAME PORT TCP|UDP

Starts a client in a container with this name. It asks the replica that deploy.sh or compose.yaml
has published at PORT, over TCP or UDP, and the others when that one fails. It does five puts, five
gets and five deletes, and then the commands that you type, or that come from a pipe:

    run_client.sh alice 7411 TCP
    printf 'put color blue\nget color\n' | run_client.sh bob 7412 UDP

A cluster of deploy.sh --tls DIR takes only TCP. The client shows the certificate that
kv_r.sh -d DIR certificate NAME has made.

Each operation is a line with its time and result, on the terminal and in NAME.log.
END
}

# shellcheck source=scripts/docker/containers.sh
. "$(dirname "${BASH_SOURCE[0]}")/containers.sh"

# Sets $kind and $replica to the label and the container at $port; one that runs comes first.
find_replica() {
  local state
  for state in --filter=status=running --all; do
    for kind in rkv.replica rkv.compose; do
      for replica in $(containers "$kind" "$state"); do
        [[ $(published_at "$replica") != *":$port" ]] || return 0
      done
    done
  done
  fail "no replica is published at port $port; deploy.sh status lists them"
}

# Sets $tls_options if the cluster requires TLS. Only root can read the key of another user.
find_certificate() {
  local directory files
  directory=$(tls_directory_of "$replica")
  [[ -n $directory ]] || return 0
  files=$directory/tls/clients/${name,,}
  [[ $transport == tcp ]] || fail 'the cluster requires TLS, which needs TCP' 2
  [[ -f $files.pem ]] || fail "$name has no certificate. This makes one: \
kv_r.sh -d $(printf %q "$directory") certificate $name" 2
  tls_options=(--user root --cap-drop ALL --cap-add DAC_OVERRIDE
    --volume "$directory/tls/ca.pem:/tls/ca.pem:ro" --env RKV_TLS_CA=/tls/ca.pem
    --volume "$files.pem:/tls/client.pem:ro" --env RKV_TLS_CERT=/tls/client.pem
    --volume "$files.key:/tls/client.key:ro" --env RKV_TLS_KEY=/tls/client.key)
}

[[ ${1:-} != -h && ${1:-} != --help ]] || { usage; exit 0; }
(($# == 3)) || { usage >&2; exit 2; }
name=$1 port=$2 transport=${3,,}
[[ $name =~ ^[a-zA-Z0-9][a-zA-Z0-9_.-]+$ ]] || fail "'$name' is no name for a container: it needs \
a letter or digit, and then one or more of these or of _ . -" 2
[[ $port =~ ^[0-9]+$ ]] || fail "'$port' is no port" 2
[[ $transport == tcp || $transport == udp ]] || fail "'$3' is neither TCP nor UDP" 2

need_engine
find_replica
terminal=() tls_options=()
find_certificate
[[ ! -t 0 ]] || terminal=(--tty)
docker run --rm --interactive "${terminal[@]}" --name "$name" --network "$(network_of "$replica")" \
  --env "RKV_SERVERS=$(servers_of "$kind" "$replica")" --env "RKV_TRANSPORT=$transport" \
  "${tls_options[@]}" --no-healthcheck --entrypoint rkv-client rkv "$name" | tee -a "$name.log"
exit "${PIPESTATUS[0]}"
