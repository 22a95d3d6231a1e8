"""Files of a data directory are removed. Each test follows the advice that it gets."""

import glob
import os
import re
import shutil
import subprocess

from live_restore_harness import BACKUP, Cluster, kill
from tls_harness import DEADLINE_S, Case, Replica, main, wait_until, write

REMOVED = 'another program has removed'
NOBODY = 65534


def remove(replica, pattern):
    paths = glob.glob(f'{replica.data}/{pattern}', recursive=True)
    assert paths, pattern
    subprocess.run(['rm', '-rf', *paths], check=True)


class WhileItRuns(Case):
    def await_trouble(self, cluster, pattern):
        wait_until(lambda: all(re.search(pattern, row['trouble'] or '')
                               for row in cluster.json('status')), cluster.replicas[0].log)

    def write_segments(self, cluster):
        cluster.rkv('bench', 'put', '--operations', '150', '--value-size', '300000', '--keys', '2',
                    '--in-flight', '2', '--key-prefix', 'long/')
        cluster.settle()

    def test_logs_are_written_again(self):
        for replication in 'paxos', '2pc', 'forward':
            with self.subTest(replication):
                cluster = Cluster.with_backup(self, replication, count=2)
                for each in cluster.replicas:
                    remove(each, '**/*.log')
                self.await_trouble(cluster, f'{REMOVED} .*has written its data again')
                self.assertIn('reads and writes work', cluster.rkv('status'))
                self.write_segments(cluster)
                cluster.change()
                cluster.restart()

    def test_the_folder_of_the_log_just_before_a_stop(self):
        cluster = Cluster.with_backup(self, count=1)
        replica = cluster.replicas[0]
        replica.pause()
        remove(replica, 'log')
        replica.resume()
        replica.stop()
        replica.launch()
        cluster.expect_old()

    def test_a_backup_is_still_possible(self):
        for replication, pattern in (('paxos', 'store/*.sst'), ('paxos', ''), ('2pc', 'store'),
                                     ('forward', 'store/MANIFEST*'), ('forward', '')):
            with self.subTest(f'{replication} without {pattern}'):
                cluster = Cluster.with_backup(self, replication, count=1)
                cluster.restart()
                cluster.load((f'long/{number}', 'x' * 500000) for number in range(8))
                cluster.change()
                replica = cluster.replicas[0]
                replica.pause()
                remove(replica, pattern)
                replica.resume()
                advice = "run 'rkv (backup [^']*)' before it stops"
                self.await_trouble(cluster, advice)
                command = re.search(advice, replica.log())[1]
                cluster.rkv(*command.replace('FILE', 'last.dump').split())
                replica.stop()
                shutil.rmtree(replica.data, ignore_errors=True)
                self.wait_for_writes(replica.start())
                cluster.saved = cluster.old.data
                cluster.restore(file='last.dump')

    def test_files_that_have_no_keys(self):
        cluster = Cluster.with_backup(self, count=1)
        replica = cluster.replicas[0]
        replica.stop()
        self.wait_for_writes(replica.start())
        for name in 'store/history', 'own':
            remove(replica, name)
            self.await_trouble(cluster, f'{REMOVED} {name}.*costs no key')
        cluster.change()
        self.assertIn('later', cluster.rkv('log', 'later'))
        cluster.restart()

    def test_what_may_be_removed_is_no_loss(self):
        cluster = Cluster.with_backup(self, 'paxos', '--log-keep-mb', '1', count=2)
        self.write_segments(cluster)
        first = cluster.replicas[0]
        wait_until(lambda: glob.glob(f'{first.data}/log/old/*'), 'a segment is old')
        remove(first, 'log/old')
        self.write_segments(cluster)
        first.stop()
        self.assertNotIn(REMOVED, first.log())
        first.launch()
        cluster.settle()
        self.assertNotIn(REMOVED, first.log())


