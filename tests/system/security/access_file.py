"""The file of rules as people write it, and what rkv and the log say about rights."""

import json
import re

import access_calls as calls
from access_calls import ask
from tls_harness import (LOCAL, Case, as_client, certificate, main, peer_options, tls_options,
                         wait_until, write)

GOOD = '# who, rights, prefix\n\nnet 127.0.0.1 read,write a/  # a comment\nnet 127.0.0.1 read b/\n'

EDITORS = {
    'CRLF': GOOD.replace('\n', '\r\n').encode(),
    'a byte order mark': GOOD.encode('utf-8-sig'),
    'a byte order mark before a rule': GOOD[GOOD.index('net'):].encode('utf-8-sig'),
    'UTF-16': GOOD.replace('\n', '\r\n').encode('utf-16'),
    'UTF-16, big-endian': ('\ufeff' + GOOD).encode('utf-16-be'),
    'tabs': GOOD.replace(' ', '\t').encode(),
    'no-break spaces': GOOD.replace(' ', '\u00a0').encode(),
    'a blank after the comma': GOOD.replace('read,', 'read, ').encode(),
    'no end of line': GOOD.rstrip().encode(),
    'indented, with blanks behind': GOOD.replace('\n', ' \t\n  ').encode(),
    'a comment in Latin-1': b'# f\xfcr alle\n' + GOOD.encode(),
}

WRONG_LINES = [
    'role ann read a/', 'name', 'name ann.test', 'name ann.test read', 'name ann.test reed a/',
    'name ann.test read write a/', 'name ann.test read a/ b/', 'name ann.test admin a/',
    'name ann.test read,admin a/', 'name ann.test read "a/', 'name ann.test read "\\q"',
    'name ann.test read "\\x4"', 'name *.test read a/', 'name "" read a/',
    'net 127.0.0.1/33 read a/', 'net 127.0.0.1/ read a/', 'net 127.0.0.1/-1 read a/',
    'net ::1/129 read a/', 'net 127.0.0.256 read a/', 'net 127.0.0 read a/',
    'net localhost read a/', 'name ann.test read \u201ca/\u201d',
    'name ann.test,bob.test read a/', 'name ann.test read a/,b/',
    'name ann.test read ' + 'k' * 4097,
]


class File(Case):
    def expect_good_rules(self, replica):
        client = replica.client()
        self.assertEqual([ask(client, call).status for call in (
            calls.put('a/k'), calls.get('b/k'), calls.put('b/k'), calls.get('c/k'))],
            ['OK', 'NOT_FOUND', 'DENIED', 'DENIED'])
        return client.status().counters['access_rules_hash']

    def start(self, rules, *options):
        replica = self.single('--access', write('rules', rules), *options)
        self.wait_for_cluster([replica])
        return replica

    def test_files_as_editors_save_them(self):
        replica = self.start(GOOD)
        usual = self.expect_good_rules(replica)
        for name, content in EDITORS.items():
            with self.subTest(name):
                write('rules', content)
                self.assertNotIn('failed', replica.reload('reloaded|reload failed'))
                self.assertEqual(self.expect_good_rules(replica), usual)

    def test_quoted_prefixes(self):
        prefixes = {'"a b"': b'a b', '"#"': b'#', r'"\""': b'"', r'"\\"': b'\\',
                    r'"\x00\xFf"': b'\0\xff', '\u00e4/': '\u00e4/'.encode()}
        client = self.start(''.join(f'net {LOCAL} write {text}\n' for text in prefixes)).client()
        for prefix in prefixes.values():
            self.assertEqual(ask(client, calls.put(prefix + b'k')).status, 'OK', prefix)
            self.assertEqual(ask(client, calls.put(prefix[:-1] + b'k')).status, 'DENIED', prefix)

    def test_a_wrong_line_stops_the_start(self):
        for line in WRONG_LINES:
            with self.subTest(line[:50]):
                rules = write('rules', f'{GOOD}{line}\n{GOOD}'.replace('\n', '\r\n'))
                self.assertIn(f'{rules}:5', self.refused_start('--access', rules, *tls_options()))

    def test_a_file_that_cannot_be_read_stops_the_start(self):
        self.assertRegex(self.refused_start('--access', 'missing'), 'missing.*No such file')
        self.assertRegex(self.refused_start('--access', '.'), 'directory')
        self.assertIn('no rule', self.refused_start('--access', write('rules', '# nothing\n')))

    def test_a_wrong_file_leaves_the_old_rules_in_force(self):
        replica = self.start(GOOD)
        before = self.expect_good_rules(replica)
        write('rules', f'net {LOCAL} admin\nnet {LOCAL} reed a/\n')
        self.assertRegex(replica.reload('reload failed'), 'rules:2.*stay in force')
        self.assertEqual(self.expect_good_rules(replica), before)
        client = replica.client()
        write('rules', f'net {LOCAL} admin\n')
        replica.reload()
        self.assertEqual(ask(client, calls.put('c/k')).status, 'OK')
        self.assertNotEqual(client.status().counters['access_rules_hash'], before)

    def test_the_log_names_refusals_and_counts_them(self):
        replica = self.start(GOOD, *tls_options('offer'))
        ann = replica.client(certificate('ann'), source='127.0.1.7')
        ask(ann, calls.page('x/first', 'x/last'))
        line = replica.wait_for_log('denied')
        for part in ('ann.test', '127.0.1.7', 'RANGE', 'x/first', 'x/last'):
            self.assertIn(part, line)
        ask(replica.client(), calls.put('\x1b[2J\nforged', 'the value'))
        replica.wait_for_log('denied.*forged')
        client = replica.client()
        for _ in range(500):
            ask(client, calls.get('c/same'))
        for number in range(2000):
            ask(client, calls.get(f'c/{number}'))
        self.assertEqual(client.status().counters['calls_denied'], 2502)
        replica.stop()
        # The count of a line follows after a minute: the unit tests of RepeatedLines see it.
        self.assertEqual(replica.log().count('c/same'), 1)
        self.assertLess(replica.log().count('\n'), 300)
        self.assertIsNone(re.search('\x1b|^forged|the value', replica.log(), re.M))

    def test_the_log_names_admins_and_counts_their_calls(self):
        replica = self.start(GOOD + 'name admin.test admin\n', *tls_options('offer'))
        admin = replica.client(certificate('two-names', 'DNS:localhost,DNS:admin.test'))
        self.assertEqual(ask(replica.client(), calls.grant(7)).status, 'OK')
        for _ in range(50):
            ask(admin, calls.read_lease(0, wants_all=True))
        ask(admin, calls.revoke(7))
        replica.wait_for_log('admin: admin.test .* lease revoke .* of another owner')
        self.assertEqual(len(re.findall('admin: admin.test .* all leases', replica.log())), 1)


