"""Restores that succeed: each protocol, the options, kinds of data, and changed members."""

import base64
import concurrent.futures
import glob
import os
import random
import re
import signal
import threading
import urllib.request

import access_calls as calls
from live_restore_harness import BACKUP, SAVED_KEYS, Balancer, Cluster, Gate, Run, kill
from tls_harness import (CLUSTER_ID, DEADLINE_S, LOCAL, Case, free_port, main, read, wait_until,
                         write)


class Protocols(Case):
    def check(self, replication, count):
        cluster = Cluster.with_backup(self, replication, count=count)
        cluster.rkv('del', 'key/000')
        file = BACKUP
        for _ in range(2):  # the second restore undoes the first
            old_data, last = cluster.data(), cluster.json('get', 'later')['modified']
            result = cluster.json('restore', '--yes', file)
            cluster.expect_new()
            self.assertGreater(result['revision'], last)
            self.assertGreaterEqual(cluster.json('get', 'key/002')['created'], result['revision'])
            file, cluster.saved = result['backup'], old_data
        cluster.restart()
        cluster.add_member()
        cluster.expect_old()

    def test_paxos(self):
        self.check('paxos', 3)

    def test_2pc(self):
        self.check('2pc', 3)

    def test_forward(self):
        self.check('forward', 3)

    def test_single_replica(self):
        self.check('paxos', 1)

    def test_through_a_load_balancer(self):
        cluster = Cluster.with_backup(self)
        balancer = Balancer(self, cluster.replicas)
        Run(self, balancer.address, 'restore', '--yes', BACKUP).expect_end(0, 'Restored')
        cluster.expect_new()


class Options(Case):
    def test_dry_run_and_saved_copy(self):
        os.umask(0o022)
        cluster = Cluster.with_backup(self, count=1)
        old = cluster.old
        self.assertRegex(cluster.rkv('restore', '--dry-run', BACKUP),
                         rf'(?s){BACKUP} is a dump of revision \d+: {SAVED_KEYS} keys.*'
                         f'all data of cluster {old.cluster}.*Locks.* end.*Nothing was changed')
        self.assertIs(cluster.json('restore', '--dry-run', '--yes', BACKUP)['restored'], False)
        cluster.expect_old()

        result = cluster.json('restore', '--yes', BACKUP)
        cluster.expect_new()
        expected = {'restored': True, 'keys': SAVED_KEYS, 'leases': 0, 'missing': [],
                    'old_cluster': old.cluster, 'cluster': cluster.old.cluster}
        self.assertEqual({name: result[name] for name in expected}, expected)
        self.assertEqual(os.stat(result['backup']).st_mode & 0o777, 0o600)
        cluster.saved = old.data
        self.assertNotIn('backup', cluster.restore(file=result['backup']))
        self.assertEqual(glob.glob('*rkv-before*'), [result['backup']])

    def test_revisions_never_fall(self):
        cluster = Cluster.with_backup(self, count=1)
        ahead_of_clock = 1 << 52
        for wanted in 5_000_000, ahead_of_clock:
            self.assertEqual(cluster.restore('--revision', str(wanted))['revision'], wanted)
        for options in ('--revision', str(ahead_of_clock)), ():
            last = cluster.json('get', 'later')['modified']
            self.assertGreater(cluster.restore(*options)['revision'], last)
        cluster.expect_refusal(2, '9007199254740992', '--revision', str((1 << 53) + 1))
        cluster.expect_old()

    def test_status_page_and_events(self):
        page = f'{LOCAL}:{free_port()}'
        cluster = Cluster.with_backup(self, 'paxos', '--http', page, count=1)
        pattern = f'restored.*{BACKUP}'

        def page_data():
            opener = urllib.request.build_opener(urllib.request.ProxyHandler({}))
            with opener.open(f'http://{page}/status.json', timeout=DEADLINE_S) as response:
                return response.read().decode()

        self.assertNotIn('restored', cluster.rkv('status'))
        cluster.restore()
        self.assertRegex(cluster.rkv('status', '--events'), pattern)
        cluster.restart()
        self.assertRegex(cluster.rkv('status'), pattern)
        wait_until(lambda: re.search(pattern, page_data()), page_data)


