#!/usr/bin/env python3
"""Checks the format of all C++ files, the newer scripts, and all C++ sources.

clang-tidy reads the sources in whole units (scripts/make/units.sh). Some faults do not show there.
--alone looks for those, and takes much longer: it compiles each source alone with all warnings as
errors, and runs the static analyzer and the checks that see only a main file.

Each pass is an empty file in ${XDG_CACHE_HOME:-~/.cache}/rkv/lint. Its name is the hash of the
checked file, what that includes from this project, the rules, and the tool's version and flags.

CXX, CLANG_TIDY, CLANG_FORMAT, SHELLCHECK, FLAKE8 and MYPY in the environment name other programs.
"""

import argparse
import collections
import concurrent.futures
import functools
import hashlib
import os
import re
import shlex
import signal
import subprocess
import sys
from pathlib import Path

CACHE = Path(os.environ.get('XDG_CACHE_HOME') or Path.home() / '.cache', 'rkv/lint').absolute()
OLDER_SCRIPTS = 'tests/lint_older_scripts.txt'
UNITS = 'build/lint'
FILES_PER_FORMAT_CALL = 50
LANGUAGE = ['-x', 'c++', '-std=c++23']
# How many states of a function the static analyzer follows: a quarter of what it would by itself,
# for a third of the time.
ANALYZER = [f'--extra-arg={word}' for word in
            ('-Xclang', '-analyzer-config', '-Xclang', 'max-nodes=50000')]
# What each way of reading leaves out of the checks of .clang-tidy.
UNIT_CHECKS = '--checks=-clang-analyzer-*,-misc-unused-alias-decls,-bugprone-suspicious-include'
ALONE_CHECKS = ('--checks=-bugprone-*,bugprone-suspicious-include,-performance-*,-modernize-*,'
                '-readability-*,readability-duplicate-include')
INCLUDE = re.compile(r'^[ \t]*#[ \t]*include[ \t]*[<"]([^>"]+)[>"]', re.MULTILINE)
FILE_NAME = re.compile(r'[\w-]+(?:\.sh|\.py)?')
SCRIPT_RULES = {'.shellcheckrc', '.flake8', '.mypy.ini'}
# Headers that are made, and of what.
GENERATED = {'kv.h': 'kv.x', 'kv_types.inc': 'kv.x', 'ledger.h': 'tests/unit/rpc/ledger.x',
             'etcd.pb.h': 'src/etcd/proto/etcd.proto'}
# The sources of these folders are compiled with a header that they do not name.
SUITES = re.compile(f'({UNITS}/)?tests/(unit|contract)[/.]')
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


def working_files():
    """The files that git has or would take. Outside of a clone, all files but those of build."""
    is_clone, output = run('git', 'ls-files', '-z', '-c', '-o', '--exclude-standard')
    listed = set(output.split('\0')) - {''} if is_clone else None
    listed = listed or {str(path) for path in Path().rglob('*') if path.parts[0] != 'build'}
    return sorted(path for path in listed
                  if os.path.isfile(path) and not path.startswith('tests/fuzz/corpus/'))


@functools.cache
def first_read(path):
    """The time of a file's last change, and its text, when the lint first looked at it."""
    return os.stat(path).st_mtime_ns, Path(path).read_text(encoding='latin-1')


@functools.cache
def included_by(path):
    """The files of this project that a file includes itself."""
    def find(name):
        paths = (os.path.normpath(os.path.join(place, name))
                 for place in (os.path.dirname(path), 'src', 'tests', 'src/librkv', '.'))
        return next(filter(os.path.isfile, paths), GENERATED.get(name))

    return set(map(find, INCLUDE.findall(first_read(path)[1]))) - {None}


def reached_from(paths, neighbours):
    """These paths, their neighbours, the neighbours of those, and so on."""
    seen = new = paths
    while new := set().union(*map(neighbours, new)) - seen:
        seen = seen | new
    return seen


@functools.cache
def inputs(source):
    """A source, every header of the project that is read with it, and its rules."""
    seen = reached_from({source, SUITE_HEADER} if SUITES.match(source) else {source}, included_by)
    rules = (str(folder / '.clang-tidy') for folder in Path(source).parents)
    return seen | set(filter(os.path.isfile, rules))