class Commands(Case):
    RULES = 'name ann.test read a/\nname ann.test write a/in/\nname admin.test admin\n'

    def setUp(self):
        super().setUp()
        self.ann = as_client(certificate('ann'))

    def test_whoami(self):
        replica = self.single('--access', write('rules', self.RULES), *tls_options('offer'))
        said = self.rkv(0, replica, *self.ann, 'whoami')
        for pattern in ('ann.test', LOCAL, 'read on "a/"', 'write on "a/in/"'):
            self.assertRegex(said, pattern)
        self.assertNotIn('admin', said)
        self.assertIn('ann.test', str(json.loads(
            self.rkv(0, replica, *self.ann, '-w', 'json', 'whoami'))))
        said = self.rkv(0, replica, 'whoami')
        self.assertIn(LOCAL, said)
        self.assertNotRegex(said, 'ann|a/')
        self.assertRegex(self.rkv(0, self.single(), 'whoami'), 'everything|no access rules')

    def test_a_narrow_line(self):
        replicas = self.secure_cluster(3, '--access', write('rules', self.RULES))
        for command in ('health', 'health --write', 'status', 'replicas', 'member list',
                        'put a/in/k v', 'get a/in/k', 'ls a/', 'del a/in/k'):
            self.assertNotRegex(self.rkv(0, replicas, *self.ann, *command.split()), 'denied|differ')
        for command, right in (('put a/k v', 'write'), ('get b/k', 'read'), ('ls', 'read'),
                               ('incr a/k', 'write'), ('status --state-hash', 'admin'),
                               ('member remove 2', 'admin'), ('lease list', 'admin')):
            with self.subTest(command):
                self.assertIn(right, self.rkv(5, replicas, *self.ann, *command.split()))
        for command in ('status', 'health', 'replicas'):
            with self.subTest(f'{command} without a line'):
                self.rkv(5, replicas, *as_client(), command)

    def test_status_says_when_rules_differ(self):
        replicas = self.members(2)
        for each in replicas:
            each.start('--access', write(f'rules-{each.host}', self.RULES),
                       *tls_options(host=each.host), *peer_options(host=each.host))
        self.wait_for_cluster(replicas, *self.ann)

        def status():
            ended = self.try_rkv(replicas, *self.ann, 'status')
            return ended.stdout + ended.stderr

        second = f'rules-{replicas[1].host}'
        write(second, '# another order\n' + ''.join(reversed(self.RULES.splitlines(True))))
        replicas[1].reload()
        self.assertNotIn('differ', status())
        write(second, self.RULES + 'name bob.test read b/\n')
        replicas[1].reload()
        self.assertRegex(status(), 'rules.*differ|differ.*rules')
        replicas[1].stop()
        replicas[1].start(*tls_options(host=replicas[1].host), *peer_options(host=replicas[1].host))
        wait_until(lambda: re.search('rules.*differ|differ.*rules', status()), status)


if __name__ == '__main__':
    main()
