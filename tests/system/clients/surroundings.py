"""The cases of surroundings_test.sh, which gives them a network and a resolv.conf of their own."""

import contextlib
import os
import re
import shutil
import signal
import socket
import socketserver
import struct
import subprocess
import threading
import time

import launcher
import tls_harness as harness
from launcher import DEADLINE_S, wait_until


def run(command):
    return subprocess.run(command.split(), check=True, capture_output=True, text=True).stdout


class NameServer(socketserver.ThreadingUDPServer):
    """Knows the IPv4 addresses of `names`, and fails for all others."""

    daemon_threads = True

    def __init__(self, names):
        super().__init__(('127.0.0.53', 53), None)
        self.names, self.delay_s, self.asked = names, 0, []
        threading.Thread(target=self.serve_forever, daemon=True).start()

    def finish_request(self, request, sender):
        query = request[0]
        end = query.index(0, 12)
        name = re.sub(rb'[\x01-\x1f]', b'.', query[13:end]).decode()
        addresses = self.names.get(name, []) if query[end + 2] == 1 else []
        head = struct.pack('>5H', 0x8180 if name in self.names else 0x8182, 1, len(addresses), 0, 0)
        records = b''.join(struct.pack('>3HIH', 0xc00c, 1, 1, 0, 4) + socket.inet_aton(each)
                           for each in addresses)
        time.sleep(self.delay_s)
        with contextlib.suppress(OSError):
            self.socket.sendto(query[:2] + head + query[12:end + 5] + records, sender)
        self.asked.append(name)


class WatchingCase(harness.Case):
    def start_watch(self, *options):
        self.spawn([os.environ['RKV'], *options, 'watch', 'k', '--initial'], 'watch.log')
        self.await_event('first')

    @staticmethod
    def await_event(value):
        wait_until(lambda: value.encode() in harness.read('watch.log'),
                   lambda: harness.read('watch.log'))


class Names(WatchingCase):
    def setUp(self):
        super().setUp()
        self.dns = NameServer({f'kv{number}.test': [f'127.0.0.{number}'] for number in (1, 2, 3)})
        self.addCleanup(self.dns.server_close)
        self.addCleanup(self.dns.shutdown)

    def named_cluster(self):
        """All replicas have the default ports."""
        replicas = self.members(3)
        self.file = harness.write(f'{replicas[0].data}.conf',
                                  '1 kv1.test\n2 kv2.test\n3 kv3.test\n')
        for each in replicas:
            each.port, each.address = 7411, f'{each.host}:7411'
            each.base += ['--listen', each.host, '--peer-listen', each.host]
            each.start()
        self.wait_for_cluster(replicas)
        self.rkv(0, replicas, 'put', 'k', 'first')
        return replicas

    def test_a_look_up_may_use_the_whole_timeout(self):
        self.named_cluster()
        self.dns.delay_s = 6
        servers = ['kv1.test', 'kv2.test', 'kv3.test']
        self.assertIn('the name was not found',
                      self.rkv(3, servers, '--timeout', '1', 'put', 'k', '1'))
        commands = 'get k', 'put k 2', 'status', 'member move-leader', 'lock job true', 'backup all'
        rkv = [os.environ['RKV'], '-f', self.file, '--timeout', 40]
        for each in [self.spawn(rkv + each.split(), 'rkv.log') for each in commands]:
            self.assertEqual(each.wait(), 0, (each.args, harness.read('rkv.log')))

    def test_the_last_addresses_serve_across_a_restart(self):
        replicas = self.named_cluster()
        self.dns.asked.clear()
        self.start_watch('-s', 'kv1.test')
        wait_until(lambda: all(self.dns.asked.count(name) >= 2 for name in self.dns.names),
                   'the client does not look the other replicas up')
        for each in replicas:
            wait_until(lambda: harness.read(f'{each.data}/.addresses').count(b'\n') == 3,
                       'the addresses are not saved', tolerated=OSError)
        self.dns.names = {}
        for each in replicas:
            each.stop()
        for each in replicas[1:]:
            each.start()
        self.wait_for_writes(replicas[1])
        self.rkv(0, replicas[1], 'put', 'k', 'second')
        self.await_event('second')

        self.dns.delay_s = 3600
        replicas[2].stop()
        replicas[0].start()
        self.wait_for_writes(replicas[0])

    def test_each_address_of_a_name_is_a_server(self):
        first = self.named_cluster()[0]
        self.dns.names['all.test'] = ['127.0.0.1', '127.0.0.2', '127.0.0.3']
        first.pause()
        self.assertIn('first', self.rkv(0, 'all.test', 'get', 'k'))
        first.resume()
        first.stop()
        shutil.rmtree(first.data)
        first.start('--create', '--cluster-id', harness.CLUSTER_ID).wait_for_log('new disk')
        for transport in 'tcp', 'udp':
            self.rkv(0, 'all.test', '-t', transport, 'put', 'k', 'second')

    def test_the_name_of_a_redis_primary_moves(self):
        for host, *role in ['127.0.0.1'], ['127.0.0.2', '--replicaof', '127.0.0.1', 6379]:
            self.spawn(['redis-server', '--bind', host, '--save', '', '--dbfilename', host,
                        '--repl-diskless-sync-delay', 0, *role], 'redis.log')
        server = harness.Replica(self)
        server.base = ['--replication', 'redis', '--redis', 'kv1.test', '--listen', server.address]
        self.wait_for_writes(server.start())
        self.rkv(0, server, 'put', 'k', 'first')
        wait_until(lambda: run('redis-cli -h 127.0.0.2 exists rkv/k') == '1\n', 'there is no copy')
        run('redis-cli -h 127.0.0.2 replicaof no one')
        run('redis-cli -h 127.0.0.1 replicaof 127.0.0.2 6379')
        wait_until(lambda: self.try_rkv(server, 'put', 'k', 'v').returncode == 3, server.log)
        self.dns.names['kv1.test'] = ['127.0.0.2']
        self.wait_for_writes(server)


