"""Each failure of TLS names its cause at both ends. Wrong options and files stop a start."""

import subprocess

import access_calls as calls
import kv_client
from tls_harness import (CLUSTER_ID, LOCAL, Case, as_client, certificate, client_context, connect,
                         identity, main, make, peer_certificate, peer_options, read, root,
                         server_certificate, tls_options, wait_until, write)

UNKNOWN_ROOT = 'unknown root'
EXPIRED = 'expired'
WRONG_NAME = 'wrong name'
PEER_PROGRAM = kv_client.KV_PROG + 1


class Clients(Case):
    def expect_failure(self, server_options, client_options, cause, logged=None):
        replica = self.single(*server_options)
        self.assertRegex(self.rkv(5, replica, *client_options, 'put', 'k', 'v'), cause)
        self.assertIn(LOCAL, replica.wait_for_log(logged or f'TLS with .* failed.*({cause})'))
        return replica

    def expect_bad_server(self, files, cause, logged=None):
        self.expect_failure(tls_options(files=files), as_client(), cause, logged)

    def expect_bad_client(self, files, cause):
        replica = self.expect_failure(tls_options(), as_client(files), cause)
        self.assertGreater(replica.client(tls=True).status().counters['handshakes_failed'], 0)

    def test_the_server_has_an_unknown_root(self):
        self.expect_failure(tls_options(), ['--ca', root('strange-ca')], UNKNOWN_ROOT)

    def test_the_client_has_an_unknown_root(self):
        self.expect_bad_client(certificate('stranger', issuer='strange-ca'), UNKNOWN_ROOT)

    def test_the_server_has_expired(self):
        self.expect_bad_server(certificate('old-server', f'IP:{LOCAL}', end='-1 day'), EXPIRED)

    def test_the_client_has_expired(self):
        self.expect_bad_client(certificate('old', end='-1 day'), EXPIRED)

    def test_the_client_is_not_valid_yet(self):
        self.expect_bad_client(certificate('early', begin='+1 day'), 'not (yet )?valid')

    def test_the_client_has_the_certificate_of_a_server(self):
        self.expect_bad_client(certificate('serving', usages='serverAuth'), 'extendedKeyUsage')

    def test_the_server_has_another_name(self):
        self.expect_bad_server(certificate('elsewhere'), WRONG_NAME)

    def test_the_server_is_called_by_a_name(self):
        for files, status in ((certificate('by-name', 'DNS:localhost'), 0),
                              (server_certificate(), 5),
                              (certificate('localhost', 'IP:127.0.0.9'), 5)):  # its common name
            replica = self.single(*tls_options(files=files))
            self.rkv(status, f'localhost:{replica.port}', *as_client(), 'put', 'k', 'v')

    def test_a_plain_client(self):
        replica = self.expect_failure(tls_options(), [], 'requires TLS', 'requires? TLS')
        client = replica.client()
        client.null()
        with self.assertRaisesRegex(kv_client.RpcError, 'AUTH_ERROR 5$'):  # AUTH_TOOWEAK
            client.get(b'k')
        with self.assertRaises(ConnectionRefusedError):
            replica.client(udp=True).null()
        self.rkv(1, replica, *as_client(), 'get', 'k')

    def test_a_server_without_tls(self):
        self.expect_failure([], as_client(), 'does not offer TLS', 'TLS is off')

    def test_one_good_server_is_enough(self):
        bad, good = self.single(), self.single(*tls_options())
        self.rkv(0, [bad, good], *as_client(), 'put', 'k', 'v')
        self.rkv(1, bad, 'get', 'k')

    def test_the_variables_of_rkv(self):
        replica = self.single(*tls_options())
        ann = certificate('ann')
        env = {'RKV_TLS_CA': root(), 'RKV_TLS_CERT': f'{ann}.pem', 'RKV_TLS_KEY': f'{ann}.key'}
        self.assertIn('ann.test', self.rkv(0, replica, 'whoami', env=env))
        self.assertIn('bob.test', self.rkv(0, replica, *identity(certificate('bob')), 'whoami',
                                           env=env))


