#!/bin/bash
# kv_r.sh add: later commands know the new replica, with any replicas file. A replica that does not
# join ends the command with a reason.
# shellcheck source=tests/system/lib/lib.sh
. "$(dirname "$0")/../lib/lib.sh"

states() {
  kv_r status 2>/dev/null | awk 'NR > 1 { printf "%s:%s ", $1, $4 }'
}

new_address() {
  free_ports 2 | paste -sd: | sed 's/^/127.0.0.1:/'
}

prepare_cluster 3
expect_status 0 kv_r start

step 'the file from before the add stands for the new one'
expect_status 0 kv_r add "$(new_address)"
expect_equal 'the replicas' "$(states)" '1:running 2:running 3:running 4:running '
expect_status 0 kv_r stop
expect_status 0 kv_r start
expect_equal 'what start says' "$output" 'started: 1 2 3 4'

step 'a file that is written later counts; stop and clean mind the replica that it leaves out'
expect_status 0 rkv_at 1 member remove 4
touch replicas.conf
expect_status 0 kv_r status
expect_match 'stderr' "$error" 'replica 4 runs too'
for id in 1 2 3; do expect_status 0 kv_r kill "$id"; done
expect_status 1 kv_r clean --yes
expect_match 'stderr' "$error" 'replica 4 runs; stop it first'
expect_status 0 kv_r stop
expect_status 0 kv_r clean --yes
[[ ! -e cluster ]] || fail "clean has left $(ls -A cluster)"

step 'a replica that does not join'
prepare_cluster 3
expect_status 0 kv_r start
# It asks a port at which nobody listens, instead of the member that kv_r.sh names.
mkdir stray
cat >stray/rkvd <<END
#!/bin/bash
exec "$RKVD" "\$1" "\$2" --join 127.0.0.1:$(free_ports 1) "\${@:5}"
END
chmod +x stray/rkvd
RKVD=$PWD/stray/rkvd KV_R_TIMEOUT=2 expect_status 1 kv_r add "$(new_address)"
expect_one_line 'stderr' "$error"
expect_match 'stderr' "$error" 'replica 4 has not joined after 2 s.*Its log: .'
expect_status 0 kv_r stop
expect_status 0 kv_r clean --yes
[[ ! -e cluster ]] || fail "clean has left $(ls -A cluster)"
