#!/bin/bash
# Other users of the host can read no value and no password: not in files, and not in the list of
# processes.
# needs: redis-server redis-cli
# timeout: 60
# shellcheck disable=SC2154 # variables of lib.sh
. "$(dirname "$0")/../lib/lib.sh"
. "$(dirname "$0")/../redis/redis_lib.sh"
. "$(dirname "$0")/../redis/redis_kv_r_lib.sh"

umask 022
od -An -N12 -tx1 /dev/urandom | tr -d ' ' >secret
secret=$(<secret)

# Prints the files with the secret that others can read, and whose directories they can enter.
open_files() {   # directory
  find "$1" ! -perm /go=x -type d -prune -o -type f -perm /go=r -exec grep -lFf secret {} +
}

step 'a data directory that the operator has made, and one that an older release has left open'
start_cluster 1
expect_status 0 rkv_at 1 put password "$secret"
stop_cluster
grep -rqFf secret replicas/1/data || fail 'the value is in no file'
expect_equal 'the open files' "$(open_files replicas/1/data)" ''
chmod -R go+rX replicas/1/data
start_replicas 1
expect_equal 'the open files' "$(open_files replicas/1/data)" ''

step 'a new recording, and one that an older release has left open'
mkdir recordings
expect_status 0 rkv_at 1 --history recordings/calls get password
expect_private secret recordings
chmod go+r recordings/calls
expect_status 0 rkv_at 1 --history recordings/calls get password
expect_private secret recordings

step 'a recording that is no regular file keeps its mode'
mkfifo -m 644 pipe
expect_status 0 rkv_at 1 --history pipe get password 3<>pipe
expect_equal 'the mode of the pipe' "$(stat -c %a pipe)" 644

step 'a put that waits'
pause_replica 1
start_process put.log "$RKV" -s "$servers" --timeout 600 put --if-value="$secret" password "$secret"
is_hidden() { grep -qaF '***' "/proc/$pid/cmdline"; }
wait_until "$deadline" is_hidden || fail 'the value stays on the command line'
expect_on_no_command_line secret
resume_replica 1
wait_for_end "$pid"
expect_equal 'its exit status' "$ended_with" 0
expect_equal 'the value' "$(rkv_at 1 get password)" "$secret"
stop_cluster

step 'the password of Redis, given to rkvd and to kv_r.sh'
mapfile -t ports < <(free_ports 2)
start_redis "${ports[0]}"
redis "${ports[0]}" config set requirepass "$secret" >/dev/null
start_gateway "${ports[1]}" "127.0.0.1:${ports[0]}" --redis-password "$secret"
serves "${ports[1]}"
prepare_cluster 1
expect_status 0 kv_r start --replication redis --redis "127.0.0.1:${ports[0]}" \
  --redis-password "$secret"
expect_status 0 kv_r restart 1
expect_status 0 rkv_at 1 get probe
expect_on_no_command_line secret
expect_equal 'the open files' "$(open_files cluster)" ''
