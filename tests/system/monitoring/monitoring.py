"""Metrics, probes and /status.json of real servers; see monitoring_test.sh."""

import collections
import json
import os
import re
import signal
import textwrap
import time

import kv_client
import tls_harness as tls
from http_harness import PAGES, REPOSITORY, Case, families_in, fetch, https, states_in
from tls_harness import LOCAL, wait_until

MANUAL = f'{REPOSITORY}/docs/monitoring.txt'
RKVD_PAGE, GATEWAY_PAGE = (f'{REPOSITORY}/docs/{name}.8' for name in ('rkvd', 'rkv-etcd'))
SECRET = 'Geheimnis'  # in every key and value
SURVEY_INTERVAL_S = 3  # the status page tries a read this often, also when nobody asks


def growth(before, after, prefix):
    return {series: number - before.get(series, 0) for series, number in after.items()
            if series.startswith(prefix) and number != before.get(series, 0)}


class Counts(Case):
    def expect_histogram(self, metrics, name):
        buckets = [number for series, number in metrics.items() if f'{name}_bucket' in series]
        self.assertEqual(buckets, sorted(buckets))
        self.assertEqual(buckets[-1], metrics[f'{name}_count'])
        self.assertGreater(metrics[f'{name}_sum'], 0)

    def load(self, client):
        """Returns the calls as the client has counted them, by procedure and status."""
        calls = collections.Counter({('session', 'ok'): 1})
        for number in range(60):
            key = f'{SECRET}{number}'.encode()
            steps = [('put', client.put, key, SECRET.encode())] if number % 3 else []
            steps += [('get', client.get, key)] * 2
            steps += [('del', client.delete, key)] if number % 4 == 0 else []
            for procedure, call, *arguments in steps:
                try:
                    call(*arguments)
                    calls[procedure, 'ok'] += 1
                except kv_client.KvError as error:
                    calls[procedure, kv_client.STATUS_NAMES[error.status][3:].lower()] += 1
        self.assertEqual((calls['put', 'ok'], calls['get', 'not_found']), (40, 40))
        return calls

    def expect_counts(self, replica):
        begun = time.monotonic()
        before = replica.http.metrics()
        calls = self.load(replica.client())
        after = replica.http.metrics()
        surveys_max = 1 + int((time.monotonic() - begun) / SURVEY_INTERVAL_S)
        self.assertEqual(growth(before, after, 'rkv_calls_ended_total'), {
            f'rkv_calls_ended_total{{procedure="{procedure}",status="{status}"}}': count
            for (procedure, status), count in calls.items()})
        grown = growth(before, after, 'rkv_')
        self.assertEqual(grown['rkv_calls_total'], sum(calls.values()))
        self.assertIn(grown['rkv_reads_total'] - 120, range(surveys_max + 1))
        self.assertEqual(grown['rkv_writes_total'], 55)
        for kind, count in ('read', 120), ('write', 55):
            self.assertEqual(grown[f'rkv_{kind}_duration_seconds_count'], count)
            self.expect_histogram(after, f'rkv_{kind}_duration_seconds')

        def has_all_calls(view):  # a view may be older than the load
            own, = (each for each in view['replicas'] if each['id'] == view['self'])
            return all(sum(own[f'{kind}s']) == after[f'rkv_{kind}_duration_seconds_count']
                       for kind in ('read', 'write'))

        self.assertEqual(replica.http.wait_for_view(has_all_calls)['writes'], 'work')
        for path in PAGES:
            self.assertNotIn(SECRET, replica.http.page(path))
        probed = replica.http.metrics()
        for prefix in 'rkv_calls', 'rkv_read_duration', 'rkv_write':
            counters = [series for series in growth(after, probed, prefix) if '_age_' not in series]
            self.assertEqual(counters, [], 'the probes count as calls')
        return grown

    def expect_counts_of_replica(self, replica):
        grown = self.expect_counts(replica)
        self.assertEqual(grown['rkv_keys'], 30)
        wait_until(lambda: replica.http.metrics()['rkv_sync_duration_seconds_count'], 'it syncs')
        self.expect_histogram(replica.http.metrics(), 'rkv_sync_duration_seconds')

    def test_paxos(self):
        self.expect_counts_of_replica(self.cluster_leader_first()[1])

    def test_2pc(self):
        self.expect_counts_of_replica(self.cluster(2, '--replication', '2pc')[0])

    def test_forward(self):
        self.expect_counts_of_replica(self.cluster(2, '--replication', 'forward')[0])

    def test_redis(self):
        gateway, redis = self.redis_gateway()
        self.wait_for_writes(gateway)
        self.expect_counts(gateway)
        view = gateway.http.view()
        self.assertEqual((view['replication'], view['reads'], list(states_in(view).values())),
                         ('redis', 'work', ['up']))
        redis.kill()
        wait_until(lambda: not gateway.http.is_ready(), 'the gateway misses its Redis')
        gateway.http.wait_for_view(lambda view: view['reads'] == 'fail' and view['advice'])
        self.assertEqual(gateway.http.metrics()['rkv_has_problem'], 1)

    def test_etcd_gateway(self):
        replica = self.single()
        gateway = self.etcd_gateway(replica)

        def call(path, **request):
            return fetch(LOCAL, gateway.port, f'/v3/{path}', 'POST', json.dumps(request))

        for _ in range(7):
            self.assertEqual(call('kv/put', key='a2V5', value='dmFsdWU=').status, 200)
        for _ in range(5):
            self.assertEqual(call('kv/range', key='a2V5').status, 200)
        self.assertEqual(call('kv/put', key='a2V5', lease=99).status, 404)
        metrics = gateway.http.metrics()
        ended = {re.search(r'(\w+)",code="(\d+)', series).groups(): count
                 for series, count in growth({}, metrics, 'rkv_etcd_calls_ended_total').items()}
        self.assertEqual(ended, {('Put', '0'): 7, ('Range', '0'): 5, ('Put', '5'): 1})
        for kind, count in ('read', 5), ('write', 8):
            self.assertEqual(metrics[f'rkv_etcd_{kind}_duration_seconds_count'], count)
            self.expect_histogram(metrics, f'rkv_etcd_{kind}_duration_seconds')
        self.assertEqual(gateway.http.get('/').status, 404)

        replica.stop()
        self.assertRegex(gateway.http.get('/readyz').text, '^not ready: .')
        self.assertEqual(gateway.http.page('/livez'), 'ok\n')
        wait_until(lambda: gateway.http.metrics()['rkv_etcd_cluster_answers'] == 0, gateway.log)
        replica.start()
        wait_until(gateway.http.is_ready, gateway.log)
        self.assertGreater(int(json.loads(call('maintenance/status').text)['dbSize']), 0)
        gateway.stop()

    def test_etcd_gateway_with_tls(self):
        gateway = self.etcd_gateway(
            self.single(), *tls.identity(tls.server_certificate(), '--tls-'),
            '--tls-ca', tls.root(), context=https())
        self.assertGreater(gateway.http.metrics()['rkv_etcd_certificate_left_seconds'], 86400)


