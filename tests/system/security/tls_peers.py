"""rkvd and rkv with TLS that others wrote: Python's ssl, gnutls-cli and stunnel."""

import os
import select
import signal
import socket
import ssl
import subprocess
import threading

import access_calls as calls
import kv_client
from tls_harness import (DEADLINE_S, LOCAL, PROBE, Case, as_client, certificate, client_context,
                         client_hello, free_port, listens, main, read, record, rest_of, root,
                         server_certificate, tls_options, wait_until, write)

STARTTLS = calls.words(1, 0, 0) + calls.opaque('STARTTLS') + calls.words(0)  # behind the xid


def encoded(call, xid=2):
    return record(kv_client.encode_call(xid, kv_client.KV_PROG, 1, calls.PROCEDURES[call[0]],
                                        call[1]))


def transport_on(connection):
    transport = kv_client.TcpTransport.__new__(kv_client.TcpTransport)
    transport.socket = connection
    return transport


class ServerCase(Case):
    """rkvd requires TLS, and grants everything to ann."""

    def setUp(self):
        super().setUp()
        self.ann = certificate('ann')
        self.replica = self.single(*tls_options(), '--access',
                                   write('rules', 'name ann.test admin\n'))
        self.wait_for_cluster([self.replica], *as_client(self.ann))

    def value(self, key):
        return self.replica.client(self.ann).get(key).value


class PythonClient(ServerCase):
    def probed(self):
        transport = self.replica.client().transport
        self.assertEqual(transport.exchange(PROBE), PROBE[:4] + STARTTLS)
        return transport.socket

    def wrap(self, connection, context, **how):
        wrapped = context.wrap_socket(connection, server_hostname=LOCAL, **how)
        self.addCleanup(wrapped.close)
        return wrapped

    def puts(self, connection):
        connection.sendall(encoded(calls.put('key')))
        return calls.answer_of(kv_client.decode_reply(transport_on(connection).receive())[1]).status

    def test_the_handshake_of_rfc_9289(self):
        connection = self.wrap(self.probed(), client_context(self.ann))
        self.assertEqual((connection.version(), connection.selected_alpn_protocol()),
                         ('TLSv1.3', 'sunrpc'))
        self.assertEqual(self.puts(connection), 'OK')
        connection.unwrap()  # fails unless the server answers with a closure alert

    def test_a_client_hello_at_once(self):
        for alpn in (['sunrpc'], None):
            plain = self.replica.client().transport.socket
            self.assertEqual(self.puts(self.wrap(plain, client_context(self.ann, alpn=alpn))), 'OK')

    def test_a_probe_in_single_bytes(self):
        transport = self.replica.client().transport
        for byte in record(PROBE):
            transport.socket.sendall(bytes([byte]))
        self.assertEqual(transport.receive(), PROBE[:4] + STARTTLS)
        self.assertEqual(self.puts(self.wrap(transport.socket, client_context(self.ann))), 'OK')

    def test_a_probe_needs_alpn(self):
        for alpn in (None, ['h2']):
            with self.assertRaises(OSError):
                self.puts(self.wrap(self.probed(), client_context(self.ann, alpn=alpn)))
        self.replica.wait_for_log('TLS with .* failed.*(ALPN|sunrpc)')

    def test_tls_1_2_is_refused(self):
        context = client_context(self.ann)
        context.maximum_version = ssl.TLSVersion.TLSv1_2
        with self.assertRaisesRegex(ssl.SSLError, 'PROTOCOL_VERSION'):
            self.wrap(self.probed(), context)
        self.replica.wait_for_log(r'TLS with .* failed.*1\.3')

    def test_auth_tls_is_for_the_probe_alone(self):
        for client, procedure in ((self.replica.client(), kv_client.GET),
                                  (self.replica.client(self.ann), kv_client.NULL)):
            with self.assertRaisesRegex(kv_client.RpcError, 'AUTH_ERROR 1$'):  # AUTH_BADCRED
                client.call(procedure, flavor=kv_client.AUTH_TLS)

    def test_bytes_between_probe_and_client_hello_are_not_run(self):
        injected = encoded(calls.put('injected'))
        for together in (True, False):
            connection = self.replica.client().transport.socket if together else self.probed()
            connection.sendall((record(PROBE) if together else b'') + injected)
            with self.assertRaises(OSError):
                if together:
                    transport_on(connection).receive()
                self.puts(self.wrap(connection, client_context(self.ann)))
        self.rkv(1, self.replica, *as_client(self.ann), 'get', 'injected')

    def test_plain_bytes_after_the_handshake_end_the_connection(self):
        connection = self.replica.client(self.ann).transport.socket
        os.write(connection.fileno(), encoded(calls.put('injected')))
        self.assertEqual(rest_of(connection), b'')
        self.rkv(1, self.replica, *as_client(self.ann), 'get', 'injected')

    def test_a_client_hello_in_single_bytes(self):
        connection = self.replica.client().transport.socket
        for byte in client_hello():
            connection.sendall(bytes([byte]))
        self.assertEqual(connection.recv(1), b'\x16')  # a record of the handshake

    def test_large_values_to_a_slow_reader(self):
        value = os.urandom(kv_client.KV_VALUE_MAX)
        other = self.replica.client(self.ann)
        other.put(b'large', value)
        plain = socket.socket()
        plain.setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, 8192)
        plain.settimeout(DEADLINE_S)
        plain.connect((LOCAL, self.replica.port))
        transport = transport_on(self.wrap(plain, client_context(self.ann)))
        transport.socket.sendall(b''.join(encoded(calls.get('large'), xid) for xid in range(12)))
        xids = []
        for _ in range(12):
            other.null()  # is served while the replica cannot write to the slow one
            xid, result = kv_client.decode_reply(transport.receive())
            self.assertTrue(kv_client.decode_result(result, kv_client.decode_value).value == value)
            xids.append(xid)
        self.assertEqual(sorted(xids), list(range(12)))

    def test_many_calls_in_few_records_of_tls(self):
        transport = self.replica.client(self.ann).transport
        transport.socket.sendall(b''.join(encoded(calls.get('k'), xid) for xid in range(6000)))
        self.assertEqual(len({transport.receive()[:4] for _ in range(6000)}), 6000)

    def test_the_example_client(self):
        command = ['python3', '-B', kv_client.__file__, LOCAL, str(self.replica.port)]
        env = {**os.environ, 'RKV_TLS_CA': root(), 'RKV_TLS_CERT': f'{self.ann}.pem',
               'RKV_TLS_KEY': f'{self.ann}.key'}
        subprocess.run([*command, 'put', 'k', 'v'], env=env, check=True, capture_output=True)
        self.assertEqual(self.value(b'k'), b'v')
        command[4] = str(self.single().port)
        ended = subprocess.run([*command, 'get', 'k'], env=env, check=False, capture_output=True)
        self.assertIn(b'does not offer TLS', ended.stderr)


