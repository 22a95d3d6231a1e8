"""Only the host that the member list names may join, or an admin.

Needs the addresses of access_join_test.sh.
"""

import access_calls as calls
from access_calls import ask
from tls_harness import (DEADLINE_S, Case, Replica, as_client, certificate, main, peer_certificate,
                         peer_options, tls_options, wait_until, write)

FIRST, NEW, OTHER = '192.0.2.1', '192.0.2.2', '192.0.2.3'
RULES = f'name admin.test admin\nnet {OTHER} read,write ""\n'


class Join(Case):
    def begin(self, options, client_options):
        """A cluster of one replica that waits for a second one."""
        self.first, self.new = Replica(self, FIRST), Replica(self, NEW)
        self.first.base = ['--data-dir', self.first.data, '--id', '1', '--replicas', write(
            'replicas', f'1 {FIRST} {self.first.port} {self.first.peer_port}\n')]
        self.first.start('--create', '--cluster-id', '1' * 32, *options)
        self.client_options = client_options
        self.wait_for_cluster([self.first], *client_options)
        self.rkv(0, self.first, *client_options, 'member', 'add', '--no-wait',
                 f'{self.new.address}:{self.new.peer_port}')
        self.first.wait_for_log('has started.*peers at')
        self.wait_for_writes(self.first, *client_options)
        self.new.base = ['--data-dir', self.new.data, '--join', self.first.address]

    def expect_refusal(self, **how):
        answer = ask(self.first.client(**how), calls.join(2))
        self.assertEqual(answer.status, 'DENIED', answer.reason)

    def expect_to_join(self, *options):
        self.new.start(*options)
        wait_until(lambda: self.try_rkv(self.first, *self.client_options, 'member', 'move-leader',
                                        '2').returncode == 0, self.new.log)

    def expect_failure(self, cause, *options):
        self.new.launch(*options).wait_for_log(cause)
        self.assertNotEqual(self.new.process.wait(DEADLINE_S), 0)

    def test_by_address(self):
        options = ['--access', write('rules', RULES), '--peer-tls', 'off']
        self.begin([*options, *tls_options('offer', host=FIRST)], as_client(certificate('admin')))
        self.expect_refusal(source=OTHER)
        self.expect_refusal(source='127.0.0.1')
        self.expect_refusal(source=NEW, udp=True)
        self.first.wait_for_log(f'denied.*JOIN.*{OTHER}')
        self.expect_to_join(*options)

    def test_by_address_if_only_peers_have_tls(self):
        self.begin(peer_options(host=FIRST), [])
        self.expect_refusal(source=OTHER)
        self.expect_to_join(*peer_options(host=NEW))

    def test_by_certificate(self):
        rules = ['--access', write('rules', RULES)]
        self.begin([*rules, *tls_options(host=FIRST), *peer_options(host=FIRST)],
                   as_client(certificate('admin')))
        self.expect_refusal(source=NEW, tls=True)
        self.expect_refusal(source=NEW, files=certificate('of-a-client', f'IP:{NEW}'))
        self.expect_refusal(source=NEW, files=peer_certificate(OTHER))
        self.expect_failure('certificate', *tls_options(host=NEW), '--peer-tls', 'off')
        self.expect_failure('requires TLS')
        self.expect_to_join(*rules, *tls_options(host=NEW), *peer_options(host=NEW))

    def test_a_caller_without_a_rule_gets_one_text(self):
        self.begin(['--access', write('rules', RULES), '--peer-tls', 'off',
                    *tls_options('offer', host=FIRST)], as_client(certificate('admin')))
        stranger = self.first.client()
        answers = {ask(stranger, calls.join(number))[:2] for number in range(4)}
        self.assertEqual([status for status, _ in answers], ['DENIED'])
        self.first.wait_for_log('denied.*JOIN.*has joined already')

    def test_a_removed_member_has_no_standing(self):
        self.begin(['--access', write('rules', RULES), *tls_options(host=FIRST),
                    *peer_options(host=FIRST)], as_client(certificate('admin')))
        member = self.first.client(peer_certificate(NEW))
        self.assertEqual(ask(member, calls.status()).status, 'OK')
        self.rkv(0, self.first, *self.client_options, 'member', 'remove', '2')
        self.first.wait_for_log('admin: admin.test .* asks to remove replica 2: accepted')
        for call in (calls.status(), calls.bare('MEMBERS'), calls.health(True)):
            self.assertRegex(ask(member, call).reason, 'no member')
        own = self.first.client(peer_certificate(FIRST))
        self.assertEqual(ask(own, calls.status()).status, 'OK')

    def test_a_member_needs_a_host(self):
        self.begin([], [])
        for host in ('a\nb', 'a 1 2\n2 b', '<b>', 'a b', 'a#', '1.2.3'):
            arguments = calls.words(1, 0) + calls.opaque(host) + calls.words(1, 2) + calls.END
            answer = ask(self.first.client(), ('CHANGE_MEMBERS', arguments))
            self.assertRegex(answer.reason, '^[^\n]* is not a host name or address')

    def test_a_single_replica_needs_a_choice_for_its_peers(self):
        single = self.single(*tls_options(), '--client-cert', 'optional')
        self.wait_for_cluster([single], *as_client())
        ended = self.try_rkv(single, *as_client(), 'member', 'add', '--no-wait', '127.0.0.2')
        self.assertNotEqual(ended.returncode, 0)
        self.assertIn('--peer-tls', ended.stderr)


if __name__ == '__main__':
    main()
