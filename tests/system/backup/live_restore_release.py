"""Release 0.3.0 before, during and after a restore. RELEASED_RKVD is its rkvd."""

import os

from live_restore_harness import BACKUP, Cluster, await_failpoint, kill, kill_at_each_move
from tls_harness import Case, main, wait_until

RELEASED = os.environ['RELEASED_RKVD']


class Release(Case):
    def expect_refused_directory(self, replica):
        before = sorted(os.listdir(replica.data))
        replica.launch(program=RELEASED)
        wait_until(lambda: replica.process.poll() is not None, replica.log)
        self.assertIn(replica.process.poll(), (1, 2), replica.log())
        self.assertNotIn('has started', replica.log())
        self.assertEqual(sorted(os.listdir(replica.data)), before)

    def test_member_on_the_release(self):
        cluster = Cluster.with_backup(self)
        older = cluster.replicas[2]
        kill(older)
        older.launch(program=RELEASED)
        cluster.settle()
        cluster.expect_refusal(3, f'{older.address} runs a release before 0.4.0')
        cluster.expect_old()

    def check_both_outcomes(self, cluster):
        replica = cluster.replicas[-1]
        cluster.arm(replica, 'restore_after_mark=kill')
        run = cluster.begin_restore()
        await_failpoint(replica)
        self.expect_refused_directory(replica)
        replica.launch()
        run.expect_end(3, 'nothing was changed')
        cluster.expect_old()
        cluster.restart(RELEASED)
        cluster.restart()

        cluster.arm(replica, 'restore_after_decision=kill')
        run = cluster.begin_restore()
        for _ in kill_at_each_move(replica):
            self.expect_refused_directory(replica)
        replica.launch()
        run.expect_end(0, 'Restored')
        cluster.expect_new()
        cluster.restart(RELEASED)

    def test_paxos_that_rkvd_has_restored(self):
        Cluster.with_backup(self, count=1)
        os.rename(BACKUP, 'first.dump')
        self.check_both_outcomes(Cluster.with_backup(self, 'paxos', '--restore', 'first.dump'))

    def test_2pc_with_a_member_list(self):
        cluster = Cluster.with_backup(self, '2pc', count=2)
        cluster.add_member()
        self.check_both_outcomes(cluster)

    def test_forward(self):
        self.check_both_outcomes(Cluster.with_backup(self, 'forward'))

    def test_single_replica(self):
        self.check_both_outcomes(Cluster.with_backup(self, count=1))


if __name__ == '__main__':
    main()
