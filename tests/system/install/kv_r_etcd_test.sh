#!/bin/bash
# kv_r.sh start --etcd: a gateway runs beside each replica, and the other commands know of it. What
# prevents a gateway is said in one line. make install takes the gateway along if it is built.
# needs: etcdctl make
# shellcheck source=tests/system/lib/lib.sh
. "$(dirname "$0")/../lib/lib.sh"

export RKV_ETCD=$BUILD/rkv-etcd
first=$(free_ports 10 | sed -n 1p)   # the gateways count up from it

column_of() {   # id, number
  kv_r status 2>/dev/null | awk -v id="$1" -v column="$2" '$1 == id { print $column }'
}

gateways() {
  kv_r status 2>/dev/null | awk '/^E/ { printf "%s:%s ", $1, $4 }'
}

urls() {   # first port, count
  seq -s, -f 'http://127.0.0.1:%.0f' "$1" $(($1 + $2 - 1))
}

etcd_at() {   # port, arguments...
  etcdctl --command-timeout "${deadline}s" --endpoints "127.0.0.1:$1" "${@:2}"
}

advertised_at() {   # port
  etcd_at "$1" member list | grep -oE 'http://[0-9.:]+, false$' | cut -d, -f1 | paste -sd,
}

expect_refusal() {   # exit status, text, arguments of kv_r.sh...
  expect_status "$1" kv_r "${@:3}"
  expect_one_line 'stderr' "$error"
  expect_match 'stderr' "$error" "$2"
}

step 'mistakes start nothing'
prepare_cluster 3
for replication in 2pc forward redis; do
  expect_refusal 2 "needs the replication paxos, not $replication" \
    start --etcd --replication "$replication"
done
for port in '' 0 65535 http 012; do
  expect_refusal 2 'takes a port from 1 to 65533' start --etcd-port "$port"
done
expect_refusal 2 'goes with --etcd-port' start --etcd 12379
expect_refusal 2 'no option --etcd=1' start --etcd=1
expect_refusal 1 'is a port of a replica' start --etcd-port "${port_of_replica[2]}"
RKV_ETCD=$PWD/nothing expect_refusal 1 'RKV_ETCD=.* is not a program' start --etcd
expect_equal 'what they have left' "$(ls cluster)" lock

step 'a cluster of 2pc that runs already'
expect_status 0 kv_r start --replication 2pc
expect_refusal 2 'needs the replication paxos, not 2pc' start --etcd-port "$first"
expect_status 0 kv_r status
expect_status 0 kv_r stop
expect_status 0 kv_r clean --yes

step 'start'
expect_status 0 kv_r start --etcd-port "$first"
expect_equal 'what start says' "$output" $'started: 1 2 3\netcd endpoints: '"$(urls "$first" 3)"
expect_status 0 etcd_at "$first" put greeting hello
expect_equal 'the value' "$(rkv_at 3 get greeting)" hello
expect_equal 'the URLs of the members' "$(advertised_at $((first + 2)))" "$(urls "$first" 3)"
expect_match 'the arguments of E2' "$(tr '\0' ' ' <"/proc/$(column_of E2 2)/cmdline")" \
  "--servers ${address_of_replica[2]},.* --listen 127.0.0.1:$((first + 1)) "
before=$(kv_r status)
expect_status 0 kv_r start
expect_equal 'the processes after another start' "$(kv_r status)" "$before"

step 'a replica and its gateway are killed, paused and restarted one without the other'
expect_status 0 kv_r kill 1
expect_status 0 etcd_at "$first" put without 1
expect_status 0 kv_r restart 1
expect_status 0 kv_r kill E2
expect_status 0 kv_r pause E3
expect_status 3 kv_r status
expect_equal 'the gateways' "$(gateways)" 'E1:running E2:dead E3:paused '
expect_status 0 kv_r resume E3
expect_refusal 1 'gateway E2 does not run' kill E2
expect_refusal 2 'no replica 9' kill E9

step 'a restart keeps the options that the start had in variables'
memory_of() { kv_r logs "$1" | sed -n 's/.*--memory-mb is \([0-9]*\).*/\1/p' | tail -n 1; }
expect_status 0 kv_r kill 2
RKVD_MEMORY_MB=300 RKV_ETCD_MEMORY_MB=200 RKVD_REDIS_PASSWORD='' expect_status 0 kv_r start
for process in 2:300 E2:200; do
  RKVD_MEMORY_MB=400 RKV_ETCD_MEMORY_MB=400 expect_status 0 kv_r restart "${process%:*}"
  expect_equal 'the memory of one restart' "$(memory_of "${process%:*}")" 400
  expect_status 0 kv_r restart "${process%:*}"
  expect_equal 'the memory of the next' "$(memory_of "${process%:*}")" "${process#*:}"
