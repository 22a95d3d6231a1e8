#!/usr/bin/env python3
"""Plants faults in a small repository and sees that lint.py finds them."""

import os
import shutil
import subprocess
import sys
import tempfile
import unittest

TOP = os.path.dirname(os.path.dirname(os.path.abspath(__file__)))
TOOLS = ('git', 'g++', 'clang-tidy-22', 'clang-format-22', 'shellcheck', 'flake8', 'mypy')
MISSING = [tool for tool in TOOLS if not shutil.which(tool)]
RULES = ('.clang-tidy', '.clang-format', '.shellcheckrc', '.flake8', '.mypy.ini', '.gitignore')
QUICK = {'CXX': 'true', 'CLANG_TIDY': 'true'}

GOOD = 'int answer() {\n  int value = 1;\n  return value;\n}\n'
BAD_NAME = 'int BadName() { return 1; }\n'
UNUSED_ALIAS = 'namespace one {}\nnamespace other = one;\n'
NULL_DEREFERENCE = 'int answer() {\n  int* value = nullptr;\n  return *value;\n}\n'
SHADOW = ('int answer(int value) {\n  if (value > 0) {\n    int value = 2;\n    return value;\n'
          '  }\n  return value;\n}\n')


@unittest.skipIf(MISSING, f'needs {" ".join(MISSING)}: sh scripts/deps.sh lint')
class LintTest(unittest.TestCase):
    """Each test has a cache and a repository of its own, with one good source."""

    def setUp(self):
        folder = tempfile.TemporaryDirectory()
        self.addCleanup(folder.cleanup)
        self.addCleanup(os.chdir, os.getcwd())
        self.home = folder.name
        os.makedirs(f'{self.home}/tree/tests')
        os.chdir(f'{self.home}/tree')
        os.makedirs('scripts/make')
        for name in (*RULES, 'tests/lint.py', 'scripts/make/units.sh'):
            shutil.copy(f'{TOP}/{name}', name)
        self.write('tests/lint_older_scripts.txt', 'tests/lint.py\nolder.sh\n')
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

    def lint(self, status, expected, *arguments, **tools):
        """Runs the lint, which must end with this status and print this text."""
        run = subprocess.run([sys.executable, '-B', 'tests/lint.py', '--warnings=-Wall -Wshadow',
                              *arguments], text=True,
                             env={'PATH': os.environ['PATH'], 'HOME': self.home, **tools},
                             stdout=subprocess.PIPE, stderr=subprocess.STDOUT, check=False)
        self.assertIn(expected, run.stdout)
        self.assertEqual(run.returncode, status, run.stdout)
        return run.stdout

    def test_a_unit_shows_the_faults_of_its_sources_and_headers_and_of_tests(self):
        self.write('src/layer/a/source.cc', BAD_NAME)
        self.write('src/layer/b/header.h', 'int OtherName();\n')
        self.write('src/layer/b/reader.cc', '#include "header.h"\n')
        self.write('tests/unit/compact_cppunit.h', '')
        self.commit('tests/unit/layer/a_test.cc', BAD_NAME)
        said = self.lint(1, '4 sources in 3 units')
        for name in 'source.cc', 'header.h', 'a_test.cc':
            self.assertRegex(said, f'{name}:1.*identifier-naming')

    def test_sources_outside_of_units_and_of_git_are_checked(self):
        self.write('src/main.cc', f'{BAD_NAME}int main() {{}}\n')
        shutil.rmtree('.git')
        self.lint(1, 'FAILED src/main.cc')

    def test_each_source_alone_shows_what_a_unit_hides(self):
        self.write('src/one.cc', NULL_DEREFERENCE)
        self.write('src/shadow.cc', SHADOW)
        self.write('src/alias.cc', UNUSED_ALIAS)
        self.write('src/user.cc', 'int user() { return answer(); }\n')
        self.lint(0, '1 units checked')
        said = self.lint(1, '4 failed', '--alone')
        for fault in 'one.cc.*NullDereference', '=shadow', 'unused-alias', 'user.cc.*not declared':
            self.assertRegex(said, fault)

    def test_a_pass_is_cached_for_other_clones_and_a_failure_is_not(self):
        self.commit('src/layer/bad.cc', BAD_NAME)
        self.lint(1, '2 units checked, 1 failed')
        self.git('clone', '-q', '.', '../other')
        os.chdir('../other')
        self.lint(1, '1 units checked, 1 failed')
        self.lint(1, '2 units checked', XDG_CACHE_HOME=f'{self.home}/elsewhere')

    def test_a_pass_holds_only_for_the_same_tools_flags_rules_and_headers(self):
        self.write('src/one.cc', BAD_NAME)
        self.lint(0, '1 units checked', CLANG_TIDY='true')
        self.lint(1, 'identifier-naming')
        self.write('src/one.cc', SHADOW)
        self.lint(0, '1 units checked', '--alone', '--warnings=-Wall')
        self.lint(1, 'shadow', '--alone')
        self.write('src/one.cc', '#include "one.h"\n')
        for path in 'src/one.h', 'src/one.h', '.clang-tidy':
            self.write(path, '' if os.path.exists(path) else '#pragma once\n')
            self.lint(0, '1 units checked', **QUICK)
            self.lint(0, '0 units checked', **QUICK)

    def test_a_source_that_is_edited_during_its_check_is_not_cached(self):
        self.write('build/edit', '[ "$1" = --version ] || touch src/one.cc\n')
        for _ in range(2):
            self.lint(0, 'edited meanwhile', CLANG_TIDY='sh build/edit')

    def test_the_format_is_checked(self):
        self.commit('src/one.h', 'int   answer( );\n')
        self.lint(1, 'make format', **QUICK)

    def test_only_new_shell_scripts_are_checked(self):
        for path, status, expected in (('older.sh', 0, '0 scripts checked'),
                                       ('newer.sh', 1, 'SC2086'), ('no_suffix', 1, 'SC2086')):
            self.write(path, '#!/bin/sh\nrm $1\n')
            self.lint(status, expected, f'--only={path}')

    def test_the_pass_of_a_script_holds_only_while_what_it_sources_is_the_same(self):
        self.write('user.sh', '#!/bin/sh\n. ./older.sh\necho "$name"\n')
        self.write('older.sh', 'name=one\n')
        self.lint(0, '1 scripts checked', '--only=user.sh')
        self.lint(0, '0 scripts checked', '--only=user.sh')
        self.write('older.sh', 'other=one\n')
        self.lint(1, 'SC2154', '--only=user.sh')

    def test_the_pass_of_a_format_holds_only_for_the_same_rules(self):
        self.lint(0, '1 units checked', **QUICK)
        self.write('.clang-format', 'IndentWidth: 8\n')
        self.lint(1, 'make format', **QUICK)

    def test_python_passes_flake8_and_outside_of_tests_has_types(self):
        self.write('tests/unused.py', 'import os\n')
        self.lint(1, 'F401', '--only=tests/unused.py')
        for path, status, expected in (('tests/plain.py', 0, '1 scripts checked'),
                                       ('clients/plain.py', 1, 'no-untyped-def')):
            self.write(path, f'def same(value):\n    return value  # {"x" * 80}\n')
            self.lint(status, expected, f'--only={path}')


if __name__ == '__main__':
    unittest.main()
