"""The cases of by_address_test.sh.

A local route lets a socket have an address that no interface has, so the server takes it for
another host's. Each such caller has a door: an address of the server to which calls come from it.
"""

import contextlib
import http.client
import json
import os
import socket
import subprocess

import http_harness
import kv_wire as wire
import tls_harness as tls
from launcher import DEADLINE_S, LOCAL, free_port, listens, wait_until

OWN, NEIGHBOUR = '198.51.100.1', '198.51.100.2'
PRIVATE = '10.9.0.7', '192.168.3.4', '172.31.0.1', '169.254.8.8', '100.64.0.9', NEIGHBOUR
PUBLIC, OTHER_PUBLIC = '203.0.113.7', '172.32.0.1'
CALLERS = OWN, *PRIVATE, PUBLIC, OTHER_PUBLIC
DOORS = {LOCAL: LOCAL} | {each: f'198.18.0.{place}' for place, each in enumerate(CALLERS, 1)}
DENIED = 5
KEY = {'key': 'aw=='}


def make_network():
    lines = ['link set lo up', 'link add name near type veth peer name far', 'link set near up',
             f'address add {OWN}/24 dev near']
    lines += [f'route replace local {each} dev lo' for each in CALLERS]
    lines += [f'route add local {DOORS[each]} dev lo src {each}' for each in CALLERS]
    subprocess.run(['ip', '-batch', '-'], input='\n'.join(lines), text=True, check=True)
    name_hosts()
    subprocess.run(['mount', '--bind', f'{tls.TOP}/hosts', '/etc/hosts'], check=True)


def name_hosts(*lines):
    with open(f'{tls.TOP}/hosts', 'w', encoding='ascii') as file:
        print('127.0.0.1 localhost', *lines, sep='\n', file=file)


def ask(caller, port, path, body=None, **headers):
    """Returns the status code and the text. A header of None is left out."""
    link = http.client.HTTPConnection(DOORS[caller], port, timeout=DEADLINE_S)
    with contextlib.closing(link):
        data = b'' if body is None else json.dumps(body).encode()
        link.putrequest('GET' if body is None else 'POST', path, skip_host='Host' in headers)
        for name, value in {**headers, 'Content-Length': len(data)}.items():
            if value is not None:
                link.putheader(name, value)
        link.endheaders(data)
        response = link.getresponse()
        return response.status, response.read().decode()


class Case(http_harness.Case):
    def open_replica(self, *options, **how):
        replica = tls.Replica(self)
        replica.http_port = free_port()
        replica.base = ['--data-dir', replica.data, '--listen', f'0.0.0.0:{replica.port}',
                        '--http', f'0.0.0.0:{replica.http_port}']
        replica.launch(*options, **how)
        wait_until(lambda: ask(LOCAL, replica.http_port, '/readyz')[0] == 200, replica.log,
                   tolerated=OSError)
        return replica

    def open_gateway(self, replica, *options):
        gateway = tls.Replica(self)
        gateway.base = ['-s', replica.address, '--listen', f'0.0.0.0:{gateway.port}']
        gateway.launch(*options, program=f'{os.environ["BUILD"]}/rkv-etcd')
        wait_until(lambda: ask(LOCAL, gateway.port, '/health')[0] == 200, gateway.log,
                   tolerated=OSError)
        return gateway

    def call(self, status, caller, replica, *arguments):
        return self.rkv(status, f'{DOORS[caller]}:{replica.port}', *arguments)


