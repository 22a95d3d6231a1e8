"""Status and the metrics with etcd's names, while replicas fail; see etcd_status_test.sh."""

import json
import os
import re

import grpc_client as h2
import tls_harness as tls
from http_harness import Case, fetch
from tls_harness import LOCAL, free_port, wait_until

HAS_LEADER, IS_LEADER = 'etcd_server_has_leader', 'etcd_server_is_leader'
CHANGES, FAILED = 'etcd_server_leader_changes_seen_total', 'etcd_server_proposals_failed_total'
SIZE, QUOTA = 'etcd_mvcc_db_total_size_in_bytes', 'etcd_server_quota_backend_bytes'
TIMES_DOWN = r'etcd_network_peer_sent_failures_total{To="(\w+)",endpoint="peer"}'
PUT = 'grpc_method="Put",grpc_service="etcdserverpb.KV",grpc_type="unary"'
WATCH = 'grpc_method="Watch",grpc_service="etcdserverpb.Watch",grpc_type="bidi_stream"'


def call(gateway, path, **request):
    return fetch(LOCAL, gateway.port, f'/v3/{path}', 'POST', json.dumps(request))


def errors_of(gateway):
    """The errors of Status, without the reasons."""
    response = call(gateway, 'maintenance/status')
    assert response.status == 200, response
    return [each.split(': ')[0] for each in json.loads(response.text).get('errors', [])]


def times_down(gateway):
    return {int(found[1], 16): count for series, count in gateway.http.metrics().items()
            if (found := re.fullmatch(TIMES_DOWN, series))}


def wait_for_errors(gateway, *expected):
    wait_until(lambda: errors_of(gateway) == list(expected), lambda: errors_of(gateway),
               2 * tls.DEADLINE_S)  # a gateway tries its first replica again within 15 s


def wait_for_metric(gateway, series, number):
    wait_until(lambda: gateway.http.metrics().get(series) == number,
               lambda: f'{series} is {gateway.http.metrics().get(series)}, not {number}')


class Members(Case):
    def expect_down(self, gateway, replica):
        """The count of this member rises, and that of no other one."""
        before = times_down(gateway)
        after = wait_until(lambda: (now := times_down(gateway))[replica.id] >=
                           before[replica.id] + 2 and now, 'the count does not rise')
        self.assertEqual({**after, replica.id: 0}, {**before, replica.id: 0})

    def test_the_leader_and_then_the_majority_are_lost(self):
        replicas = leader, second, last = self.cluster_leader_first()
        gateways = orphan, _, survivor = [self.etcd_gateway(each) for each in replicas]
        for gateway, leads in zip(gateways, (1, 0, 0)):
            wait_for_errors(gateway)
            wait_for_metric(gateway, IS_LEADER, leads)
            wait_for_metric(gateway, HAS_LEADER, 1)
            self.assertEqual(set(times_down(gateway)), {1, 2, 3})
        changes = survivor.http.metrics()[CHANGES]

        self.kill(leader)
        down = f'replica {leader.id} is down as seen by replica'
        wait_for_errors(survivor, f'{down} {last.id}')
        other = min(second.id, last.id)
        wait_for_errors(orphan, f'this gateway answers for replica {other}, not for its first one '
                        f'at {leader.address}', f'{down} {other}')
        for gateway in orphan, survivor:
            self.expect_down(gateway, leader)
            wait_until(lambda: fetch(LOCAL, gateway.port, '/health').status == 200, gateway.log)
            wait_for_metric(gateway, HAS_LEADER, 1)
        wait_until(lambda: sum(each.http.metrics()[IS_LEADER] for each in gateways[1:]) == 1,
                   'no gateway has the new leader')
        self.assertEqual(orphan.http.metrics()[IS_LEADER], 0)

        # Neither another replica nor a new gateway has a count of its own.
        gateways.append(self.etcd_gateway(last))
        wait_until(lambda: len({each.http.metrics().get(CHANGES) for each in gateways}) == 1,
                   'the gateways count the elections differently')
        self.assertGreater(orphan.http.metrics()[CHANGES], changes)

        self.kill(second)
        for gateway in orphan, survivor:
            wait_for_metric(gateway, HAS_LEADER, 0)
            self.assertIn(f'\n{HAS_LEADER} 0\n', fetch(LOCAL, gateway.port, '/metrics').text)
        wait_for_errors(survivor, 'etcdserver', *sorted(
            f'replica {each.id} is down as seen by replica {last.id}' for each in (leader, second)))

        for each in leader, second:
            each.start()
        for gateway in orphan, survivor:
            wait_for_errors(gateway)
            wait_for_metric(gateway, HAS_LEADER, 1)

    def test_a_member_that_is_yet_to_join_is_not_down(self):
        leader, _, last = self.cluster_leader_first()
        gateway = self.etcd_gateway(leader)
        self.rkv(0, leader, 'member', 'add', '--no-wait', f'{LOCAL}:{free_port()}:{free_port()}')
        wait_until(lambda: '"joined": false' in
                   self.rkv(0, leader, '-w', 'json', 'member', 'list'), leader.log)
        wait_for_errors(gateway)
        self.kill(last)
        wait_for_errors(gateway, f'replica {last.id} is down as seen by replica {leader.id}')
        self.expect_down(gateway, last)
        self.assertNotIn(4, times_down(gateway))


