"""What the tests of TLS and of access rules share: certificates, replicas, clients and rkv.

A test runs in an empty directory (lib.sh). Certificates are in its folder pki, and are made when
they are first named. Each test case has a folder of its own for its replicas.
"""

import os
import signal
import socket
import ssl
import subprocess
import unittest

import kv_client
import launcher
from launcher import DEADLINE_S, FACTOR, LOCAL, free_port, listens, wait_until  # noqa: F401

HERE = os.path.dirname(os.path.abspath(__file__))
TOP = os.getcwd()
CLUSTER_ID = '00112233445566778899aabbccddeeff'

# ---- certificates --------------------------------------------------------------------------------


def make(function, name, *arguments):
    """Calls a function of tls_lib.sh, unless the files exist. Returns their path without ending."""
    os.makedirs(f'{TOP}/pki', exist_ok=True)
    if not os.path.exists(f'{TOP}/pki/{name}.pem'):
        subprocess.run(['bash', '-c', '. "$0" && "$@"', f'{HERE}/tls_lib.sh', function, name,
                        *arguments], cwd=f'{TOP}/pki', check=True)
    return f'{TOP}/pki/{name}'


def root(name='ca'):
    return make('make_root', name) + '.pem'


def certificate(name, names=None, issuer='ca', end='', usages='', begin=''):
    """By default its only name is NAME.test."""
    root(issuer)
    return make('make_certificate', name, issuer, f'DNS:{name}.test' if names is None else names,
                end, usages, begin)


def server_certificate(host=LOCAL):
    return certificate(f'server-{host}', f'IP:{host}')


def peer_certificate(host=LOCAL):
    return certificate(f'peer-{host}', f'IP:{host}', 'peer-ca')


def identity(files, prefix='--'):
    return [f'{prefix}cert', f'{files}.pem', f'{prefix}key', f'{files}.key']


def tls_options(mode='require', files=None, host=LOCAL):
    return ['--tls', mode, '--ca', root(), *identity(files or server_certificate(host))]


def peer_options(mode='require', files=None, host=LOCAL):
    return ['--peer-tls', mode, '--peer-ca', root('peer-ca'),
            *identity(files or peer_certificate(host), '--peer-')]


def as_client(files=None):
    """The options of rkv."""
    return ['--ca', root(), *(identity(files) if files else [])]


def client_context(files=None, roots=None, alpn=('sunrpc',)):
    context = ssl.create_default_context(cafile=roots or root())
    context.verify_flags &= ~ssl.VERIFY_X509_STRICT
    if alpn:
        context.set_alpn_protocols(alpn)
    if files:
        context.load_cert_chain(f'{files}.pem', f'{files}.key')
    return context


# ---- small things --------------------------------------------------------------------------------


def read(path):
    with open(path, 'rb') as file:
        return file.read()


def write(path, content):
    """Replaces a file at once, and returns its whole path."""
    with open(f'{path}.new', 'wb') as file:
        file.write(content.encode() if isinstance(content, str) else content)
    os.replace(f'{path}.new', path)
    return os.path.abspath(path)


def rest_of(connection):
    """All that arrives until the other side closes. Fails if it does not close."""
    received = b''
    try:
        while part := connection.recv(65536):
            received += part
    except (ConnectionError, ssl.SSLError):
        pass
    return received


def record(message):
    return (kv_client.LAST_FRAGMENT | len(message)).to_bytes(4, 'big') + message


PROBE = kv_client.encode_call(1, kv_client.KV_PROG, 1, 0, b'', flavor=kv_client.AUTH_TLS)


def client_hello():
    """The first bytes of a client of TLS."""
    output = ssl.MemoryBIO()
    try:
        client_context().wrap_bio(ssl.MemoryBIO(), output, server_hostname=LOCAL).do_handshake()
    except ssl.SSLWantReadError:
        pass
    return output.read()


# ---- replicas and their clients ------------------------------------------------------------------


def connect(host, port, context=None, source=None, udp=False):
    """A KvClient that calls from the address `source`, with TLS if there is a context."""
    kind = kv_client.UdpTransport if udp else kv_client.TcpTransport

    def open_transport(*_):
        transport = kind.__new__(kind)
        transport.timeout_s = DEADLINE_S
        transport.socket = socket.socket(type=socket.SOCK_DGRAM if udp else socket.SOCK_STREAM)
        try:
            transport.socket.settimeout(DEADLINE_S)
            transport.socket.bind((source or LOCAL, 0))
            transport.socket.connect((host, port))
            if not udp:
                transport.socket.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
            if context:
                transport.start_tls(context, host)
        except BaseException:
            transport.close()
            raise
        return transport

    return kv_client.KvClient(host, port, open_transport, repeats=False)