class Data(Case):
    def test_no_keys(self):
        cluster = Cluster.with_backup(self)
        cluster.rkv('del', '--all')
        cluster.save()
        self.assertEqual(cluster.restore()['keys'], 0)

    def test_leases_and_long_values_in_a_new_cluster(self):
        source = Cluster.with_backup(self, count=1)
        cluster = Cluster.with_backup(self)
        lease = source.rkv('lease', 'grant', '600').strip()
        for key in 'leased/1', 'leased/2':
            source.rkv('put', '--lease', lease, key, 'value')
        source.rkv('put', 'k' * 4096, '@' + write('long', 'v' * 1_400_000))
        source.save()
        cluster.saved = source.saved
        cluster.rkv('lease', 'grant', '700')
        self.assertEqual(cluster.restore()['leases'], 1)
        cluster.restart()
        lease = cluster.json('get', 'leased/1')['lease']
        self.assertRegex(cluster.rkv('lease', 'list'), rf'^lease.*\n{lease} +600 +\S+ +2\n$')
        cluster.rkv('lease', 'revoke', lease)
        self.assertNotIn('leased/', cluster.rkv('ls'))

    def test_store_at_its_limit(self):
        cluster = Cluster.with_backup(self)
        cluster.rkv('put', 'filler', 'v' * 50_000)
        cluster.rkv('limit', '30K')
        cluster.rkv('put', 'more', 'value', status=6)
        cluster.restore()
        self.assertEqual(cluster.json('limit')['limit_bytes'], 30 << 10)
        cluster.rkv('put', 'filler', 'v' * 50_000, status=6)

    def test_more_data_than_memory(self):
        memory_mb, keys = 128, 1500
        source = Cluster.with_backup(self, count=1)
        cluster = Cluster.with_backup(self, 'paxos', '--memory-mb', memory_mb, count=1)
        filler = base64.b64encode(random.Random(0).randbytes(75_000)).decode()
        source.load((f'large/{number}', filler) for number in range(keys))
        source.rkv('backup', BACKUP)
        cluster.load((f'cached/{number}', filler) for number in range(300))
        cluster.rkv('restore', '--yes', BACKUP)
        status = read(f'/proc/{cluster.replicas[0].process.pid}/status')
        if not os.environ.get('IS_SANITIZED'):
            self.assertLess(int(re.search(rb'VmHWM:\s*(\d+)', status)[1]), memory_mb << 10)
        self.assertEqual(int(cluster.rkv('ls', '--count-only', 'large/')), keys)
        for number in 0, keys - 1:
            self.assertEqual(cluster.rkv('get', f'large/{number}').strip(), filler)


class Members(Case):
    def check_members_2_4_and_5(self, replication):
        cluster = Cluster.with_backup(self, replication)
        first, second, third = cluster.replicas
        cluster.add_member()
        cluster.add_member()
        cluster.remove_member(1, first)
        cluster.remove_member(3, third)
        for each in cluster.replicas[:2]:
            each.base = ['--data-dir', each.data]
        kill(second)
        second.launch()
        cluster.settle()
        members = cluster.rkv('member', 'list')
        cluster.restore()
        self.assertEqual(cluster.rkv('member', 'list'), members)
        cluster.restart()
        cluster.add_member()
        self.assertEqual([row['id'] for row in cluster.json('status')], [2, 4, 5, 6])
        cluster.expect_old()
        cluster.restore()

    def test_paxos(self):
        self.check_members_2_4_and_5('paxos')

    def test_2pc(self):
        self.check_members_2_4_and_5('2pc')

    def test_new_members_with_the_options_of_the_first(self):
        source = Cluster.with_backup(self, count=1)
        source.rkv('backup', 'first.dump')
        cluster = Cluster(self, self.members(2, '--restore', 'first.dump'))
        cluster.saved = source.saved
        cluster.change()
        options = ('--replicas', f'{cluster.replicas[0].data}.conf', '--create',
                   '--cluster-id', CLUSTER_ID, '--restore', 'first.dump')
        cluster.add_member(*options)
        cluster.expect_old()
        cluster.restore()
        cluster.add_member(*options)
        cluster.restart()
        for each in cluster.replicas:
            self.assertNotIn('nothing was restored', each.log())


