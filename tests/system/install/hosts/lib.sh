# shellcheck shell=bash disable=SC2034,SC2154 # what the tests use; what lib/lib.sh sets
# The hosts kv1 to kv4, at 10.0.0.1 to 10.0.0.4, and the manual's recipes for them. The test needs a
# network and mounts of its own. Host N has its /etc and /var in host-N, and commands run in
# host-N/root. light.sh and packaged.sh source this file, and each defines:
#
#     make_host N, boot N, stop_host N, at_host N COMMAND..., install_rkv N, install_etcd N
# shellcheck source=tests/system/lib/tls_lib.sh
. "$repository/tests/system/lib/tls_lib.sh"

deadline=$((90 * ${TIMEOUT_FACTOR:-1}))
network=10.0.0
declare -a launcher_of=() init_of=()   # processes, by the number of a running host

fail() {
  local number
  echo "FAILED: $*"
  for number in "${!init_of[@]}"; do
    echo "== host $number"
    at_host "$number" journalctl --no-pager --output=cat --lines=15 --unit='rkv*' | cut -c 1-300
  done
  exit 1
}

make_network() {
  mount -t tmpfs run /run && mkdir /run/netns &&   # for the names of networks
    ip link add bridge type bridge && ip link set bridge up && ip link set lo up
}
make_network || fail 'no network'

connect_host() {   # number
  { echo '127.0.0.1 localhost' && printf "$network.%s kv%s\n" 1 1 2 2 3 3 4 4; } \
    >"host-$1/etc/hosts"
  expect_status 0 ip -batch - <<END
netns add kv$1
link add port-$1 type veth peer name eth0 netns kv$1
link set port-$1 master bridge up
END
  # kubeadm wants a default route. It leads nowhere.
  expect_status 0 ip -n "kv$1" -batch - <<END
link set lo up
address add $network.$1/24 dev eth0
link set eth0 up
route add default via $network.254
END
}

make_hosts_with_rkv() {   # numbers...
  local number
  for number; do
    make_host "$number"
    install_rkv "$number"
  done
}

kill_host() {   # number
  kill -KILL "${init_of[$1]}" 2>/dev/null   # and with it all processes of the host
  wait "${launcher_of[$1]}" 2>/dev/null
  unset "init_of[$1]"
}

reboot_all() {
  local number all=("${!init_of[@]}")
  for number in "${all[@]}"; do stop_host "$number"; done
  for number in "${all[@]}"; do boot "$number"; done
}

end_hosts() {
  local status=$? number
  for number in "${!init_of[@]}"; do kill_host "$number"; done
  return "$status"
}
trap 'end_hosts; end_all' EXIT

property_of() {   # number, unit, name
  at_host "$1" systemctl show --property="$3" --value "$2"
}

lose_disk() {   # number
  kill_host "$1"
  find "host-$1/var/lib/rkvd/" -mindepth 2 -delete
  boot "$1"
}

succeeds() {   # command...
  output=$("$@" 2>&1)
}

# Waits until a command succeeds. Sets $output.
expect_soon() {   # command...
  wait_until "$deadline" succeeds "$@" || fail "$*: $output"
}

# ---- shells and recipes -------------------------------------------------------------------------

declare -a preamble_of=()   # by host: the lines with which each of its shells begins

# Runs lines in a shell of a host, and stops at the first error.
shell_at() {   # number, lines
  at_host "$1" timeout $((3 * deadline)) bash -ec "${preamble_of[$1]:-}"$'\n'"$2"
}

rkv_on() {   # number, arguments of rkv...
  local arguments=("${@:2}")
  shell_at "$1" "rkv ${arguments[*]@Q}"
}

expect_value_on() {   # number, key, value
  expect_soon rkv_on "$1" -s "kv$1" get "$2"
  expect_equal "$2 at kv$1" "$output" "$3"
}

has_voters() {   # ids with blanks between them
  local list
  list=$(rkv_on 1 member list) && echo "$list" && [[ $list == *'is finished' &&
    $(awk '$4 == "votes" { print $1 }' <<<"$list" | paste -sd' ') == "$1" ]]
}

