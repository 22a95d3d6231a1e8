"""The cases of joining_tls_test.sh. Only under --one-root is a host an admin."""

import tls_harness as tls
from named_hosts import DENIED, Case, Host

SERVICE = 'rkv.test'


def peer_certificate(name, issuer='peer-ca'):
    return tls.certificate(f'{issuer}-{name}', f'DNS:{name}', issuer)


class Secure(Case):
    def setUp(self):
        super().setUp()
        self.client = tls.as_client(tls.certificate('admin'))
        self.rules = tls.write('rules', 'name admin.test admin\n')

    def secure(self, host, peer_options=None):
        """By default it has a peer certificate with its name."""
        server = tls.certificate(f'server-{host.name}', f'DNS:{host.name},DNS:{SERVICE}')
        if peer_options is None:
            peer_options = tls.peer_options(files=peer_certificate(host.name))
        host.base[4:] = [*tls.tls_options(files=server), *peer_options, '--access', self.rules]
        host.https, host.address = tls.client_context(alpn=()), host.name
        return host

    def hosts(self, count=3):
        return [self.secure(each) for each in super().hosts(count)]

    def test_founding_and_a_lost_disk_need_no_admin(self):
        hosts = self.hosts()
        for each in hosts:
            each.base += ['--client-cert', 'require']
        self.found(hosts)
        self.replace_disk(hosts[0], hosts)
        self.expect_keys(hosts)

        self.client = tls.as_client(peer_certificate(hosts[0].name))
        for command in ('get', 'first'), ('member', 'add', 'other.test', '--no-wait'):
            self.rkv(DENIED, hosts[1], *command)

    def test_founding_and_a_lost_disk_under_one_root(self):
        hosts = self.hosts()
        tls.write(self.rules, ''.join(f'name {name} admin\n' for name in
                                      ('admin.test', *(each.name for each in hosts))))
        for each in hosts:
            self.secure(each, ['--one-root', '--peer-tls', 'require', '--peer-ca', tls.root(),
                               *tls.identity(peer_certificate(each.name, 'ca'), '--peer-')])
        self.replace_disk(self.found(hosts)[0], hosts)
        self.expect_keys(hosts)

    def test_one_name_for_all_hosts_and_a_lost_disk_after_a_restore(self):
        hosts = self.found(self.with_one_name(self.hosts(), SERVICE))
        before = self.status_of(hosts[0])['cluster']
        self.rkv(0, hosts, 'backup', 'dump')
        self.rkv(0, hosts, 'put', 'first', 'overwritten')
        self.rkv(0, hosts, 'restore', '--yes', '--no-backup', 'dump')
        self.replace_disk(hosts[1], hosts)
        self.expect_keys(hosts)
        self.assertNotEqual(self.status_of(hosts[1])['cluster'], before)

    def test_a_host_must_prove_its_name(self):
        hosts = first, second, third = self.found(self.hosts())
        rows = self.rows(first)
        third.lose_disk()
        # The lost host comes back with a wrong peer certificate, and at last with none.
        for reason, options in (
                ('does not have the name', tls.peer_options(files=peer_certificate(second.name))),
                ('unknown root', ['--peer-tls', 'require', '--peer-ca', tls.root('other-ca'),
                                  *tls.identity(peer_certificate(third.name, 'other-ca'),
                                                '--peer-')]),
                ('JOIN as kv3.test is refused', ['--peer-tls', 'off'])):
            self.secure(third, options).up().wait_until_it_says(reason)
            self.expect_empty(third)
            self.assertEqual(self.rows(first), rows)
            third.lose_disk()
        self.secure(third).up()
        self.wait_for_voters(hosts)

    def test_init_needs_the_certificates_of_the_others(self):
        hosts = first, second = self.hosts(2)
        impostor = self.secure(Host(self, 'other.test', first.join))
        impostor.machine, impostor.host, impostor.https = second.machine, second.host, None
        self.start_empty([first])
        impostor.up().wait_for_log('--init')
        said = first.run(1, '--init')
        self.assertIn(second.name, said)
        self.assertIn('certificate', said)
        impostor.stop()
        self.start_empty([second])
        first.run(0, '--init')
        self.wait_for_voters(hosts)


if __name__ == '__main__':
    tls.main()
