"""The port of --http: its protocol, its limits, HTTPS and the option; see http_port_test.sh."""

import re
import ssl

import tls_harness as tls
from http_harness import PAGES, Case, Port, fetch, https
from tls_harness import DEADLINE_S, FACTOR, LOCAL, rest_of, wait_until


def request(path, *headers, method='GET'):
    return '\r\n'.join([f'{method} {path} HTTP/1.1', 'Host: test', *headers, '', '']).encode()


def statuses_in(data):
    return [int(status) for status in re.findall(rb'^HTTP/1\.1 (\d+) ', data, re.M)]


def others_at(port):
    """The open connections, without the one that asks."""
    return port.metrics()['rkv_http_connections'] - 1


class Protocol(Case):
    def exchange(self, port, data):
        connection = self.connect(port)
        connection.sendall(data)
        return rest_of(connection)

    def test_pages_and_methods(self):
        port = self.single().http
        types = ['text/html', 'application/json', 'text/plain', 'text/plain', 'text/plain']
        for path, kind in zip(PAGES, types):
            response = port.get(f'{path}?any=query')
            self.assertEqual((response.status, response.headers.get_content_type()), (200, kind))
            self.assertEqual(response.headers['Cache-Control'], 'no-store')
            self.assertIn("default-src 'none'", response.headers['Content-Security-Policy'])
            head = self.exchange(port, request(path, 'Connection: close', method='HEAD'))
            self.assertRegex(head, rb'(?s)^HTTP/1.1 200 .*Content-Length: [1-9].*\r\n\r\n\Z')
            self.assertEqual(head.count(b'\r\n\r\n'), 1, 'HEAD has a body')
        for path in '/health', '/metrics/', '/../metrics', '/<b>':
            response = port.get(path)
            self.assertEqual(response.status, 404)
            self.assertIn('/readyz', response.text)
            self.assertNotIn('<b>', response.text)
        for method in 'POST', 'PUT', 'DELETE':
            response = port.get('/metrics', method, 'a body')
            self.assertEqual((response.status, response.headers['Allow']),
                             (405, 'GET, HEAD, OPTIONS'))

    def test_bad_requests_are_answered_and_closed(self):
        replica = self.single()
        for status, data in [(200, b'GET /livez HTTP/1.0\r\n\r\n'),
                             (200, request('/livez', 'Cookie: ' + 'c' * 9000, 'Connection: close')),
                             (413, request('/livez', 'Cookie: ' + 'c' * 17000)),
                             (413, request('/livez', *['Short: header'] * 2000)),
                             (413, b'GET /' + b'p' * 17000),
                             (413, request('/livez', 'Content-Length: 1000000', method='POST')),
                             (400, b'hello\r\n\r\n'),
                             (400, request('/livez', 'Content-Length: -1')),
                             (413, request('/livez', *['A: b'] * 300)),
                             (200, request('http://host/livez?a=/b', 'Connection: close')),
                             (200, request('HTTPS://[::1]:1', 'Connection: close')),
                             (404, request('http://host#/livez', 'Connection: close'))]:
            self.assertEqual(statuses_in(self.exchange(replica.http, data)), [status], data[:60])
        replica.stop()

    def test_a_body_is_never_run_as_a_request(self):
        port, coding = self.single().http, 'Transfer-Encoding: '
        for status, headers in [(501, [coding + 'gzip']), (501, [coding + 'identity']),
                                (501, [coding]), (501, [coding + 'gzip, chunked']),
                                (501, [coding + 'chunked, gzip']),
                                (501, [coding + 'chunked', coding + 'gzip']),
                                (400, ['Content-Length: 0', coding + 'chunked']),
                                (400, [coding + 'chunked', 'Content-Length: 0']),
                                (400, ['Content-Length: 0', 'Content-Length: 5']),
                                (400, ['Content-Length: 0, 5']), (400, ['Content-Length : 5'])]:
            answers = self.exchange(port, request('/livez', *headers) + request('/livez'))
            self.assertEqual(statuses_in(answers), [status], headers)
        old = b'GET /livez HTTP/1.0\r\nTransfer-Encoding: chunked\r\n\r\n0\r\n\r\n'
        self.assertEqual(statuses_in(self.exchange(port, old)), [400])

    def test_the_last_chunk_may_come_byte_by_byte(self):
        port = self.single().http
        connection = self.connect(port)
        connection.sendall(request('/livez', 'Transfer-Encoding: chunked', 'Connection: close'))
        for byte in b'0\r\n\r\n':
            self.assertEqual(port.get('/livez').status, 200)  # so rkvd has read what came before
            connection.sendall(bytes([byte]))
        self.assertEqual(statuses_in(rest_of(connection)), [200])

    def test_pipelined_requests_are_answered_in_order(self):
        port = self.single().http
        some = request('/readyz') + request('/none') + request('/status.json', method='HEAD') + \
            request('/livez', method='PUT')
        answers = self.exchange(port, some * 50 + request('/livez', 'Connection: close'))
        self.assertEqual(statuses_in(answers), [200, 404, 200, 405] * 50 + [200])

    def test_https(self):
        replica = self.single(*tls.tls_options('require'), '--access',
                              tls.write('rules', 'name admin admin\n'), context=https())
        self.assertIn(f'https://{replica.http.address}/', replica.log())
        for path in PAGES:
            self.assertEqual(replica.http.get(path).status, 200)
        self.assertEqual(replica.http.view()['reads'], 'work')
        self.assertGreater(replica.http.metrics()['rkv_certificate_left_seconds'], 300 * 86400)
        self.connect(replica.http).close()  # a check of the port
        plain = fetch(LOCAL, replica.http.port, '/metrics')
        self.assertEqual(plain.status, 400)
        self.assertIn('https://', plain.text)
        replica.wait_for_log('does not speak TLS')
        self.assertEqual(replica.log().count('TLS with'), 1)
        with self.assertRaises(ssl.SSLCertVerificationError):
            fetch(LOCAL, replica.http.port, '/metrics', context=https(tls.root('other-ca')))
        replica.stop()

    def test_https_takes_a_new_certificate(self):
        def install(files):
            for ending in 'pem', 'key':
                tls.write(f'own.{ending}', tls.read(f'{files}.{ending}'))

        install(tls.server_certificate())
        replica = self.single(*tls.tls_options('require', 'own'), context=https())
        install(tls.certificate('soon', f'IP:{LOCAL}', 'other-ca', end='+5 days'))
        replica.reload()
        replica.http.context = https(tls.root('other-ca'))
        self.assertLessEqual(replica.http.metrics()['rkv_certificate_left_seconds'], 5 * 86400)
        self.assertRegex(' '.join(replica.http.view()['advice']), 'certificate .* expires in')


