#!/bin/bash
# etcdctl logs in and works through haproxy and nginx, with the settings of docs/etcd.txt.
# shellcheck disable=SC2154 # variables of the sourced files
. "$(dirname "${BASH_SOURCE[0]}")/lib.sh"

use_certificates
(umask 077 && echo "app:$(openssl passwd -6 secret)" >users)
echo 'user app admin' >gateway-rules
gateway_options+=(--access gateway-rules --users users)
start_servers
cat client.pem client.key >proxy.pem
export ETCDCTL_CACERT=ca.pem ETCDCTL_CERT=client.pem ETCDCTL_KEY=client.key ETCDCTL_USER=app:secret

cat >haproxy.cfg <<END
defaults
  timeout connect 5s
  timeout client 1h
  timeout server 1h
listen etcd
  bind 127.0.0.1:3001
  option log-health-checks
  option httpchk /health
  default-server check check-ssl ca-file ca.pem crt proxy.pem
$(for id in 1 2 3; do echo "  server kv$id ${address_of_gateway[id]}"; done)
listen bare
  bind 127.0.0.1:3003
  option log-health-checks
  option httpchk
  server kv1 ${address_of_gateway[1]} check check-ssl ca-file ca.pem crt proxy.pem
END
cat >nginx.conf <<END
daemon off; master_process off; pid nginx.pid; events {}
http {
  access_log off;
  $(printf '%s_temp_path nginx; ' client_body proxy fastcgi uwsgi scgi)
  upstream etcd { $(printf 'server %s; ' "${address_of_gateway[@]:1}") }
  server {
    listen 127.0.0.1:3002 ssl http2;
    ssl_certificate server.pem; ssl_certificate_key server.key;
    location / {
      grpc_pass grpcs://etcd; grpc_ssl_protocols TLSv1.2;
      grpc_ssl_certificate proxy.pem; grpc_ssl_certificate_key proxy.pem;
      grpc_read_timeout 1h; grpc_send_timeout 1h; client_body_timeout 1h; client_max_body_size 0;
    }
  }
}
END

use_proxy() {   # name, port
  local gateways=https://127.0.0.1:$2 revision
  step "etcdctl through $1"
  eventually "no put through $1" ctl put "$1" first -w json
  revision=$(json_field "$(tail -n 1 <<<"$output")" revision)
  start_program watch etcdctl --endpoints "$gateways" watch "$1" --rev "$revision"
  expect_status 0 ctl put "$1" "second-$revision"
  eventually 'the watch misses a put' grep "second-$revision" watch.log
  kill_program watch
  expect_status 0 ctl put long < <(printf '%01500000d' 0)
  expect_equal 'the size of the value' "$(ctl get long --print-value-only | wc -c)" 1500001
  expect_status 0 ctl lock job true
  expect_status 0 ctl snapshot save "$1.db"
  expect_status 0 ctl endpoint status
}

start_program haproxy haproxy -db -f haproxy.cfg
start_program nginx nginx -p "$PWD" -c nginx.conf -e stderr
for server in etcd/kv{1,2,3} bare/kv1; do
  eventually "the check of $server fails" grep "$server succeeded.*code: 200" haproxy.log
done
use_proxy haproxy 3001
use_proxy nginx 3002
! grep -i 'failed\|refused' gateway-?.log || fail 'the proxies cause warnings'

step 'a gateway dies'
kill_program gateway-1
eventually 'haproxy does not notice it' grep 'etcd/kv1 is DOWN' haproxy.log
use_proxy haproxy 3001
use_proxy nginx 3002
