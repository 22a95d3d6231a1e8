"""What del prints and asks, the list of deletes, undo --deleted, and the plan of an undo."""

import os
import pathlib
import signal
import stat
import unittest
from unittest import mock

import access_calls as calls
import store_cluster as store
from launcher import wait_until
from store_cluster import names, puts
from undo_harness import Case, Terminal, advice_in, run_advice

SLOW_ROUNDS = 'replica_before_apply=delay:500'


class Deletes(Case):
    def test_a_key_gets_the_value_of_its_last_delete(self):
        replica = self.single()
        first = self.write(replica, 'put', 'k/kept', 'new')
        for value in 'older', 'last':
            replica.run(calls.put(key, value) for key in ('k/twice', 'k/taken', 'k/later'))
            self.rkv(replica, 'del', 'k/twice', 'k/taken', 'k/later')
        self.rkv(replica, 'put', '--ttl', 600, 'k/leased', 'old')
        self.rkv(replica, 'del', 'k/leased')
        last = self.write(replica, 'put', 'k/taken', 'default')
        replica.run([calls.put('k/later'), calls.delete('k/later')], 1)
        text = self.ends_with(1, replica, 'undo', '--deleted', f'{first}..{last}', '--dry-run')
        wider = run_advice(text, 'all later writes', '--dry-run')
        self.assertTrue('put k/taken' in wider and 'k/kept' not in wider, wider)
        self.assertEqual(
            self.undo(replica, '--deleted', f'{first}..{last}')[0],
            {'k/twice': 'put', 'k/taken': 'changed', 'k/later': 'changed', 'k/leased': 'on_lease'})
        self.assertEqual(self.values(replica, 'k/'),
                         {'k/kept': 'new', 'k/twice': 'last', 'k/taken': 'default'})

    def test_single_keys_name_their_undo_only_on_a_terminal(self):
        replica = self.single()
        before = {'k/a b': '1', 'k/$x': '2'}
        replica.run(calls.put(*each) for each in before.items())
        for keys, status in (['k/$x'], 0), ([*before, 'missing'], 1):
            terminal = Terminal(replica, 'del', *keys)
            self.assertEqual(terminal.finish(), status)
            run_advice(terminal.text, 'take it back', '--yes')
            self.assertEqual(self.values(replica, 'k/'), before)
        self.assertEqual(self.ends_with(0, replica, 'del', 'k/$x'), 'ok\n')

    def test_a_delete_that_ends_half_way_names_its_undo(self):
        replica = self.single()
        replica.run(puts(names('k/', 45_000), 1))
        keys = replica.status().keys
        for is_interrupted in True, False:
            replica.restart(failpoints=SLOW_ROUNDS)
            terminal = Terminal(replica, '--timeout', 60 if is_interrupted else 5,
                                'del', '--prefix', 'k/')
            wait_until(lambda: replica.status().keys < keys, 'it removes nothing')
            if is_interrupted:
                self.assertEqual(terminal.finish('\x03'), -signal.SIGINT, terminal.text)
            replica.kill()
            if not is_interrupted:
                self.assertEqual(terminal.finish(), 4, terminal.text)
            self.assertEqual('--since' in terminal.text, not is_interrupted)
            replica.launch().wait_to_serve()
            left = int(self.rkv(replica, 'ls', '--count-only'))  # waits for the replay
            self.assertIn(keys - left, (10_000, 20_000, 30_000, 40_000))
            run_advice(terminal.text, 'take it back', '--yes')
            self.assertEqual(replica.status().keys, keys)

    def test_it_asks_beyond_half_of_the_history(self):
        replica = self.single('--history-disk-mb', 4)
        for prefix, count in ('a/', 512), ('b/', 513), ('c/', 513), ('d/', 513):
            replica.run(puts(names(prefix, count), 4096 - 64 - 9))
        for arguments, answer, status, text in (
                ('a/', '', 0, '^ok.*\nTo take it back'),
                ('b/', 'no\n', 3, '513 keys, and the history holds 4.0 MiB(?s:.*)nothing happ'),
                ('b/', 'yes\n', 0, 'Type yes(?s:.*)ok, 513 keys removed\nIf the history'),
                ('c/ --yes', '', 0, '^ok.*\nIf the history')):
            terminal = Terminal(replica, 'del', '--prefix', *arguments.split())
            self.assertEqual(terminal.finish(answer), status)
            self.assertRegex(terminal.text, text)
        self.assertEqual(self.ends_with(0, replica, 'del', '--prefix=d/'), 'ok, 513 keys removed\n')

    def test_the_list_groups_rounds_and_a_part_names_the_whole(self):
        replica = self.single()
        self.assertIn('has no delete', self.rkv(replica, 'undo'))
        others = names('other/', 30)
        replica.run(puts(names('a/', 10_000) + names('k/', 22_000) + others, 1))
        first = self.write(replica, 'del', '--prefix', 'a/') + 1
        for key in others[:3]:
            replica.run([calls.txn(then=[calls.del_range_step('k/', 'k0')]), calls.delete(key)], 1)
        self.rkv(replica, 'del', *others[3:])
        listed = self.json_lines(replica, 'undo')
        self.assertEqual([each['dels'] for each in listed], [1] * 5 + [22_000, 10_000])
        self.assertRegex(listed[5]['command'], f'--deleted {first}..{first + 4} --prefix k/$')
        self.assertEqual(len(self.json_lines(replica, 'undo', '--limit', 31)), 31)
        part, = self.json_lines(replica, 'undo', '--from=k/0009000', '--to=k/0011000')
        self.assertEqual(part['revisions'], {'first': first, 'last': first + 2})
        for span in first, first + 2, f'--since={first + 1}':
            self.assertEqual(self.rkv(replica, 'undo', '--dry-run', span).count('of 22000'), 1)
        printed = self.rkv(replica, 'undo', '--yes', first + 4)
        self.assertEqual(self.rkv(replica, 'ls', '--count-only', 'k/'), '2000\n')
        self.assertNotIn('a part', run_advice(printed, 'bring back all', '--yes'))
        self.assertEqual(replica.status().keys, 2000 + 22_000)

    def test_the_log_in_both_directions_and_the_dead_ends(self):
        replica = self.single()
        replica.run((calls.put(key) for key in names('k/', 3000) + names('other/', 5000)), 64)
        lines = self.rkv(replica, 'log', '--prefix=k/').splitlines()
        self.assertEqual(len(lines), 3000)
        for options, expected in (('--reverse', lines[::-1]), ('--limit=3', lines[:3]),
                                  ('--reverse --limit=2', lines[:-3:-1])):
            self.assertEqual(self.rkv(replica, 'log', '--prefix=k/', *options.split()).splitlines(),
                             expected)
        self.assertIn('--prefix k/', self.ends_with(0, replica, 'log', 'k/'))
        self.assertIn('mean undo?', self.ends_with(2, replica, 'undelete', 'k/'))


