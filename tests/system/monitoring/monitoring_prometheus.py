"""promtool and a real Prometheus on the metrics and the alert rules; see monitoring_check.sh."""

import http.client
import json
import re
import subprocess
import urllib.parse

import tls_harness as tls
from http_harness import REPOSITORY, Case, Port, fetch, https
from tls_harness import LOCAL, listens, wait_until

RULES = f'{REPOSITORY}/scripts/monitoring/rkv_alerts.yml'
DAY_S = 86400
GIB = 2 ** 30
tls.DEADLINE_S += 30  # the rules wait that long before they fire


def syncs(fast, slow):
    """So many syncs a minute below 13 ms, and so many near a second."""
    return {f'rkv_sync_duration_seconds_bucket{{le="{bound}"}}': f'0+{count}x30' for bound, count in
            [(0.0128, fast), (0.8192, fast), (1.6384, fast + slow), ('+Inf', fast + slow)]}


INFO = {'rkv_info{cluster="c",replica="1"}': '1x30'}
BACKUP = 'rkv_last_backup_time_seconds'  # promtool's clock begins at 0
# Series with a sample each minute, and the alerts that fire at any time in that half hour.
SITUATIONS = {
    'a healthy busy leader': ([], {
        **INFO, **syncs(60000, 100), 'up': '1x30', 'rkv_has_leader': '1x30',
        'rkv_peer_up{peer="2"}': '1x30', 'rkv_peer_lag_writes{peer="2"}': '20000x30',
        'rkv_chosen_revision': '0+6000000x30', 'rkv_disk_free_bytes': f'{2 * GIB}x30',
        'rkv_disk_has_room': '1x30', 'rkv_elections_total': '50x30', 'rkv_states_differ': '0x30',
        'rkv_certificate_left_seconds': f'{31 * DAY_S}-60x30', 'rkv_has_problem': '0x30'}),
    'a failed reload': (['RkvSecurityFiles'], {'rkv_security_problems': '1x30'}),
    'a healthy rkv-etcd': ([], {
        'up': '1x30', 'rkv_etcd_connections': '0x30', 'rkv_etcd_cluster_answers': '1x30',
        'rkv_etcd_certificate_left_seconds': f'{31 * DAY_S}x30'}),
    'an idle cluster, with one write during a scrape': ([], {
        **syncs(0, 0), 'rkv_peer_lag_writes{peer="2"}': '0x9 1 0x19',
        'rkv_chosen_revision': '7x9 8x20'}),
    'seven replicas restart in turn': ([], {'rkv_elections_total': '1 1 2 3 4 1 2 3 4x22'}),
    'a short problem': ([], {'rkv_has_problem': '0 1 1 0x27'}),
    'another program is down': ([], {'up': '1x5 0x24'}),
    'no leader': (['RkvNoLeader'], {'rkv_has_leader': '1x5 0x24'}),
    'a peer is down': (['RkvReplicaDown'], {**INFO, 'rkv_peer_up{peer="2"}': '1x5 0x24'}),
    'a single replica or a gateway to Redis is down': (['RkvServerDown'], {
        'up': '1x5 0x24', 'rkv_info': '1x5 stale'}),
    'a gateway is down': (['RkvGatewayDown'], {
        **INFO, 'rkv_gateways': '3x30', 'rkv_gateways_silent': '0x5 1x24'}),
    'a host is down, with its gateway': (['RkvReplicaDown'], {
        **INFO, 'rkv_peer_up{peer="2"}': '1x5 0x24', 'rkv_gateways': '3x30',
        'rkv_gateways_silent': '0x5 1x24'}),
    'all gateways are down': (['RkvGatewayDown', 'RkvNoGateway'], {
        **INFO, 'rkv_gateways': '3x30', 'rkv_gateways_silent': '0x5 3x24'}),
    'a cluster without gateways': ([], {
        **INFO, 'rkv_gateways': '0x30', 'rkv_gateways_silent': '0x30'}),
    'a tenth of the calls fail': (['RkvCallsFail'], {
        'rkv_etcd_calls_ended_total{code="0"}': '0+900x30',
        'rkv_etcd_calls_ended_total{code="14"}': '0+100x30'}),
    'a gateway denies most calls': (['RkvGatewayFails'], {
        'rkv_etcd_calls_ended_total{code="0"}': '0+400x30',
        'rkv_etcd_calls_ended_total{code="7"}': '0+600x30'}),
    'it denies some': ([], {
        'rkv_etcd_calls_ended_total{code="0"}': '0+600x30',
        'rkv_etcd_calls_ended_total{code="7"}': '0+400x30', 'rkv_gateways_failing': '0x30'}),
    'a failing gateway is not scraped': (['RkvGatewayFails'], {'rkv_gateways_failing': '1x30'}),
    'a host is down after a restore': (['RkvReplicaDown'], {
        **INFO, 'rkv_peer_up{peer="2"}': '1x9 0x20', 'up{instance="kv2"}': '1x9 0x20',
        'rkv_info{instance="kv2",cluster="former"}': '1x3 stale',
        'rkv_info{instance="kv2",cluster="c"}': '_x4 1x5 stale'}),
    'an old backup': (['RkvBackupOld'], {**INFO, BACKUP: f'-{3 * DAY_S}x30'}),
    'one missed backup': ([], {**INFO, BACKUP: f'-{2 * DAY_S}x30'}),
    'slow writes': (['RkvSlowCalls'], {
        name.replace('sync', 'write'): values for name, values in syncs(900, 100).items()}),
    'much memory': (['RkvMemory'], {
        'process_resident_memory_bytes': '1300x30', 'rkv_memory_limit_bytes': '1000x30'}),
    'a repair': (['RkvStateRepaired'], {'rkv_state_repaired': '0x5 1x24'}),
    'a follower is too slow': (['RkvReplicaLags'], {
        'rkv_peer_lag_writes{peer="2"}': '0+2000x30', 'rkv_chosen_revision': '0+6000x30'}),
    'a follower is stuck in an idle cluster': (['RkvReplicaLags'], {
        'rkv_peer_lag_writes{peer="2"}': '3x30', 'rkv_chosen_revision': '7x30'}),
    'little room': (['RkvDiskLow'], {'rkv_disk_free_bytes': f'{GIB // 2}x30'}),
    'little room for a large state': (['RkvDiskLow'], {
        'rkv_disk_free_bytes': f'{7 * GIB}x30', 'rkv_disk_state_bytes': f'{32 * GIB}x30'}),
    **{f'clocks differ by {apart_s} s': (alerts, {
        **INFO, 'rkv_clock_seconds': '1000+60x30', 'rkv_info{instance="kv2",cluster="c"}': '1x30',
        'rkv_clock_seconds{instance="kv2"}': f'{1000 + apart_s}+60x30'})
       for apart_s, alerts in ((5, []), (6, ['RkvClocksDiffer']))},
    'no room': (['RkvDiskFull'], {'rkv_disk_has_room': '1x5 0x24'}),
    'near the limit of size': (['RkvNearSizeLimit'], {
        'rkv_size_bytes': '800x30', 'rkv_size_limit_bytes': '1000x30'}),
    'no limit of size': ([], {'rkv_size_bytes': '800x30', 'rkv_size_limit_bytes': '0x30'}),
    'slow syncs': (['RkvSlowSyncs'], syncs(900, 100)),
    'an election each minute': (['RkvManyElections'], {'rkv_elections_total': '0+1x30'}),
    'different states': (['RkvStatesDiffer'], {'rkv_states_differ': '0x5 1x24'}),
    'a certificate of rkvd': (['RkvCertificateExpires'], {
        'rkv_certificate_left_seconds': f'{29 * DAY_S}x30'}),
    'an expired one of rkv-etcd': (['RkvCertificateExpires'], {
        'rkv_etcd_certificate_left_seconds': '0x30'}),
    'a lasting problem': (['RkvProblem'], {'rkv_has_problem': '1x30'}),
    'rkv-etcd is alone': (['RkvEtcdWithoutCluster'], {'rkv_etcd_cluster_answers': '1x5 0x24'}),
}

