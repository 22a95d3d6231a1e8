"""The cases of joining_volumes_test.sh."""

import os
import pathlib
import subprocess

import tls_harness as tls
from launcher import wait_until
from named_hosts import Case


def volume_of(host):
    return pathlib.Path(f'{host.data}.volume')


def mount(host):
    subprocess.run(['mount', '--bind', volume_of(host), host.data], check=True)


def unmount(host):
    subprocess.run(['umount', '--lazy', host.data], check=True)


class Volumes(Case):
    def cluster_on_volumes(self):
        hosts = self.hosts()
        for each in hosts:
            each.data.mkdir()
            volume_of(each).mkdir()
            mount(each)
        return self.found(hosts)

    def test_waiting_hosts_find_their_volumes(self):
        hosts = self.cluster_on_volumes()
        ids = self.wait_for_voters(hosts)
        for each in hosts:
            each.kill()
            unmount(each)
        self.start_empty(hosts)
        for each in hosts:
            mount(each)
        self.assertEqual(self.wait_for_voters(hosts), ids)
        self.expect_keys(hosts)

    def test_a_host_that_has_joined_anew_names_its_newer_data(self):
        late, *others = hosts = self.cluster_on_volumes()
        late.stop()
        unmount(late)
        late.up()
        ids = self.wait_for_voters(hosts)
        load = self.start_load(others)
        mount(late)
        self.assertIn(str(late.data), late.wait_for_log('The newer data'))
        self.assertFalse(late.is_ready())
        self.expect_writes(others, load)
        late.stop()
        unmount(late)
        late.up()
        self.assertEqual(self.wait_for_voters(hosts), ids)
        self.expect_writes(hosts, load)

    def test_it_goes_on_in_a_directory_that_is_hidden_or_moved(self):
        hidden, moved, _ = hosts = self.found(self.hosts())
        volume_of(hidden).mkdir()
        mount(hidden)
        moved.data.rename('elsewhere')
        for each in hidden, moved:
            wait_until(lambda: 'backup' in self.try_rkv(each, 'status').stdout, each.log)
        load = self.start_load(hosts)
        self.expect_writes(hosts, load)
        load.stop()
        for each in hosts:
            each.stop()
        self.assertEqual(os.listdir(hidden.data), [])
        self.assertFalse(moved.data.exists())
        unmount(hidden)
        os.rename('elsewhere', moved.data)
        for each in hidden, moved:
            each.up()
        self.expect_keys([hidden, moved], load.acknowledged)

    def test_a_store_elsewhere_is_refused_with_the_remedy(self):
        host, *_ = hosts = self.found(self.hosts())
        host.stop()
        store, disk = host.data / 'store', pathlib.Path('disk').absolute()
        store.rename(disk)
        store.symlink_to(disk)
        options = '--name', host.name, '--join', host.join
        self.assertIn('Move the other files', host.run(2, *options))
        store.unlink()
        store.mkdir()
        subprocess.run(['mount', '--bind', disk, store], check=True)
        self.assertIn('a link or a mount point', host.run(2, *options))
        subprocess.run(['umount', store], check=True)
        disk.rename(store)
        host.up()
        self.expect_keys(hosts)

    def test_a_removed_host_names_its_reset_command(self):
        removed, *others = hosts = self.found(self.hosts())
        self.rkv(0, others, 'member', 'remove', self.wait_for_voters(hosts)[removed.name])
        removed.stop()
        removed.up('--reset-command', 'wipe the claim')
        removed.wait_for_log("run 'wipe the claim'")


if __name__ == '__main__':
    tls.main()