class Replica(launcher.Server):
    """An rkvd that ends with its test case. Unless `base` is changed, it is a single replica."""

    def __init__(self, case, host=LOCAL):
        super().__init__('replica', os.environ['RKVD'], host, starter=case.spawn)
        self.case, self.peer_port = case, free_port()
        self.base = ['--data-dir', self.data, '--listen', self.address,
                     '--peer-listen', f'{host}:{self.peer_port}']

    def reload(self, outcome='reloaded'):
        since = len(self.log())
        self.process.send_signal(signal.SIGHUP)
        return self.wait_for_log(outcome, since)

    def client(self, files=None, tls=False, **how):
        """With a certificate or `tls` it uses TLS. It is closed at the end of the test case."""
        client = connect(self.host, self.port, client_context(files) if files or tls else None,
                         **how)
        self.case.addCleanup(client.transport.close)
        return client


class Case(unittest.TestCase):
    """Ends the processes that it has started. None of them may have crashed."""

    def setUp(self):
        folder = f'{TOP}/{self.id().removeprefix("__main__.")}'
        os.mkdir(folder)
        os.chdir(folder)

    def spawn(self, command, log, env=None):
        process = launcher.spawn(command, log, env)
        self.addCleanup(self.end, process, log)
        return process

    def end(self, process, log):
        process.kill()
        self.assertNotIn(process.wait(), (-signal.SIGSEGV, -signal.SIGABRT, -signal.SIGPIPE),
                         read(log))

    def single(self, *options):
        """A single replica that has been started."""
        return Replica(self).start(*options)

    def members(self, count, *options):
        """The replicas of a new cluster at 127.0.0.1, 127.0.0.2 and so on, not yet started."""
        replicas = [Replica(self, f'127.0.0.{number + 1}') for number in range(count)]
        listed = write(f'{replicas[0].data}.conf', ''.join(
            f'{number} {each.host} {each.port} {each.peer_port}\n'
            for number, each in enumerate(replicas, 1)))
        for number, each in enumerate(replicas, 1):
            each.base = ['--data-dir', each.data, '--replicas', listed, '--id', str(number),
                         *options]
            each.first = ['--create', '--cluster-id', CLUSTER_ID]
        return replicas

    def gateway_to_redis(self, option='--redis'):
        """Starts a Redis server. Returns a gateway to it, not yet started, and its process."""
        redis = launcher.Server('redis', 'redis-server', starter=self.spawn)
        as_cluster = ['--cluster-enabled', 'yes', '--cluster-port', free_port()]
        redis.start('--port', redis.port, '--bind', LOCAL, '--save', '', '--appendonly', 'yes',
                    '--appenddirname', redis.name,
                    *(as_cluster if option == '--redis-cluster' else []))
        gateway = Replica(self)
        gateway.base = ['--replication', 'redis', option, redis.address,
                        '--listen', gateway.address]
        return gateway, redis.process

    def secure_cluster(self, count, *options):
        """A cluster that requires TLS at all ports, and serves."""
        replicas = self.members(count, *options)
        for each in replicas:
            each.start(*tls_options(host=each.host), *peer_options(host=each.host))
        self.wait_for_cluster(replicas, *as_client(certificate('admin')))
        return replicas

    def wait_for_writes(self, replica, *options):
        wait_until(lambda: self.try_rkv(replica, *options, 'health', '--write').returncode == 0,
                   replica.log)

    def wait_for_cluster(self, replicas, *options):
        """Until each takes a write and is connected to all others."""
        def is_connected(each):
            said = self.try_rkv(each, *options, '-w', 'json', 'status').stdout
            return '"peers"' in said and '"up": false' not in said

        for each in replicas:
            self.wait_for_writes(each, *options)
            wait_until(lambda: is_connected(each), each.log)

    def try_rkv(self, servers, *arguments, env=None):
        """`servers` is a replica, a list of them, or an address."""
        listed = servers if isinstance(servers, list) else [servers]
        addresses = ','.join(getattr(each, 'address', each) for each in listed)
        return subprocess.run([os.environ['RKV'], '-s', addresses, *arguments], text=True,
                              stdin=subprocess.DEVNULL, capture_output=True, check=False,
                              timeout=3 * DEADLINE_S, env={**os.environ, **(env or {})})

    def rkv(self, status, servers, *arguments, env=None):
        """Fails unless rkv ends with this status. Returns its stdout, followed by its stderr."""
        ended = self.try_rkv(servers, *arguments, env=env)
        said = ended.stdout + ended.stderr
        self.assertEqual(ended.returncode, status, f'rkv {" ".join(arguments)}: {said}')
        return said

    def refused_start(self, *options, replica=None):
        """Fails unless rkvd ends with status 2 and leaves no data. Returns what it has said."""
        replica = (replica or Replica(self)).launch(*options)
        wait_until(lambda: replica.process.poll() is not None or
                   listens(replica.host, replica.port), replica.log)
        self.assertEqual(replica.process.poll(), 2, replica.log())
        self.assertFalse(os.path.exists(replica.data), 'a refused start leaves a data directory')
        return replica.log()


def main():
    unittest.main(verbosity=2)
