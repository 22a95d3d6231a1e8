"""For lint.py: the programs that check files. Each check prints its findings when it ends.

CXX, CLANG_TIDY, CLANG_FORMAT, SHELLCHECK, FLAKE8 and MYPY in the environment name other programs.
"""

import hashlib
import os
import re
import shlex
import subprocess
import sys

from lint_tree import SUITE_HEADER, SUITES

# How many states of a function the static analyzer follows: a quarter of what it would by itself,
# for a third of the time.
ANALYZER = [f'--extra-arg={word}' for word in
            ('-Xclang', '-analyzer-config', '-Xclang', 'max-nodes=50000')]
LANGUAGE = ['-x', 'c++', '-std=c++20']
OLDER_SCRIPTS = 'tests/lint_older_scripts.txt'
SHELL_LINE = re.compile(rb'#!.*\b(ba|da)?sh\b')
PYTHON_LINE = re.compile(rb'#!.*\bpython')


def program(variable, default):
    """The first words of a command."""
    return shlex.split(os.environ.get(variable) or default)


def run(command):
    """Whether a command succeeds, and its output."""
    try:
        ended = subprocess.run(command, stdin=subprocess.DEVNULL, stdout=subprocess.PIPE,
                               stderr=subprocess.STDOUT, check=False)
    except OSError as error:
        sys.exit(f'lint: {command[0]}: {error.strerror}; sh scripts/deps.sh lint installs it')
    return ended.returncode == 0, ended.stdout.decode(errors='replace')


def passes(command):
    """Whether a command succeeds. If not, its output is printed."""
    succeeded, output = run(command)
    if not succeeded:
        print(output, end='', flush=True)
    return succeeded


def version(command):
    """The first version number that a command prints. The rest may tell of the machine."""
    found = re.search(r'\d+(\.\d+)+', run(command)[1])
    return found[0] if found else 'none'


def is_formatted(paths):
    """Whether clang-format accepts these files."""
    return passes([*program('CLANG_FORMAT', 'clang-format'), '--dry-run', '--Werror', *paths])


class SourceChecker:
    """The compiler and clang-tidy."""

    def __init__(self, includes, warnings, generated):
        """`generated` is the folder of the headers that are made; `includes` names it too."""
        self.compiler = program('CXX', 'g++')
        self.tidy = program('CLANG_TIDY', 'clang-tidy')
        self.compiler_flags = [*LANGUAGE, *warnings, *includes]
        self.tidy_flags = ['--quiet', *ANALYZER, '--', *LANGUAGE, *includes]
        self.preludes = {}
        words = [version([*self.compiler, '-dumpfullversion', '-dumpversion']), *self.compiler[1:],
                 *self.compiler_flags,
                 version([*self.tidy, '--version']), *self.tidy[1:], *self.tidy_flags]
        words = ['GENERATED' if word == generated else word for word in words]
        # Of the versions and the flags. It is the same for every folder of a build.
        self.hash = hashlib.sha256('\0'.join(words).encode()).hexdigest()

    def precompile(self, headers, for_suites, folder):
        """Compiles headers once, for the suites of tests or for all other sources."""
        prelude = f'{folder}/{"suites" if for_suites else "others"}.h'
        names = headers + [os.path.abspath(SUITE_HEADER)] * for_suites
        with open(prelude, 'w', encoding='utf-8') as file:
            file.writelines(f'#include "{name}"\n' for name in names)
        # If this fails, the compiler reads the header with each source and reports the error there.
        run([*self.compiler, *self.compiler_flags, '-Werror', '-x', 'c++-header', prelude])
        self.preludes[for_suites] = ['-include', prelude]

    def check(self, source):
        """Whether a source passes. The compiler is much quicker, so it comes first."""
        prelude = self.preludes.get(source.startswith(SUITES), [])
        return (passes([*self.compiler, *self.compiler_flags, '-Werror', '-fsyntax-only', *prelude,
                        source]) and
                passes([*self.tidy, source, *self.tidy_flags]))


def script_checks(path):
    """The commands that check a file: none unless it is a script."""
    with open(path, 'rb') as file:
        first_line = file.readline(200)
    if path.endswith('.sh') or SHELL_LINE.match(first_line):
        return [[*program('SHELLCHECK', 'shellcheck'), path]]
    if not path.endswith('.py') and not PYTHON_LINE.match(first_line):
        return []
    types = [] if path.startswith('tests/') else [[*program('MYPY', 'mypy'), path]]
    return [[*program('FLAKE8', 'flake8'), path], *types]


def new_scripts(paths):
    """The scripts among these files, without those that are older than their checks."""
    with open(OLDER_SCRIPTS, encoding='utf-8') as file:
        older = set(file.read().splitlines())
    return [path for path in paths if path not in older and script_checks(path)]


def check_script(path):
    """Whether a script passes all its checks."""
    return all([passes(command) for command in script_checks(path)])