class Plan(Case):
    def stop_half_way(self):
        """The limit of size stops an undo. Returns the replica, the output and the plan."""
        replica = self.single()
        size = self.json(replica, 'limit')['size_bytes']
        replica.run(puts(names('k/', 1000), 3000))
        revision = self.write(replica, 'del', '--prefix', 'k/')
        self.rkv(replica, 'limit', size + 2_000_000)
        text = self.ends_with(4, replica, 'undo', '--yes', '--deleted', revision)
        self.rkv(replica, 'limit', 'none')
        return replica, text, pathlib.Path(advice_in(text, 'to go on')[-2])

    def test_it_goes_on_without_the_history_and_keeps_later_writes(self):
        replica, text, plan = self.stop_half_way()
        self.assertEqual(stat.S_IMODE(plan.stat().st_mode), 0o600)
        self.rkv(replica, 'del', 'k/0000000')
        self.rkv(replica, 'purge', '--yes')
        replica.run([calls.put('k/0000998'), calls.put('k/0000999'), calls.delete('k/0000999')], 1)
        os.truncate(plan, plan.stat().st_size - 1)  # a torn note
        run_advice(text, 'to go on', '--dry-run', status=1)
        verdicts, totals = self.undo(replica, '--plan', plan)
        self.assertEqual([key for key in verdicts if verdicts[key] != 'put'],
                         ['k/0000000', 'k/0000998', 'k/0000999'])
        self.assertEqual((totals['puts'] + totals['done'], replica.status().keys), (997, 2998))
        self.assertFalse(plan.exists())

    def test_it_refuses_a_foreign_or_damaged_plan(self):
        replica, _, plan = self.stop_half_way()
        keys = replica.status().keys

        def expect(status, words, server=replica, path=plan):
            self.assertIn(words, self.ends_with(status, server, 'undo', '--yes', '--plan', path))
        twin, = self.make(1)
        place = twin.base.index('--cluster-id') + 1
        twin.base[place] = replica.base[place]
        store.start_all([twin])
        twin.run([calls.put('k')] * replica.status().applied)
        expect(2, 'another cluster', twin)
        os.symlink(plan, 'link')
        expect(2, 'link', path='link')
        plan.chmod(0o620)
        expect(5, 'other users')
        plan.chmod(0o600)
        try:
            os.chown(plan, 1, -1)
        except OSError:
            print('SKIPPED: only root can give a plan to another owner')
        else:
            expect(5, 'another owner')
            os.chown(plan, 0, -1)
        store.flip_byte(plan, 0.9)
        expect(2, 'damaged')
        store.flip_byte(plan, 0.9)
        self.rkv(replica, 'dump', 'now.dump')
        self.rkv(replica, 'restore', '--yes', '--no-backup', 'now.dump')
        expect(2, 'restore')
        self.assertEqual((replica.status().keys, plan.exists()), (keys, True))

    def test_without_a_file_it_warns_and_goes_on(self):
        with mock.patch.dict(os.environ, TMPDIR='missing'):
            replica, text, _ = self.stop_half_way()
            self.assertIn('warning: the plan is not saved', text)
            run_advice(text, 'to go on')
        self.assertEqual(replica.status().keys, 3000)


if __name__ == '__main__':
    unittest.main(verbosity=2)
