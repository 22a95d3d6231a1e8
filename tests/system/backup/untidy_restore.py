"""What lies around a backup and a restore. The test has mounts of its own."""

import base64
import glob
import json
import os
import subprocess
import time

import access_calls as calls
from lasting_clients import Gateway, encoded
from live_restore_calls import Step
from live_restore_harness import BACKUP, Cluster
from tls_harness import Case, Replica, main, read, wait_until, write


class Restores(Case):
    def test_the_set_up_in_force_stays(self):
        rules = write('rules', 'net 127.0.0.0/8 admin\n')
        cluster = Cluster.with_backup(self, 'paxos', '--access', rules, '--peer-tls', 'off')
        os.remove(*glob.glob('*.conf'))
        for text in 'net 127.0.0.1 raed app/\n', 'net 127.0.0.9 admin\n':
            write('rules', text)
            cluster.restore()

    def test_data_in_the_lower_layer_of_an_overlay(self):
        os.mkdir('layers')
        subprocess.run(['mount', '-t', 'tmpfs', 'layers', 'layers'], check=True)
        os.chdir('layers')
        cluster = Cluster.with_backup(self, count=1)
        replica = cluster.replicas[0]
        replica.stop()
        os.rename(replica.data, 'lower')
        for name in 'upper', 'work', replica.data:
            os.mkdir(name)
        subprocess.run(['mount', '-t', 'overlay', 'image', replica.data, '-o',
                        'lowerdir=lower,upperdir=upper,workdir=work,redirect_dir=off'], check=True)
        replica.launch()
        cluster.expect_old()
        cluster.restore()
        cluster.restart()

    def test_a_dry_run_refuses_what_the_real_run_refuses(self):
        cluster = Cluster.with_backup(self, count=1)
        with cluster.restore_stopped_at(Step.PART) as run:
            cluster.expect_refusal(3, 'another restore under way')
        run.expect_end(0, 'Restored')
        log = f'{cluster.replicas[0].data}/log'
        subprocess.run(['mount', '--bind', log, log], check=True)
        cluster.expect_refusal(2, 'replica 1: .* is a link or a mount point')

    def test_foreign_files_stay(self):
        cluster = Cluster.with_backup(self, count=2)
        replica = cluster.replicas[0]
        folders = 'restore', 'log', 'store', 'sent', 'received', 'store.damaged'
        for name in folders:
            os.makedirs(f'{replica.data}/{name}', exist_ok=True)
            write(f'{replica.data}/{name}/monday.dump', name)
        replica.stop()
        self.wait_for_cluster([replica.start()])
        cluster.rkv('restore', '--yes', BACKUP)
        self.assertEqual(cluster.data(), cluster.saved)
        wait_until(lambda: 'restore.decided' not in os.listdir(replica.data), replica.log)
        self.assertEqual(os.listdir(f'{replica.data}/restore'), ['monday.dump'])
        left = glob.glob(f'{replica.data}/*.kept*/**', recursive=True)
        self.assertEqual([os.path.basename(path) for path in left if os.path.isfile(path)],
                         ['monday.dump'] * (len(folders) - 1))

    def test_a_store_above_its_limit_takes_its_own_backup(self):
        cluster = Cluster(self, [Replica(self)])
        cluster.rkv('limit', '100000')
        for size in 90000, 104000:
            cluster.rkv('put', 'key', 'x' * size)
        cluster.rkv('backup', BACKUP)
        cluster.rkv('restore', '--yes', BACKUP)
        cluster.rkv('limit', '99000')
        cluster.expect_refusal(6, "raise it with 'rkv limit'")

    def test_the_prompt(self):
        cluster = Cluster.with_backup(self, count=1)
        os.utime(BACKUP, (0, time.time() - 3.5 * 86400))
        said = cluster.rkv('restore', '--dry-run', BACKUP)
        for words in (f'of cluster {cluster.old.cluster}, which is the present one', '3 d ago',
                      'The history ends'):
            self.assertIn(words, said)

    def test_the_leases_of_a_snapshot(self):
        cluster = Cluster(self, [Replica(self)])
        gateway = Gateway(self, cluster.replicas)
        lease = wait_until(lambda: gateway.call('lease/grant', TTL=3600), gateway.log)['ID']
        gateway.lines('kv/put', key=encoded('session'), lease=lease)
        write('snapshot.db', b''.join(base64.b64decode(each['result']['blob'])
                                      for each in gateway.lines('maintenance/snapshot')))
        old = f'{int(lease):x}'
        said = cluster.rkv('restore', '--yes', '--keep-leases', 'snapshot.db')
        self.assertIn('without end', said)
        cluster.rkv('lease', 'renew', old)
        said = cluster.rkv('restore', '--yes', 'snapshot.db')
        self.assertIn('for the TTL of its lock', said)
        cluster.rkv('lease', 'renew', old, status=1)
        [new] = cluster.json('lease', 'list')['leases']
        self.assertEqual(new['ttl'], 3600)
        self.assertIn('session', cluster.rkv('lease', 'show', new['lease']))
        kept = self.single('--restore', 'snapshot.db', '--keep-leases')
        self.rkv(0, kept, 'lease', 'renew', old)
        replicas = self.members(3, '--restore', os.path.abspath('snapshot.db'))
        for each in replicas:
            each.start()
        self.wait_for_cluster(replicas)
        self.rkv(1, replicas, 'lease', 'renew', old)
        entries = {self.rkv(0, each, '-w', 'json', 'get', 'session') for each in replicas}
        self.assertEqual(len({json.loads(each)['lease'] for each in entries}), 1)

    def test_a_key_keeps_its_version(self):
        cluster = Cluster(self, [Replica(self)])
        for value in '100', '500':
            cluster.rkv('put', 'balance', value)
        cluster.rkv('backup', 'all.dump')
        cluster.rkv('restore', '--yes', 'all.dump')
        for each in cluster.replicas[0], self.single('--restore', 'all.dump'):
            self.rkv(1, each, 'put', '--if-version', '1', 'balance', '90')
            self.rkv(0, each, 'put', '--if-version', '2', 'balance', '490')
        write('changed.dump', read('all.dump').replace(b'"version":2', b'"version":1'))
        self.assertIn('versions', cluster.rkv('restore', '--yes', 'changed.dump', status=2))

    def test_rkvd_warns_of_the_dump_of_a_range(self):
        Cluster.with_backup(self, count=1).rkv('backup', '--prefix', 'key/00', 'part.dump')
        self.single('--restore', 'part.dump').wait_for_log('the dump of a range')


