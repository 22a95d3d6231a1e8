#!/usr/bin/env python3
"""Breaks each rule of include_rules.py in a small tree and sees that it is reported, and that what
is allowed is not."""

import os
import tempfile
import unittest

import include_rules


class IncludeRulesTest(unittest.TestCase):
    """Each test has a tree of its own, with a header in every folder of src/."""

    def setUp(self):
        self.tree = tempfile.TemporaryDirectory()
        self.addCleanup(self.tree.cleanup)
        self.addCleanup(os.chdir, os.getcwd())
        os.chdir(self.tree.name)
        for folder in ['scripts', 'tests'] + [f'src/{folder}' for folder in include_rules.HOUSE]:
            os.makedirs(folder, exist_ok=True)
        for folder in include_rules.HOUSE:
            self.write(f'src/{folder}/thing.h', '#pragma once\n')

    @staticmethod
    def write(path, text):
        with open(path, 'w', encoding='utf-8') as file:
            file.write(text)

    def reports(self, path, text):
        """What is said when this file has this text."""
        self.write(path, text)
        try:
            return include_rules.violations()
        finally:
            os.remove(path)

    def refuses(self, path, line, reason):
        """The line has to be reported, with this reason, and it alone."""
        with self.subTest(path=path, line=line):
            reports = self.reports(path, f'// First.\n{line}\n')
            self.assertEqual(len(reports), 1, reports)
            self.assertTrue(reports[0].startswith(f'{path}:2: '), reports)
            self.assertIn(reason, reports[0])

    def allows(self, path, line):
        """Nothing is said of the line."""
        with self.subTest(path=path, line=line):
            self.assertEqual(self.reports(path, line + '\n'), [])

    def test_arrows(self):
        self.refuses('src/replication/paxos/a.cc', '#include "replication/twopc/thing.h"',
                     'must not see src/replication/twopc')
        self.refuses('src/replication/twopc/a.h', '#include "replication/paxos/thing.h"',
                     'must not see src/replication/paxos')
        self.refuses('src/base/a.cc', '#include "model/kv/thing.h"',
                     'src/base must not see src/model/kv')
        self.refuses('src/rpc/a.cc', '#  include "server/service/thing.h"',
                     'must not see src/server/service')
        self.refuses('src/client/core/a.cc', '#include "server/replica/thing.h"',
                     'must not see src/server/replica')
        self.refuses('src/store/rocks/a.cc', '#include "replication/protocol/thing.h"',
                     'must not see src/replication/protocol')
        self.refuses('src/rkv/a.cc', '#include "store/rocks/thing.h"',
                     'must not see src/store/rocks')
        self.refuses('src/rkvd/a.cc', '#include "nowhere/thing.h"', 'is not in the house')
        self.refuses('src/model/kv/a.cc', '#include "base/missing.h"', 'there is no such file')
        self.refuses('src/model/kv/a.cc', '#include "thing.h"', 'does not say its folder')
        self.refuses('src/a.cc', '#include <map>', 'src/ itself')
        self.refuses('src/server/api/a.cc', '#include "rpc/thing.h"', 'must not see src/rpc')
        self.refuses('src/server/replica/a.cc', '#include "replication/paxos/thing.h"',
                     'must not see src/replication/paxos')
        self.allows('src/replication/paxos/a.cc', '#include "base/thing.h"')
        self.allows('src/rkvd/a.cc', '#include "replication/paxos/thing.h"')  # transitive
        self.allows('src/model/kv/a.cc', '#include "model/kv/thing.h"')

    def test_layers_of_the_gateway(self):
        self.refuses('src/etcd/proto/a.cc', '#include "etcd/keys/thing.h"', 'must not see')
        self.refuses('src/etcd/keys/a.cc', '#include "etcd/transport/thing.h"', 'must not see')
        self.refuses('src/etcd/a.cc', '#include "server/replica/thing.h"',
                     'must not see src/server/replica')
        self.refuses('src/etcd/keys/a.cc', '#include <thread>', 'the simulator runs this layer')
        self.allows('src/etcd/keys/a.cc', '#include "etcd/proto/thing.h"')

    def test_code_that_no_program_uses(self):
        own = '#include "model/kv/thing.h"\n'
        reports = self.reports('src/model/kv/thing.cc', own)
        self.assertIn('src/model/kv/thing.h:1: no program uses it', reports[0])
        self.write('src/rkvd/a.cc', own)
        self.assertEqual(self.reports('src/model/kv/thing.cc', own), [])

    def test_unit_tests_mirror_src(self):
        os.makedirs('tests/unit/store/log')
        os.makedirs('tests/unit/log')
        self.assertEqual(include_rules.violations(), ['tests/unit/log:1: src/ has no such folder'])

    def test_the_generated_header(self):
        self.refuses('src/server/replica/a.cc', '#include "kv.h"', 'kv.h belongs to')
        self.refuses('src/rkvd/a.cc', '#include <kv.h>', 'kv.h belongs to')
        self.refuses('src/rpc/a.cc', '// as in kv.h', 'src/rpc knows nothing of kv.x')
        self.refuses('src/rpc/a.cc', 'int program = KV_PROG;', 'src/rpc knows nothing of kv.x')
        self.allows('src/server/service/a.cc', '#include <kv.h>')
        self.allows('src/client/core/a.cc', '#include "kv.h"')

    def test_the_operating_system(self):
        for header in ('thread', 'mutex', 'chrono', 'fstream', 'sys/socket.h',
                       'netinet/in.h', 'rocksdb/db.h', 'rpc/rpc.h', 'unistd.h'):
            self.refuses('src/replication/protocol/a.cc', f'#include <{header}>',
                         f'free of the operating system: no <{header}>')
        self.refuses('src/base/env/a.h', '#include <sys/uio.h>', 'free of the operating system')
        self.allows('src/base/a.cc', '#include <cstring>')
        self.allows('src/store/rocks/a.cc', '#include <rocksdb/db.h>')

    def test_containers(self):
        line = 'std::unordered_map<int, int> map;'
        self.refuses('src/model/kv/a.cc', line, 'no unordered container')
        self.allows('src/rpc/a.cc', line)

    def test_sizes(self):
        self.refuses('src/model/kv/a.cc', '//' + 99 * 'x', 'longer than 100 characters')
        self.refuses('tests/a.sh', '#' + 100 * 'x', 'longer than 100 characters')
        self.allows('src/model/kv/a.cc', '//' + 98 * 'x')
        self.allows('src/model/kv/a.cc', '\n'.join(600 * ['// A line.']))
        self.assertEqual(self.reports('src/model/kv/a.cc', 601 * '// A line.\n'),
                         ['src/model/kv/a.cc:601: longer than 600 lines: '
                          'it does more than one thing'])

    def test_the_interface(self):
        program = 'program A {\n};\n'
        self.assertEqual(self.reports('kv.x', 'struct b {\n};\n' + program), [])
        self.assertEqual(self.reports('kv.x', program + 'struct b {\n};\n'),
                         ['kv.x:3: a type after a program, which rpcgen for Java refuses'])
        self.assertEqual(self.reports('kv.x', 'const A = 1;\nconst B = 1;\nconst A = 1;\n'),
                         ['kv.x:3: a second A, which rpcgen for Java refuses'])


if __name__ == '__main__':
    unittest.main()
