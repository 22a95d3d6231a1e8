"""A cluster, its former self, and new clusters at its addresses."""

import os
import shutil
import subprocess
import time

from lasting_clients import Gateway, addresses
from live_restore_harness import BACKUP, Cluster, kill
from tls_harness import (Case, as_client, certificate, free_port, main, peer_options, tls_options,
                         wait_until, write)

IDLE_S = 7.5  # longer than a client relies on a doubtful choice
SLOW_ANSWER_S = 0.3


def recover_alone(replica):
    subprocess.run([replica.program, '--recover-alone', '--yes', '--data-dir', replica.data],
                   check=True, stdout=subprocess.DEVNULL)


class FormerSelves(Case):
    def leave_behind(self, cluster, *options):
        """Returns replica 3, which is down, and has missed its removal and a restore."""
        left = cluster.replicas.pop()
        left.stop()
        cluster.rkv('member', 'remove', '3', *options)
        cluster.restore()
        return left

    def test_it_stops_for_good_and_keeps_its_data(self):
        cluster = Cluster.with_backup(self, '2pc')
        left = self.leave_behind(cluster, '--lost')
        left.start().wait_for_log('has missed a restore')
        for each in *cluster.replicas, left:
            each.stop()
        self.assertIn('has missed a restore', self.rkv(3, left.start(), 'get', 'later'))
        left.stop()
        recover_alone(left)
        self.wait_for_writes(left.start())
        self.assertEqual(self.rkv(0, left, 'get', 'later'), '1')

    def test_it_gives_no_advice_for_a_successor_without_a_quorum(self):
        cluster = Cluster.with_backup(self, '2pc')
        left = self.leave_behind(cluster, '--lost')
        left.start().wait_for_log('has missed a restore')
        servers = [left, *cluster.replicas]
        kill(cluster.replicas.pop())
        said = self.rkv(3, servers, 'restore', '--yes', BACKUP)
        self.assertIn("'rkv member remove 2 --lost'", said)
        self.rkv(0, servers, 'member', 'remove', '2', '--lost')
        cluster.settle()
        cluster.restore()

    def test_with_tls_and_rules(self):
        rules = write('rules', 'name admin.test admin\n')
        *others, left = self.secure_cluster(3, '--access', rules)
        admin = as_client(certificate('admin'))
        left.stop()
        for command in ('member', 'remove', '3'), ('backup', BACKUP), ('restore', '--yes', BACKUP):
            self.rkv(0, others, *admin, *command)
        left.start(*tls_options(host=left.host), *peer_options(host=left.host))
        left.wait_for_log('has missed a restore')
        self.assertIn('reads and writes work', self.rkv(0, [left, *others], *admin, 'status'))

    def test_a_later_member_shields_clients_from_one_that_reaches_nobody(self):
        cluster = Cluster.with_backup(self, '2pc')
        left = self.leave_behind(cluster, '--lost')
        later = cluster.add_member()
        left.base[left.base.index('--replicas') + 1] = write('cut.conf', ''.join(
            f'{number} {left.host} {port} {free_port()}\n'
            for number, port in enumerate((free_port(), free_port(), left.port), 1)))
        left.start()
        wait_until(lambda: self.try_rkv(left, 'get', 'later').stdout == '1', left.log)
        self.assertEqual(self.rkv(0, [left, later], 'get', 'later'), '2')

    def test_the_cluster_of_the_file_is_no_former_self(self):
        source = self.single()
        self.wait_for_writes(source)
        self.rkv(0, source, 'backup', BACKUP)
        copy = self.single()
        self.assertIn('not the present one', self.rkv(0, copy, 'restore', '--yes', BACKUP))
        self.assertIn('two clusters answer', self.rkv(3, [source, copy], 'get', 'key'))

    def test_founders_that_have_lost_their_disks(self):
        cluster = Cluster.with_backup(self, count=2)
        founders = list(cluster.replicas)
        cluster.add_member()
        for each in founders:
            kill(each)
            shutil.rmtree(each.data)
        for each in founders:
            each.launch()
        self.wait_for_writes(founders[0])
        for command in ('put', 'key', '1'), ('status',):
            wait_until(lambda: 'the same id' in self.try_rkv(cluster.replicas, *command).stderr,
                       f'{command} notices')

    def test_an_idle_client_at_an_empty_host_hears_a_slow_cluster(self):
        replicas = Cluster.with_backup(self, count=2).replicas
        empty = self.single()
        self.wait_for_writes(empty)
        for each in replicas:
            each.pause()
        with subprocess.Popen([os.environ['RKV'], '-s', addresses([empty, *replicas]), 'shell'],
                              text=True, stdin=subprocess.PIPE, stdout=subprocess.PIPE,
                              stderr=subprocess.STDOUT) as shell:
            print('put early 1', file=shell.stdin, flush=True)
            self.assertIn('ok', shell.stdout.readline())
            time.sleep(IDLE_S)
            print('put late 1', file=shell.stdin, flush=True)
            time.sleep(SLOW_ANSWER_S)
            for each in replicas:
                each.resume()
            shell.communicate()
        self.rkv(1, empty, 'get', 'late')

    def test_a_gateway_follows_a_minority_only_with_higher_revisions(self):
        cluster = Cluster.with_backup(self)
        first, second, _ = cluster.replicas
        gateway = Gateway(self, cluster.replicas)
        self.assertEqual(wait_until(lambda: gateway.get('later'), gateway.log), '1')
        cluster.settle()
        for each in cluster.replicas:
            kill(each)
        first.base = ['--data-dir', 'empty', '--listen', first.address]
        self.wait_for_writes(first.start())
        self.assertIsNone(gateway.put('lost'))
        gateway.wait_for_log('fewer members and lower revisions')
        self.assertEqual(self.try_rkv(first, 'ls').stdout, '')
        kill(first)
        recover_alone(second)
        second.start()
        self.assertEqual(wait_until(lambda: gateway.get('later'), gateway.log), '1')


if __name__ == '__main__':
    main()
