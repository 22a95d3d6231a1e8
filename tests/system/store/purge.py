"""rkv purge, and etcd's physical Compact and Defragment. Verdicts search the files for values."""

import contextlib
import os
import pathlib
import subprocess
import unittest

import access_calls as calls
import launcher
import store_cluster as store
from launcher import DEADLINE_S, wait_until
from store_cluster import names, puts
from store_promises import BALLAST
from undo_harness import Case, Terminal

HISTORY, STATE, ALL = 1, 2, 3  # kv_purge_scope


class PurgeCase(Case):
    def plant(self, replicas):
        """Replaces and deletes short and long values on disk. Returns the last revision."""
        self.secrets = {f'ballast/{number * 400:07}-secret': os.urandom(size)
                        for number, size in enumerate((200, 9000, 200, 9000))}
        replicas[0].run(calls.put(*each) for each in self.secrets.items())
        replicas[0].run(puts(names('long/', 100), 9000))
        store.equal_hash(replicas)
        keys = list(self.secrets)
        replicas[0].run([calls.txn(then=[*map(calls.put_step, keys[:2]),
                                         *map(calls.del_step, keys[2:])])])
        self.assertEqual(self.places(replicas), {'.hist1', '.sst', '.blob'})
        return replicas[0].status().applied

    def places(self, replicas):
        """The kinds of files that have a secret."""
        kinds = set()
        for path in (path for each in replicas for path in each.files('**/*')):
            with contextlib.suppress(FileNotFoundError, IsADirectoryError):
                content = path.read_bytes()
                if any(secret[100:120] in content for secret in self.secrets.values()):
                    kinds.add(path.suffix)
        return kinds


class Purge(PurgeCase):
    def test_old_values_leave_all_replicas_under_load(self):
        replicas = first, _, last = self.start(self.make(3))
        revision = self.plant(replicas)
        later = self.write(first, 'del', '--prefix', 'long/')
        self.assertEqual(Terminal(first, 'purge').finish('no\n'), 3)
        last.stop()
        self.assertRegex(self.ends_with(3, first, 'purge', '--yes'), 'replica 3.*nothing happened')
        self.rkv(first, 'ls', '--at', revision - 1)
        last.launch().wait_to_serve()
        load = launcher.spawn([os.environ['RKV'], '-s', first.address, 'bench', 'put', '--keys=500',
                               '--rate=300', '--value-size=5000', '--duration=600'], 'load', None)
        self.addCleanup(load.kill)
        self.assertIn('backups may still', self.ends_with(0, first, 'purge', '--yes', revision))
        self.assertEqual(self.places(replicas), set())
        load.kill()
        load.wait()
        for each in replicas:
            each.wait_for_log(f'calls PURGE of the history and the state.* {revision}')
            self.assertNotIn('loses its older part', each.log())
        for _ in range(2):
            self.ends_with(3, first, 'undo', '--dry-run', revision)
            self.ends_with(3, first, 'dump', '--at', revision - 1)
            self.assertIn('secret', self.rkv(first, 'watch', '--prefix', 'b', '--count', 4,
                                             '--prev', '--from-revision', revision))
            for each in replicas:
                each.kill()
            store.start_all(replicas)
        self.assertEqual(self.undo(first, later)[1]['puts'], 100)
        store.equal_hash(replicas)
        self.assertEqual(self.places(replicas), set())

    def test_a_listing_holds_up_a_defragment_but_no_purge(self):
        replica = self.single()
        self.secrets = {'secret': os.urandom(200)}
        replica.run([calls.put('secret', self.secrets['secret'])])
        _, token = calls.keys_and_token(replica.ask(calls.page('', '', limit=1)))
        revision = self.write(replica, 'del', 'secret')
        replica.run([calls.purge(STATE, revision)])
        replica.run(puts(BALLAST, 2000))
        replica.wait_for_rest()
        self.assertFalse(replica.ask(calls.purge(STATE, revision)).result.bool())
        replica.run([calls.page('', '', limit=1, token=token)])
        self.rkv(replica, 'purge', '--yes')
        self.assertEqual(self.places([replica]), set())
        self.assertEqual(replica.ask(calls.page('', '', token=token)).status, 'REVISION_GONE')

    def test_a_crash_in_the_middle(self):
        replica = self.single()
        revision = self.plant([replica])
        for scope in HISTORY, ALL, 7:
            self.assertEqual(replica.ask(calls.purge(scope, revision)).status, 'INVALID')
        replica.restart(failpoints='history_before_rename=kill')
        self.assertIn('repeat', self.ends_with(8, replica, '--timeout', 3, 'purge', '--yes'))
        replica.kill()
        replica.launch().wait_to_serve()
        self.rkv(replica, 'purge', '--yes')
        self.assertEqual((self.places([replica]), replica.files('history/*.part')), (set(), {}))


class Gateway(PurgeCase):
    def serve(self, replica):
        self.gateway = launcher.Server('gateway', f'{os.environ["BUILD"]}/rkv-etcd')
        self.gateway.start('-s', replica.address, '--listen', self.gateway.address)
        self.addCleanup(self.gateway.stop)
        self.etcdctl('get', 'key')

    def etcdctl(self, *arguments):
        subprocess.run(['etcdctl', '--endpoints', self.gateway.address, '--command-timeout',
                        f'{9 * DEADLINE_S}s', *map(str, arguments)], check=True,
                       env={'PATH': os.environ['PATH'], 'ETCDCTL_API': '3'})

    def test_both_work_at_all_replicas_without_admin(self):
        replicas = self.start(self.make(3))
        revision = self.plant(replicas)
        pathlib.Path('rules').write_text('net 127.0.0.0/8 read,write ""\n', 'ascii')
        for each in replicas:
            each.restart('--access', 'rules', '--peer-tls', 'off')
        wait_until(lambda: all(peer.up for peer in replicas[0].status().peers), 'a peer is down')
        self.serve(replicas[0])
        self.ends_with(5, replicas[0], 'purge', '--yes')
        self.etcdctl('compact', revision - 1)
        self.assertIn('.hist1', self.places(replicas))
        self.etcdctl('compact', '--physical', revision)
        self.assertNotIn('.hist1', self.places(replicas))
        self.etcdctl('defrag')
        self.assertEqual(self.places(replicas), set())

    def test_a_new_gateway_reaches_all_replicas(self):
        """It has only the address of the first one at its start."""
        replicas = self.start(self.make(3))
        for _ in range(5):
            self.serve(replicas[0])
            self.etcdctl('defrag')
            self.assertNotIn('fails at', self.gateway.log())
            self.assertIn('calls PURGE', replicas[2].log())

    def test_both_succeed_without_a_replica(self):
        *others, down = replicas = self.start(self.make(3))
        revision = self.plant(replicas)
        down.stop()
        self.serve(others[0])
        self.etcdctl('compact', '--physical', revision)
        self.etcdctl('defrag')
        self.assertEqual(self.places(others), set())
        self.gateway.wait_for_log('a Defragment .*replica 3')


if __name__ == '__main__':
    unittest.main(verbosity=2)