class Limits(Case):
    def hold(self, port):
        """Opens a connection that reads nothing, and one that never ends its request."""
        deaf = self.connect(port, receive_bytes=4096)
        deaf.sendall(request('/metrics') * 1000)  # more answers than the kernel holds
        slow = self.connect(port)
        slow.sendall(b'GET /metrics HTTP/1.1\r\nSlow: ')
        return slow

    def test_slow_scrapers_delay_nothing(self):
        # They stay for longer than a client waits. So a call that waited for them would fail.
        patience = str(10 * DEADLINE_S)
        replica = self.single('--write-timeout-s', patience, '--record-timeout-s', patience)
        self.hold(replica.http)
        client = replica.client()
        for number in range(300):
            client.put(b'key', b'%d' % number)
        self.assertTrue(replica.http.is_ready())
        wait_until(lambda: others_at(replica.http) == 2, 'both are still open')
        replica.stop()

    def test_slow_scrapers_are_closed(self):
        port = self.single('--write-timeout-s', str(FACTOR), '--record-timeout-s', str(FACTOR)).http
        slow = self.hold(port)

        def is_closed_although_it_sends():
            try:
                slow.sendall(b's')
            except ConnectionError:
                return True

        wait_until(is_closed_although_it_sends, 'the slow sender is closed')
        wait_until(lambda: others_at(port) == 0, 'the one that does not read is closed')

    def test_idle_connections_are_closed(self):
        port = self.single('--idle-timeout-s', str(FACTOR)).http
        silent, served = self.connect(port), self.connect(port)
        served.sendall(request('/livez'))
        self.assertEqual((rest_of(silent), statuses_in(rest_of(served))), (b'', [200]))

    def test_connections(self):
        replica = self.serve(tls.Replica(self), '--connections-max', '3',
                             '--connections-per-host-max', '2')

        def served(source):
            connection = self.connect(replica.http, source)
            try:
                connection.sendall(request('/livez'))
                return statuses_in(connection.recv(4096)) == [200] and connection
            except ConnectionError:
                return False

        held = [served(LOCAL), served(LOCAL)]
        self.assertFalse(served(LOCAL))
        replica.wait_for_log('http port: .*limit connections_per_host_max')
        self.assertTrue(all(held) and served('127.0.0.2'))
        self.assertFalse(served('127.0.0.3'))
        self.rkv(0, replica, 'put', 'the client port', 'has its own connections')
        held[0].close()
        wait_until(lambda: served(LOCAL), 'there is room again')


class Option(Case):
    WRONG = ('127.0.0.1', '127.0.0.1:', '127.0.0.1:0', '0', '127.0.0.1:65536', '127.0.0.1:web',
             'http://127.0.0.1:8411', '[::1')

    def test_wrong_values(self):
        for value in self.WRONG:
            with self.subTest(value):
                self.assertIn('--http', self.refused_start('--http', value))
                gateway = self.launch_etcd_gateway(tls.Replica(self), '--http', value)
                self.assertEqual(gateway.process.wait(DEADLINE_S), 2)
                self.assertIn('--http', gateway.log())

    def test_port_in_use(self):
        first = self.single()
        second = tls.Replica(self).launch('--http', first.http.address)
        for each in second, self.launch_etcd_gateway(first, '--http', first.http.address):
            self.assertEqual(each.process.wait(DEADLINE_S), 1, each.log())
            self.assertRegex(each.log(), f'--http .*{first.http.port}.*in use')
        self.wait_for_writes(self.serve(second))

    def test_off_by_default_and_from_the_environment(self):
        replica, port = tls.Replica(self).start(), Port()
        self.wait_for_writes(replica)
        replica.stop()
        self.assertNotIn('status page', replica.log())
        replica.start(env={'RKVD_HTTP': port.address})
        replica.wait_for_log(f'the status page is at http://{port.address}/')
        self.assertEqual(port.page('/livez'), 'ok\n')


tls.main()
