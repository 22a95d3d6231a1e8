#!/bin/bash
# kv_r.sh start --http: each replica and gateway gets an HTTP port of its own, and keeps it.
# kv_r_tls_test.sh has HTTPS, and kv_r_ssh_test.sh several hosts.
# needs: curl ss redis-server
# shellcheck source=tests/system/lib/lib.sh
. "$(dirname "$0")/../lib/lib.sh"

export RKV_ETCD=$BUILD/rkv-etcd
first=$(free_ports 44 | sed -n 1p)   # all ports of this test count up from it

urls() {
  kv_r status 2>/dev/null | grep -o 'http:.*' | paste -sd' '
}

pages() {   # distance from the first port...
  local distance
  for distance; do echo "http://127.0.0.1:$((first + distance))/"; done | paste -sd' '
}

expect_all_answer() {   # count
  local url
  expect_equal 'the number of addresses' "$(urls | tr ' ' '\n' | sort -u | wc -l)" "$1"
  for url in $(urls); do expect_status 0 curl --noproxy '*' -fsS "$url"; done
}

expect_refusal() {   # text, options of start...
  expect_status 2 kv_r start "${@:2}"
  expect_one_line 'stderr' "$error"
  expect_match 'stderr' "$error" "$1"
}

stop_and_clean() {
  expect_status 0 kv_r stop
  expect_status 0 kv_r clean
  [[ ! -e cluster ]] || fail "clean leaves $(ls cluster)"
}

step 'mistakes start nothing'
cluster_ports=($((first + 1)) $((first + 40)) $((first + 41)) $((first + 3)) $((first + 42))
  $((first + 43)))
prepare_cluster 3
for port in '' 0 65001 web; do expect_refusal 'takes a port from 1 to' --http-port "$port"; done
expect_refusal 'same for all replicas.*--http-port' --http "$first"
expect_refusal 'same for all replicas' "--http=127.0.0.1:$first"
expect_refusal 'no option --https' --https

step 'the ports leave out those of replicas, gateways and other programs, and are on loopback'
start_process squatter.log "$RKVD" --data-dir squatter --listen "127.0.0.1:$((first + 2))"
wait_until "$deadline" "$RKV" -s "127.0.0.1:$((first + 2))" health >/dev/null 2>&1 ||
  fail "$(<squatter.log)"
expect_status 0 kv_r start --http-port "$first" --etcd-port $((first + 5))
expect_match 'what start says' "$output" "status pages: $(pages 0 4 21)
metrics of the gateways: $(pages 22)metrics $(pages 23)metrics $(pages 24)metrics\$"
expect_all_answer 6
expect_equal 'what other hosts can reach' \
  "$(ss -Hltn "sport >= $first and sport <= $((first + 24))" | grep -v ' 127\.0\.0\.1:')" ''
end_processes "$pid"

step 'a new replica gets a port; all keep theirs'
expect_status 0 kv_r add "127.0.0.1:$((first + 2)):$((first + 25))"
expect_match 'what add says' "$output" "status pages: $(pages 0 4 21 26)"$'\n'
before=$(urls)
expect_status 0 kv_r restart 2
expect_status 0 kv_r stop
expect_status 0 kv_r start
expect_equal 'the addresses' "$(urls)" "$before"
expect_all_answer 8

step 'a process that runs follows another choice at its restart'
expect_status 0 kv_r start --no-http --no-etcd
expect_match 'stderr' "$error" ': 1 2 3 4. Restart each'
expect_status 0 kv_r restart 1
expect_equal 'the addresses' "$(urls)" "$(pages 4 21 26)"
expect_status 7 curl --noproxy '*' -s "$(pages 0)"
stop_and_clean

step 'the ports leave out those of the Sentinels'
prepare_cluster 3
expect_status 0 kv_r start --http-port $((first + 10003)) --replication redis
expect_all_answer 3
stop_and_clean

step 'with a value, --http is the option of rkvd'
cluster_ports=()
prepare_cluster 1
expect_status 0 kv_r start --http "127.0.0.1:$first"
expect_equal 'what start says' "$output" 'started: 1'
expect_status 0 curl --noproxy '*' -fsS "$(pages 0)readyz"
expect_status 0 kv_r stop
expect_status 0 kv_r start --http --log-level warning
expect_all_answer 1
