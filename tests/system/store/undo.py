"""rkv log, rkv undo, and reads at a time, as docs/history.txt and undo.txt describe them."""

import os
import pathlib
import re
import signal
import subprocess
import unittest
from unittest import mock

import access_calls as calls
import store_cluster as store
from launcher import DEADLINE_S, wait_until
from store_cluster import names, puts
from undo_harness import Case, Terminal, quiet_second, run_advice


class Undo(Case):
    def test_a_range_delete_names_its_undo_and_so_does_that(self):
        replica = self.single()
        before = {f"it's/{number}": str(number) for number in range(5)}
        replica.run(calls.put(*each) for each in before.items())
        terminal = Terminal(replica, 'del', '--prefix', "it's/")
        self.assertEqual(terminal.finish(), 0)
        self.assertRegex(self.rkv(replica, 'log', '--prefix', 'it'),
                         r"\tput it's/4 \(1 byte\)\n\S+\t\d+\tdel 5 keys, from it's/0 to it's/4\n$")
        self.assertIn("put it's/3", run_advice(terminal.text, 'take it back', '--dry-run'))
        self.assertEqual(self.values(replica, 'it'), {})
        printed = run_advice(terminal.text, 'take it back', '--yes')
        self.assertEqual(self.values(replica, 'it'), before)
        run_advice(printed, 'take it back', '--yes')
        self.assertEqual(self.values(replica, 'it'), {})

    def test_it_asks_and_guards_against_what_happens_meanwhile(self):
        replica = self.single()
        lease = self.rkv(replica, 'lease', 'grant', 600).strip()
        self.rkv(replica, 'put', '--lease', lease, 'k/leased', 'old')
        replica.run(calls.put(key, 'old') for key in ('k/free', 'k/taken', 'k/mended'))
        revision = self.write(replica, 'del', '--prefix', 'k/')
        self.assertEqual(Terminal(replica, 'undo', revision).finish('y\n'), 3)
        terminal = Terminal(replica, 'undo', revision, '--with-leases')
        terminal.read_until('Type yes')
        self.assertIn('4 keys to put', terminal.text)
        replica.run([calls.put('k/taken', 'new'), calls.put('k/mended', 'old')])
        self.rkv(replica, 'lease', 'revoke', lease)
        self.assertEqual(terminal.finish('yes\n'), 1)
        self.assertEqual(re.findall('left alone: (.*?):', terminal.text), ['k/leased', 'k/taken'])
        self.assertEqual(self.values(replica, 'k/'),
                         {'k/free': 'old', 'k/mended': 'old', 'k/taken': 'new'})

    def test_a_key_that_is_put_and_deleted_during_the_question_is_left_alone(self):
        replica = self.single()
        replica.run(calls.put(key, 'old') for key in ('k/free', 'k/token'))
        terminal = Terminal(replica, 'undo', self.write(replica, 'del', '--prefix', 'k/'))
        terminal.read_until('Type yes')
        self.rkv(replica, 'put', 'k/token', 'new')
        self.rkv(replica, 'del', 'k/token')
        self.assertEqual(terminal.finish('yes\n'), 1)
        self.assertEqual(re.findall('left alone: (.*?):', terminal.text), ['k/token'])
        self.assertEqual(self.values(replica, 'k/'), {'k/free': 'old'})

    def test_a_key_that_is_put_and_deleted_between_its_writes_is_named(self):
        replica = self.single()
        keys = [f'k/{number:05}' for number in range(20000)]
        replica.run(puts(keys, 1))
        first = self.write(replica, 'put', 'before', 'the delete') + 1
        self.rkv(replica, 'del', '--yes', '--prefix', 'k/')
        terminal = Terminal(replica, 'undo', '--deleted', '--since', first)
        terminal.read_until('Type yes')
        os.write(terminal.descriptor, b'yes\n')
        terminal.read_until('to go on')
        touched = keys[::-7]
        replica.run(each for key in touched for each in (calls.put(key, 'new'), calls.delete(key)))
        terminal.finish()
        named = re.findall('(?:left alone|overwritten): (.*?):', terminal.text)
        self.assertEqual(self.values(replica, 'k/').keys() & set(touched) - set(named), set())
        self.assertLessEqual(set(named), set(touched))

    def test_leases_and_locks(self):
        replica = self.single()
        lives, ends = (self.rkv(replica, 'lease', 'grant', 600).strip() for _ in range(2))
        for key, lease in ('k/lives', lives), ('k/ends', ends), (f'k/old/{lives}', lives):
            self.rkv(replica, 'put', '--lease', lease, key, 'old')
        first = self.write(replica, 'del', '--prefix', 'k/')
        self.rkv(replica, 'lease', 'revoke', ends)
        for key in 'k/new', f'k/new/{lives}':
            self.rkv(replica, 'put', '--lease', lives, key, 'new')
        locks = {f'k/old/{lives}': 'lock', f'k/new/{lives}': 'lock'}
        self.assertEqual(self.undo(replica, '--since', first)[0],
                         locks | dict.fromkeys(['k/lives', 'k/ends', 'k/new'], 'on_lease'))
        self.assertEqual(self.undo(replica, '--since', first, '--with-leases')[0],
                         locks | {'k/lives': 'put', 'k/ends': 'lease_lost', 'k/new': 'del'})
        self.assertEqual(self.json(replica, 'get', 'k/lives')['lease'], lives)
        self.assertEqual(set(self.values(replica, 'k/')), {'k/lives', f'k/new/{lives}'})

    def test_the_longest_keys_and_values(self):
        replica = self.single()
        pathlib.Path('long').write_bytes(store.NOISE[:3 << 20])
        for last in 'ab':
            self.rkv(replica, 'put', 'k' * 4095 + last, '@long')
        before = self.json(replica, 'dump', 'file')['xxh3_128']
        self.undo(replica, self.write(replica, 'del', '--prefix', 'k'))
        self.assertEqual(self.json(replica, 'dump', 'file')['xxh3_128'], before)
        self.assertEqual(len(self.json(replica, 'du', 'k', '--since', 1)['prefixes']), 2)

    def test_more_keys_than_a_window_after_a_crash_and_an_interrupt(self):
        replica, = store.make_cluster(1, os.environ['RKVD'], '--memory-mb', 128)
        self.addCleanup(replica.kill)
        store.start_all([replica])
        replica.run(puts(names('k/', 35_000, 1000), 100))
        before = self.json(replica, 'dump', 'file.zst')
        self.rkv(replica, 'del', '--prefix', 'k/')
        replica.kill()
        replica.launch().wait_to_serve(3 * DEADLINE_S)
        timeout = f'--timeout {3 * DEADLINE_S}'
        arguments = f'undo --yes {timeout} --since={before["revision"] + 1}'.split()
        with mock.patch.dict(os.environ, TMPDIR='missing'):
            self.assertIn('nothing happened', self.ends_with(7, replica, *arguments))
        self.assertEqual(replica.status().keys, 0)
        with subprocess.Popen([os.environ['RKV'], '-s', replica.address, *arguments], text=True,
                              stdout=subprocess.DEVNULL, stderr=subprocess.PIPE) as process:
            wait_until(lambda: replica.status().keys, 'it writes nothing', 6 * DEADLINE_S)
            process.terminate()
            printed = process.communicate()[1]
        self.assertEqual(process.returncode, -signal.SIGTERM)
        self.assertIn(timeout, printed)
        self.assertIn('already as wanted', run_advice(printed, 'to go on'))
        self.assertEqual(self.json(replica, 'dump', 'file.zst')['xxh3_128'], before['xxh3_128'])

    def test_a_short_history_writes_nothing(self):
        replica = self.single('--history-disk-mb', 4)
        moment = quiet_second()
        first = self.write(replica, 'put', 'k', 'new')
        replica.run(puts(names('fill/', 600), 20_000), 1)
        replica.restart()
        before = replica.status()
        oldest = before.counters['history_kept_oldest']
        for since in first, moment:
            self.assertRegex(self.ends_with(3, replica, 'undo', '--yes', '--since', since),
                             f'reaches back to revision {oldest} .*nothing happened')
        self.assertEqual(replica.status().keys, before.keys)
        self.assertRegex(self.rkv(replica, 'status', '--all'), f'back .*, to revision {oldest}\n')
        self.assertIn('are missing', self.ends_with(0, replica, 'log', '--since', '1h'))

    def test_wrong_arguments(self):
        replica = self.single()
        for arguments in ('', '0', '5..4', '5..', '10m', '1 --since=1', '99999', '--since=99999',
                          '1 --limit=1', '--deleted', '--plan=missing', '1 --plan=p', 'last',
                          '1 --prefix=', '1 --prefix=a --to=b', '--since=2999-01-01T00:00'):
            self.ends_with(2, replica, 'undo', '--yes', *arguments.split())
        self.assertIn('--since takes a time', self.ends_with(2, replica, 'undo', '14:05'))
        self.ends_with(2, replica, 'log', '--since', 99999)
        self.ends_with(2, replica, 'del', '--prefix', 'a', '--prefix', 'b')
        self.assertIn('Nothing to', self.rkv(replica, '--prefix=x', '--dry-run', 'undo', '1..9'))

    def test_other_replications_say_what_they_lack(self):
        for replication in '2pc', 'forward':
            replica, = self.make(1, '--replication', replication)
            store.start_all([replica])
            self.rkv(replica, 'put', 'k/1', 'old')
            for line in 'log', 'undo 1', 'purge', 'get --at 1s k', 'dump --at 1', 'du --since 1h':
                self.assertIn('needs paxos', self.ends_with(2, replica, *line.split()))
            self.assertEqual(self.json(replica, 'du')['prefixes'][0]['size_bytes'], 70)


