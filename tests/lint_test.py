#!/usr/bin/env python3
"""Plants faults in a small repository and sees that lint.py finds them."""

import os
import shutil
import subprocess
import sys
import tempfile
import unittest

TOP = os.path.dirname(os.path.dirname(os.path.abspath(__file__)))
TOOLS = ('git', 'g++', 'clang-tidy', 'clang-format', 'shellcheck', 'flake8', 'mypy')
MISSING = [tool for tool in TOOLS if not shutil.which(tool)]
RULES = ('.clang-tidy', '.clang-format', '.shellcheckrc', '.flake8', '.mypy.ini', '.gitignore')
QUICK = {'CXX': 'true', 'CLANG_TIDY': 'true'}

GOOD = 'int answer() {\n  int value = 1;\n  return value;\n}\n'
NULL_DEREFERENCE = 'int answer() {\n  int* value = nullptr;\n  return *value;\n}\n'
SHADOW = ('int answer(int value) {\n  if (value > 0) {\n    int value = 2;\n    return value;\n'
          '  }\n  return value;\n}\n')


@unittest.skipIf(MISSING, f'needs {" ".join(MISSING)}: sh scripts/deps.sh lint')
class LintTest(unittest.TestCase):
    """Each test has a cache and a repository of its own. Its release has one good source."""

    def setUp(self):
        folder = tempfile.TemporaryDirectory()
        self.addCleanup(folder.cleanup)
        self.addCleanup(os.chdir, os.getcwd())
        self.home = folder.name
        os.makedirs(f'{self.home}/tree/tests')
        os.chdir(f'{self.home}/tree')
        for name in (*RULES, 'tests/lint.py'):
            shutil.copy(f'{TOP}/{name}', name)
        self.write('tests/lint_older_scripts.txt', 'tests/lint.py\nolder.sh\n')
        self.git('init', '-q')
        self.base = self.commit('src/one.cc', GOOD)

    @staticmethod
    def write(path, text):
        os.makedirs(os.path.dirname(path) or '.', exist_ok=True)
        with open(path, 'w', encoding='utf-8') as file:
            file.write(text)

    @staticmethod
    def git(*arguments):
        settings = ['-c', 'user.name=test', '-c', 'user.email=test@example.org',
                    '-c', 'commit.gpgsign=false']
        return subprocess.check_output(['git', *settings, *arguments], text=True).strip()

    def commit(self, path, text):
        self.write(path, text)
        self.git('add', '.')
        self.git('commit', '-q', '-m', path)
        return self.git('rev-parse', 'HEAD')

    def lint(self, status, expected, *arguments, **tools):
        """Runs the lint, which must end with this status and print this text."""
        run = subprocess.run([sys.executable, '-B', 'tests/lint.py', '--warnings=-Wall -Wshadow',
                              f'--base={self.base}', *arguments], text=True,
                             env={'PATH': os.environ['PATH'], 'HOME': self.home, **tools},
                             stdout=subprocess.PIPE, stderr=subprocess.STDOUT, check=False)
        self.assertIn(expected, run.stdout)
        self.assertEqual(run.returncode, status, run.stdout)
        return run.stdout

    def release_with_40_sources(self):
        for number in range(39):
            self.write(f'src/more_{number}.cc', '#include "two.h"\n' * (number > 30))
        self.write('src/two.cc', '#include "two.h"\n\n#include "three.h"\n')
        self.write('src/three.h', '')
        self.git('rm', '-q', 'src/one.cc')
        self.base = self.commit('src/two.h', '')

    def test_what_differs_from_the_release_is_checked_and_a_twentieth_of_the_rest(self):
        self.release_with_40_sources()
        self.lint(0, '0 sources for what has changed, and 2 of 40 others', **QUICK)
        self.commit('src/more_1.cc', NULL_DEREFERENCE)
        self.write('src/more_2.cc', SHADOW)
        self.write('src/new.cc', SHADOW)
        said = self.lint(1, '3 failed')
        self.assertRegex(said, 'more_1.cc.*NullDereference')
        self.assertRegex(said, 'new.cc.*shadow')

    def test_a_changed_header_is_checked_through_one_source(self):
        self.release_with_40_sources()
        self.write('src/two.h', f'inline {SHADOW}')
        self.assertIn('shadow', self.lint(1, 'FAILED src/two.cc', '--only=src/two.h'))
        self.write('src/more_1.cc', '#include "two.h"\n')
        self.lint(0, '1 sources for what has changed', **QUICK)

    def test_without_history_a_twentieth_and_what_is_not_committed_are_checked(self):
        self.commit('src/one.cc', SHADOW)
        self.git('clone', '-q', '--depth', '1', f'file://{os.getcwd()}', '../shallow')
        os.chdir('../shallow')
        self.write('src/new.cc', SHADOW)
        self.assertIn('2 failed', self.lint(1, 'does not have the commit'))
        shutil.rmtree('.git')
        self.assertIn('1 failed', self.lint(1, 'does not have the commit'))

    def test_a_pass_is_cached_for_other_clones_and_a_failure_is_not(self):
        self.commit('src/bad.cc', SHADOW)
        self.lint(1, '2 sources checked, 1 failed')
        self.git('clone', '-q', '.', '../other')
        os.chdir('../other')
        self.lint(1, '1 sources checked, 1 failed')
        self.lint(1, '2 sources checked', XDG_CACHE_HOME=f'{self.home}/elsewhere')

    def test_a_pass_holds_only_for_the_same_tools_flags_rules_and_headers(self):
        self.write('src/one.cc', NULL_DEREFERENCE)
        self.lint(0, '1 sources checked', CLANG_TIDY='true')
        self.lint(1, 'NullDereference')
        self.write('src/one.cc', SHADOW)
        self.lint(0, '1 sources checked', '--warnings=-Wall')
        self.lint(1, 'shadow')
        self.write('src/one.cc', '#include "one.h"\n')
        for path in 'src/one.h', 'src/one.h', '.clang-tidy':
            self.write(path, '' if os.path.exists(path) else '#pragma once\n')
            self.lint(0, '1 sources checked', **QUICK)
            self.lint(0, '0 sources checked', **QUICK)

    def test_a_source_that_is_edited_during_its_check_is_not_cached(self):
        self.write('build/edit', '[ "$1" = --version ] || touch src/one.cc\n')
        for _ in range(2):
            self.lint(0, 'edited meanwhile', CLANG_TIDY='sh build/edit')

    def test_the_format_of_released_files_is_checked(self):
        self.base = self.commit('src/one.h', 'int   answer( );\n')
        self.lint(1, 'make format', **QUICK)

    def test_only_new_shell_scripts_are_checked(self):
        for path, status, expected in (('older.sh', 0, '0 scripts checked'),
                                       ('newer.sh', 1, 'SC2086'), ('no_suffix', 1, 'SC2086')):
            self.write(path, '#!/bin/sh\nrm $1\n')
            self.lint(status, expected, f'--only={path}')

    def test_python_passes_flake8_and_outside_of_tests_has_types(self):
        self.write('tests/unused.py', 'import os\n')
        self.lint(1, 'F401', '--only=tests/unused.py')
        for path, status, expected in (('tests/plain.py', 0, '1 scripts checked'),
                                       ('clients/plain.py', 1, 'no-untyped-def')):
            self.write(path, f'def same(value):\n    return value  # {"x" * 80}\n')
            self.lint(status, expected, f'--only={path}')


if __name__ == '__main__':
    unittest.main()