class Peers(Case):
    def expect_failure(self, options, first_says, second_says=None):
        first, second = self.members(2)
        first.start(*peer_options())
        second.start(*options)
        first.wait_for_log(first_says)
        second.wait_for_log(second_says or first_says)
        self.assertEqual([peer.up for peer in first.client().status().peers], [False])
        wait_until(lambda: 'TLS' in first.client().status().peers[0].reason or
                   'certificate' in first.client().status().peers[0].reason,
                   lambda: first.client().status().peers)

    def test_an_unknown_root(self):
        strange = certificate('strange-peer', 'IP:127.0.0.2', 'strange-ca')
        self.expect_failure(['--peer-tls', 'require', '--peer-ca', root('strange-ca'),
                             *identity(strange, '--peer-')], f'TLS.*{UNKNOWN_ROOT}')

    def test_a_peer_without_tls(self):
        self.expect_failure([], 'does not offer TLS', 'requires TLS')

    def test_the_name_of_another_host(self):
        first, second = self.members(2)
        first.start(*peer_options())
        second.start(*peer_options(files=peer_certificate('127.0.0.9')))
        first.wait_for_log(rf'{WRONG_NAME}.*127\.0\.0\.9')
        second.wait_for_log(WRONG_NAME)
        self.assertEqual([peer.up for peer in first.client().status().peers], [False])

    def test_who_may_speak_at_the_peer_port(self):
        replicas = self.secure_cluster(2)

        def asks_for_features(files, tls=True):
            """As replica 2."""
            context = client_context(files, root('peer-ca')) if tls else None
            envelope = (bytes.fromhex(CLUSTER_ID) + calls.words(0, 2, 1) + calls.hypers(1) +
                        calls.words(kv_client.KV_REPLICATION_PAXOS, 150, 0) + calls.END)
            try:
                with connect(LOCAL, replicas[0].peer_port, context, '127.0.0.2') as client:
                    return calls.answer_of(client.call(7, envelope + calls.hypers(31) + calls.END,
                                                       PEER_PROGRAM))[:2]
            except (OSError, kv_client.RpcError) as error:
                return 'refused', str(error)

        # It gets past the check of its certificate, but is not the running start of replica 2.
        self.assertIn(asks_for_features(peer_certificate('127.0.0.2'))[0], ('OK', 'UNAVAILABLE'))
        self.assertEqual(asks_for_features(None, tls=False), ('refused', 'AUTH_ERROR 5'))
        expired = certificate('old-peer', 'IP:127.0.0.2', 'peer-ca', '-1 day')
        for files, cause in ((None, 'no certificate'), (expired, EXPIRED),
                             (server_certificate('127.0.0.2'), UNKNOWN_ROOT)):
            self.assertEqual(asks_for_features(files)[0], 'refused')
            replicas[0].wait_for_log(f'TLS with .* failed.*{cause}')
        for host in ('127.0.0.9', LOCAL):
            status, reason = asks_for_features(peer_certificate(host))
            self.assertIn(status, ('DENIED', 'refused'))
            self.assertRegex(reason, 'certificate|AUTH_ERROR')
        with self.assertRaisesRegex(kv_client.RpcError, 'PROG_UNAVAIL'):
            replicas[0].client(peer_certificate('127.0.0.2')).call(0, b'', PEER_PROGRAM)