class Replica(Case):
    def test_a_private_address_reads_and_writes(self):
        replica = self.open_replica()
        for caller in PRIVATE:
            for transport in 'tcp', 'udp':
                self.call(0, caller, replica, '-t', transport, 'put', 'k', caller)
                self.assertEqual(self.call(0, caller, replica, '-t', transport, 'get', 'k').strip(),
                                 caller)
            self.assertIn('--trust', self.call(DENIED, caller, replica, 'limit', '1GiB'))
        for command in 'status', 'backup all.dump', 'lock job -- true', 'log', 'member list':
            self.call(0, PRIVATE[0], replica, *command.split())
        for caller in LOCAL, OWN:
            self.call(0, caller, replica, 'limit', '1GiB')

    def test_a_private_address_is_no_admin(self):
        replica = tls.Replica(self, DOORS[PRIVATE[0]]).start()  # some commands call that address
        self.wait_for_writes(replica)
        self.rkv(0, replica, 'backup', 'all.dump')
        for command in ('purge --yes', 'lease list', 'member add 10.9.0.7 --no-wait', 'trace get k',
                        'status --state-hash', 'restore --yes --no-backup all.dump'):
            self.assertRegex(self.rkv(DENIED, replica, *command.split()), '--trust.*--access')

    def test_a_lease_gets_no_owner(self):
        replica = self.open_replica()
        lease = self.call(0, PRIVATE[0], replica, 'lease', 'grant', '600').strip()
        self.call(0, PRIVATE[1], replica, 'lease', 'revoke', lease)

    def test_a_public_address_gets_nothing(self):
        replica = self.open_replica()
        self.call(0, LOCAL, replica, 'put', 'k', 'secret')
        for caller in PUBLIC, OTHER_PUBLIC:
            for command in 'get k', 'del k', 'status', 'replicas', 'backup', 'watch k':
                self.assertRegex(self.call(DENIED, caller, replica, *command.split()),
                                 f'--trust {caller}.*--access')
        with tls.connect(DOORS[PUBLIC], replica.port, source=PUBLIC) as client:
            client.null()
        self.assertEqual(self.call(0, LOCAL, replica, 'get', 'k').strip(), 'secret')

    def test_a_stranger_gets_no_more_than_its_datagram(self):
        replica = self.open_replica()
        self.call(0, LOCAL, replica, 'put', 'k', 'v' * 1000)
        key = wire.encode_key(wire.Encoder(), b'k').extension().bytes()
        with socket.socket(type=socket.SOCK_DGRAM) as link:
            link.settimeout(DEADLINE_S)
            link.connect((DOORS[PUBLIC], replica.port))
            for procedure, arguments in ((wire.GET, key), (wire.DEL, bytes(24) + key),
                                         (wire.STATUS, bytes(8)), (wire.REPLICAS, bytes(4))):
                call = wire.encode_call(procedure, wire.KV_PROG, 1, procedure, arguments)
                link.send(call)
                reply = link.recv(65536)
                self.assertLessEqual(len(reply), len(call))
                self.assertEqual(wire.decode_reply(reply)[1].uint(), DENIED)
        self.call(0, LOCAL, replica, 'get', 'k')

    def test_trust_names_networks_and_hosts(self):
        replica = self.open_replica('--trust', '203.0.113.0/29,ops.test')
        self.call(0, PUBLIC, replica, 'limit', '1GiB')
        self.call(DENIED, OTHER_PUBLIC, replica, 'get', 'k')
        name_hosts(f'{OTHER_PUBLIC} ops.test')
        address = f'{DOORS[OTHER_PUBLIC]}:{replica.port}'
        wait_until(lambda: self.try_rkv(address, 'limit', '2GiB').returncode == 0, replica.log)
        name_hosts(f'{PRIVATE[0]} ops.test')
        moved = f'{DOORS[PRIVATE[0]]}:{replica.port}'
        wait_until(lambda: self.try_rkv(moved, 'limit', '3GiB').returncode == 0, replica.log)
        self.call(DENIED, OTHER_PUBLIC, replica, 'get', 'k')
        everybody = self.open_replica(env={'RKVD_TRUST': '0.0.0.0/0,::/0'})
        self.call(0, OTHER_PUBLIC, everybody, 'limit', '1GiB')
        self.assertIn('leading zero', self.refused_start('--trust', '10.0.0.010'))

    def test_a_name_counts_at_once_although_an_older_look_up_hangs(self):
        silent_server = self.enterContext(socket.socket(type=socket.SOCK_DGRAM))
        silent_server.bind((LOCAL, 53))
        silent_server.settimeout(DEADLINE_S)
        with open(f'{tls.TOP}/resolv.conf', 'w', encoding='ascii') as file:
            print(f'nameserver {LOCAL}', 'options timeout:30', sep='\n', file=file)
        subprocess.run(['mount', '--bind', file.name, '/etc/resolv.conf'], check=True)
        self.addCleanup(subprocess.run, ['umount', '--lazy', '/etc/resolv.conf'], check=True)
        replica = self.open_replica('--trust', 'late.test')
        while b'late' not in silent_server.recv(512):
            pass
        name_hosts(f'{PRIVATE[0]} late.test')
        self.call(0, PRIVATE[0], replica, 'limit', '1GiB')
        self.call(DENIED, PRIVATE[1], replica, 'limit', '2GiB')

    def test_the_host_of_a_member_is_trusted_until_it_leaves(self):
        replica = self.open_replica('--peer-listen', f'{OWN}:{(peer_port := free_port())}')
        self.call(0, LOCAL, replica, 'member', 'move', '1', f'{OWN}:{replica.port}:{peer_port}')
        self.call(0, LOCAL, replica, 'member', 'add', PUBLIC, '--no-wait')
        address = f'{DOORS[PUBLIC]}:{replica.port}'
        wait_until(lambda: self.try_rkv(address, 'lease', 'list').returncode == 0, replica.log)
        self.call(0, LOCAL, replica, 'member', 'remove', '2')
        wait_until(lambda: self.try_rkv(address, 'get', 'k').returncode == DENIED, replica.log)

    def test_rules_replace_the_check(self):
        rules = tls.write('rules', f'net {LOCAL} admin\nnet {PUBLIC} read ""\n')
        replica = self.open_replica('--access', rules)
        self.call(1, PUBLIC, replica, 'get', 'k')
        self.call(DENIED, PRIVATE[0], replica, 'get', 'k')

    def test_a_ca_requires_certificates_unless_there_are_rules(self):
        replica = self.serve(tls.Replica(self), *tls.tls_options())
        self.wait_for_writes(replica, *tls.as_client(tls.certificate('app')))
        self.rkv(DENIED, replica, *tls.as_client(), 'get', 'k')
        for options in ('--client-cert', 'optional'), ('--access', tls.write(
                'rules', f'net {LOCAL} admin\n')):
            replica.stop()
            replica.start(*tls.tls_options(), *options)
            self.wait_for_writes(replica, *tls.as_client())

    def test_the_pages(self):
        port = self.open_replica('--allow-host', '*.corp.example').http_port
        for path in '/', '/status.json', '/metrics':
            self.assertEqual(ask(PRIVATE[0], port, path)[0], 200)
            status, text = ask(PUBLIC, port, path)
            self.assertEqual(status, 403)
            self.assertIn('--trust', text)
        for path in '/livez', '/readyz':
            self.assertEqual(ask(PUBLIC, port, path), (200, ''))
            self.assertEqual(ask(LOCAL, port, path, Host='rebound.example')[0], 200)
        self.assertEqual(ask(LOCAL, port, '/metrics', Host='rebound.example')[0], 200)
        self.assertEqual(ask(LOCAL, port, '/status.json', Host='rebound.example')[0], 403)
        for host in 'localhost:1', '[::1]:1', '10.1.2.3', 'KV.corp.example':
            self.assertEqual(ask(LOCAL, port, '/status.json', Host=host)[0], 200, host)


