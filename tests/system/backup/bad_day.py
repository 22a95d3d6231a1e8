"""Replicas 2 and 3 work. Each test makes something else of replica 1, the clients' first server."""

import concurrent.futures
import json
import os
import re
import shlex
import shutil
import time
import unittest
import uuid

from bad_day_commands import FILES, KEYS, LAST_ROWS, ROWS
from lasting_clients import Gateway, Program
from live_restore_harness import BACKUP, Cluster, kill, launch_with_failpoint
from tls_harness import CLUSTER_ID, FACTOR, Case, free_port, main, wait_until, write

REPLICATION = os.environ.get('BAD_DAY_REPLICATION', 'paxos')
IS_PAXOS = REPLICATION == 'paxos'
LACKING = {'paxos': set(), '2pc': {'paxos'}, 'forward': {'paxos', 'txn'}}[REPLICATION]
LOST = [] if IS_PAXOS else ['--lost']
TWO_CLUSTERS = 'two clusters answer'
DOUBT_S = 10 * FACTOR
PROBE_S = 1.5   # kStatusTimeout of cluster_probe.cc; a paused gateway cannot show that it is over


class Commands(Case):
    def test_each_command_has_a_row(self):
        listed, others = self.rkv(0, '127.0.0.1', '--help').split('Also:')
        names = re.findall(r'^  (\w+)', listed, re.M) + re.findall(r'\w+', others.split('.')[0])
        self.assertCountEqual(names, [*ROWS, *LAST_ROWS])


