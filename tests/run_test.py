#!/usr/bin/env python3
"""Gives run.py a few tests of its own, and looks at their order and their times."""

import json
import os
import re
import shutil
import subprocess
import sys
import tempfile
import unittest
from pathlib import Path

HERE = Path(__file__).absolute().parent
# The parent ends at once, so nobody in the test waits for the process that computes.
DAEMON = '''(python3 -c 'import time
while time.process_time() < 0.5: pass' & echo $! >pid)
while kill -0 "$(<pid)" 2>/dev/null; do sleep 0.05; done
'''


class RunTest(unittest.TestCase):
    def setUp(self):
        folder = tempfile.TemporaryDirectory()
        self.addCleanup(folder.cleanup)
        self.top = Path(folder.name)
        (self.top / 'tests/system/topic').mkdir(parents=True)
        for name in 'run.py', 'run_records.py':
            shutil.copy(HERE / name, self.top / 'tests')
        self.times = self.top / 'cache/rkv/test-times.json'

    def run_tests(self, status, **scripts):
        """Returns the names in the order of their ends, and all that run.py has printed."""
        for name, text in scripts.items():
            (self.top / f'tests/system/topic/{name}_test.sh').write_text(text)
        ended = subprocess.run([sys.executable, self.top / 'tests/run.py', '-j', '1', *scripts],
                               env={**os.environ, 'XDG_CACHE_HOME': str(self.top / 'cache'),
                                    'TIMEOUT_FACTOR': '1'},
                               text=True, capture_output=True, check=False)
        self.assertEqual(ended.returncode, status, ended.stdout + ended.stderr)
        return re.findall(r'^(?:ok|FAILED) +(\w+)_test', ended.stdout, re.MULTILINE), ended.stdout

    def test_the_longest_comes_first_by_its_timeout_and_then_by_its_recorded_time(self):
        scripts = {'brief': '# timeout: 50\n', 'patient': '# timeout: 500\n'}
        self.assertEqual(self.run_tests(0, **scripts)[0], ['patient', 'brief'])
        self.assertEqual(set(json.loads(self.times.read_text())), {'brief_test', 'patient_test'})
        self.times.write_text('{"brief_test": 9, "patient_test": 1}')
        self.assertEqual(self.run_tests(0, **scripts)[0], ['brief', 'patient'])

    def test_a_corrupt_record_only_loses_the_order(self):
        self.times.parent.mkdir(parents=True)
        self.times.write_text('{"one')
        self.run_tests(0, one='')

    @unittest.skipUnless(shutil.which('tini'), 'needs tini')
    def test_the_cpu_time_includes_daemons(self):
        said = self.run_tests(0, daemon=DAEMON)[1]
        self.assertGreaterEqual(float(re.search(r'daemon_test .*CPU ([\d.]+) s', said)[1]), 0.5)

    def test_a_test_that_hangs_fails_and_records_no_time(self):
        said = self.run_tests(1, hung='# timeout: 1\nexec sleep 100\n')[1]
        self.assertIn('hung_test did not end within 1 s', said)
        self.assertEqual(json.loads(self.times.read_text()), {})


if __name__ == '__main__':
    unittest.main()