class UnreadLog(harness.Case):
    def start_with_full(self, reader, writer):
        """Returns a replica that has more to log than its queue holds."""
        self.log = self.enterContext(open(reader, 'rb'))
        replica = harness.Replica(self)
        replica.starter = lambda command, *_: subprocess.Popen(command, stderr=writer)
        replica.start('--log-level', 'debug')
        self.addCleanup(replica.process.wait)
        self.addCleanup(replica.process.kill)
        os.close(writer)
        self.rkv(0, replica, 'bench', 'get', '--keys', '1', '--operations', '30000')
        self.rkv(0, replica, 'put', 'the-last-key', 'v')
        return replica

    def test_a_pipe_gets_the_last_lines_before_a_stop(self):
        self.start_with_full(*os.pipe()).process.terminate()
        said = self.log.read().decode()
        self.assertRegex(said, r'warning dropped [\d,]+ lines of this log')
        self.assertIn('told to stop', said)
        self.assertEqual([line for line in said.splitlines() if not re.match(r'\d{4}-', line)], [])

    def test_a_socket_gets_the_last_lines_before_a_crash(self):
        process = self.start_with_full(*(each.detach() for each in socket.socketpair())).process
        process.send_signal(signal.SIGABRT)
        self.assertIn(b'the-last-key', self.log.read()[-4000:])
        self.assertEqual(process.wait(), -signal.SIGABRT)

    def test_a_stop_needs_no_reader(self):
        process = self.start_with_full(*os.pipe()).process
        process.terminate()
        self.assertEqual(process.wait(DEADLINE_S), 0)


class Clients(WatchingCase):
    def test_a_new_connection_has_the_renewed_certificate(self):
        def install(files):
            for ending in 'pem', 'key':
                shutil.copy(f'{files}.{ending}', f'app.{ending}')

        def start(allowed):
            rules = harness.write('rules', f'name {allowed}.test admin\n')
            server.start(*harness.tls_options(), '--access', rules)
            self.rkv(0, server, *harness.as_client('app'), 'put', 'k', allowed)

        server = harness.Replica(self)
        install(harness.certificate('first'))
        start('first')
        self.start_watch('-s', server.address, *harness.as_client('app'))
        install(harness.certificate('second'))
        server.stop()
        start('second')
        self.await_event('second')

    def test_the_gateway_probes_an_idle_client(self):
        gateway = launcher.Server('gateway', f'{os.environ["BUILD"]}/rkv-etcd', starter=self.spawn)
        gateway.start('-s', self.single().address, '--listen', gateway.address)
        with socket.create_connection((gateway.host, gateway.port)):
            wait_until(lambda: re.search(r'keepalive,\d+sec',
                                         run(f'ss -tno sport = {gateway.port}')),
                       'the first probe does not come within a minute')

    def test_long_calls_cross_a_slow_link_once(self):
        replicas = self.secure_cluster(3)
        harness.write('value', 'v' * 1_000_000)
        run('tc qdisc add dev lo root handle 1: htb')
        self.addCleanup(run, 'tc qdisc delete dev lo root')
        run('tc class add dev lo parent 1: classid 1:1 htb rate 2mbit')
        for each in replicas:
            for side in 'sport', 'dport':
                run(f'tc filter add dev lo parent 1: u32 '
                    f'match ip {side} {each.port} 0xffff flowid 1:1')
        options = [*harness.as_client(harness.certificate('admin')), '--timeout', '60']
        self.rkv(0, replicas, *options, 'put', 'k', '@value')
        self.assertEqual(self.rkv(0, replicas, *options, 'get', 'k').count('v'), 1_000_000)
        carried = int(re.search(r'Sent (\d+)', run('tc -s class show dev lo'))[1])
        self.assertIn(carried, range(2_000_000, 2_600_000))


if __name__ == '__main__':
    harness.main()
