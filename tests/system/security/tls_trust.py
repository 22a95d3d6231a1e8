"""Intermediates as anchors, revocation lists, failed reloads, and the causes in messages."""

import base64
import os
import subprocess

from tls_harness import (LOCAL, Case, as_client, certificate, client_context, connect, identity,
                         main, make, peer_certificate, peer_options, read, rest_of, root,
                         server_certificate, tls_options, wait_until, write)

DAY_S = 86400


def openssl(*arguments):
    return subprocess.run(['openssl', *arguments], check=True, capture_output=True).stdout


def intermediate(name):
    root()
    return make('make_root', name, 'ca') + '.pem'


def below(issuer, name, names=None):
    """A certificate of an intermediate, with that intermediate in its file."""
    middle, files = intermediate(issuer), certificate(name, names, issuer)
    write(f'{name}.pem', read(f'{files}.pem') + read(middle))
    write(f'{name}.key', read(f'{files}.key'))
    return name


def revoking(name, issuer, *revoked, end='+7 days'):
    """The text of a revocation list."""
    return read(make('make_revocation_list', name, issuer, end, *revoked) + '.pem')


def counter(replica, name):
    return replica.client(tls=True).status().counters[name]


class Anchors(Case):
    def test_the_siblings_of_an_intermediate_are_not_trusted(self):
        replica = self.single('--tls', 'require', '--ca', intermediate('store'),
                              *identity(server_certificate()))
        self.assertIn('app.test', self.rkv(0, replica, *as_client(below('store', 'app')), 'whoami'))
        for files in below('laptops', 'laptop'), certificate('ann'):
            self.assertIn('unknown root', self.rkv(5, replica, *as_client(files), 'whoami'))

    def test_the_root_of_the_peers_has_issued_that_of_the_clients(self):
        replica = self.members(2)[0].start(
            '--tls', 'require', '--ca', intermediate('store'), *identity(server_certificate()),
            '--peer-tls', 'require', '--peer-ca', root(),
            *identity(server_certificate(), '--peer-'))
        poser = client_context(below('store', 'poser', 'IP:127.0.0.2'))
        with self.assertRaises(OSError), connect(LOCAL, replica.peer_port, poser) as client:
            client.null()
        replica.wait_for_log('peer port: TLS with .* failed: its certificate comes from --ca')

    def test_the_warning_watches_the_root_in_use(self):
        short = make('make_short_root', 'short', '+3 days') + '.pem'
        roots = write('roots', read(short) + read(root()))
        own = self.single('--tls', 'require', '--ca', roots,
                          *identity(certificate('short-server', f'IP:{LOCAL}', 'short')))
        own.wait_for_log('has [23] days left')
        other = self.single('--tls', 'require', '--ca', roots, *identity(server_certificate()))
        self.assertGreater(counter(other, 'certificate_seconds_left'), 300 * DAY_S)
        other.client(certificate('short-client', issuer='short')).null()
        self.assertLessEqual(counter(other, 'certificate_seconds_left'), 3 * DAY_S)


