"""A cluster of rkv or of etcd on the hosts, with default times. Files are in the current folder."""

import base64
import contextlib
import http.client
import json
import pathlib
import re
import subprocess

import kv_client
import tls_harness as tls
from hosts import address
from launcher import Violation, wait_until

WRONG_HISTORY = 'the history is not linearizable'
CALL_ERRORS = (OSError, http.client.HTTPException, kv_client.KvError, kv_client.RpcError,
               kv_client.WireError)


class Store:
    """Subclasses have command(), move_leader(), the context connect(), and the pattern ELECTED."""

    def __init__(self, hosts):
        self.hosts, self.processes = hosts, {}

    def start(self, host):
        self.processes[host] = self.hosts.spawn(host, self.command(host), f'{host}.log')

    def kill(self, host):
        self.processes[host].kill()
        self.processes[host].wait()

    def put(self, host, key, value=b'v'):
        with self.connect(host) as client:
            return client.put(key, value)

    def await_service(self, hosts, deadline_s=30):
        for host in hosts:
            wait_until(lambda: self.put(host, b'key'), f'host {host} takes no write', deadline_s,
                       CALL_ERRORS)

    def leaders(self):
        """All leaders so far, in the order of their ballots or terms."""
        terms = [(int(term), host) for host in self.processes
                 for term in re.findall(self.ELECTED.format(host), self.log(host))]
        return [host for _, host in sorted(terms)]

    @staticmethod
    def log(host):
        return pathlib.Path(f'{host}.log').read_text(errors='replace')

    @contextlib.contextmanager
    def checking_history(self):
        yield


class Rkv(Store):
    """`build` has the present programs. `programs` has another rkvd for some hosts."""

    ELECTED = r'the leader is replica {}, with ballot (\d+)'
    PORT = 7411

    def __init__(self, hosts, build, programs, options, has_tls):
        super().__init__(hosts)
        self.build, self.programs, self.options = build, programs, options
        self.context = tls.client_context(tls.certificate('operator')) if has_tls else None
        pathlib.Path('replicas.conf').write_text(''.join(f'{host} {address(host)}\n'
                                                         for host in hosts.ids))

    def command(self, host):
        words = [self.programs.get(host, self.build / 'rkvd'), '--id', host, '--replicas',
                 'replicas.conf', '--data-dir', host, '--rpcbind', 'off', *self.options]
        if host not in self.programs:  # the trial is an admin. 0.5.0 lacks the option and its check
            words += ['--trust', address(0)]
        if host not in self.processes:
            words += ['--create', '--cluster-id', tls.CLUSTER_ID]
        if self.context:  # only offered to clients, because the load of the history has none
            words += tls.tls_options('offer', host=address(host))
            words += tls.peer_options(host=address(host))
        return words

    def connect(self, host):
        return tls.connect(address(host), self.PORT, self.context, source=address(0))

    def rkv(self, *arguments, data=b'', timeout_s=30):
        done = subprocess.run([self.build / 'rkv', '-f', 'replicas.conf', '--timeout',
                               *map(str, (timeout_s, *arguments))], input=data, capture_output=True)
        if done.returncode != 0:
            raise Violation(done.stderr.decode())
        return done.stdout.decode()

    def spawn_rkv(self, log, *arguments):
        servers = [] if '-s' in arguments else ['-f', 'replicas.conf']
        return self.hosts.spawn(0, [self.build / 'rkv', *servers, *arguments], f'{log}.log')

    def move_leader(self, host):
        self.rkv('member', 'move-leader', host)

    @contextlib.contextmanager
    def checking_history(self):
        """Clients at all replicas use a few keys meanwhile. Their calls must be linearizable."""
        servers = ','.join(f'{address(host)}:{self.PORT}' for host in self.hosts.ids)
        load = self.hosts.spawn(0, [
            self.build / 'tests', 'load', 'register', '--history', 'history', '--servers', servers,
            '--clients', 2 * len(self.hosts.ids), '--pinned', '--pause-ms', 50, '--seconds', 3600,
            '--timeout-ms', 4000, '--ready', 'load.ready'], 'load.log')
        wait_until(pathlib.Path('load.ready').exists, 'the load gets nothing done')
        yield
        load.terminate()
        if load.wait() != 0:
            raise Violation('the load has failed: ' + self.log('load'))
        verdict = subprocess.run([self.build / 'tests', 'check-history', 'history'], text=True,
                                 capture_output=True)
        if verdict.returncode != 0:
            raise AssertionError(verdict.stdout + verdict.stderr + WRONG_HISTORY)


class EtcdClient(http.client.HTTPConnection):
    def call(self, path, **fields):
        self.request('POST', f'/v3/{path}', json.dumps(
            fields, default=lambda data: base64.b64encode(data).decode()))
        response = self.getresponse()
        body = response.read()
        if response.status != 200:
            raise http.client.HTTPException(body)
        return json.loads(body)

    def put(self, key, value):
        return self.call('kv/put', key=key, value=value)

    def get(self, key):
        return self.call('kv/range', key=key)


class Etcd(Store):
    ELECTED = r'became leader at term (\d+)'

    def command(self, host):
        peers = {each: f'http://{address(each)}:2380' for each in self.hosts.ids}
        clients = f'http://{address(host)}:2379'
        return ['etcd', '--name', host, '--data-dir', host, '--listen-peer-urls', peers[host],
                '--initial-advertise-peer-urls', peers[host], '--listen-client-urls', clients,
                '--advertise-client-urls', clients, '--initial-cluster',
                ','.join(f'{name}={url}' for name, url in peers.items())]

    def connect(self, host):
        return contextlib.closing(EtcdClient(address(host), 2379, timeout=tls.DEADLINE_S))

    def move_leader(self, host):
        with self.connect(host) as client:
            member = client.call('maintenance/status')['header']['member_id']
        with self.connect(self.leaders()[-1]) as client:
            client.call('maintenance/transfer-leadership', targetID=member)