class Times(Case):
    def delete_after_a_moment(self, replica):
        self.rkv(replica, 'put', 'k/1', 'old')
        moment = quiet_second()
        return moment, self.write(replica, 'del', 'k/1')

    def test_only_new_calls_read_behind_a_compaction(self):
        replica = self.single()
        moment, revision = self.delete_after_a_moment(replica)
        replica.run([calls.compact(self.write(replica, 'put', 'later', 1))])
        for _ in range(2):
            self.assertEqual(self.rkv(replica, 'get', '--at', moment, 'k/1'), 'old')
            self.assertEqual(self.rkv(replica, 'ls', '--at', moment, '--count-only'), '2001\n')
            self.ends_with(3, replica, 'get', '--at', revision - 1, 'k/1')
            self.ends_with(3, replica, 'watch', '--from-revision', revision, 'k/1')
            replica.restart()
        self.assertEqual(self.undo(replica, '--since', moment, '--prefix=k/')[0], {'k/1': 'put'})
        replica.restart('--compacted-history', 'drop')
        self.assertIn('compacted', self.ends_with(3, replica, 'undo', '--dry-run', revision))
        wait_until(lambda: sum(replica.files('history/*').values()) < 100_000, 'the files stay')

    def test_a_history_in_memory_alone_has_times(self):
        replica = self.single('--history-disk-mb', 0)
        moment, _ = self.delete_after_a_moment(replica)
        replica.status(True)
        self.assertEqual(self.undo(replica, '--since', moment)[0], {'k/1': 'put'})

    def test_a_restore_to_a_point_in_time(self):
        replica = self.single()
        moment, revision = self.delete_after_a_moment(replica)
        self.rkv(replica, 'put', 'k/2', 'new')
        self.rkv(replica, 'dump', '--at', moment, 'then.dump')
        waiting = Terminal(replica, 'undo', revision)
        waiting.read_until('Type yes')
        self.rkv(replica, 'restore', '--yes', '--no-backup', 'then.dump')
        self.assertEqual(self.values(replica, 'k/'), {'k/1': 'old'})
        self.assertEqual(waiting.finish('yes\n'), 3, waiting.text)
        for since in revision, moment:
            self.ends_with(3, replica, 'undo', '--yes', '--since', since)
        self.assertEqual(self.rkv(replica, 'log'), '')

    def test_bounds_lead_to_another_replica_or_to_a_refusal(self):
        replicas = leader, other, late = store.leader_first(self.start(self.make(3)))
        late.stop()
        moment, revision = self.delete_after_a_moment(leader)
        late.launch().wait_to_serve()
        self.assertEqual(self.rkv(late, 'get', '--at', moment, 'k/1'), 'old')
        store.equal_hash(replicas)
        for each in leader, other:
            each.restart('--history-disk-mb', 0)
        self.assertIn('name a revision',
                      self.ends_with(3, late, 'undo', '--yes', '--since', moment))
        self.assertRegex(self.rkv(late, 'log', 'k/1'), f'\n~\\S+\t{revision}\tdel k/1\n')
        self.assertEqual(self.undo(late, '--since', moment, '--prefix', 'other/')[0], {})
        self.assertEqual(self.undo(leader, revision)[0], {'k/1': 'put'})


if __name__ == '__main__':
    unittest.main(verbosity=2)
