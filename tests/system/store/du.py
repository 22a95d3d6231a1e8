"""rkv du on a large cluster made small."""

import unittest

import access_calls as calls
from store_cluster import names, puts
from undo_harness import Case


class Du(Case):
    def rows(self, replica, *arguments):
        return [(each.pop('prefix'), *each.values())
                for each in self.json(replica, 'du', *arguments)['prefixes']]

    def test_it_reads_little_and_agrees_with_the_limit(self):
        replica = self.single('--compare-s', 0)
        for number in range(10):
            replica.run(puts(names(f'/app/{number}/', 400 + number), 9922))
        replica.restart()
        before = replica.wait_for_rest()
        self.assertEqual(self.rows(replica, '/app', '--limit', 2),
                         [('/app/9/', 4_090_000, 409), ('/app/8/', 4_080_000, 408)])
        self.assertLess(replica.read_bytes() - before, 10_000_000)
        self.assertEqual([row[0] for row in self.rows(replica)], ['/app/', 'ballast/'])
        self.assertEqual(self.rows(replica, '--depth', 2)[0][0], '/app/9/')
        size = self.json(replica, 'limit')['size_bytes']
        self.assertEqual(self.json(replica, 'du', '--limit', 1)['total']['size_bytes'], size)
        self.rkv(replica, 'limit', size)
        self.assertIn("'rkv du'", self.rkv(replica, 'status'))
        self.assertIn("'rkv du'", self.ends_with(6, replica, 'put', 'one', 'more'))

    def test_it_advises_a_separator_where_most_keys_have_no_slash(self):
        replica = self.single()
        replica.run(puts(names('user:', 500), 10))
        self.assertNotIn('--separator', self.ends_with(0, replica, 'du'))
        replica.run(puts(names('session:', 3000), 10))
        self.assertIn('try --separator :', self.ends_with(0, replica, 'du'))
        self.assertEqual([(row[0], row[2]) for row in self.rows(replica, '--separator', ':/')],
                         [('ballast/', 2000), ('session:', 3000), ('user:', 500)])
        self.ends_with(2, replica, 'du', '--separator=')

    def test_since_adds_the_busy_and_the_deleted(self):
        replica = self.single()
        replica.run(puts(names('gone/', 300), 24))
        since = replica.status().applied + 1
        self.rkv(replica, 'del', '--prefix', 'gone/')
        replica.run(puts(names('single-', 3000), 0))
        replica.run([calls.put('hot/\x1b')] * 500)
        self.assertEqual(self.rows(replica, '--limit', 1, '--since', since),
                         [('ballast/', 5_128_000, 2000, 0, 0), ('hot/', 70, 1, 500, 70),
                          ('gone/', 0, 0, 300, -30_000)])
        self.assertIn('hot/\\x1b', self.rkv(replica, 'du', 'hot/'))
        self.assertRegex(self.rkv(replica, 'du'), r'\(others of up to .*, such as single-')
        self.assertEqual(self.rows(replica, 'none/'), [])


if __name__ == '__main__':
    unittest.main(verbosity=2)