class AtAStart(Case):
    def refusal_of(self, replica):
        """A second start must be refused as the first one."""
        for _ in range(2):
            self.assertIn(replica.launch().process.wait(DEADLINE_S), (1, 2), replica.log())
        return replica.log()

    def recover_as_advised(self, replica):
        advice = re.search(r"'rkvd (--recover-alone [^']*)'", self.refusal_of(replica))
        self.assertTrue(advice, replica.log())
        subprocess.run([os.environ['RKVD'], *advice[1].split(), '--yes'], check=True,
                       stdout=subprocess.DEVNULL)
        self.wait_for_writes(replica.start())

    def test_all_logs_after_a_clean_stop(self):
        for replication in 'paxos', '2pc', 'forward':
            for count in 1, 2:
                with self.subTest(f'{count} of {replication}'):
                    cluster = Cluster.with_backup(self, replication, count=count)
                    for each in cluster.replicas:
                        each.stop()
                        remove(each, '**/*.log')
                    del cluster.replicas[1:]
                    self.recover_as_advised(cluster.replicas[0])
                    self.assertEqual(cluster.data(), cluster.old.data)
                    cluster.restore()

    def test_paxos_has_a_copy_of_the_write_ahead_log(self):
        cluster = Cluster.with_backup(self)
        for each in cluster.replicas:
            kill(each)
            remove(each, 'store/*.log')
        for each in cluster.replicas:
            each.launch().wait_for_log(REMOVED)
        cluster.expect_old()

    def test_current_is_written_again(self):
        for replication in 'paxos', '2pc', 'forward':
            with self.subTest(replication):
                cluster = Cluster.with_backup(self, replication, count=1)
                replica = cluster.replicas[0]
                kill(replica)
                remove(replica, 'store/CURRENT')
                replica.launch().wait_for_log(REMOVED)
                cluster.expect_old()

    def test_paxos_fetches_a_store_that_is_gone(self):
        cluster = Cluster.with_backup(self)
        kill(cluster.replicas[0])
        remove(cluster.replicas[0], 'store')
        cluster.replicas[0].launch().wait_for_log('store is gone')
        cluster.expect_old()

    def test_the_way_out_without_a_store(self):
        for replication, count, advice in (('paxos', 1, "no other replica.*'rkv restore'"),
                                           ('2pc', 2, "'rkv member replace'.*--lost"),
                                           ('forward', 1, "'rkv restore'")):
            with self.subTest(replication):
                replica = Cluster.with_backup(self, replication, count=count).replicas[0]
                replica.stop()
                remove(replica, 'store')
                self.assertRegex(self.refusal_of(replica), f'store is gone.*{advice}')
                os.mkdir(f'{replica.data}/store')
                self.assertRegex(self.refusal_of(replica), f'store is gone or empty.*{advice}')

    def test_a_link_waits_for_its_disk(self):
        for replication, count in ('paxos', 3), ('forward', 1):
            with self.subTest(replication):
                cluster = Cluster.with_backup(self, replication, count=count)
                replica = cluster.replicas[0]
                replica.stop()
                disk = os.path.abspath(f'disk-{replication}')
                os.rename(f'{replica.data}/store', 'unmounted')
                os.symlink(disk, f'{replica.data}/store')
                self.assertIn('mount its disk', self.refusal_of(replica))
                os.rename('unmounted', disk)
                self.assertIn('a link or a mount point', self.refusal_of(replica))
                os.remove(f'{replica.data}/store')
                os.rename(disk, f'{replica.data}/store')
                replica.launch()
                cluster.expect_old()

    def test_a_first_start_removes_no_file_of_another_program(self):
        replica = Replica(self)
        for folder in 'store', 'log':
            os.makedirs(f'{replica.data}/{folder}')
            write(f'{replica.data}/{folder}/notes.txt', folder)
        self.assertIn('not those of a replica', self.refusal_of(replica))
        os.remove(f'{replica.data}/store/notes.txt')
        self.wait_for_writes(replica.start())
        self.assertEqual(os.listdir(f'{replica.data}/log.kept'), ['notes.txt'])

    def test_forward_does_not_begin_anew_without_its_manifest(self):
        replica = Cluster.with_backup(self, 'forward', count=1).replicas[0]
        replica.stop()
        remove(replica, 'store/CURRENT')
        remove(replica, 'store/MANIFEST*')
        self.assertRegex(self.refusal_of(replica), "CURRENT is gone.*'rkv restore'")
        self.assertTrue(glob.glob(f'{replica.data}/store/*.sst'))

    def test_a_damaged_replica_without_peers_keeps_its_state(self):
        shrunk = Cluster.with_backup(self, count=2)
        shrunk.remove_member(2, shrunk.replicas[1])
        for cluster in shrunk, Cluster(self, self.members(1)):
            replica = cluster.replicas[0]
            replica.stop()
            write(f'{replica.data}/store/DAMAGED', '')
            self.assertRegex(self.refusal_of(replica), "no other replica.*'rkv restore'")
            self.assertNotIn('store.damaged', os.listdir(replica.data))

    def test_all_states_are_damaged(self):
        cluster = Cluster.with_backup(self)
        for each in cluster.replicas:
            kill(each)
            write(f'{each.data}/store/DAMAGED', '')
        for each in cluster.replicas:
            each.start()
        said = cluster.rkv('restore', '--yes', '--no-backup', BACKUP, status=3)
        self.assertIn("start all with empty data directories, and run 'rkv restore'", said)
        for each in cluster.replicas:
            kill(each)
            shutil.rmtree(each.data)
        for each in cluster.replicas:
            each.launch()
        cluster.settle()
        cluster.restore()

    def test_root_recovers_the_data_of_a_service_user(self):
        replica = Replica(self).start()
        self.wait_for_writes(replica)
        replica.stop()
        remove(replica, 'log')
        subprocess.run(['chown', '-R', f'{NOBODY}:{NOBODY}', replica.data], check=True)
        os.chmod('.', 0o700)
        # The search for leaks needs ptrace, which a process loses when it changes its user.
        no_leaks = {'ASAN_OPTIONS': os.environ.get('ASAN_OPTIONS', '') + ':detect_leaks=0'}
        subprocess.run([replica.program, '--recover-alone', '--yes', '--data-dir', replica.data],
                       check=True, stdout=subprocess.DEVNULL, env=os.environ | no_leaks)
        owners = {os.stat(path)[4:6] for path in glob.glob(f'{replica.data}/**', recursive=True)}
        self.assertEqual(owners, {(NOBODY, NOBODY)})


if __name__ == '__main__':
    main()
