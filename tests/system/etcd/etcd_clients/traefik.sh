#!/bin/bash
# Traefik takes its routes from keys, and follows their changes through a watch.
# shellcheck disable=SC2154 # variables of the sourced files
. "$(dirname "${BASH_SOURCE[0]}")/lib.sh"

# Traefik's own service "ping" answers at this path.
put_route() {   # router, path
  expect_status 0 ctl put "traefik/http/routers/$1/service" ping@internal
  expect_status 0 ctl put "traefik/http/routers/$1/rule" "Path(\`$2\`)"
}

expect_answer() {   # path, HTTP status
  eventually "$1 does not answer $2" \
    prints "$2" http --no-fail -o /dev/null -w '%{http_code}' "http://127.0.0.1:8080$1"
}

step "Traefik $(traefik version | awk '$1 == "Version:" { print $2 }') starts"
start_servers
put_route first /old
start_program traefik traefik --global.checknewversion=false \
  --global.sendanonymoususage=false --entrypoints.web.address=127.0.0.1:8080 \
  --ping.manualrouting=true --providers.etcd.endpoints="$gateways"
expect_answer /old 200

step 'a route is changed, added and deleted'
put_route first /new
expect_answer /new 200
expect_answer /old 404
put_route second /other
expect_answer /other 200
expect_status 0 ctl del --prefix traefik/http/routers/first/
expect_answer /new 404
expect_answer /other 200
expect_programs_run
