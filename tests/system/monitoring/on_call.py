"""The gateways and the past, on the status page and in rkv status; see on_call_test.sh."""

import json
import os
import subprocess

import tls_harness as tls
from http_harness import Case, fetch
from tls_harness import LOCAL, wait_until

SECRET = b'Geheimnis'


def rkv(replica, *words):
    return subprocess.run([os.environ['RKV'], '-s', replica.address, *words], check=False,
                          text=True, capture_output=True)


class OnCall(Case):
    def view_when(self, replica, holds):
        views = []
        wait_until(lambda: views.append(replica.http.view()) or holds(views[-1]), lambda: views[-1])
        return views[-1]

    def test_gateways_fall_silent(self):
        first, second, last = self.cluster_leader_first()
        self.assertEqual((last.http.view()['gateways'], last.http.view()['may_fail']), ([], 1))
        gateways = [self.etcd_gateway(each) for each in (first, second)]
        self.view_when(last, lambda view: len(view['gateways']) == 2)
        self.assertRegex(rkv(last, 'status').stdout, r'\ngateways: \S+, \S+\n')
        gateways[0].process.kill()
        self.view_when(last, lambda view: '1 of 2 gateways is silent' in ''.join(view['advice']))
        gateways[1].process.kill()
        self.view_when(last, lambda view: 'all gateways are silent' in ''.join(view['advice']))
        status = rkv(last, 'status')
        self.assertRegex(status.stdout, r'\(silent for \d+ s\)\nall gateways are silent')
        self.assertEqual((status.returncode, last.http.get('/readyz').status), (0, 200))
        self.assertEqual(last.http.metrics()['rkv_gateways_silent'], 2)

    def test_a_gateway_denies_most_calls(self):
        replica = self.single()
        rules = tls.write('rules', f'net {LOCAL} read a\n')
        gateway = self.etcd_gateway(replica, '--access', rules)

        def failing_after_calls(key, status):
            for _ in range(20):
                answer = fetch(LOCAL, gateway.port, '/v3/kv/range', 'POST', f'{{"key": "{key}"}}')
                self.assertEqual(answer.status, status)
            return replica.http.view()['failing_gateways']

        wait_until(lambda: failing_after_calls('Yg==', 403) == [gateway.address], gateway.log)
        self.assertIn('most calls fail', ''.join(replica.http.view()['advice']))
        self.assertIn('\nwarning: most calls fail', rkv(replica, 'status').stdout)
        self.assertEqual(replica.http.metrics()['rkv_gateways_failing'], 1)

    def test_the_last_backup(self):
        def times():
            return [each.http.metrics()['rkv_last_backup_time_seconds'] for each in replicas]

        replicas = first, _, last = self.cluster_leader_first()
        self.assertEqual(rkv(first, 'backup', '--prefix', 'a').returncode, 0)
        self.assertIsNone(last.http.view()['last_backup_age_s'])
        self.kill(last)
        self.assertEqual(rkv(first, 'backup').returncode, 0)
        last.start()
        self.wait_for_cluster(replicas)
        self.view_when(last, lambda view: view['last_backup_age_s'] is not None)
        self.assertRegex(rkv(last, 'status').stdout, r'\nlast backup: \d+ s ago\n')
        before = times()
        self.assertEqual([each > 0 for each in before], [True, True, False])
        self.kill(first)
        first.start()
        self.wait_for_cluster(replicas)
        self.assertEqual(times(), before)

    def test_an_outage_leaves_its_traces(self):
        leader, second, last = self.cluster_leader_first()
        client = last.client()
        client.put(SECRET, SECRET)
        self.kill(leader)
        self.kill(second)
        view = self.view_when(last, lambda view: view['reads'] == 'fail')
        self.assertEqual(len(view['advice']), 1, view['advice'])
        self.assertIn(f'{leader.id} ({leader.host})', view['advice'][0])

        def has_failures(view):
            rkv(last, '--timeout', '1', 'put', 'key', 'value')
            return any(failures > 0 for _, _, _, failures, *_ in view['past'])

        self.view_when(last, has_failures)
        leader.start()
        second.start()

        # A view lacks the events of a replica that was not connected when its survey began.
        def has_recovered(view):
            events = json.dumps(view['events'])
            return (view['reads'] == 'work' and f'replica {leader.id} has started' in events and
                    f'({second.host}) is back' in events)

        view = self.view_when(second, has_recovered)
        texts = [each['text'] for each in view['events']]
        self.assertLess(texts.index(f'replica {leader.id} ({leader.host}) is down'),
                        texts.index(f'replica {leader.id} has started, with version ' +
                                    view['replicas'][0]['version']))
        self.assertIn('there is no leader', texts)
        self.assertEqual(view['replicas'][last.id - 1]['page'],
                         f'http://{last.host}:{last.http.port}/')
        self.assertNotIn(SECRET.decode(), json.dumps(view))
        self.assertRegex(rkv(last, 'status', '--events').stdout,
                         rf'\n\d{{4}}-\d\d-\d\d \S+ +{last.id} +there is no leader\n')
        self.assertIn('events', json.loads(rkv(last, '-w', 'json', 'status', '--events').stdout))

    def test_a_replacement_and_a_limit(self):
        leader, second, last = self.cluster_leader_first()
        self.assertEqual(rkv(last, 'limit', '1K').returncode, 0)
        self.assertEqual(rkv(last, 'put', SECRET.decode(), 'v' * 2000).returncode, 6)
        self.view_when(last, lambda view: 'at the limit of size' in json.dumps(view['events']))
        self.assertEqual(rkv(last, 'limit', 'none').returncode, 0)
        self.kill(second)
        said = rkv(last, 'member', 'replace', str(second.id), f'{LOCAL}:1:2', '--no-wait')
        self.assertEqual(said.returncode, 0, said.stderr)
        view = self.view_when(leader, lambda view: len(view['replicas']) == 4)
        self.assertEqual(view['advice'], [
            f'Replica 4 ({LOCAL}) is replacing replica {second.id} ({second.host}). It has not '
            'joined yet: run rkvd-join, or rkvd --join, on that host.'])
        self.assertEqual((view['may_fail'], view['replicas'][3]['votes']), (0, False))


tls.main()
