"""A capture of all ports shows no key and no value. Without TLS the same traffic shows both."""

import os
import socket
import subprocess

from tls_harness import (DEADLINE_S, LOCAL, Case, Replica, as_client, main, peer_options, read,
                         tls_options, wait_until)

KEY, VALUE = 'key-Zq7vXk2pLw9R', 'value-Hn4bTy8cMd3J'
LARGE_SIZE = 1_000_000


class Capture(Case):
    def mark(self, text):
        """Returns when the capture has all that was sent before."""
        with socket.socket(type=socket.SOCK_DGRAM) as own:
            own.bind((LOCAL, 0))
            wait_until(lambda: own.sendto(text, own.getsockname()) and
                       os.path.exists('capture') and text in read('capture'),
                       lambda: read('dumpcap.log'))

    def make_traffic(self, options_of, client):
        """Calls at each replica, a state transfer and a join. Returns the replicas."""
        replicas = self.members(3, '--log-keep-mb', '1')
        for each in replicas:
            each.start(*options_of(each))
        self.wait_for_cluster(replicas, *client)
        for each in replicas:
            self.rkv(0, each, *client, 'put', KEY, VALUE)
        replicas[2].stop()
        # A log keeps its present segment and an old one, and each has room for 16 large values.
        missed = replicas[0].client(tls=bool(client)).status().applied + 34
        writers = [each.client(tls=bool(client)) for each in replicas[:2]]
        self.rkv(0, replicas[:2], *client, 'put', KEY, VALUE)

        def is_truncated():
            self.rkv(0, replicas[:2], *client, 'put', 'large', '@large')
            return all(writer.status().protocol.cut > missed + 1 for writer in writers)

        with open('large', 'wb') as large:
            large.write(os.urandom(LARGE_SIZE))
        wait_until(is_truncated, 'the logs are truncated')
        replicas[2].start(*options_of(replicas[2])).wait_for_log('the state of .* is complete')
        new = Replica(self, '127.0.0.4')
        self.wait_for_cluster(replicas, *client)
        self.rkv(0, replicas, *client, 'member', 'add', '--no-wait',
                 f'{new.address}:{new.peer_port}')
        new.base = ['--data-dir', new.data, '--join', replicas[0].address]
        new.start(*options_of(new)).wait_for_log('the state of .* is complete')
        replicas.append(new)
        self.wait_for_cluster(replicas, *client)
        for each in replicas:
            self.rkv(0, each, *client, 'put', KEY, VALUE)
            self.assertIn(VALUE, self.rkv(0, each, *client, 'get', KEY))
        return replicas

    def capture(self, options_of, client):
        dumpcap = self.spawn(['dumpcap', '-q', '-i', 'lo', '-B', '64', '-w', 'capture'],
                             'dumpcap.log')
        self.mark(b'the capture begins')
        replicas = self.make_traffic(options_of, client)
        self.mark(b'the capture ends')
        dumpcap.terminate()
        dumpcap.wait(DEADLINE_S)
        return replicas

    def ports_with(self, condition):
        return set(map(int, subprocess.run(
            ['tshark', '-n', '-r', 'capture', '-Y', condition, '-T', 'fields', '-e', 'tcp.srcport',
             '-e', 'tcp.dstport'], check=True, capture_output=True).stdout.split()))

    def test_without_tls(self):
        replicas = self.capture(lambda each: [], [])
        ports = self.ports_with(f'frame contains "{KEY}" && frame contains "{VALUE}"')
        self.assertLessEqual({each.port for each in replicas}, ports)
        self.assertGreaterEqual(len({each.peer_port for each in replicas} & ports), 2)
        self.assertIn(read('large')[1000:1016], read('capture'))

    def test_with_tls(self):
        replicas = self.capture(
            lambda each: tls_options(host=each.host) + peer_options(host=each.host), as_client())
        self.assertLessEqual({port for each in replicas for port in (each.port, each.peer_port)},
                             self.ports_with('frame contains "STARTTLS"'))
        captured, large = read('capture'), read('large')
        self.assertGreater(len(captured), 3 * LARGE_SIZE)
        for secret in (KEY.encode(), VALUE.encode(),
                       *(large[at:at + 16] for at in range(0, LARGE_SIZE, 100_000))):
            self.assertFalse(secret in captured, secret)


if __name__ == '__main__':
    main()