def write_units(sources):
    """Writes a file that includes the sources of each unit. Returns these, and the lone sources."""
    lines = subprocess.check_output(['sh', 'scripts/make/units.sh', '0', *sources], text=True)
    unit_of = dict(line.split('=') for line in lines.split())
    texts = collections.defaultdict(str)
    for source, unit in unit_of.items():
        texts[f'{UNITS}/{unit}.cc'] += f'#include "{source}"\n'
    for path, text in texts.items():
        os.makedirs(os.path.dirname(path), exist_ok=True)
        Path(path).write_text(text, 'utf-8')
    # The largest come first, so that no core is idle at the end.
    return sorted(texts, key=lambda path: -len(texts[path])) + sorted({*sources} - {*unit_of})


@functools.cache
def version_of(*tool):
    """The first number of --version. The rest may tell of the machine."""
    return re.findall(r'\d+(?:\.\d+)+', run(*tool, '--version')[1])[:1]


class Pass:
    """The note in the cache that a file has passed these tools, with these inputs as first read."""

    def __init__(self, path, tools, input_paths):
        self.path, self.inputs = path, sorted(input_paths)
        texts = [(each, first_read(each)[1]) for each in self.inputs]
        self.file = CACHE / hashlib.sha256(repr((tools, path, texts)).encode()).hexdigest()

    def is_due(self):
        """Whether the note is missing."""
        return not os.path.exists(self.file)

    def note(self):
        """Writes the note, unless an input has changed since it was read."""
        try:
            if all(os.stat(path).st_mtime_ns == first_read(path)[0] for path in self.inputs):
                CACHE.mkdir(parents=True, exist_ok=True)
                self.file.touch()
            else:
                say(f'{self.path} or a file in it was edited meanwhile; its pass is not cached')
        except OSError as error:
            say(f'the pass of {self.path} is not cached: {error}')


class SourceChecker:
    """The tools that read a source or a unit, with the cache of their passes."""

    def __init__(self, arguments):
        compiler, tidy = program('CXX', 'g++'), program('CLANG_TIDY', 'clang-tidy-22')
        flags = [*LANGUAGE, '-iquote', '.', *arguments.includes]
        tidy_flags = [*flags, *arguments.tidy_flags]
        # The words of each command before and after the source. The quicker one comes first.
        if arguments.alone:
            self.commands = [([*compiler, *flags, *arguments.warnings, '-Werror'],
                              ['-fsyntax-only']),
                             (tidy, ['--quiet', ALONE_CHECKS, *ANALYZER, '--', *tidy_flags])]
        else:
            self.commands = [(tidy, ['--quiet', UNIT_CHECKS, '--', *tidy_flags])]
        self.tools = [version_of(*compiler), version_of(*tidy), self.commands]

    def check(self, due):
        """Whether the source of a Pass passes."""
        source = due.path
        prelude = ['-include', SUITE_HEADER] if SUITES.match(source) else []
        if not all(passes(*before, source, *after, *prelude) for before, after in self.commands):
            say(f'FAILED {source}')
            return False
        due.note()
        return True


def check_sources(pool, sources, arguments):
    """Whether these sources pass."""
    checker = SourceChecker(arguments)
    units = sources if arguments.alone else write_units(sources)
    due = list(filter(Pass.is_due, (Pass(path, checker.tools, inputs(path)) for path in units)))
    say(f'{len(sources)} sources in {len(units)} units; {len(units) - len(due)} have passed before')
    failed = list(pool.map(checker.check, due)).count(False)
    say(f'{len(due)} units checked, {failed} failed')
    return not failed


def check_format(pool, files):
    """Whether all C++ files are formatted."""
    tool = program('CLANG_FORMAT', 'clang-format-22')
    due = list(filter(Pass.is_due, (Pass(path, [tool, version_of(*tool)], {path, '.clang-format'})
                                    for path in files if path.endswith(('.h', '.cc')))))

    def check(at):
        batch = due[at:at + FILES_PER_FORMAT_CALL]
        if not passes(*tool, '--dry-run', '--Werror', *(each.path for each in batch)):
            return False
        for each in batch:
            each.note()
        return True

    if all(list(pool.map(check, range(0, len(due), FILES_PER_FORMAT_CALL)))):
        return True
    say('FAILED the format; "make format" mends it')
    return False


