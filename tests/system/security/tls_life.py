"""TLS in a running cluster: new certificates, the move from off to require, many handshakes."""

import os
import resource
import select
import socket
import ssl
import struct
import subprocess
import threading

from tls_harness import (FACTOR, LOCAL, PROBE, Case, Replica, as_client, certificate,
                         client_context, client_hello, connect, identity, main, peer_certificate,
                         peer_options, read, record, rest_of, root, server_certificate, tls_options,
                         wait_until, write)

DAY_S = 86400


def install(files, name):
    for ending in ('pem', 'key'):
        write(f'{name}.{ending}', read(f'{files}.{ending}'))


def shown_certificate(host, port, context):
    with connect(host, port, context) as client:
        return client.transport.socket.getpeercert(True)


def der(files):
    return ssl.PEM_cert_to_DER_cert(read(f'{files}.pem').decode())


class Load:
    """Increments a key with rkv, again and again. Each must succeed, and count once."""

    def __init__(self, case, replicas, options):
        self.case, self.replicas, self.options = case, replicas, options
        self.count, self.failures, self.ends = 0, [], False
        self.thread = threading.Thread(target=self.run)

    def __enter__(self):
        self.thread.start()
        return self

    def run(self):
        while not self.ends:
            ended = self.case.try_rkv(self.replicas, *self.options, '--timeout', str(20 * FACTOR),
                                      'incr', 'counter')
            self.count += 1
            if ended.stdout.strip() != str(self.count):
                self.failures.append(ended)
                return

    def go_on(self):
        """Returns when an increment has begun and ended."""
        wanted = self.count + 2
        wait_until(lambda: self.count >= wanted or self.failures, 'the load goes on')
        self.case.assertEqual(self.failures, [])

    def __exit__(self, *_):
        self.ends = True
        self.thread.join()
        self.case.assertEqual(self.failures, [])


class Reload(Case):
    def start(self, files):
        install(files, 'server')
        return self.single('--tls', 'require', '--ca', write('roots', read(root())),
                           *identity('server'))

    def test_a_new_certificate_ends_the_warning(self):
        replica = self.start(certificate('short', f'IP:{LOCAL}', end='+29 days'))
        client = replica.client(tls=True)
        self.wait_for_cluster([replica], *as_client())
        self.assertAlmostEqual(client.status().counters['certificate_seconds_left'], 29 * DAY_S,
                               delta=DAY_S / 12)
        self.assertRegex(self.rkv(0, replica, *as_client(), 'status'), 'certificate.*expires')
        longer = certificate('longer', f'IP:{LOCAL}', end='+31 days')
        install(longer, 'server')
        replica.reload()
        self.assertEqual(shown_certificate(LOCAL, replica.port, client_context()), der(longer))
        self.assertNotIn('expires', self.rkv(0, replica, *as_client(), 'status'))
        client.put(b'the old connection', b'stays')

    def test_the_warning_covers_the_peer_certificate(self):
        replica, = self.members(1)
        replica.start(*peer_options(
            files=certificate('short-peer', f'IP:{LOCAL}', 'peer-ca', '+3 days')))
        self.wait_for_cluster([replica])
        self.assertRegex(self.rkv(0, replica, 'status'), 'certificate.*expires')

    def test_a_wrong_file_leaves_the_old_certificate_in_force(self):
        replica = self.start(server_certificate())
        write('server.pem', read(certificate('next', f'IP:{LOCAL}') + '.pem'))  # without its key
        self.assertRegex(replica.reload('reload failed'), 'server.key.*stay in force')
        os.remove('server.pem')
        self.assertIn('server.pem', replica.reload('reload failed'))
        self.assertEqual(shown_certificate(LOCAL, replica.port, client_context()),
                         der(server_certificate()))

    def test_clients_of_a_removed_root_are_shut_out(self):
        replica = self.start(server_certificate())
        old, new = certificate('ann'), certificate('newcomer', issuer='next-ca')
        self.rkv(5, replica, *as_client(new), 'whoami')
        write('roots', read(root()) + read(root('next-ca')))
        replica.reload()
        leaves, stays = replica.client(old), replica.client(new)
        leaves.null()
        stays.null()
        write('roots', read(root('next-ca')))
        replica.reload()
        self.assertEqual(rest_of(leaves.transport.socket), b'')
        stays.null()
        self.rkv(5, replica, *as_client(old), 'whoami')

    def test_the_peers_get_a_new_root_under_load(self):
        replicas = self.members(3)
        old, new = read(root('peer-ca')), read(root('next-peer-ca'))
        for each in replicas:
            install(peer_certificate(each.host), each.host)
            each.start('--peer-tls', 'require', '--peer-ca', write('roots', old),
                       *identity(each.host, '--peer-'))
        self.wait_for_cluster(replicas)
        renewed = [certificate(f'next-{each.host}', f'IP:{each.host}', 'next-peer-ca')
                   for each in replicas]

        def reload_all():
            for each in replicas:
                each.reload()
                load.go_on()

        with Load(self, replicas, []) as load:
            write('roots', old + new)
            reload_all()
            for each, files in zip(replicas, renewed):
                install(files, each.host)
            reload_all()
            with connect(LOCAL, replicas[0].peer_port,
                         client_context(peer_certificate('127.0.0.2'), 'roots')) as former:
                write('roots', new)
                reload_all()
                self.assertEqual(rest_of(former.transport.socket), b'')
            self.wait_for_cluster(replicas)
            load.go_on()
        for each, files in zip(replicas, renewed):
            self.assertEqual(shown_certificate(each.host, each.peer_port,
                                               client_context(renewed[0], 'roots')), der(files))


