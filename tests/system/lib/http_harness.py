"""What the tests of --http share: servers with that port, and a client for their pages."""

import collections
import http.client
import json
import os
import re
import socket

import tls_harness as tls
from tls_harness import DEADLINE_S, LOCAL, free_port, wait_until

REPOSITORY = os.path.normpath(f'{tls.HERE}/../../..')
# promtool refuses these words in the name of a metric.
DERIVED_UNITS = {'bits', 'kb', 'mb', 'gb', 'ns', 'us', 'ms', 'minutes', 'hours', 'days'}
PAGES = ('/', '/status.json', '/metrics', '/livez', '/readyz')
Response = collections.namedtuple('Response', 'status headers text')


def fetch(host, port, path, method='GET', body=None, context=None):
    """One request, on a connection of its own."""
    connection = (http.client.HTTPSConnection(host, port, timeout=DEADLINE_S, context=context)
                  if context else http.client.HTTPConnection(host, port, timeout=DEADLINE_S))
    try:
        connection.request(method, path, body)
        response = connection.getresponse()
        return Response(response.status, response.headers, response.read().decode())
    finally:
        connection.close()


class Port:
    """The port of --http. With `context` it is asked over HTTPS."""

    def __init__(self, host=LOCAL, context=None):
        self.host, self.port, self.context = host, free_port(), context
        self.address = f'{host}:{self.port}'

    def get(self, path, method='GET', body=None):
        return fetch(self.host, self.port, path, method, body, self.context)

    def page(self, path):
        response = self.get(path)
        assert response.status == 200, response
        return response.text

    def is_ready(self):
        return self.get('/readyz').status == 200

    def metrics(self):
        """The numbers by their series, such as 'rkv_peer_up{peer="2"}'."""
        pairs = [line.rsplit(' ', 1) for line in self.page('/metrics').splitlines()
                 if not line.startswith('#')]
        assert len(dict(pairs)) == len(pairs), 'a series comes twice'
        return {series: float(number) for series, number in pairs}

    def view(self):
        return json.loads(self.page('/status.json'))

    def wait_for_view(self, condition):
        """The first /status.json for which the condition holds."""
        return wait_until(lambda: condition(view := self.view()) and view, self.view)


def states_in(view):
    return {each['id']: each['state'] for each in view['replicas']}


def families_in(text):
    """The metrics of a page, as (name, type, help), each with the names of its labels."""
    found = {}
    for name, meaning, kind in re.findall(r'^# HELP (\S+) (.+)\n# TYPE \1 (\S+)$', text, re.M):
        series = re.search(rf'^{name}{{(.*)}} ', text, re.M)
        found[name, kind, meaning] = re.findall(r'(\w+)="', series[1]) if series else []
    assert len(found) == text.count('# TYPE '), 'a metric comes twice, or has no help'
    for name, _, _ in found:
        assert not DERIVED_UNITS & set(name.split('_')), f'{name} must count seconds or bytes'
    return found


class Case(tls.Case):
    """Its replicas have `http`, a Port, and in a cluster `id`."""

    def serve(self, replica, *options, context=None):
        replica.http = Port(replica.host, context)
        replica.base += ['--http', replica.http.address]
        replica.start(*options)
        replica.wait_for_log('the status page is at')
        return replica

    def single(self, *options, context=None):
        replica = self.serve(tls.Replica(self), *options, context=context)
        wait_until(replica.http.is_ready, replica.log)
        return replica

    def cluster(self, count, *options):
        replicas = self.members(count, *options)
        for number, each in enumerate(replicas, 1):
            self.serve(each).id = number
        self.wait_for_cluster(replicas)
        return replicas

    def cluster_leader_first(self):
        """Three replicas. The leader is the first."""
        replicas = self.cluster(3)
        leader = replicas[0].http.wait_for_view(lambda view: view['leader'])['leader']
        return sorted(replicas, key=lambda each: each.id != leader)

    def kill(self, replica):
        replica.process.kill()
        replica.process.wait()

    def redis_gateway(self, option='--redis'):
        """Returns the gateway, and the process of its Redis. A Redis Cluster has no slots."""
        gateway, redis = self.gateway_to_redis(option)
        return self.serve(gateway), redis

    def launch_etcd_gateway(self, replica, *options):
        gateway = tls.Replica(self)
        gateway.base = ['-s', replica.address, '--listen', gateway.address]
        return gateway.launch(*options, program=f'{os.environ["BUILD"]}/rkv-etcd')

    def etcd_gateway(self, replica, *options, context=None):
        port = Port(context=context)
        gateway = self.launch_etcd_gateway(replica, '--http', port.address, *options)
        gateway.http = port
        gateway.wait_for_log('the metrics are at')
        wait_until(port.is_ready, gateway.log)
        return gateway

    def servers_of_all_kinds(self):
        """Returns (kind, whether it has TLS and access rules, the server) for real servers."""
        rules = tls.write('rules', f'name admin admin\nnet {LOCAL} read ""\n')
        secure = [*tls.tls_options('offer'), *tls.peer_options('offer'), '--access', rules]
        pair = self.cluster(2)
        etcd = self.etcd_gateway(pair[0])
        fetch(LOCAL, etcd.port, '/v3/kv/range', 'POST', '{"key": "a2V5"}')
        wait_until(lambda: any('rkv_peer_lag_writes{' in each.http.page('/metrics')
                               for each in pair), 'one leads')
        servers = [('paxos', False, each) for each in pair] + [('rkv-etcd', False, etcd)]
        for kind in '2pc', 'forward':
            servers.append((kind, False, self.cluster(2, '--replication', kind)[0]))
        for kind in 'paxos', '2pc', 'forward':
            servers.append((kind, True, self.single('--replication', kind, *secure)))
        for kind, option in ('redis', '--redis'), ('Redis Cluster', '--redis-cluster'):
            servers.append((kind, False, gateway := self.redis_gateway(option)[0]))
            again = tls.Replica(self)
            again.base = [*gateway.base[:4], '--listen', again.address]
            servers.append((kind, True, self.serve(again, *tls.tls_options('offer'),
                                                   '--access', rules)))
        servers.append(('rkv-etcd', True, self.etcd_gateway(
            pair[0], *tls.identity(tls.server_certificate(), '--tls-'), '--access', rules,
            context=https())))
        return servers

    def metrics_of_all_kinds(self):
        """The same, with the page /metrics in place of each server."""
        return [(kind, is_secure, each.http.page('/metrics'))
                for kind, is_secure, each in self.servers_of_all_kinds()]

    def connect(self, port, source=LOCAL, receive_bytes=None):
        connection = socket.socket()
        self.addCleanup(connection.close)
        if receive_bytes:
            connection.setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, receive_bytes)
        connection.settimeout(DEADLINE_S)
        connection.bind((source, 0))
        connection.connect((port.host, port.port))
        return connection


def https(roots=None):
    return tls.client_context(roots=roots, alpn=('h2', 'http/1.1'))