# Sets $block to the only indented paragraph of a page that matches, as the page prints it.
find_block() {   # name of the page, extended regular expression
  block=$(PATTERN=$2 awk -v RS= '/^    / && $0 ~ ENVIRON["PATTERN"] { print; ++found }
    END { exit found != 1 }' "$repository/docs/$1.txt") ||
    fail "docs/$1.txt has no block, or several, like '$2'"
}

# Pastes that block at one host after the other. Sets $output.
follow() {   # name of the page, extended regular expression, numbers of hosts...
  local number block
  find_block "$1" "$2"
  for number in "${@:3}"; do expect_status 0 shell_at "$number" "$block"; done
}

# The same for a line of a table, up to its explanation.
follow_line() {   # name of the page, extended regular expression for the whole command, number
  local line
  line=$(sed -nE "s/^    ($2)  .*/\1/p" "$repository/docs/$1.txt")
  [[ -n $line && $line != *$'\n'* ]] || fail "docs/$1.txt has no line, or several, like '$2'"
  expect_status 0 shell_at "$3" "$line"
}

# The same at a terminal, where the operator answers yes.
follow_and_agree() {   # name of the page, extended regular expression, number of the host
  local block
  find_block "$1" "$2"
  printf '%s\n' "${preamble_of[$3]:-}" "$block" >"host-$3/root/pasted"
  expect_status 0 shell_at "$3" 'script -qec "bash -e pasted" /dev/null' <<<yes
}

# Step 1 of "A cluster" in docs/install.txt, with each host's own name.
give_names() {   # names of all, numbers of hosts...
  local number block
  find_block install 'NAME=kv1 .*/rkvd.env'
  for number in "${@:2}"; do
    expect_status 0 shell_at "$number" "${block/NAME=kv1 JOIN=kv1,kv2,kv3/NAME=kv$number JOIN=$1}"
  done
}

# Step 2.
empty_directories() {   # numbers of hosts...
  follow install 'old\.XXXX' "$@"
}

# Waits until the members are these hosts, and all vote.
expect_voting_hosts() {   # names with blanks between them
  expect_soon has_voting_hosts "$1"
}

has_voting_hosts() {   # names with blanks between them
  local list
  list=$(rkv_on 1 member list) && echo "$list" && [[ $list == *'is finished' &&
    $(awk '$4 == "votes" { sub(/:.*/, "", $2); print $2 }' <<<"$list" | sort | xargs) == "$1" ]]
}

id_at() {   # number; prints the id of the newest member at that host
  rkv_on 1 member list | awk -v address="kv$1:7411" '$2 == address { id = $1 } END { print id }'
}

# Succeeds when a newer member of the host votes. The old one still votes just after the join.
has_other_id() {   # number, old id
  rkv_on 1 member list | awk -v address="kv$1:7411" -v old="$2" \
    '$2 == address && $1 > old && $4 == "votes" { found = 1 } END { exit !found }'
}

# The host loses its disk, and must vote again under a new id, with no command of the operator.
expect_to_replace_itself() {   # number, names of all with blanks between them
  local before
  before=$(id_at "$1")
  expect_match "the id of kv$1" "$before" '^[0-9]+$'
  lose_disk "$1"
  expect_soon has_other_id "$1" "$before"
  expect_voting_hosts "$2"
}

# ---- certificates -------------------------------------------------------------------------------

# Gives a host the files that kubeadm makes for etcd: one root, and clients with only a common name.
make_etcd_certificates() {   # number, folder of the host
  local name folder=host-$1$2
  [[ -e etcd-ca.pem ]] || make_root etcd-ca
  mkdir -p "$folder" && cp etcd-ca.pem "$folder/ca.crt"
  for name in server peer; do
    make_certificate "$folder/$name" etcd-ca "DNS:kv$1,DNS:localhost,IP:$network.$1,IP:127.0.0.1"
    mv "$folder/$name.pem" "$folder/$name.crt"
  done
  name=kube-apiserver-etcd-client
  make_certificate "$name" etcd-ca '' '' clientAuth
  mv "$name.pem" "$folder/../${name#kube-}.crt"
  mv "$name.key" "$folder/../${name#kube-}.key"
}