class Faults(Case):
    def wait_until_well(self, replicas):
        for each in replicas:
            wait_until(each.http.is_ready, each.log)
            view = each.http.wait_for_view(
                lambda view: set(states_in(view).values()) == {'up'} and view['reads'] == 'work')
            self.assertEqual((view['self'], view['cluster']), (each.id, tls.CLUSTER_ID))
            self.assertEqual(len(view['replicas']), len(replicas))
        return view

    def test_a_majority_is_lost_and_returns(self):
        replicas = leader, second, last = self.cluster_leader_first()
        view = self.wait_until_well(replicas)
        self.assertEqual([line for line in view['advice'] if 'Make room' not in line], [])
        fields = set(view) | set(view['replicas'][0])
        elections = last.http.metrics()['rkv_elections_total']
        self.assertEqual([each.http.metrics()['rkv_is_leader'] for each in replicas], [1, 0, 0])

        self.kill(leader)
        view = last.http.wait_for_view(lambda view: view['leader'] in (second.id, last.id) and
                                       view['reads'] == 'work' and
                                       states_in(view)[second.id] == 'up')
        self.assertEqual(states_in(view)[leader.id], 'down')
        self.assertRegex(view['advice'][0], f'Start replica {leader.id} .*one more replica fails')
        metrics = last.http.metrics()
        self.assertGreater(metrics['rkv_elections_total'], elections)
        self.assertEqual([metrics[f'rkv_peer_up{{peer="{each.id}"}}'] for each in (leader, second)],
                         [0, 1])
        self.assertNotIn(f'rkv_peer_round_trip_seconds{{peer="{leader.id}"}}', metrics)
        self.assertGreaterEqual(metrics[f'rkv_peer_timeout_seconds{{peer="{second.id}"}}'], 1)
        wait_until(lambda: last.http.metrics().get(
            f'rkv_peer_round_trip_seconds{{peer="{second.id}"}}'), 'there is no round trip')
        for field in fields | set(view['replicas'][leader.id - 1]):
            self.assertRegex(tls.read(RKVD_PAGE).decode(), rf'\n\.B (\w+, )*{field}[,\n]')

        self.kill(second)
        wait_until(lambda: last.http.metrics()['rkv_has_leader'] == 0, 'it knows no leader')
        response = last.http.get('/readyz')
        self.assertEqual(response.status, 503)
        self.assertRegex(response.text, '^not ready: .*(leader|majority)')
        self.assertEqual(last.http.page('/livez'), 'ok\n')
        view = last.http.wait_for_view(lambda view: view['leader'] is None)
        self.assertEqual((view['reads'], view['writes']), ('fail', 'fail'))
        self.assertIn('needs 2 of its 3 replicas', view['advice'][0])

        second.start()
        wait_until(last.http.is_ready, last.log)
        leader.start()
        self.wait_until_well(replicas)

    def test_a_paused_replica(self):
        replicas = leader, _, paused = self.cluster_leader_first()
        paused.process.send_signal(signal.SIGSTOP)
        self.rkv(0, leader, 'put', SECRET, SECRET)
        view = leader.http.wait_for_view(lambda view: states_in(view)[paused.id] == 'down' and
                                         view['writes'] == 'work')
        self.assertTrue(view['replicas'][paused.id - 1]['problem'])
        paused.process.send_signal(signal.SIGCONT)
        self.wait_until_well(replicas)
        wait_until(lambda: [lag for each in replicas for series, lag in each.http.metrics().items()
                            if 'peer_lag' in series] == [0, 0], 'nobody lags')

    def test_2pc_without_a_replica(self):
        replicas = first, second = self.cluster(2, '--replication', '2pc')
        view = self.wait_until_well(replicas)
        self.assertEqual((view['replication'], view['leader']), ('2pc', None))
        self.kill(second)
        self.assertNotEqual(self.try_rkv(first, '--timeout', '1', 'put', SECRET, SECRET).returncode,
                            0)
        view = first.http.wait_for_view(lambda view: states_in(view) == {1: 'problem', 2: 'down'})
        self.assertEqual((view['reads'], view['writes']), ('work', 'fail'))
        self.assertIn('A write needs all', view['advice'][0])
        for path in PAGES:  # /readyz too, because reads are local
            self.assertNotIn(SECRET, first.http.page(path))


