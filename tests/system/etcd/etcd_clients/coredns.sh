#!/bin/bash
# CoreDNS answers from keys, and follows their changes.
# shellcheck disable=SC2154 # variables of the sourced files
. "$(dirname "${BASH_SOURCE[0]}")/lib.sh"

ask_dns() {   # name, options of dig...
  dig -r @127.0.0.1 -p 1053 +tries=1 "$@"
}

addresses_of() {   # name
  ask_dns "$1" +short | sort | paste -sd ' '
}

expect_addresses() {   # name, addresses
  eventually "$1 does not resolve to $2" prints "$2" addresses_of "$1"
}

step "$(coredns -version | head -n 1) starts"
start_servers
cat >Corefile <<END
example.test:1053 {
    bind 127.0.0.1
    errors
    etcd {
        endpoint ${gateway_urls//,/ }
    }
}
END
start_program coredns coredns -conf Corefile

step 'one record, and the records below a name'
expect_status 0 ctl put /skydns/test/example/mail '{"host":"192.0.2.1"}'
expect_status 0 ctl put /skydns/test/example/web/a '{"host":"192.0.2.2"}'
expect_status 0 ctl put /skydns/test/example/web/b '{"host":"192.0.2.3"}'
expect_addresses mail.example.test 192.0.2.1
expect_addresses web.example.test '192.0.2.2 192.0.2.3'

step 'a change and a deletion'
expect_status 0 ctl put /skydns/test/example/mail '{"host":"192.0.2.4"}'
expect_addresses mail.example.test 192.0.2.4
expect_status 0 ctl del --prefix /skydns/test/example/web/
expect_match 'the answer' "$(ask_dns web.example.test)" NXDOMAIN
expect_programs_run
