"""Callers without a right, and few descriptors, shut nobody out and end no replica."""

import os
import re
import resource
import select
import socket

from tls_harness import (DEADLINE_S, LOCAL, Case, Replica, as_client, certificate, client_hello,
                         main, peer_options, rest_of, tls_options, wait_until, write)

STRANGERS_MAX = 256
RESERVE = 512


def open_ones(connections):
    """The server sends nothing on these, so a readable one has ended."""
    poll = select.poll()
    for each in connections:
        poll.register(each, select.POLLIN)
    return len(connections) - len(poll.poll(0))


def rules():
    return ['--access', write('rules', 'name admin.test admin\n')]


class Strangers(Case):
    def idle(self, replica, count):
        held = [socket.create_connection((replica.host, replica.port), DEADLINE_S)
                for _ in range(count)]
        for each in held:
            self.addCleanup(each.close)
        return held

    def expect_admin(self, replica):
        self.rkv(0, replica, *as_client(certificate('admin')), '--timeout', str(DEADLINE_S),
                 'put', 'k', 'v')

    def test_they_have_a_budget_of_their_own(self):
        replica = self.single(*tls_options(), *rules())
        admin, held = replica.client(certificate('admin')), []
        for number in range(STRANGERS_MAX + 40):
            client = replica.client(tls=number % 10 == 0)
            client.null()
            held.append(client.transport.socket)
        wait_until(lambda: open_ones(held) == STRANGERS_MAX, lambda: open_ones(held))
        admin.null()
        self.expect_admin(replica)
        self.assertEqual(replica.log().count('it has shown no right'), 1)

    def test_silent_ones_give_way_at_each_limit(self):
        for limit in '--connections-max', '--connections-per-host-max':
            replica = self.single(*tls_options(), *rules(), limit, '8')
            admin = replica.client(certificate('admin'))
            admin.null()
            self.idle(replica, 30)
            self.expect_admin(replica)
            admin.null()

    def test_stalled_handshakes_give_way(self):
        for limit in '--handshakes-max', '--handshakes-per-host-max':
            replica = self.single(*tls_options(), limit, '4', '--handshake-timeout-s', '600')
            held = self.idle(replica, 5)
            for each in held:
                each.sendall(client_hello()[:20])
            wait_until(lambda: open_ones(held) == 4, replica.log)
            wait_until(lambda: self.try_rkv(replica, *as_client(), 'status').returncode == 0,
                       replica.log)

    def test_wrong_bytes_are_logged_once(self):
        replica = self.single()
        for each in self.idle(replica, 20):
            each.sendall(b'GET / HTTP/1.0\r\n\r\n')
            rest_of(each)
        self.assertEqual(replica.log().count('it sent'), 1)

    def test_files_keep_their_reserve(self):
        limit = resource.getrlimit(resource.RLIMIT_NOFILE)[1]
        resource.setrlimit(resource.RLIMIT_NOFILE, (limit, limit))
        replica = Replica(self)
        replica.base = ['-c', 'ulimit -n 700 && exec "$0" "$@"', replica.program, *replica.base]
        replica.start(*tls_options(), *rules(), program='bash')
        self.assertEqual(replica.log().count('limit of open files'), 1)
        most = int(re.search(r'(\d+) connections at the client port', replica.log())[1])
        held = self.idle(replica, 800)
        wait_until(lambda: open_ones(held) == most, lambda: open_ones(held))
        self.assertLess(len(os.listdir(f'/proc/{replica.process.pid}/fd')), 700 - RESERVE + 50)
        self.expect_admin(replica)
        replica.reload('reloaded the access rules')


class RequiredCertificates(Case):
    def test_the_handshake_fails_without_one(self):
        replica = self.single(*tls_options(), '--client-cert', 'require')
        self.assertIn('requires a certificate', self.rkv(5, replica, *as_client(), 'whoami'))
        self.rkv(0, replica, *as_client(certificate('ann')), 'put', 'k', 'v')
        self.assertIn('needs --tls require',
                      self.refused_start(*tls_options('offer'), '--client-cert', 'require'))

    def test_a_replica_joins(self):
        admin = as_client(certificate('admin'))
        serving = certificate('only-server', f'IP:{LOCAL}', usages='serverAuth')
        for options in ([*tls_options(files=serving), *peer_options()],
                        [*tls_options(), '--peer-tls', 'off']):
            first = self.members(1)[0].start(*options, '--client-cert', 'require')
            self.wait_for_writes(first, *admin)
            second = Replica(self)
            self.rkv(0, first, *admin, 'member', 'add', f'{second.address}:{second.peer_port}',
                     '--no-wait')
            first.wait_for_log('has started.*peers at')
            second.start(*options, '--client-cert', 'require', '--join', first.address)
            self.wait_for_writes(second, *admin)


if __name__ == '__main__':
    main()