# Alerts on the names that a site has from its time with etcd. Their times are short, for the test.
ETCD_RULES = {
    # etcd's rule has such an `or` too. Its left side hides each series with the same labels.
    'MemberDown': '(sum without (instance) (0 * up) or sum without (instance, To) '
                  '(increase(etcd_network_peer_sent_failures_total[5s]))) > 0',
    'NoLeader': 'etcd_server_has_leader == 0',
    'ManyElections': 'increase(max(etcd_server_leader_changes_seen_total)[10m:1s]) > 3',
    'NearlyFull': 'etcd_mvcc_db_total_size_in_bytes > 0.9 * etcd_server_quota_backend_bytes',
    'CallsFail': 'increase(grpc_server_handled_total{grpc_code="Unavailable"}[5s]) > 0',
    'WritesFail': 'increase(etcd_server_proposals_failed_total[5s]) > 0',
}


def rule_test(name, alerts, series):
    """One entry of promtool's tests. An alert that has fired must still fire at the end."""
    def of_target(text):
        metric, _, labels = text.rstrip('}').partition('{')
        instance = '' if 'instance=' in labels else 'instance="kv1:8411",'
        return f'{metric}{{job="any",{instance}{labels}}}'

    firing = 'ALERTS{alertstate="firing"}'
    samples = [{'labels': f'{{alertname="{each}"}}', 'value': 1} for each in alerts]
    return {'name': name, 'interval': '1m',
            'input_series': [{'series': of_target(each), 'values': values}
                             for each, values in series.items()],
            'promql_expr_test': [
                {'expr': f'count by (alertname) ({query})', 'eval_time': '30m',
                 'exp_samples': samples} for query in (firing, f'last_over_time({firing}[30m])')]}


