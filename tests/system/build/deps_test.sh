#!/bin/bash
# scripts/deps.sh leaves no new service enabled, and the services of the user as they were. Without
# dpkg it goes on. Stand-ins take the place of apt-get, dpkg-query, /etc and /usr/sbin.
# needs: root unshare mount
# shellcheck disable=SC2154 # variables of lib.sh
# shellcheck source=tests/system/lib/lib.sh
. "$(dirname "$0")/../lib/lib.sh"

mkdir bin sbin
cat >bin/dpkg-query <<'END'
#!/bin/sh
[ "$1" = -L ] || exec sed 's/^/installed /' installed
shift
for name; do printf '%s\n' "/usr/lib/systemd/system/$name.service" "/etc/init.d/$name"; done
END
# The package brings two others. The user has an own unit with the name of one.
cat >bin/apt-get <<'END'
#!/bin/sh
case "$*" in *update) exit ;; esac
! /usr/sbin/policy-rc.d || touch started
printf '%s\n' rpcbind helper own >>installed
for name in rpcbind helper; do
  ln -s "/lib/systemd/system/$name.service" /etc/systemd/system/multi-user.target.wants
done
ln -s /lib/systemd/system/rpcbind.service /etc/systemd/system/portmap.service
ln -s ../init.d/rpcbind /etc/rc2.d/S01rpcbind
exit "$APT_STATUS"
END
chmod +x bin/*

for status in 0 1; do
  step "apt-get ends with $status"
  rm -rf etc
  mkdir -p etc/{rc2.d,systemd/system/multi-user.target.wants}
  echo ssh >installed
  ln -s /lib/systemd/system/ssh.service /etc/systemd/system/own.service etc/systemd/system/*.wants
  ln -s ../init.d/ssh etc/rc2.d/S01ssh
  # shellcheck disable=SC2016 # the inner shell expands it
  APT_STATUS=$status PATH=$PWD/bin:$PATH expect_status $status unshare --mount sh -c \
    'mount --bind etc /etc && mount --bind sbin /usr/sbin && sh "$0" demo' \
    "$repository/scripts/deps.sh"
  expect_equal 'the links' "$(find etc -type l -printf '%f\n' | sort | xargs)" \
    'K01rpcbind S01ssh own.service ssh.service'
  expect_match 'the notice' "$error" 'at boot: helper.service rpcbind rpcbind.service'
  [[ ! -e started && ! -e sbin/policy-rc.d ]] || fail 'the policy was missing, or has stayed'
done

step 'without dpkg'
mkdir foreign
ln -s "$(type -P grep)" foreign
expect_status 0 env PATH="$PWD/foreign" /bin/sh "$repository/scripts/deps.sh" build
expect_match 'what it names' "$error" 'no dpkg.* librocksdb-dev '