class Revocation(Case):
    def test_a_reload_shuts_out_a_client(self):
        ann, bob = certificate('ann'), certificate('bob')
        replica = self.single(*tls_options(), '--crl', write('list', revoking('none', 'ca')))
        revoked, kept = replica.client(ann), replica.client(bob)
        revoked.null()
        write('list', revoking('no-ann', 'ca', ann))
        write('list', openssl('crl', '-in', 'list', '-outform', 'der'))
        replica.reload()
        rest_of(revoked.transport.socket)
        replica.wait_for_log('closed a connection .*CN=ann is revoked by --crl')
        kept.null()
        self.assertIn('is revoked', self.rkv(5, replica, *as_client(ann), 'whoami'))

    def test_a_revoked_intermediate(self):
        app = below('store', 'app')
        lists = write('list', revoking('none', 'ca') + revoking('no-store', 'ca', 'store'))
        replica = self.single(*tls_options(), '--crl', lists)
        self.assertIn('is revoked', self.rkv(5, replica, *as_client(app), 'whoami'))
        self.rkv(0, replica, *as_client(below('laptops', 'laptop')), 'whoami')

    def test_a_peer_is_shut_out_in_both_directions(self):
        first, second = self.members(2)
        stolen = peer_certificate(second.host)
        first.start(*tls_options(), *peer_options(),
                    '--peer-crl', write('list', revoking('no-peers', 'peer-ca')))
        second.start(*peer_options(host=second.host))

        def peer():
            return first.client(tls=True).status().peers[0]

        wait_until(lambda: peer().up, first.log)
        write('list', revoking('no-second', 'peer-ca', stolen))
        first.reload()
        wait_until(lambda: not peer().up and 'is revoked' in peer().reason, peer)
        first.wait_for_log('peer port: TLS with .* failed.*is revoked by --peer-crl')
        self.assertIn('is revoked', self.rkv(5, first, *as_client(stolen), 'status'))

    def test_an_expired_or_missing_list_stays_in_force(self):
        ann = certificate('ann')
        replica = self.single(*tls_options(),
                              '--crl', write('list', revoking('old', 'ca', ann, end='-1 day')))
        replica.wait_for_log('list of CN=ca has expired on .*, but stays in force')
        self.assertIn('revocation list that has expired',
                      self.rkv(0, replica, *as_client(certificate('bob')), 'status'))
        os.remove('list')
        replica.reload('reload failed: --crl .*No such file')
        self.rkv(5, replica, *as_client(ann), 'whoami')
        self.assertEqual(counter(replica, 'security_problems'), 1 + 4)
        write('list', revoking('none', 'ca'))
        replica.reload()
        self.assertEqual(counter(replica, 'security_problems'), 0)

    def test_wrong_lists_and_options(self):
        root()
        os.makedirs('../pki/twin', exist_ok=True)
        root('twin/ca')
        for content, cause in ((read(root()), 'no revocation list'),
                               (revoking('none', 'ca')[:150], 'damaged'),
                               (revoking('of-twin', 'twin/ca'), 'not signed with the key')):
            write('list', content)
            self.assertIn(cause, self.refused_start(*tls_options(), '--crl', 'list'))
        self.assertIn('needs --ca', self.refused_start('--crl', 'list'))
        self.assertIn('needs --peer-ca', self.refused_start('--peer-crl', 'list'))


class Messages(Case):
    def test_a_failed_reload_of_the_rules_is_in_the_status(self):
        replica = self.single('--access', write('rules', f'net {LOCAL} admin\n'))
        write('rules', 'nonsense\n')
        replica.reload('reload failed')
        self.assertIn('failed to reload its access rules', self.rkv(0, replica, 'status'))
        write('rules', f'net {LOCAL} admin\n')
        replica.reload()
        self.assertNotIn('reload', self.rkv(0, replica, 'status'))

    def test_files(self):
        good = server_certificate()
        pem, key = read(f'{good}.pem'), read(f'{good}.key')
        bundle = openssl('pkcs12', '-export', '-in', f'{good}.pem', '-inkey', f'{good}.key',
                         '-passout', 'pass:word')
        for option, content, cause in (
                ('--cert', pem.replace(b'\n', b' '), 'lost its line ends'),
                ('--key', key.replace(b'\n', b'\\n'), 'lost its line ends'),
                ('--cert', base64.b64encode(pem), 'base64 -d'),
                ('--cert', bundle, 'PKCS#12'),
                ('--key', openssl('ecparam', '-name', 'secp256k1', '-genkey'), 'curve secp256k1')):
            files = {'--cert': f'{good}.pem', '--key': f'{good}.key', option: write('bad', content)}
            options = [word for pair in files.items() for word in pair]
            with self.subTest(cause):
                self.assertIn(cause, self.refused_start('--tls', 'require', *options))

    def test_names_and_usages(self):
        for name, names, usages, cause in (
                ('numeric', f'DNS:{LOCAL}', '', f'needs IP:{LOCAL}'),
                ('wild', 'DNS:*.test', '', 'wildcards do not count'),
                ('uri', 'URI:spiffe://test/a', '', 'a URI does not count'),
                ('rpc', f'IP:{LOCAL}', '1.3.6.1.5.5.7.3.34', 'rpcTLSClient are not enough')):
            with self.subTest(name):
                replica = self.single(*tls_options(files=certificate(name, names, usages=usages)))
                self.assertIn(cause, self.rkv(5, replica, *as_client(), 'whoami'))

    def test_the_log_has_the_mode_of_each_connection(self):
        replica = self.single(*tls_options('offer'), '--log-level', 'debug')
        replica.client().status()
        replica.wait_for_log(f'client port: no TLS with {LOCAL}')
        replica.client(certificate('ann')).status()
        replica.wait_for_log(f'client port: TLS with {LOCAL}.*ann.test')


if __name__ == '__main__':
    main()