def script_tools(path):
    """The tools that check a file: none unless it is a script."""
    with open(path, 'rb') as file:
        first_line = file.readline(200)
    if path.endswith('.sh') or re.match(rb'#!.*\b(ba|da)?sh\b', first_line):
        return [program('SHELLCHECK', 'shellcheck')]
    if not path.endswith('.py') and not re.match(rb'#!.*\bpython', first_line):
        return []
    types = [] if path.startswith('tests/') else [program('MYPY', 'mypy')]
    return [program('FLAKE8', 'flake8'), *types]


def script_inputs(path, scripts):
    """A script, the rules, and all that it may source or import: the scripts that it names."""
    def named_by(script):
        words = {word.removesuffix('.py') for word in FILE_NAME.findall(first_read(script)[1])}
        return {each for each in scripts if os.path.basename(each).removesuffix('.py') in words}

    return reached_from({path}, named_by) | SCRIPT_RULES


def check_scripts(pool, files, all_files):
    """Whether the scripts pass, but for those that are older than their checks."""
    older = Path(OLDER_SCRIPTS).read_text('utf-8').splitlines()
    # flake8 reads no other file, so the modules of tests are no input.
    sourced = [path for path in all_files
               if path.endswith('.sh') or path.endswith('.py') and not path.startswith('tests/')]
    scripts = {path: tools for path in files if path not in older and (tools := script_tools(path))}
    due = list(filter(Pass.is_due, (
        Pass(path, [(tool, version_of(*tool)) for tool in tools], script_inputs(path, sourced))
        for path, tools in scripts.items())))

    def check(script):
        if not all([passes(*tool, script.path) for tool in scripts[script.path]]):
            return False
        script.note()
        return True

    failed = list(pool.map(check, due)).count(False)
    say(f'{len(due)} scripts checked, {failed} failed; {len(scripts) - len(due)} passed before')
    return not failed


def main():
    """Returns the exit status: 1 if anything was found."""
    parser = argparse.ArgumentParser(description=__doc__,
                                     formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument('--alone', action='store_true', help='reads each source alone')
    parser.add_argument('--jobs', type=int, default=os.cpu_count(), help='tools at once')
    for name, meaning in (('--includes', 'the flags with which the tools find headers'),
                          ('--warnings', 'the other flags of the compiler'),
                          ('--tidy-flags', 'the other flags of clang-tidy'),
                          ('--only', 'looks only at the files whose paths begin like these')):
        parser.add_argument(name, type=shlex.split, default=[], metavar='WORDS', help=meaning)
    arguments = parser.parse_args()
    os.chdir(Path(__file__).absolute().parent.parent)
    all_files = working_files()
    for prefix in arguments.only:
        if not any(path.startswith(prefix) for path in all_files):
            sys.exit(f'lint: no path begins with {prefix}')
    files = [path for path in all_files if path.startswith(tuple(arguments.only) or '')]
    sources = [path for path in files if path.endswith('.cc')]
    # This reads the inputs now, so that a later edit of kv.x is not taken for what rpcgen has read.
    for path in sources:
        inputs(path)
    signal.signal(signal.SIGTERM, signal.default_int_handler)
    with concurrent.futures.ThreadPoolExecutor(arguments.jobs) as pool:
        # The quick checks come first.
        results = {'the format': check_format(pool, files),
                   'scripts': check_scripts(pool, files, all_files),
                   'sources': check_sources(pool, sources, arguments)}
    if failed := [name for name, has_passed in results.items() if not has_passed]:
        say(f'FAILED: {", ".join(failed)}')
    return 1 if failed else 0


if __name__ == '__main__':
    try:
        sys.exit(main())
    except KeyboardInterrupt:
        sys.exit('lint: interrupted; the passes so far are cached')
