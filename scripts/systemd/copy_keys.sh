#!/bin/bash
# copy_keys.sh FOLDER [--at-rest]: for the units of systemd, as root. Copies FOLDER to
# $RUNTIME_DIRECTORY/tls, which the service sees in place of FOLDER. So the keys can belong to root,
# and the service may have a dynamic user. LoadCredential= would not copy again at a reload.
# With --at-rest it does nothing if a file has just been written.
set -euo pipefail

copy=$RUNTIME_DIRECTORY/tls next=$RUNTIME_DIRECTORY/next
# At a reload, systemd shows the copy to this script too.
if [[ $1 -ef $copy ]]; then
  # shellcheck disable=SC2016 # arguments of that shell
  exec unshare --mount sh -c 'umount "$1" && exec "$0" "$1"' "$0" "$1"
fi
[[ -d $1 ]] || exit 0
read -r user group <<<"$(stat -c '%u %g' "$RUNTIME_DIRECTORY")"

# Root only reads. It must not write into a folder of the service, which could have links there.
as_service() {
  setpriv --reuid "$user" --regid "$group" --clear-groups "$@"
}

# The timer and a reload may come together.
exec 3<"$RUNTIME_DIRECTORY"
flock --wait 30 3
began_s=$EPOCHSECONDS

is_being_written() {   # folder
  [[ -n $(find -L "$1" -newerct "@$((began_s - 2))" ! -newerct "@$((EPOCHSECONDS + 1))") ]]
}

umask 077
as_service rm -rf "$next"
as_service mkdir -p "$copy" "$next"
tar -C "$1" --dereference --mode=u+rwX,go= -c . | as_service tar -C "$next" -x --touch
if as_service diff -rq "$next" "$copy" >/dev/null ||
  { [[ ${2:-} == --at-rest ]] && is_being_written "$1"; }; then
  as_service rm -r "$next"
  exit 0
fi
# The folder itself stays, because it is mounted. Each file is replaced in one step.
as_service env -C "$copy" find . -mindepth 1 -maxdepth 1 ! -exec test -f "$next/{}" \; \
  -exec rm -r {} +
as_service find "$next" -mindepth 1 -maxdepth 1 -exec mv -t "$copy" {} +
