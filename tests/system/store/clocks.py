"""Clocks that are wrong or jump, and the age of the history."""

import os
import time
import unittest

import access_calls as calls
import launcher
import store_cluster as store
from launcher import wait_until
from shifted_clock import give_clock, set_clock
from undo_harness import Case, Terminal, quiet_second

DAY_S = 86400


class ClockCase(Case):
    def cluster(self, shifts_s, *options, **how):
        replicas = [give_clock(each) for each in self.make(len(shifts_s), *options)]
        for replica, shift_s in zip(replicas, shifts_s):
            set_clock(replica, shift_s)
        store.start_all(replicas, **how)
        return replicas

    def jump(self, replica, ahead_s):
        logged = len(replica.log())
        set_clock(replica, ahead_s)
        replica.wait_to_serve()
        return replica.wait_for_log('the clock (has jumped|was set back)', logged)

    def make_mistake(self, replica):
        """Returns a time and a revision that take back k/bad, and not k/good."""
        quiet_second()
        self.rkv(replica, 'put', 'k/good', 1)
        return quiet_second(), self.write(replica, 'put', 'k/bad', 1)

    def expect_right(self, replica, since):
        self.assertEqual(self.undo(replica, '--dry-run', '--since', since)[0], {'k/bad': 'del'})

    def expect_refusal(self, replica, since):
        text = self.ends_with(3, replica, 'undo', '--yes', '--since', since)
        self.assertIn('name a revision', text)
        return text


class Times(ClockCase):
    def test_the_majority_counts_and_without_one_it_refuses(self):
        for shift_s, words in (630, '10 min ahead of'), (-630, '10 min behind'):
            wrong, right, spare = self.cluster([shift_s, 0, 0])
            moment, revision = self.make_mistake(right)
            self.expect_right(wrong, moment)
            self.assertEqual(self.values(wrong, 'k/', '--at', moment), {'k/good': '1'})
            self.assertEqual(self.rkv(wrong, 'log'), self.rkv(right, 'log'))
            warning = f'the clocks differ: replica 1 is {words} replica'
            self.assertIn(warning, self.rkv(right, 'status'))
            self.assertIn(warning, str(spare.http.view()['advice']))
            spare.stop()
            right.wait_to_serve()
            self.assertIn(f'by replica 1, {revision} by replica 2:',
                          self.expect_refusal(wrong, moment))
            self.assertEqual(len(self.undo(wrong, '--dry-run', '--since=5m')[0]), 2)

    def test_a_clock_that_was_wrong_for_a_moment(self):
        wrong, right, _ = self.cluster([0, 0, 0])
        self.jump(wrong, 7200)
        moment, _ = self.make_mistake(wrong)
        self.jump(wrong, 0)
        self.expect_right(wrong, moment)
        self.assertNotIn('clocks', self.rkv(right, 'status'))

    def test_times_before_a_correction_are_not_exact(self):
        for is_running in True, False:
            replica, = self.cluster([3600])
            self.rkv(replica, 'put', 'k/early', 1)
            early = quiet_second()
            self.rkv(replica, 'put', 'k/early', 2)
            self.assertIn('by this host', self.expect_refusal(replica, early))
            if is_running:
                self.assertIn('set back by', self.jump(replica, 0))
            else:
                replica.stop()
                set_clock(replica, 0)
                replica.launch().wait_for_log('set back by at least')
                replica.wait_to_serve()
            moment, _ = self.make_mistake(replica)
            for _ in range(2):
                self.expect_right(replica, moment)
                self.expect_refusal(replica, early)
                self.assertRegex(self.rkv(replica, 'log', 'k/early'), '^~')
                replica.restart()


class Age(ClockCase):
    def test_old_values_leave_the_memory_and_a_watcher_keeps_its_place(self):
        for disk_mb in 64, 0:
            replica, = self.cluster([0], '--history-disk-mb', disk_mb)
            revision = self.write(replica, 'put', 'secret', 'swordfish')
            watch = Terminal(replica, 'watch', '--count=3', '--from-revision', revision, 'secret')
            following = self.write(replica, 'del', 'secret') + 1
            replica.ask(calls.delete('missing'))  # a revision without a change
            watch.read_until('del')
            replica.status(True)
            self.jump(replica, DAY_S - 600)
            self.assertEqual(self.rkv(replica, 'get', '--at', revision, 'secret'), 'swordfish')
            self.assertIn('history loses', self.jump(replica, DAY_S))
            self.ends_with(3, replica, 'get', '--at', revision, 'secret')
            self.assertEqual(replica.status().counters['history_bytes'], 0)
            wait_until(lambda: not replica.files('history/*'), 'the files stay')
            self.assertEqual(replica.ask(calls.watch('a', 'z', start=following)).status, 'OK')
            self.rkv(replica, 'put', 'secret', 'new')
            self.assertEqual(watch.finish(), 0, watch.text)

    def test_an_idle_replica_knows_that_nothing_has_changed(self):
        replica, = self.cluster([0])
        self.rkv(replica, 'put', 'k', 'old')
        replica.stop()
        set_clock(replica, 3 * DAY_S + 60)
        replica.launch().wait_for_log('loses its older part: that is 3 d old')
        replica.wait_to_serve()
        wait_until(lambda: replica.status().counters['history_oldest'] > 1, 'the history stays')
        replica.wait_to_serve()
        for _ in range(2):
            replica.restart()
            self.assertEqual(self.rkv(replica, 'get', '--at', '1 hour ago', 'k'), 'old')


class Redis(Case):
    def test_only_its_clock_counts(self):
        redis = launcher.Server('redis', 'redis-server')
        self.addCleanup(redis.start('--bind', redis.host, '--port', redis.port,
                                    '--appendonly', 'yes').stop)
        server = give_clock(store.Replica(os.environ['RKVD'], launcher.spawn))
        self.addCleanup(server.kill)
        server.launch('--listen', server.address, '--rpcbind', 'off', '--replication', 'redis',
                      '--redis', redis.address).wait_to_serve()
        for shift_s in -1200, 1200:
            set_clock(server, shift_s)
            self.rkv(server, 'put', 'k', shift_s)
            self.assertAlmostEqual(server.status().counters['epoch'], time.time(), delta=60)


if __name__ == '__main__':
    unittest.main(verbosity=2)