def words_of(name):
    """What a counter of STATUS and its metric have in common."""
    return frozenset(name.replace('_ms', '_seconds').split('_')) - {'rkv', 'total'}


def counters_of(servers):
    """The counters of STATUS by their words: the name, and S, or T if only TCP has it."""
    found = {}
    for mark, udp in ('T', False), ('S', True):
        for kind, _, server in servers:
            if kind != 'rkv-etcd':
                found |= {words_of(name): (name, mark)
                          for name in server.client(udp=udp).status().counters}
    return found


def row_of(family, labels, counters):
    """The lines of one metric. Takes its counter out of `counters`."""
    name, kind, meaning = family
    endings = {'_total': 'counter', '_duration_seconds': 'histogram'}
    assert kind == next((endings[end] for end in endings if name.endswith(end)), 'gauge'), name
    counter, mark = counters.pop(words_of(name), ('', ''))
    meaning += f'. Labels: {", ".join(labels)}' if labels else ''
    if counter and name not in (f'rkv_{counter}', f'rkv_{counter}_total'):
        meaning += f' [{counter}]'
    return ['.TP', f'.B {name}' + f' ({mark})' * bool(mark),
            *textwrap.wrap(meaning.replace('-', r'\-'), 100, break_on_hyphens=False)]


def tables_of(servers):
    """For each man page: its metrics, under headings that say which servers have them."""
    counters = counters_of(servers)
    kinds, plain, labels = collections.defaultdict(set), set(), {}
    for kind, is_secure, server in servers:
        for family, names in families_in(server.http.page('/metrics')).items():
            kinds[family].add(kind)
            labels[family] = labels.get(family) or names
            if not is_secure:
                plain.add(family)
    order = ['paxos', '2pc', 'forward', 'redis', 'Redis Cluster', 'rkv-etcd']
    groups = collections.defaultdict(list)
    for family in sorted(kinds):
        places = tuple(sorted(map(order.index, kinds[family])))
        groups[places[0], -len(places), places, family not in plain].append(family)
    tables = {RKVD_PAGE: [], GATEWAY_PAGE: []}
    for (_, _, places, needs_options), families in sorted(groups.items()):
        heading = ', '.join(order[place] for place in places)
        heading = heading.replace(', '.join(order[:5]), 'Every rkvd')
        if needs_options:
            heading += '; with TLS or access rules'
        lines = [line for family in families for line in row_of(family, labels[family], counters)]
        for page in {GATEWAY_PAGE if order[place] == 'rkv-etcd' else RKVD_PAGE for place in places}:
            tables[page] += [f'.SS {heading}', *lines]
    assert not counters, f'these counters of STATUS are no metrics: {counters}'
    return {page: '\n'.join(lines) + '\n' for page, lines in tables.items()}


