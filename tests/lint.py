#!/usr/bin/env python3
"""Checks the format of all C++ files, the newer scripts, and some of the C++ sources.

A source is compiled alone with all warnings as errors, and clang-tidy reads it. The lint takes the
sources that differ from --base, one source for each header that differs, and a twentieth of the
others. The last commit that changed C++ chooses that twentieth.

Each pass is an empty file in ${XDG_CACHE_HOME:-~/.cache}/rkv-lint. Its name is the hash of the
source, its headers in this project, the rules, and the versions and flags of the tools.

CXX, CLANG_TIDY, CLANG_FORMAT, SHELLCHECK, FLAKE8 and MYPY in the environment name other programs.
"""

import argparse
import concurrent.futures
import functools
import hashlib
import os
import re
import shlex
import signal
import subprocess
import sys
import tempfile
from pathlib import Path

CACHE = Path(os.environ.get('XDG_CACHE_HOME') or Path.home() / '.cache', 'rkv-lint').absolute()
OLDER_SCRIPTS = 'tests/lint_older_scripts.txt'
SAMPLE_ONE_IN = 20
FILES_PER_FORMAT_CALL = 50
LANGUAGE = ['-x', 'c++', '-std=c++20']
# How many states of a function the static analyzer follows: a quarter of what it would by itself,
# for a third of the time.
ANALYZER = [f'--extra-arg={word}' for word in
            ('-Xclang', '-analyzer-config', '-Xclang', 'max-nodes=50000')]
INCLUDE = re.compile(r'^[ \t]*#[ \t]*include[ \t]*[<"]([^>"]+)[>"]', re.MULTILINE)
# Headers that are made, and of what.
GENERATED = {'kv.h': 'kv.x', 'kv_types.inc': 'kv.x', 'ledger.h': 'tests/unit/rpc/ledger.x',
             'etcd.pb.h': 'src/etcd/proto/etcd.proto'}
# The sources of these folders are compiled with a header that they do not name.
SUITES = ('tests/unit/', 'tests/contract/')
SUITE_HEADER = 'tests/unit/compact_cppunit.h'


def say(line):
    """Prints a line at once and in one piece."""
    print(f'lint: {line}\n', end='', flush=True)


def program(variable, default):
    """The first words of a command."""
    return shlex.split(os.environ.get(variable) or default)


def run(*command):
    """Whether a command succeeds, and its output."""
    try:
        ended = subprocess.run(command, stdin=subprocess.DEVNULL, stdout=subprocess.PIPE,
                               stderr=subprocess.STDOUT, check=False)
    except OSError as error:
        sys.exit(f'lint: {command[0]}: {error.strerror}; sh scripts/deps.sh lint installs it')
    return ended.returncode == 0, ended.stdout.decode(errors='replace')


def passes(*command):
    """Whether a command succeeds. If not, its output is printed."""
    succeeded, output = run(*command)
    if not succeeded:
        print(output, end='', flush=True)
    return succeeded


def git(command, *arguments):
    """The names that a git command lists; None if it fails."""
    succeeded, output = run('git', command, '-z', *arguments)
    return set(output.split('\0')) if succeeded else None


def working_files():
    """The files that git has or would take. Outside of a clone, all files but those of build."""
    listed = (git('ls-files', '-c', '-o', '--exclude-standard') or set()) - {''}
    listed = listed or {str(path) for path in Path().rglob('*') if path.parts[0] != 'build'}
    return sorted(path for path in listed
                  if os.path.isfile(path) and not path.startswith('tests/fuzz/corpus/'))


def differing_files(base):
    """The files that differ from a commit. Without that commit, those that are not committed."""
    differing = git('diff', '--name-only', '--relative', base, '--')
    if differing is None:
        say(f'git does not have the commit {base} here, so only uncommitted files count as '
            'changed; the whole lint needs a clone with its history')
        differing = git('diff', '--name-only', '--relative', 'HEAD', '--') or set()
    return differing | (git('ls-files', '-o', '--exclude-standard') or set())


@functools.cache
def first_read(path):
    """The time of a file's last change, and its text, when the lint first looked at it."""
    return os.stat(path).st_mtime_ns, Path(path).read_text(encoding='latin-1')