class BadDay(Case):
    def setUp(self):
        super().setUp()
        self.cluster = Cluster.with_backup(self, REPLICATION)
        self.all = list(self.cluster.replicas)
        self.odd, *self.good = self.all
        self.cluster.load((key, 'stale') for key in ('color', 'number'))
        self.words = {'rkv': os.environ['RKV'], 'second': self.good[0].address, 'lease': '1',
                      'mistake': '1', 'listing': ' '.join(self.cluster.listing)}
        for name, text in FILES.items():
            write(name, text)

    def at_cluster(self, *arguments):
        return self.rkv(0, self.good, *arguments)

    def await_cluster(self):
        for each in self.good:
            wait_until(lambda: self.try_rkv(each, 'health').returncode == 0, each.log)

    def fill(self):
        pairs = {**KEYS, **{f'a/{number}': 'x' * 300000 for number in range(8)}}
        self.at_cluster('load', write('keys.json', json.dumps(pairs)))
        if IS_PAXOS:
            self.words['lease'] = self.at_cluster('lease', 'grant', '1h').strip()
            self.at_cluster('put', 'session', '1', '--lease', self.words['lease'])
            written = json.loads(self.at_cluster('-w', 'json', 'put', 'undone', 'wrong'))
            self.words['mistake'] = written['position']

    def stop_first(self):
        """Under paxos, the first replica misses the writes. Else they need it."""
        if not IS_PAXOS:
            self.fill()
        self.odd.stop()
        self.await_cluster()
        if IS_PAXOS:
            self.fill()

    def remove_first(self):
        self.odd.stop()
        self.await_cluster()
        self.at_cluster('member', 'remove', '1', *LOST)
        self.cluster.replicas = self.good

    def begin_anew(self, *options):
        self.stop_first()
        self.odd.base = ['--data-dir', 'empty', '--listen', self.odd.address]
        self.odd.start('--replication', REPLICATION, *options)

    # ---- the checks ------------------------------------------------------------------------------

    def run_row(self, row):
        return self.try_rkv(self.all, *shlex.split(row.line.format(**self.words)))

    def judge(self, row, ended, refusal):
        needs, said = set(row.needs.split()), ended.stdout + ended.stderr
        if needs & LACKING:
            return self.assertRegex(said, f'paxos|{TWO_CLUSTERS}')
        if refusal and 'nothing' not in needs:
            self.assertIn(refusal, said[-2000:])
            return self.assertNotEqual(ended.returncode, 0)
        needs_first = 'all' in needs or ('writes' in needs and not IS_PAXOS)
        if ended.returncode != 0 and needs_first and self.odd in self.cluster.replicas:
            return self.assertRegex(said, f'replica 1|{self.odd.address}')
        self.assertEqual(ended.returncode, 0, said[-2000:])
        self.assertTrue(re.search(row.output.format(**self.words), said, re.M), said[-2000:])
        if row.effect:
            key, value = row.effect
            self.assertEqual(self.try_rkv(self.good, 'get', key).stdout.strip() or None, value)

    def check_commands(self, refusal):
        is_member = self.odd in self.cluster.replicas
        header = self.at_cluster('dump', '--prefix', 'color', *self.cluster.listing).split('\n')[0]
        self.words.update(
            cluster=json.loads(header)['cluster'], ids=r'1\s.*\n' * is_member + r'2\s.*\n3\s.*\n',
            verdict='writes do not' if is_member and not IS_PAXOS else 'reads and writes work')
        with concurrent.futures.ThreadPoolExecutor(6) as pool:
            ends = list(pool.map(self.run_row, ROWS.values()))
        ends += map(self.run_row, LAST_ROWS.values())
        for (name, row), ended in zip({**ROWS, **LAST_ROWS}.items(), ends):
            with self.subTest(name):
                self.judge(row, ended, refusal)

    def start_clients(self):
        return [Program(self, self.all)] + ([Gateway(self, self.all)] if IS_PAXOS else [])

    def check_client(self, client, refusal=None):
        """With `refusal` it may also fail for that reason."""
        key = f'by/{uuid.uuid4()}'
        if refusal:
            wait_until(lambda: client.get('color') == 'fresh' or refusal in client.log(),
                       client.log)
            self.assertIn(client.get('color'), ('fresh', None))
            is_put = client.put(key) is not None
        else:
            [value] = wait_until(lambda: {client.get('color')} - {None}, client.log)
            self.assertEqual(value, 'fresh')
            is_put = IS_PAXOS and wait_until(lambda: client.put(key) is not None, client.log)
        if is_put:
            self.at_cluster('get', key)

    def start_clients_at_odd_server(self):
        for each in self.good:
            each.stop()
        clients = self.start_clients()
        clients[0].get('color')
        for each in self.good:
            each.launch()
        self.await_cluster()
        for each in clients:
            wait_until(lambda: each.get('color') in ('fresh', None), each.log, DOUBT_S)
        return clients

    def follow_advice(self):
        """A restore works after the command that its refusal names."""
        ended = self.try_rkv(self.all, '--timeout', '4', 'restore', '--dry-run', BACKUP)
        if ended.returncode != 0:
            advice = re.search(r"'rkv (member remove [^']*)'", ended.stderr)
            self.assertTrue(advice, ended.stderr)
            if LOST:
                self.odd.process.kill()
            self.rkv(0, self.all, *advice[1].replace('ID', '1').split())
        self.rkv(0, self.all, 'restore', '--yes', BACKUP)
        self.assertEqual(self.rkv(0, self.all, 'get', 'key/001'), 'saved')

    def replace_as_advised(self):
        advice = re.search(r"'rkv (member replace 1) HOST'", self.odd.log())
        self.assertTrue(advice, self.odd.log())
        kill(self.odd)
        said = self.rkv(0, self.all, *advice[1].split(), f'{self.odd.address}:{self.odd.peer_port}',
                        '--no-wait', *LOST)
        self.odd.base = re.search(r'rkvd (--join .*)', said)[1].split()
        self.odd.launch()
        wait_until(lambda: re.search(r'\A.*\n(.*votes\n){3}.* is finished',
                                     self.at_cluster('member', 'list')), self.odd.log)

    def check(self, refusal=None, remedy=lambda: None):
        self.check_commands(refusal)
        clients = self.start_clients() + self.start_clients_at_odd_server()
        with concurrent.futures.ThreadPoolExecutor() as pool:
            list(pool.map(lambda each: self.check_client(each, refusal), clients))
        if refusal:
            self.assertEqual(self.try_rkv(self.odd, 'ls', *self.cluster.listing).stdout, '')
        remedy()
        for each in clients:
            self.check_client(each)
        self.follow_advice()

    # ---- the odd servers -------------------------------------------------------------------------

    def test_down(self):
        self.stop_first()
        self.check()

    def test_hung(self):
        self.fill()
        self.odd.pause()
        self.good[0].wait_for_log('replica 1 is down: .*no answer')
        self.await_cluster()
        self.check()

    def test_cut_off(self):
        self.stop_first()
        self.odd.base[self.odd.base.index('--replicas') + 1] = write('cut.conf', ''.join(
            f'{number} {each.host} {each.port} {free_port()}\n'
            for number, each in enumerate(self.all, 1)))
        self.odd.start()
        self.check()

    def test_empty_disk(self):
        self.stop_first()
        shutil.rmtree(self.odd.data)
        self.odd.start().wait_for_log('does not serve: replica 1 has a new disk')
        self.check(remedy=self.replace_as_advised)

    def test_empty_disk_after_a_restore(self):
        self.cluster.restore()
        self.test_empty_disk()

    def begin_fetching(self):
        self.stop_first()
        write(f'{self.odd.data}/store/DAMAGED', '')
        launch_with_failpoint(self.odd, 'import_before_ready=delay:60000')
        self.odd.wait_for_log('its state is damaged')

    @unittest.skipUnless(IS_PAXOS, 'only paxos repairs a state')
    def test_fetching_a_state(self):
        self.begin_fetching()
        self.check(remedy=self.finish_fetching)

    @unittest.skipUnless(IS_PAXOS, 'only paxos repairs a state')
    def test_gateway_that_knows_only_the_fetching_replica(self):
        """That replica learns of the leader between two probes of the gateway."""
        self.begin_fetching()
        self.odd.wait_for_log('the leader is')
        for each in self.good:
            each.stop()
        gateways = [Gateway(self, self.all) for _ in range(3)]
        for each in gateways:
            each.pause()
        probes_end, logged = time.monotonic() + PROBE_S, len(self.odd.log())
        for each in self.good:
            each.launch()
        self.odd.wait_for_log('the leader is', logged)
        wait_until(lambda: time.monotonic() > probes_end, 'the probes have not timed out')
        for each in gateways:
            each.resume()
        for each in gateways:
            self.check_client(each)

    def finish_fetching(self):
        kill(self.odd)
        self.odd.launch()
        self.cluster.settle()

    def test_removed(self):
        self.remove_first()
        self.fill()
        self.odd.start().wait_for_log('was removed from this cluster')
        self.check()

    def test_left_over_from_before_a_restore(self):
        self.remove_first()
        self.cluster.restore()
        self.fill()
        self.odd.start().wait_for_log('has missed a restore')
        self.check()

    def take_image(self):
        self.odd.stop()
        shutil.copytree(self.odd.data, 'image')
        self.odd.launch()
        self.cluster.settle()

    def check_image(self, reason):
        self.stop_first()
        shutil.rmtree(self.odd.data)
        os.rename('image', self.odd.data)
        self.odd.start().wait_for_log(reason)
        self.check(remedy=self.replace_as_advised)

    def test_old_image(self):
        self.take_image()
        self.check_image('is an old copy')

    def test_image_from_before_a_restore(self):
        self.take_image()
        self.cluster.restore()
        self.check_image('data from before a restore')

    def test_cluster_of_its_own(self):
        self.begin_anew()
        self.check(TWO_CLUSTERS, self.odd.stop)

    def test_cluster_with_the_same_id(self):
        self.begin_anew('--cluster-id', CLUSTER_ID)
        said = self.rkv(3, self.good, 'status')
        self.assertIn('another one with the same id', said)
        self.check(TWO_CLUSTERS, self.odd.stop)


if __name__ == '__main__':
    main()