done
! grep -q PASSWORD cluster/2/variables || fail 'a password is on the disk'
expect_status 0 kv_r kill E2

step 'another program has the port'
start_process squatter.log "$RKVD" --data-dir squatter --listen "127.0.0.1:$((first + 1))"
wait_until "$deadline" "$RKV" -s "127.0.0.1:$((first + 1))" health >/dev/null 2>&1 ||
  fail "$(<squatter.log)"
expect_refusal 1 'gateway E2 cannot have .*another program.*--etcd-port' restart E2
expect_refusal 1 'gateway E2 cannot have .*another program.*--etcd-port' start
end_processes "$pid"
expect_status 0 kv_r restart E2
expect_status 0 kv_r status
expect_match 'the logs' "$(kv_r logs)" '== gateway E3: '
expect_equal 'the log of E2' "$(kv_r logs E2)" "$(<cluster/E2/log)"

step 'a new replica gets a gateway, and all advertise it'
expect_status 0 kv_r add "127.0.0.1:$(free_ports 2 | paste -sd:)"
expect_match 'what add says' "$output" "etcd endpoints: $(urls "$first" 4)\$"
expect_equal 'the URLs of the members' "$(advertised_at "$first")" "$(urls "$first" 4)"

step 'ports that overlap the old ones; then a later start keeps them'
expect_status 0 kv_r start --etcd-port=$((++first))
expect_status 0 kv_r stop
expect_equal 'the gateways' "$(gateways)" 'E1:stopped E2:stopped E3:stopped E4:stopped '
expect_status 0 kv_r start
expect_match 'what start says' "$output" "etcd endpoints: $(urls "$first" 4)\$"

step '--no-etcd'
before=$(column_of E1 2)
expect_status 0 kv_r start --no-etcd
expect_equal 'the gateways' "$(gateways)" ''
[[ ! -e /proc/$before/cwd ]] || fail 'E1 still runs'
expect_refusal 1 'turned off' restart E1

step 'clean ends gateways that have outlived their replicas'
expect_status 0 kv_r start --etcd-port "$first"
before=$(column_of E1 2)
for id in 1 2 3 4; do expect_status 0 kv_r kill "$id"; done
expect_status 0 kv_r clean --yes
[[ ! -e cluster && ! -e /proc/$before/cwd ]] || fail "clean has left E1, or $(ls -A cluster)"

step 'make install and uninstall, without and with the gateway'
mkdir built
ln -s "$BUILD"/{rkvd,rkv,rkv.1,rkvd.8,kv_r.sh.1,rkvd-join.8,lib} built
make_there() { make -s -C "$repository" -o all BUILD="$PWD/built" PREFIX="$PWD/prefix" "$1"; }
installed() { find prefix -name 'rkv-etcd*' -printf '%f\n' | LC_ALL=C sort | paste -sd' '; }
expect_status 0 make_there install
expect_equal 'what is installed' "$(installed)" ''
cmp "$repository/scripts/monitoring/rkv_alerts.yml" prefix/share/rkv/rkv_alerts.yml ||
  fail 'no alert rules'
compgen -G 'prefix/share/doc/rkv/docs/*.png' >/dev/null || fail 'the manual has no screenshot'
if ! type -P rkv-etcd >/dev/null; then
  expect_status 1 env -u RKV_ETCD prefix/bin/kv_r.sh -f replicas.conf -d other start --etcd
  expect_match 'stderr' "$error" '^kv_r.sh: there is no rkv-etcd: run make etcd, '
fi
ln -s "$BUILD"/rkv-etcd{,.8} built
expect_status 0 make_there install
expect_equal 'what is installed' "$(installed)" 'rkv-etcd rkv-etcd.8 rkv-etcd.service'
grep -qx "ExecStart=$PWD/prefix/sbin/rkv-etcd" prefix/lib/systemd/system/rkv-etcd.service ||
  fail 'the unit does not start the installed program'
rm built/rkv-etcd*
expect_status 0 make_there uninstall
expect_equal 'what is left' "$(find prefix ! -type d)" ''
