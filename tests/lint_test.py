#!/usr/bin/env python3
"""Plants faults in a small repository and sees that lint.py finds them."""

import glob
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

GOOD = 'int answer() {\n  int value = 1;\n  return value;\n}\n'
NULL_DEREFERENCE = 'int answer() {\n  int* value = nullptr;\n  return *value;\n}\n'
SHADOW = ('int answer(int value) {\n  if (value > 0) {\n    int value = 2;\n    return value;\n'
          '  }\n  return value;\n}\n')


@unittest.skipIf(MISSING, f'needs {" ".join(MISSING)}: sh scripts/deps.sh lint')
class LintTest(unittest.TestCase):
    """Each test has a repository of its own, with one good source."""

    def setUp(self):
        folder = tempfile.TemporaryDirectory()
        self.addCleanup(folder.cleanup)
        self.addCleanup(os.chdir, os.getcwd())
        os.chdir(folder.name)
        os.makedirs('tests')
        os.makedirs('.ci')
        for name in RULES:
            shutil.copy(f'{TOP}/{name}', name)
        programs = [shutil.copy(path, 'tests') for path in glob.glob(f'{TOP}/tests/lint*.py')]
        self.write('tests/lint_older_scripts.txt', '\n'.join([*programs, 'older.sh']))
        self.git('init', '-q')
        self.commit('src/one.cc', GOOD)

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
                              *arguments], env={'PATH': os.environ['PATH'], **tools}, text=True,
                             stdout=subprocess.PIPE, stderr=subprocess.STDOUT, check=False)
        self.assertIn(expected, run.stdout)
        self.assertEqual(run.returncode, status, run.stdout)
        return run.stdout

    def record(self):
        """Records HEAD and removes the stamps, as in a new clone. Returns the hash of the tools."""
        self.lint(0, '0 failed', '--record')
        shutil.rmtree('build')
        with open('.ci/linted', encoding='utf-8') as file:
            commit, tools = file.read().split()
        self.assertEqual(commit, self.git('rev-parse', 'HEAD'))
        return tools

    def test_a_null_dereference_fails_whatever_the_record_says(self):
        tools = self.record()
        commit = self.commit('src/one.cc', NULL_DEREFERENCE)
        self.lint(1, 'NullDereference')
        foreign = self.git('commit-tree', '-m', 'foreign', 'HEAD^{tree}')
        for name, reason in (('HEAD', 'full id'), (self.git('branch', '--show-current'), 'full id'),
                             (commit[:12], 'full id'), (foreign, 'no ancestor'),
                             ('1' * 40, 'not in this clone'), (commit, '1 of the others')):
            with self.subTest(name):
                self.write('.ci/linted', f'{name}\n{tools}\n')
                self.assertIn('NullDereference', self.lint(1, reason))

    def test_a_shallow_clone_checks_everything(self):
        self.record()
        self.commit('readme.txt', 'text\n')
        self.git('clone', '-q', '--depth', '1', f'file://{os.getcwd()}', 'shallow')
        os.chdir('shallow')
        self.assertIn('checking 1 new ones', self.lint(0, 'not in this clone'))

    def test_a_twentieth_of_the_recorded_sources_is_checked(self):
        for number in range(39):
            self.write(f'src/more_{number}.cc', '')
        self.commit('readme.txt', 'text\n')
        quick = {'CXX': 'true', 'CLANG_TIDY': 'true'}
        self.lint(0, 'checking 40 new ones', '--record', **quick)
        shutil.rmtree('build')
        self.lint(0, 'checking 0 new ones and 2 of the others', **quick)

    def test_a_shadowed_variable_fails_and_the_others_get_their_stamps(self):
        self.write('src/bad.cc', SHADOW)
        self.lint(1, 'shadow')
        self.lint(1, '1 sources checked, 1 failed')
        self.lint(0, '0 sources checked', '--only=src/one')

    def test_stamps_and_records_hold_only_for_the_same_tools_and_flags(self):
        self.commit('src/one.cc', NULL_DEREFERENCE)
        self.lint(0, '1 sources checked', '--record', CLANG_TIDY='true')
        self.assertIn('NullDereference', self.lint(1, 'other tools or flags'))
        self.commit('src/one.cc', SHADOW)
        self.lint(0, '1 sources checked', '--record', '--warnings=-Wall')
        self.assertIn('shadow', self.lint(1, 'other tools or flags'))

    def test_a_changed_header_has_its_sources_checked_again(self):
        self.write('src/one.h', '')
        self.write('src/one.cc', '#include "one.h"\n')
        self.lint(0, '1 sources checked')
        self.write('src/one.h', f'inline {SHADOW}')
        self.lint(1, 'shadow')

    def test_a_source_that_is_edited_during_its_check_gets_no_stamp(self):
        self.write('build/edit', 'touch src/one.cc\n')
        for _ in range(2):
            self.lint(0, 'edited meanwhile', CLANG_TIDY='sh build/edit')

    def test_the_format_of_recorded_files_is_checked(self):
        tools = self.record()
        commit = self.commit('src/one.h', 'int   answer( );\n')
        self.write('.ci/linted', f'{commit}\n{tools}\n')
        self.lint(1, 'make format')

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