class Clients(Case):
    def check_write_in_flight(self, replication):
        """The revisions of these restores are those of a clock, one second apart."""
        cluster = Cluster.with_backup(self, replication)
        replica, writes = cluster.replicas[1], []
        for revision in 1 << 48, (1 << 48) + (1 << 20):
            client = replica.client()
            writes.append(calls.put('answer lost', operation=calls.new_operation(client)))
            self.assertEqual(calls.ask(client, writes[-1]).status, 'OK')
            gate = Gate(self, replica, 'TXN')
            run = Run(self, gate.address, '--timeout', 3 * DEADLINE_S, 'incr', 'call lost')
            wait_until(gate.reached.is_set, run.said)
            run.process.send_signal(signal.SIGSTOP)
            cluster.restore('--revision', str(revision))
            gate.open(passes_call=False)
            run.process.send_signal(signal.SIGCONT)
            run.expect_end(4, 'unknown|may')
            for call in writes:
                self.assertEqual(calls.ask(replica.client(), call).status, 'EXPIRED')
            cluster.expect_old()

    def test_write_in_flight_under_paxos(self):
        self.check_write_in_flight('paxos')

    def test_write_in_flight_under_2pc(self):
        self.check_write_in_flight('2pc')

    def check_readers(self, replication):
        cluster = Cluster.with_backup(self, replication)
        names, seen, stop = {cluster.old.data: 'old', cluster.saved: 'new'}, [], threading.Event()

        def read_at_each_in_turn():
            while not stop.is_set():
                for each in cluster.replicas:
                    ended = self.try_rkv(each, 'get', '--prefix', '', *cluster.listing)
                    if ended.returncode == 0:
                        seen.append(names.get(ended.stdout, ended.stdout))

        with concurrent.futures.ThreadPoolExecutor() as pool:
            reader = pool.submit(read_at_each_in_turn)
            try:
                wait_until(lambda: seen, 'no read works')
                cluster.rkv('restore', '--yes', BACKUP)
                wait_until(lambda: seen[-3:] == ['new'] * 3, lambda: seen)
            finally:
                stop.set()
            reader.result()
        self.assertRegex(''.join(seen), '^(old)+(new)+$')

    def test_readers_see_all_or_nothing_under_paxos(self):
        self.check_readers('paxos')

    def test_readers_see_all_or_nothing_under_forward(self):
        self.check_readers('forward')

    def check_backup_across_a_restore(self, replication):
        cluster = Cluster.with_backup(self, replication, count=1)
        cluster.load((f'a page/{number}', 'v' * 900_000) for number in range(5))
        gate = Gate(self, cluster.replicas[0], 'RANGE', 'RANGE')
        run = Run(self, gate.address, 'backup', 'mixed.dump', *cluster.listing)
        wait_until(gate.reached.is_set, run.said)
        run.process.send_signal(signal.SIGSTOP)
        cluster.restore()
        gate.open(passes_call=False)
        run.process.send_signal(signal.SIGCONT)
        run.expect_end(3, '--resume')
        cluster.rkv('backup', '--resume', 'mixed.dump', *cluster.listing, status=2)
        self.assertFalse(os.path.exists('mixed.dump'))

    def test_no_backup_mixes_both_states_under_paxos(self):
        self.check_backup_across_a_restore('paxos')

    def test_no_backup_mixes_both_states_under_2pc(self):
        self.check_backup_across_a_restore('2pc')


if __name__ == '__main__':
    main()