class OtherClients(ServerCase):
    def gnutls(self, *options):
        process = subprocess.Popen(
            ['gnutls-cli', '--port', str(self.replica.port), '--x509cafile', root(),
             '--x509certfile', f'{self.ann}.pem', '--x509keyfile', f'{self.ann}.key',
             '--alpn', 'sunrpc', '--logfile', 'gnutls.log', *options, LOCAL],
            stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, bufsize=0)
        self.addCleanup(process.__exit__, None, None, None)
        self.addCleanup(process.kill)
        return process

    def expect_output(self, process, wanted):
        seen = b''
        while wanted not in seen:
            is_ready = select.select([process.stdout], [], [], DEADLINE_S)[0]
            part = process.stdout.read(65536) if is_ready else b''
            self.assertTrue(part, f'no {wanted} in {seen}')
            seen += part

    def test_gnutls_after_a_probe(self):
        self.replica.client(self.ann).put(b'key', b'for gnutls')
        process = self.gnutls('--starttls')
        process.stdin.write(record(PROBE))
        self.expect_output(process, b'STARTTLS')

        def begins():  # gnutls-cli sees the signal only while it waits
            process.send_signal(signal.SIGALRM)
            return select.select([process.stdout], [], [], 1)[0]

        wait_until(begins, 'gnutls-cli begins its handshake')
        self.expect_output(process, b'Starting TLS handshake')
        process.stdin.write(encoded(calls.get('key')))
        self.expect_output(process, b'for gnutls')

    def test_a_key_update_within_a_call(self):
        process = self.gnutls('--inline-commands')
        first, second = encoded(calls.put('key', 'before\nafter'), 0x41424344).split(b'\n')
        process.stdin.write(first + b'\n^rekey^\n' + second)
        self.expect_output(process, b'ABCD')
        process.communicate(timeout=DEADLINE_S)
        self.assertIn(b'Rekey was completed', read('gnutls.log'))
        self.assertEqual(self.value(b'key'), b'before\nafter')

    def test_stunnel_before_a_stock_client(self):
        port = free_port()
        self.spawn(['stunnel', write('stunnel.conf', f'''
            foreground = yes
            pid =
            [rkv]
            client = yes
            accept = {LOCAL}:{port}
            connect = {self.replica.address}
            CAfile = {root()}
            verifyChain = yes
            checkIP = {LOCAL}
            cert = {self.ann}.pem
            key = {self.ann}.key
            ''')], 'stunnel.log')
        wait_until(lambda: listens(LOCAL, port), lambda: read('stunnel.log'))
        subprocess.run([f'{os.environ["BUILD"]}/stock_client', LOCAL, str(port)], check=True,
                       stdout=subprocess.DEVNULL, timeout=3 * DEADLINE_S)