class Backups(Case):
    def test_a_reader_gets_the_ttls_in_bulk(self):
        rules = write('rules', 'net 127.0.0.2 admin\nnet 127.0.0.1 read ""\n')
        replica = self.single('--access', rules)
        admin = replica.client(source='127.0.0.2')
        wait_until(lambda: calls.ask(admin, calls.grant()).status == 'OK', replica.log)
        for number in range(200):
            lease = calls.ask(admin, calls.grant()).result.uhyper()
            put = calls.txn(then=[calls.put_leased_step(f'{number}', lease)])
            self.assertEqual(calls.ask(admin, put).status, 'OK')
        self.rkv(5, replica, 'lease', 'list')
        gateway = Gateway(self, [replica])
        wait_until(lambda: gateway.get('1'), gateway.log)
        before = admin.status().counters['calls']
        dump = self.rkv(0, replica, 'backup')
        self.assertIn('result', gateway.lines('maintenance/snapshot')[-1])
        self.assertLess(admin.status().counters['calls'] - before, 100)
        for number in range(200):
            self.assertRegex(dump, f'"key":"{number}".*"ttl_ms":3600000')

    def test_keep_outlasts_a_lost_disk(self):
        def back_up(replica, year):
            said = self.rkv(0, replica, 'backup', '--keep', '1', '.')
            os.rename(max(glob.glob('rkv-*.zst')), f'rkv-{year}0101-000000.dump.zst')
            return said, sorted(int(name[4:8]) for name in glob.glob('rkv-*.zst'))

        back_up(Cluster.with_backup(self, count=1).replicas[0], 2001)
        empty = self.single()
        self.wait_for_writes(empty)
        back_up(empty, 2002)
        said, years = back_up(empty, 2003)
        self.assertIn('this backup has no keys', said)
        self.assertEqual(years, [2001, 2003])
        self.rkv(0, empty, 'put', 'key', '1')
        said, years = back_up(empty, 2004)
        self.assertIn('rkv-20010101-000000.dump.zst stays', said)
        self.assertEqual(years, [2001, 2004])


if __name__ == '__main__':
    main()