class Manual(Case):
    maxDiff = None

    def test_it_has_the_metrics_and_alerts(self):
        tables = tables_of(self.servers_of_all_kinds())
        for page, table in tables.items():
            above, old, below = re.fullmatch(r'(.*" the metrics: .*?\n)(.*?)(\.SH .*)',
                                             tls.read(page).decode(), re.S).groups()
            if os.environ.get('UPDATE') == '1':
                tls.write(page, above + table + below)
            else:
                self.assertEqual(old, table, 'UPDATE=1 python3 tests/run.py monitoring writes it')
        text = tls.read(MANUAL).decode()
        listed = re.findall(r'^\.B (\w+)', ''.join(tables.values()), re.M)
        rules = tls.read(f'{REPOSITORY}/scripts/monitoring/rkv_alerts.yml').decode()
        board = tls.read(f'{REPOSITORY}/scripts/monitoring/rkv_dashboard.json')
        board = json.dumps(json.loads(board))
        names = set(re.findall(r'\b(?:rkv|process)_\w+', rules + board + text))
        for name in names - {'rkv_alerts', 'rkv_dashboard'}:
            self.assertIn(name.removesuffix('_bucket'), listed)
        self.assertEqual(re.findall(r'^    (Rkv\w+)', text, re.M), re.findall('alert: (.*)', rules))


tls.main()
