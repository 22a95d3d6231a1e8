"""Through the history, nobody learns a foreign key or a compacted value that the rules deny."""

import re

import access_calls as calls
from access_leaks import RulesCase
from tls_harness import as_client, certificate, main
from undo_harness import quiet_second


class History(RulesCase):
    def printed(self, status, name, line):
        result = self.try_rkv(self.replica, *as_client(certificate(name)), *line.split())
        self.assertEqual(result.returncode, status, f'{line}: {result.stderr}')
        return result.stdout + result.stderr

    def delete_all(self):
        self.printed(0, 'admin', 'del --all')
        return self.admin.status().applied

    def test_a_revision_of_two_owners(self):
        moment, revision = quiet_second(), self.delete_all()
        for line in ('log', 'log b/1', 'du', 'du b/', f'undo --yes {revision}', 'purge --yes',
                     'undo', 'undo --prefix b/', f'undo --yes --deleted {revision}',
                     f'undo --yes {revision} --prefix a/ --prefix b/', f'dump --at {moment}',
                     f'get --at {moment} b/1'):
            self.assertNotRegex(self.printed(5, 'ann', line), 'b/2|secret')
        self.assertNotIn('a/2', self.printed(5, 'writer', f'undo --yes {revision} --prefix a/'))
        self.printed(5, 'backup', f'undo --yes {revision}')
        self.assertEqual(self.admin.status().keys, 0)
        for line in ('log --prefix a/', 'du a/ --since 1h', 'undo --prefix a/2',
                     f'dump --prefix a/ --at {revision - 1}', f'undo --yes {revision} --prefix a/'):
            text = self.printed(0, 'ann', line)
            self.assertTrue('a/2' in text and not re.search(r'\bb/', text), text)
        self.assertEqual(self.admin.status().keys, 3)

    def test_only_an_admin_reads_behind_a_compaction(self):
        moment, revision = quiet_second(), self.delete_all()
        self.expect('OK', self.admin, calls.compact(self.admin.put(b'later', b'').position))
        for call in calls.review('a/', 'a0', revision), calls.kept_page('a/', 'a0', revision - 1):
            self.expect('DENIED', self.ann, call)
            self.expect('DENIED', self.named('backup'), call)
            self.assertIn(b'secret', calls.ask(self.admin, call).result.data)
        self.replica.wait_for_log('admin.test.* calls a read behind a compaction')
        for line in (f'undo --yes {revision}', f'undo --dry-run --since {moment}',
                     f'get --at {moment}', f'dump --at {revision - 1}'):
            self.assertNotRegex(self.printed(5, 'ann', line + ' --prefix a/'), 'a/2|secret')
        for line in ('log --prefix a/', 'log --prefix a/ --since 1', 'du a/ --since 1h',
                     'undo --prefix a/'):
            self.assertNotIn('a/2', self.printed(0, 'ann', line))
        self.assertIn('6 keys put', self.printed(0, 'admin', f'undo --yes {revision}'))

    def test_the_lease_of_another_owner(self):
        self.printed(0, 'team', 'put --ttl 600 a/leased 1')
        line = f'undo --yes --with-leases --prefix a/ {self.delete_all()}'
        self.assertIn('a/leased: its lease has ended, or is of', self.printed(1, 'ann', line))
        self.assertIn('1 key put', self.printed(0, 'team', line))


if __name__ == '__main__':
    main()