class Files(Case):
    def test_chains_line_ends_and_text_around(self):
        root()
        middle = make('make_root', 'middle', 'ca')
        forms = {
            'a chain': lambda pem: pem,
            'CRLF': lambda pem: pem.replace(b'\n', b'\r\n'),
            'a byte order mark': lambda pem: b'\xef\xbb\xbf' + pem,
            'no end of line': lambda pem: pem.rstrip(),
            'text around': lambda pem: pem.replace(b'-----BEGIN', b'Subject: x\n\n-----BEGIN') +
            b'\nthe end\n',
        }
        for name, form in forms.items():
            with self.subTest(name):
                for who, names in (('server', f'IP:{LOCAL}'), ('client', 'DNS:below.test')):
                    files = certificate(f'below-{who}', names, 'middle')
                    write(f'{who}.pem', form(read(f'{files}.pem') + read(f'{middle}.pem')))
                    write(f'{who}.key', form(read(f'{files}.key')))
                roots = ['--ca', write('roots', form(read(root('strange-ca')) + read(root())))]
                replica = self.single('--tls', 'require', *roots, *identity('server'))
                self.assertIn('below.test',
                              self.rkv(0, replica, *roots, *identity('client'), 'whoami'))

    def test_key_and_certificate_in_one_file(self):
        files = server_certificate()
        both = write('both', read(f'{files}.key') + read(f'{files}.pem'))
        replica = self.single('--tls', 'require', '--cert', both, '--key', both)
        self.rkv(0, replica, *as_client(), 'put', 'k', 'v')

    def test_wrong_files_are_named(self):
        good, other = server_certificate(), certificate('ann')
        subprocess.run(['openssl', 'pkey', '-in', f'{good}.key', '-aes256', '-passout', 'pass:word',
                        '-out', 'locked'], check=True)
        replica = self.single(*tls_options())
        for option, path, cause in (
                ('--key', f'{other}.key', 'fit|match|belong'),
                ('--key', 'locked', 'pass(word| ?phrase)|encrypted'),
                ('--key', f'{good}.pem', 'key'),
                ('--key', 'missing', 'No such file'),
                ('--cert', f'{good}.key', 'certificate'),
                ('--cert', write('half', read(f'{good}.pem')[:300]), 'certificate|PEM'),
                ('--ca', write('empty', ''), 'certificate|root'),
                ('--ca', f'{other}.pem', 'root'),
                ('--ca', '/', 'directory')):
            files = {'--ca': root(), '--cert': f'{good}.pem', '--key': f'{good}.key', option: path}
            options = [word for pair in files.items() for word in pair]
            with self.subTest(f'{option} {path}'):
                for said in (self.refused_start('--tls', 'require', *options),
                             self.rkv(2, replica, *options, 'get', 'k')):
                    self.assertRegex(said, cause)
                    self.assertIn(path, said)

    def test_options_that_do_not_fit(self):
        files = identity(server_certificate())
        for options, cause in (
                (['--tls', 'require'], '--cert'),
                (['--tls', 'yes', *files], 'off.*offer.*require'),
                (files, '--tls'),
                (peer_options()[2:], '--peer-tls'),
                (['--peer-tls', 'require', *identity(peer_certificate(), '--peer-')], '--peer-ca'),
                ([*tls_options(), '--udp', 'on'], '--udp'),
                ([*tls_options(), '--peer-tls', 'require', '--peer-ca',
                  write('roots', read(root('peer-ca')) + read(root())),
                  *identity(peer_certificate(), '--peer-')], 'root')):
            with self.subTest(' '.join(options)):
                self.assertRegex(self.refused_start(*options), cause)
        for options in (tls_options(), ['--access', write('rules', f'net {LOCAL} admin\n')]):
            self.assertIn('--peer-tls', self.refused_start(*options, replica=self.members(2)[0]))
            self.members(2)[0].start(*options, '--peer-tls', 'off')
        replica = self.single('--tls', 'off', *files)
        self.assertIn('--ca', self.rkv(2, replica, *files, 'get', 'k'))
        self.assertIn('--key', self.rkv(2, replica, *as_client(), *files[:2], 'get', 'k'))
        self.assertRegex(self.rkv(2, replica, *as_client(), '--udp', 'get', 'k'), 'UDP|udp')


if __name__ == '__main__':
    main()