class Numbers(Case):
    def test_the_size_and_its_limit(self):
        replica = self.single()
        gateway = self.etcd_gateway(replica)
        self.assertNotIn(QUOTA, gateway.http.metrics())
        self.rkv(0, replica, 'put', 'key', 'v' * 5000)
        self.rkv(0, replica, 'limit', '1M')
        wait_for_metric(gateway, QUOTA, 2 ** 20)
        size = replica.http.metrics()['rkv_size_bytes']
        self.assertGreater(size, 5000)
        self.assertEqual(gateway.http.metrics()[SIZE], size)
        self.rkv(0, replica, 'limit', 'none')
        wait_for_metric(gateway, QUOTA, None)

    def test_calls_and_a_gateway_without_replicas(self):
        replica = self.single()
        gateway = self.etcd_gateway(replica)
        connection = h2.Connection(gateway.address)
        self.addCleanup(connection.socket.close)
        self.addCleanup(connection.input.close)
        put = '/etcdserverpb.KV/Put', h2.framed({1: b'key'})
        connection.status_of(*put)
        call(gateway, 'kv/put', key='a2V5')
        call(gateway, 'kv/put', key='a2V5', lease=99)
        fetch(LOCAL, gateway.port, '/health')
        watch = connection.open('/etcdserverpb.Watch/Watch')
        connection.send(watch, h2.framed({1: {1: b'key'}}))
        connection.message(watch)
        connection.cancel(watch)
        wait_for_metric(gateway, f'grpc_server_handled_total{{grpc_code="Canceled",{WATCH}}}', 1)
        metrics = gateway.http.metrics()
        self.assertEqual({key: count for key, count in metrics.items() if key.startswith('grpc')}, {
            f'grpc_server_started_total{{{PUT}}}': 3,
            f'grpc_server_handled_total{{grpc_code="OK",{PUT}}}': 2,
            f'grpc_server_handled_total{{grpc_code="NotFound",{PUT}}}': 1,
            f'grpc_server_started_total{{{WATCH}}}': 1,
            f'grpc_server_handled_total{{grpc_code="Canceled",{WATCH}}}': 1})
        self.assertEqual((metrics[FAILED], metrics[IS_LEADER]), (0, 1))

        self.kill(replica)
        # The gateway goes on trying after this deadline, and its client has gone then.
        stream = connection.begin_call(*put, {'grpc-timeout': '1S'})
        connection.ping()
        connection.cancel(stream)
        wait_for_metric(gateway, HAS_LEADER, 0)
        self.assertEqual(gateway.http.metrics()[IS_LEADER], 0)
        connection.status_of(*put, {'hasleader': 'true'})
        wait_for_metric(gateway, FAILED, 2)

        gateway.stop()
        gateway.launch('--http', gateway.http.address, program=f'{os.environ["BUILD"]}/rkv-etcd')
        gateway.wait_for_log('the metrics are at')
        self.assertEqual({key: number for key, number in gateway.http.metrics().items()
                          if key.startswith('etcd_')}, {HAS_LEADER: 0, IS_LEADER: 0, FAILED: 0})


tls.main()