class Move(Case):
    def test_from_off_over_offer_to_require(self):
        replicas = self.members(3)
        for each in replicas:
            each.start()
        self.wait_for_cluster(replicas)

        def restart_all(mode):
            for each in replicas:
                each.stop()
                load.go_on()
                each.start(*tls_options(mode, host=each.host), *peer_options(mode, host=each.host))
                self.wait_for_cluster([each], *as_client())
                load.go_on()

        def plain(counter):
            return [watcher.status().counters[counter] for watcher in watchers]

        with Load(self, replicas, []) as load:
            restart_all('offer')
            watchers = [each.client(tls=True) for each in replicas]
            with replicas[0].client() as old:
                old.session()
                self.assertGreater(plain('connections_plain')[0], 0)
            load.options = as_client()
            for counter in ('connections_plain', 'peer_connections_plain'):
                wait_until(lambda: plain(counter) == [0, 0, 0], lambda: plain(counter))
            restart_all('require')
        self.rkv(5, replicas, 'get', 'counter')


class Handshakes(Case):
    def begin(self, replica, start, source=LOCAL):
        connection = replica.client(source=source).transport.socket
        connection.sendall(start)
        return connection

    def test_the_time_limit(self):
        replica = self.single(*tls_options(), '--handshake-timeout-s', str(FACTOR))
        done = replica.client(tls=True)
        hello = client_hello()
        for connection in [self.begin(replica, start)
                           for start in (record(PROBE), hello[:20], hello)]:
            rest_of(connection)
        replica.wait_for_log('TLS with .* failed.*(time|within|longer)')
        done.null()

    def closed(self, connections):
        """Those that have ended. The others are not sent anything."""
        return select.select(connections, [], [], 0)[0]

    def test_the_cap_for_a_host(self):
        replica = self.single(*tls_options(), '--handshakes-per-host-max', '4',
                              '--handshake-timeout-s', '600')
        for _ in range(6):  # finished handshakes do not count
            replica.client(tls=True, source='127.0.1.1').null()
        held = [self.begin(replica, client_hello()[:20], '127.0.1.1') for _ in range(10)]
        wait_until(lambda: len(self.closed(held)) >= 6, 'all but four are closed')
        replica.client(tls=True).null()
        self.assertEqual(len(self.closed(held)), 6)
        replica.wait_for_log('handshakes.per.host.max')
        for connection in held:
            connection.close()

        def is_served():
            try:
                return replica.client(tls=True, source='127.0.1.1').null() is None
            except OSError:
                return False

        wait_until(is_served, 'the host is served again')

    def test_the_cap_for_all(self):
        replica = self.single(*tls_options(), '--handshakes-max', '4',
                              '--handshake-timeout-s', '600')
        done = replica.client(tls=True)
        done.null()
        held = [self.begin(replica, client_hello()[:20], f'127.0.1.{host}')
                for host in range(1, 11)]
        wait_until(lambda: len(self.closed(held)) >= 6, 'all but four are closed')
        done.null()
        self.assertEqual(len(self.closed(held)), 6)
        replica.wait_for_log('handshakes.max')

    def test_a_client_cannot_choose_a_costly_key_exchange(self):
        defaults = {'OPENSSL_CONF': write('openssl.cnf', '')}  # a machine may have its own list
        replica = Replica(self).start(*tls_options(), env=defaults)
        for group, is_taken in (('X25519', True), ('P-256', True), ('ffdhe8192', False)):
            ended = subprocess.run(['openssl', 's_client', '-connect', replica.address, '-groups',
                                    group], input=b'', capture_output=True, check=False,
                                   env={**os.environ, **defaults})
            self.assertEqual(ended.returncode == 0, is_taken, f'{group}: {ended.stderr}')

    def test_a_flood_causes_no_election(self):
        # The wave takes longer than a lease, so the leader must do other work in between.
        # On a busy machine, the wave outlasts the default time limit of a handshake.
        replicas = self.secure_cluster(3, '--handshake-timeout-s', '600')
        clients = [each.client(tls=True) for each in replicas]

        def ballots():
            return [client.status().protocol.promised for client in clients]

        before = ballots()
        leader = replicas[clients[0].status().leader - 1]
        limit = resource.getrlimit(resource.RLIMIT_NOFILE)[1]
        resource.setrlimit(resource.RLIMIT_NOFILE, (limit, limit))
        with Load(self, replicas, as_client()) as load:
            self.assertGreater(self.wave(leader, min(2000, limit - 100)), 500)
            load.go_on()
        self.assertEqual(ballots(), before)

    def wave(self, replica, count):
        """Begins many handshakes at once at both ports. Returns how many were answered."""
        hello, connections = client_hello(), []
        for number in range(count):
            # Each host stays below its cap. The peer port takes the hosts of the members only.
            host = number // 200 + 1
            port = replica.peer_port if host <= 3 else replica.port
            connections.append(socket.create_connection((replica.host, port), 20 * FACTOR,
                                                        (f'127.0.0.{host}', 0)))
        answered = 0
        for step in (lambda each: each.sendall(hello) or 0, lambda each: len(each.recv(1))):
            for connection in connections:
                try:
                    answered += step(connection)
                except ConnectionError:
                    pass  # over a cap
        for connection in connections:
            connection.setsockopt(socket.SOL_SOCKET, socket.SO_LINGER, struct.pack('ii', 1, 0))
            connection.close()
        return answered


if __name__ == '__main__':
    main()
