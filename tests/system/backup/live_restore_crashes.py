"""A member or rkv is killed at each step of a restore.

All members must end in one cluster, with all old or all new data. rkv must say which.
"""

import os
import re
import signal
import subprocess

from live_restore_calls import Phase, Step
from live_restore_harness import (FAILPOINT_RKVD, Cluster, await_failpoint, kill, kill_at_each_move,
                                  restore_folders, take_step)
from tls_harness import DEADLINE_S, Case, main, wait_until

BEFORE_VOTE = 'before_part', 'after_staging', 'before_hold', 'after_mark'
CLIENT_SILENCE_S = 60


class Members(Case):
    def crash(self, cluster, is_decided, *victims):
        """A victim is the index of a replica, and its failpoint. It is started again at once."""
        print('killed:', victims, flush=True)
        for index, failpoint in victims:
            cluster.arm(cluster.replicas[index], f'restore_{failpoint}=kill')
        cluster.change()
        run = cluster.begin_restore()
        for index, _ in victims:
            await_failpoint(cluster.replicas[index])
            cluster.replicas[index].launch()
        if is_decided:
            run.expect_end(0, 'Restored')
            cluster.expect_new()
        else:
            run.expect_end(3, 'nothing was changed')
            cluster.expect_old()

    def crash_in_swap(self, cluster, index, moves):
        replica = cluster.replicas[index]
        cluster.arm(replica, 'restore_after_move=kill')
        run = cluster.begin_restore()
        self.assertEqual(len(list(kill_at_each_move(replica))) + 1, moves)
        replica.launch()
        run.expect_end(0, 'Restored')
        cluster.expect_new()

    def test_no_failpoint_is_left_out(self):
        listed = subprocess.check_output(FAILPOINT_RKVD, text=True,
                                         env={**os.environ, 'RKVD_FAILPOINTS': 'list'})
        self.assertCountEqual(
            re.findall('^restore_(.*)', listed, re.M),
            [*BEFORE_VOTE, 'before_decision', 'after_decision', 'after_move', 'after_release'])

    def check_each_step(self, replication, index, moves, early=BEFORE_VOTE):
        cluster = Cluster.with_backup(self, replication)
        for failpoint in early:
            self.crash(cluster, False, (index, failpoint))
        self.crash(cluster, False, (2, 'after_mark'), (index, 'after_release'))
        self.crash(cluster, index != 0, (index, 'before_decision'))
        self.crash(cluster, True, (index, 'after_decision'))
        self.crash_in_swap(cluster, index, moves)

    def test_driver_under_paxos(self):
        self.check_each_step('paxos', 0, moves=5)

    def test_other_member_under_paxos(self):
        self.check_each_step('paxos', 1, moves=5)

    def test_driver_under_2pc(self):
        self.check_each_step('2pc', 0, moves=4, early=['after_mark'])

    def test_other_member_under_forward(self):
        self.check_each_step('forward', 1, moves=2, early=['after_mark'])

    def test_single_replica(self):
        cluster = Cluster.with_backup(self, count=1)
        self.crash(cluster, False, (0, 'before_decision'))
        self.crash(cluster, True, (0, 'after_decision'))

    def test_missing_member_is_named_and_follows(self):
        cluster = Cluster.with_backup(self)
        cluster.arm(cluster.replicas[2], 'restore_before_decision=kill')
        cluster.begin_restore().expect_end(0, 'replica 3 is missing')
        self.assertEqual(cluster.data(), cluster.saved)
        await_failpoint(cluster.replicas[2])
        cluster.replicas[2].launch()
        cluster.expect_new()


class LostDriver(Case):
    def lose_driver_after_decision(self, *options):
        cluster = Cluster.with_backup(self)
        cluster.arm(cluster.replicas[0], 'restore_after_decision=kill')
        cluster.change()
        run = cluster.begin_restore(*options)
        await_failpoint(cluster.replicas[0])
        return cluster, run

    def test_the_others_wait(self):
        cluster, run = self.lose_driver_after_decision('--timeout', DEADLINE_S // 4)
        driver, *others = cluster.replicas
        kill(others[0])
        others[0].start()
        for each in others:
            for command in ('put', 'a', 'b'), ('get', '--consistency', 'eventual', 'later'):
                self.rkv(3, each, '--timeout', '1', *command)
        self.assertIn('waits for the decision of replica 1',
                      self.rkv(3, others, '--timeout', '3', 'status'))
        run.expect_end(4, 'the members hold, and wait for replica 1')
        driver.launch()
        cluster.expect_new()
        self.assertIn(f'shows cluster {cluster.old.cluster}', run.said())

    def test_recover_alone(self):
        cluster, run = self.lose_driver_after_decision()
        run.process.send_signal(signal.SIGINT)
        run.expect_end(4, 'interrupted while the members hold')
        decided, holding, third = cluster.replicas
        kill(holding)
        kill(third)
        for replica, data in (decided, cluster.saved), (holding, cluster.old.data):
            replica.base = ['--data-dir', replica.data]
            replica.launch('--recover-alone', '--yes')
            self.assertEqual(replica.process.wait(DEADLINE_S), 0, replica.log())
            self.assertEqual('It holds for a restore' in replica.log(), replica is holding)
            replica.base += ['--listen', replica.address]
            self.assertEqual(Cluster(self, [replica]).data(), data)


class Client(Case):
    def kill_rkv_at(self, cluster, *calls):
        with cluster.restore_stopped_at(*calls) as run:
            run.process.kill()
            run.process.wait()

    def test_each_step(self):
        """Only one cluster waits until its members give up by themselves."""
        abandoned = Cluster.with_backup(self)
        self.kill_rkv_at(abandoned, Step.COMMIT)
        abandoned.change()
        for each in abandoned.replicas:
            self.assertEqual(take_step(each).phase, Phase.STAGED)

        cluster = Cluster.with_backup(self)
        for call in Step.PART, Step.END, 'RANGE':
            self.kill_rkv_at(cluster, call)
            cluster.change()
            for each in cluster.replicas:
                take_step(each, Step.DROP, take_step(each).plan.id)
            cluster.expect_old()
        self.kill_rkv_at(cluster, Step.COMMIT, Step.REPORT)
        cluster.expect_new()

        wait_until(lambda: not any(map(restore_folders, abandoned.replicas)),
                   abandoned.replicas[0].log, CLIENT_SILENCE_S + DEADLINE_S)
        abandoned.expect_old()
        abandoned.restore()


if __name__ == '__main__':
    main()