class PythonServer(Case):
    """rkv calls a server in Python, which passes the calls on to a plain rkvd."""

    def serve(self, handle):
        """Returns the address. `handle` is given the transport of each connection."""
        listener = socket.create_server((LOCAL, 0))

        def accept_all():
            while True:
                try:
                    connection = listener.accept()[0]
                except OSError:
                    return
                transport = transport_on(connection)
                try:
                    handle(transport)
                except OSError:
                    pass  # rkv has closed the connection
                transport.close()

        def finish():
            if listener.fileno() >= 0:
                listener.shutdown(socket.SHUT_RDWR)
                thread.join()
                listener.close()

        thread = threading.Thread(target=accept_all)
        thread.start()
        self.finish = finish
        self.addCleanup(finish)
        return f'{LOCAL}:{listener.getsockname()[1]}'

    def serve_tls(self, alpn=('sunrpc',), version=ssl.TLSVersion.TLSv1_3, after_probe=b''):
        backend = self.single()
        self.wait_for_cluster([backend])
        context = ssl.create_default_context(ssl.Purpose.CLIENT_AUTH, cafile=root())
        context.load_cert_chain(f'{server_certificate()}.pem', f'{server_certificate()}.key')
        context.verify_mode, context.maximum_version = ssl.CERT_OPTIONAL, version
        context.set_alpn_protocols(alpn)
        self.probes, self.names, self.passed_on = [], [], []
        plain = backend.client().transport

        def handle(transport):
            self.probes.append(transport.receive())
            transport.socket.sendall(record(self.probes[-1][:4] + STARTTLS) + after_probe)
            transport.socket = context.wrap_socket(transport.socket, server_side=True)
            self.names.append((transport.socket.getpeercert() or {}).get('subjectAltName'))
            while True:
                self.passed_on.append(transport.receive())
                transport.send(plain.exchange(self.passed_on[-1]))

        return self.serve(handle)

    def test_rkv_speaks_rfc_9289(self):
        address, ann = self.serve_tls(), as_client(certificate('ann'))
        value = os.urandom(kv_client.KV_VALUE_MAX // 2).hex()
        self.rkv(0, address, *ann, 'put', 'key', '@' + write('value', value))
        self.assertTrue(self.rkv(0, address, *ann, 'get', 'key').strip() == value)
        self.assertEqual({probe[4:] for probe in self.probes}, {PROBE[4:]})
        self.assertEqual(set(self.names), {(('DNS', 'ann.test'),)})

    def expect_refusal(self, address, cause, status=5):
        self.assertRegex(self.rkv(status, address, *as_client(), 'put', 'key', 'value'), cause)
        self.finish()
        self.assertEqual(self.passed_on, [])

    def test_a_server_without_alpn(self):
        self.expect_refusal(self.serve_tls(alpn=['h2']), 'ALPN|sunrpc')

    def test_a_server_with_tls_1_2(self):
        self.expect_refusal(self.serve_tls(version=ssl.TLSVersion.TLSv1_2), r'1\.3')

    def test_bytes_behind_starttls(self):
        self.expect_refusal(self.serve_tls(after_probe=record(bytes(24))), 'not a reply', 3)

    def test_nothing_is_sent_when_starttls_is_stripped(self):
        for answer in (calls.words(1, 0, 0, 0, 0), STARTTLS.replace(b'STARTTLS', b'STARTTLX'),
                       calls.words(1, 1, 1, 2)):
            rests = []

            def handle(transport):
                transport.send(transport.receive()[:4] + answer)
                rests.append(rest_of(transport.socket))

            said = self.rkv(5, self.serve(handle), *as_client(), 'put', 'key', 'value')
            self.finish()
            self.assertIn('TLS', said)
            self.assertEqual(set(rests), {b''})


if __name__ == '__main__':
    main()