class Gateway(Case):
    def test_the_address_decides(self):
        replica = self.open_replica()
        port = self.open_gateway(replica, '--trust', OTHER_PUBLIC).port
        for caller, expected in ((LOCAL, (200, 200, 200, 200)), (OTHER_PUBLIC, (200,) * 4),
                                 (PRIVATE[0], (200, 200, 200, 403)), (PUBLIC, (403,) * 4)):
            answers = [ask(caller, port, f'/v3/{path}', body) for path, body in (
                ('kv/put', KEY), ('cluster/member/list', {}), ('maintenance/defragment', {}),
                ('lease/leases', {}))]
            self.assertEqual(tuple(status for status, _ in answers), expected, (caller, answers))
            self.assertEqual(ask(caller, port, '/health')[0], 200)
        self.assertIn('--trust', answers[0][1])
        self.assertIn('"blob"', ask(PRIVATE[0], port, '/v3/maintenance/snapshot', {})[1])
        for path in 'maintenance/snapshot', 'watch':
            self.assertIn('--trust', ask(PUBLIC, port, f'/v3/{path}', {})[1])
        self.assertEqual(ask(PUBLIC, port, '/metrics')[0], 403)

    def test_web_pages(self):
        replica = self.open_replica()
        self.call(0, LOCAL, replica, 'put', 'k', 'kept')
        port = self.open_gateway(replica, '--allow-origin', 'https://app.example',
                                 '--allow-host', 'etcd.corp.example').port
        for headers, option in (({'Origin': 'https://evil.example'}, '--allow-origin'),
                                ({'Origin': 'null'}, '--allow-origin'),
                                ({'Host': 'rebound.example:2379'}, '--allow-host'),
                                ({'Host': '127.0.0.1.evil.example'}, '--allow-host')):
            status, text = ask(LOCAL, port, '/v3/kv/deleterange', KEY, **headers)
            self.assertEqual(status, 403, headers)
            self.assertIn(option, text)
        for headers in ({'Origin': 'https://app.example'}, {'Host': 'etcd.corp.example:2379'},
                        {'Host': 'localhost'}, {'Host': None},
                        {'Content-Type': 'application/x-www-form-urlencoded'}):
            self.assertIn('a2VwdA==', ask(LOCAL, port, '/v3/kv/range', KEY, **headers)[1])
        self.assertEqual(ask(PRIVATE[0], port, '/v3/kv/range', KEY, Host='a.example')[0], 200)
        port = self.open_gateway(replica, '--check-host', 'all').port
        self.assertEqual(ask(PRIVATE[0], port, '/v3/kv/range', KEY, Host='a.example')[0], 403)

    def test_a_txn_that_is_too_deep_for_its_reply_does_not_run(self):
        replica = self.open_replica()
        gateway = self.open_gateway(replica)
        body, statuses = {'success': [{'request_put': KEY}]}, []
        for _ in range(40):
            body = {'success': [{'request_txn': body}]}
            statuses.append(ask(LOCAL, gateway.port, '/v3/kv/txn', body)[0])
        self.assertEqual(set(statuses), {200, 400})
        version = json.loads(self.call(0, LOCAL, replica, '-w', 'json', 'get', 'k'))['version']
        self.assertEqual(version, statuses.count(200))
        self.assertTrue(listens('0.0.0.0', gateway.port))


if __name__ == '__main__':
    make_network()
    tls.main()