class Promtool(Case):
    def promtool(self, *arguments, text=''):
        ended = subprocess.run(['promtool', *arguments], input=text, text=True, check=False,
                               stdout=subprocess.PIPE, stderr=subprocess.STDOUT)
        self.assertEqual(ended.returncode, 0, ended.stdout)

    def test_metrics(self):
        for kind, is_secure, text in self.metrics_of_all_kinds():
            with self.subTest(kind, is_secure=is_secure):
                self.promtool('check', 'metrics', text=text)

    def test_rules(self):
        self.assertEqual({alert for alerts, _ in SITUATIONS.values() for alert in alerts},
                         set(re.findall('alert: (.*)', tls.read(RULES).decode())))
        self.promtool('check', 'rules', '--lint-fatal', RULES)
        tests = [rule_test(name, *situation) for name, situation in SITUATIONS.items()]
        self.promtool('test', 'rules', tls.write('tests.yml', json.dumps(
            {'rule_files': [RULES], 'evaluation_interval': '1m', 'tests': tests})))


class Prometheus(Case):
    def start_prometheus(self, plain, secure, rules=RULES):
        self.prometheus = Port()
        jobs = [{'job_name': name, 'static_configs': [{'targets': [
            each.http.address for each in servers]}]} for name, servers in
            [('store', plain), ('secure', secure)]]
        jobs[1].update(scheme='https', tls_config={'ca_file': tls.root()})
        tls.write('prometheus.yml', json.dumps({
            'global': {'scrape_interval': '1s', 'evaluation_interval': '1s'},
            'rule_files': [rules], 'scrape_configs': jobs}))
        self.spawn(['prometheus', '--config.file=prometheus.yml', '--storage.tsdb.path=samples',
                    f'--web.listen-address={self.prometheus.address}'], 'prometheus.log')
        wait_until(lambda: listens(self.prometheus.host, self.prometheus.port) and
                   self.prometheus.get('/-/ready').status == 200,
                   lambda: tls.read('prometheus.log'))

    def ask(self, path):
        return json.loads(self.prometheus.page(f'/api/v1/{path}'))['data']

    def query(self, text):
        return self.ask(f'query?query={urllib.parse.quote(text)}')['result']

    def alerts(self, state=None):
        """Without the one about this machine's own disk."""
        return [each for each in self.ask('alerts')['alerts']
                if state in (None, each['state']) and each['labels']['alertname'] != 'RkvDiskLow']

    def test_it_scrapes_and_fires(self):
        replicas = leader, second, _ = self.cluster_leader_first()
        single = self.single(*tls.tls_options(), context=https())
        gateway = self.etcd_gateway(second)
        self.start_prometheus([*replicas, gateway], [single])
        client = second.client()

        def is_scraped_under_load():
            for _ in range(20):
                client.put(b'key', b'value')
            for path in 'put', 'range':
                fetch(LOCAL, gateway.port, f'/v3/kv/{path}', 'POST', '{"key": "a2V5"}')
            return self.query('count(sum_over_time(up[1m]) > 4) == 5')

        wait_until(is_scraped_under_load, lambda: self.ask('targets'))
        wait_until(lambda: not self.alerts(), self.alerts)
        self.assertEqual(self.query('ALERTS{alertstate="firing"}'), [])
        manual = tls.read(f'{REPOSITORY}/docs/monitoring.txt').decode()
        rates, failures, latency = re.findall(r'^    (.*rate\(.*?)   ', manual, re.M)
        self.assertEqual([bool(self.query(each)) for each in (rates, failures, latency)],
                         [True, False, True])
        board = json.loads(tls.read(f'{REPOSITORY}/scripts/monitoring/rkv_dashboard.json'))
        for panel in board['panels']:
            for target in panel['targets']:
                query = target['expr'].replace('$job', '.*').replace('$__rate_interval', '1m')
                self.assertTrue({each['value'][1] for each in self.query(query)} - {'NaN'}, query)

        self.kill(leader)
        self.kill(single)
        expected = [f'2 of the others cannot reach replica {leader.id}',
                    f'Prometheus cannot scrape {single.http.address}']
        wait_until(lambda: sorted(each['annotations']['summary'] for each in self.alerts('firing'))
                   == expected, self.alerts, deadline_s=90)  # the rules wait for 30 s
        leader.start()
        single.start(*tls.tls_options())
        wait_until(lambda: not self.alerts(), self.alerts)
        self.assertEqual({rule['health'] for rule in self.ask('rules')['groups'][0]['rules']},
                         {'ok'})

    def expect_firing(self, *names, meanwhile=lambda: None):
        def firing():
            meanwhile()
            return sorted({each['labels']['alertname'] for each in self.alerts('firing')})
        wait_until(lambda: firing() == sorted(names), self.alerts)

    def wait_for_scrapes(self, count, meanwhile=lambda: None):
        """Until each of three targets has answered that many more."""
        def scrapes():
            meanwhile()
            found = self.query('sum_over_time(up[1h])')
            return [int(each['value'][1]) for each in found] if len(found) == 3 else [0]
        enough = max(scrapes()) + count
        wait_until(lambda: min(scrapes()) >= enough, lambda: self.ask('targets'))

    def test_rules_on_the_names_of_etcd(self):
        replicas = _, second, last = self.cluster_leader_first()
        gateways = [self.etcd_gateway(each) for each in replicas]
        for _ in range(4):  # of the past, so they must raise no alarm
            self.rkv(0, replicas, 'member', 'move-leader')
        wait_until(lambda: len({each.http.metrics()['etcd_server_leader_changes_seen_total']
                                for each in gateways}) == 1, 'a gateway misses an election')
        rules = [{'alert': name, 'expr': text, 'for': '3s'} for name, text in ETCD_RULES.items()]
        self.start_prometheus(gateways, [], tls.write('etcd.yml', json.dumps(
            {'groups': [{'name': 'etcd', 'rules': rules}]})))

        def put():
            connection = http.client.HTTPConnection(gateways[0].address, timeout=tls.DEADLINE_S)
            connection.request('POST', '/v3/kv/put', '{"key": "a2V5"}',
                               {'Grpc-Metadata-hasleader': 'true'})
            connection.getresponse().read()
            connection.close()

        with self.subTest('a healthy cluster without a limit, whose gateways restart'):
            for each in gateways:
                self.wait_for_scrapes(2, put)
                each.stop()
                each.launch('--http', each.http.address, program=each.process.args[0])
                each.wait_for_log('the metrics are at')
            self.wait_for_scrapes(6, put)
            self.assertEqual(self.query('last_over_time(ALERTS{alertstate="firing"}[1h])'), [])

        with self.subTest('a nearly full store'):
            self.rkv(0, replicas, 'limit', '100K')
            self.rkv(0, replicas, 'put', 'large', 'v' * 95000)
            self.expect_firing('NearlyFull')
            self.rkv(0, replicas, 'del', 'large')
            self.expect_firing()

        with self.subTest('a dead replica, whose gateway runs'):
            self.kill(last)
            self.expect_firing('MemberDown', meanwhile=put)

        with self.subTest('a lost majority'):
            self.kill(second)
            self.expect_firing('MemberDown', 'NoLeader', 'CallsFail', 'WritesFail', meanwhile=put)
            second.start()
            last.start()
            self.expect_firing(meanwhile=put)

        with self.subTest('many elections'):
            for _ in range(4):
                self.rkv(0, replicas, 'member', 'move-leader')
            self.expect_firing('ManyElections')


tls.main()