@functools.cache
def included_by(path):
    """The files of this project that a file includes itself."""
    def find(name):
        paths = (os.path.normpath(os.path.join(place, name))
                 for place in (os.path.dirname(path), 'src', 'tests', 'src/librkv'))
        return next(filter(os.path.isfile, paths), GENERATED.get(name))

    return set(map(find, INCLUDE.findall(first_read(path)[1]))) - {None}


@functools.cache
def inputs(source):
    """A source, every header of the project that is read with it, and its rules."""
    seen = new = {source, SUITE_HEADER} if source.startswith(SUITES) else {source}
    while new := set().union(*map(included_by, new)) - seen:
        seen = seen | new
    rules = (str(folder / '.clang-tidy') for folder in Path(source).parents)
    return seen | set(filter(os.path.isfile, rules))


def choose(files, sources, differing):
    """Which of all `sources` are checked for the sake of these files."""
    chosen = [path for path in files if path.endswith('.cc') and path in differing]
    for header in files:
        if (header in differing and header.endswith(('.h', *GENERATED.values())) and
                not any(header in inputs(path) for path in chosen)):
            own = str(Path(header).with_suffix('.cc'))
            readers = [path for path in sources if header in inputs(path)]
            chosen += sorted(readers, key=lambda path: (path != own, len(inputs(path))))[:1]
    commit = git('log', '-1', '--format=%H', '--', '*.cc', '*.h') or ()
    others = sorted((path for path in files if path.endswith('.cc') and path not in chosen),
                    key=lambda path: hashlib.sha256(f'{sorted(commit)} {path}'.encode()).digest())
    sample = others[:(len(others) + SAMPLE_ONE_IN - 1) // SAMPLE_ONE_IN]
    say(f'{len(chosen)} sources for what has changed, and {len(sample)} of {len(others)} others')
    return chosen + sample


class SourceChecker:
    """The compiler and clang-tidy, with the cache of their passes."""

    def __init__(self, includes, warnings):
        compiler, self.tidy = program('CXX', 'g++'), program('CLANG_TIDY', 'clang-tidy')
        self.compile = [*compiler, *LANGUAGE, *warnings, *includes, '-Werror']
        self.tidy_flags = ['--quiet', *ANALYZER, '--', *LANGUAGE, *includes]
        # Only the first number: the rest of what they print may tell of the machine.
        versions = [re.findall(r'\d+(?:\.\d+)+', run(*tool, '--version')[1])[:1]
                    for tool in (compiler, self.tidy)]
        self.tools = [versions, self.compile, self.tidy, self.tidy_flags]
        self.preludes = {}

    def pass_file(self, source):
        """The file that exists if the source has passed as it was first read."""
        texts = [(path, first_read(path)[1]) for path in sorted(inputs(source))]
        return CACHE / hashlib.sha256(repr((self.tools, source, texts)).encode()).hexdigest()

    def precompile(self, headers, for_suites, folder):
        """Compiles headers once, for the suites of tests or for all other sources."""
        prelude = self.preludes[for_suites] = f'{folder}/{"suites" if for_suites else "others"}.h'
        names = headers + [os.path.abspath(SUITE_HEADER)] * for_suites
        Path(prelude).write_text(''.join(f'#include "{name}"\n' for name in names), 'utf-8')
        # If this fails, the compiler reads the header with each source and reports the error there.
        run(*self.compile, '-x', 'c++-header', prelude)

    def check(self, source):
        """Whether a source passes. The compiler is much quicker, so it comes first."""
        prelude = self.preludes[source.startswith(SUITES)]
        if not (passes(*self.compile, '-fsyntax-only', '-include', prelude, source) and
                passes(*self.tidy, source, *self.tidy_flags)):
            say(f'FAILED {source}')
            return False
        try:
            if all(os.stat(path).st_mtime_ns == first_read(path)[0] for path in inputs(source)):
                CACHE.mkdir(parents=True, exist_ok=True)
                self.pass_file(source).touch()
            else:
                say(f'{source} or a header of it was edited meanwhile; its pass is not cached')
        except OSError as error:
            say(f'the pass of {source} is not cached: {error}')
        return True


def check_sources(pool, chosen, arguments):
    """Whether these sources pass."""
    checker = SourceChecker(arguments.includes, arguments.warnings)
    due = [path for path in chosen if not os.path.exists(checker.pass_file(path))]
    say(f'{len(chosen) - len(due)} of them have passed before; checking {len(due)}')
    with tempfile.TemporaryDirectory(prefix='rkv-lint.') as folder:
        list(pool.map(lambda kind: checker.precompile(arguments.precompile, kind, folder),
                      {path.startswith(SUITES) for path in due}))
        failed = list(pool.map(checker.check, due)).count(False)
    say(f'{len(due)} sources checked, {failed} failed')
    return not failed


def check_format(pool, files):
    """Whether all C++ files are formatted."""
    files = [path for path in files if path.endswith(('.h', '.cc'))]
    command = [*program('CLANG_FORMAT', 'clang-format'), '--dry-run', '--Werror']
    if all(list(pool.map(lambda at: passes(*command, *files[at:at + FILES_PER_FORMAT_CALL]),
                         range(0, len(files), FILES_PER_FORMAT_CALL)))):
        return True
    say('FAILED the format; "make format" mends it')
    return False


def script_checks(path):
    """The commands that check a file: none unless it is a script."""
    with open(path, 'rb') as file:
        first_line = file.readline(200)
    if path.endswith('.sh') or re.match(rb'#!.*\b(ba|da)?sh\b', first_line):
        return [[*program('SHELLCHECK', 'shellcheck'), path]]
    if not path.endswith('.py') and not re.match(rb'#!.*\bpython', first_line):
        return []
    types = [] if path.startswith('tests/') else [[*program('MYPY', 'mypy'), path]]
    return [[*program('FLAKE8', 'flake8'), path], *types]


def check_scripts(pool, files):
    """Whether the scripts pass, but for those that are older than their checks."""
    older = Path(OLDER_SCRIPTS).read_text('utf-8').splitlines()
    scripts = [checks for path in files if path not in older and (checks := script_checks(path))]
    failed = sum(pool.map(lambda checks: not all([passes(*each) for each in checks]), scripts))
    say(f'{len(scripts)} scripts checked, {failed} failed')
    return not failed


def main():
    """Returns the exit status: 1 if anything was found."""
    parser = argparse.ArgumentParser(description=__doc__,
                                     formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument('--base', required=True, metavar='COMMIT', help='the last release')
    for name, meaning in (('--includes', 'the flags with which the tools find headers'),
                          ('--warnings', 'the other flags of the compiler'),
                          ('--precompile', 'headers of libraries that many sources read'),
                          ('--only', 'looks only at the files whose paths begin like these')):
        parser.add_argument(name, type=shlex.split, default=[], metavar='WORDS', help=meaning)
    arguments = parser.parse_args()
    os.chdir(Path(__file__).absolute().parent.parent)
    files = working_files()
    sources = [path for path in files if path.endswith('.cc')]
    for prefix in arguments.only:
        if not any(path.startswith(prefix) for path in files):
            sys.exit(f'lint: no path begins with {prefix}')
    files = [path for path in files if path.startswith(tuple(arguments.only) or '')]
    # This reads the inputs now, so that a later edit of kv.x is not taken for what rpcgen has read.
    for path in sources:
        inputs(path)
    signal.signal(signal.SIGTERM, signal.default_int_handler)
    with concurrent.futures.ThreadPoolExecutor(os.cpu_count()) as pool:
        # The quick checks come first.
        results = {'the format': check_format(pool, files), 'scripts': check_scripts(pool, files),
                   'sources': check_sources(
                       pool, choose(files, sources, differing_files(arguments.base)), arguments)}
    if failed := [name for name, has_passed in results.items() if not has_passed]:
        say(f'FAILED: {", ".join(failed)}')
    return 1 if failed else 0


if __name__ == '__main__':
    try:
        sys.exit(main())
    except KeyboardInterrupt:
        sys.exit('lint: interrupted; the passes so far are cached')
