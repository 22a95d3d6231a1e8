#!/usr/bin/env python3
"""Checks the format of all C++ files, the newer scripts, and the sources that have changed.

A source is compiled alone with all warnings as errors, and clang-tidy reads it. That is done once
for each content of the source and its headers, and for each version and flags of the two tools.

What has passed is known from two places. build/lint has a stamp for each source that has passed in
this tree. .ci/linted has the full id of an ancestor of HEAD whose sources have all passed, and
below it the hash of the tools. Anybody can edit that file. So a twentieth of the sources that only
it vouches for are checked too; the id of HEAD chooses them.
"""

import argparse
import concurrent.futures
import hashlib
import os
import re
import shlex
import signal
import sys
import tempfile

import lint_tools
from lint_tree import GENERATED, SUITE_HEADER, SUITES, Commit, Directory, git, working_files

TOP = os.path.dirname(os.path.dirname(os.path.abspath(__file__)))
STAMPS = 'build/lint'
RECORD = '.ci/linted'
SAMPLE_ONE_IN = 20
FILES_PER_FORMAT_CALL = 50


def say(line):
    """Prints a line at once and in one piece."""
    print(f'lint: {line}\n', end='', flush=True)


def head():
    """The id of the current commit."""
    return (git('rev-parse', '--verify', 'HEAD') or b'').decode().strip()


def fault_of_record(lines, tools):
    """Why these lines of .ci/linted do not count, or None."""
    commit = lines[0] if lines else ''
    if not re.fullmatch('[0-9a-f]{40}|[0-9a-f]{64}', commit):
        return 'does not begin with the full id of a commit'
    if git('cat-file', '-t', commit) != b'commit\n':
        return 'names a commit that is not in this clone'
    if git('merge-base', '--is-ancestor', commit, 'HEAD') is None:
        return 'names a commit that is no ancestor of HEAD'
    if lines[1:] != [tools]:
        return 'is for other tools or flags'
    return None


def recorded_fingerprints(tools):
    """Of the sources that .ci/linted vouches for."""
    if not os.path.exists(RECORD):
        return set()
    with open(RECORD, encoding='utf-8', errors='replace') as file:
        lines = file.read().split()
    if fault := fault_of_record(lines, tools):
        say(f'{RECORD} {fault}; all sources without a stamp are checked')
        return set()
    return Commit(lines[0]).fingerprints(tools)


def record(recorded, tools):
    """Names the current commit in .ci/linted, if all its sources have passed."""
    commit = head()
    if not Commit(commit).fingerprints(tools) <= recorded | set(os.listdir(STAMPS)):
        sys.exit('lint: the sources that were checked are not those of HEAD; nothing is recorded')
    with open(RECORD, 'w', encoding='utf-8') as file:
        file.write(f'{commit}\n{tools}\n')


def choose(sources, tree, recorded, tools):
    """The sources that have not passed yet, and a sample of those that are only recorded."""
    commit, stamps = head(), set(os.listdir(STAMPS))
    prints = {path: tree.fingerprint(path, tools) for path in sources}
    changed = [path for path in sources if prints[path] not in recorded]
    others = sorted(set(sources) - set(changed),
                    key=lambda path: hashlib.sha256(f'{commit} {path}'.encode()).digest())
    sample = others[::SAMPLE_ONE_IN]
    return [[path for path in paths if prints[path] not in stamps] for paths in (changed, sample)]


def check_source(path, checker, at_start):
    """Whether a source passes. It gets a stamp unless its files were edited meanwhile."""
    before = Directory()
    if before.read(path) is None:
        return True
    inputs, fingerprint = before.inputs(path), before.fingerprint(path, checker.hash)
    if not checker.check(path):
        say(f'FAILED {path}')
        return False
    # The tools read what was made of these files when the run began.
    made_from = set(inputs) & {*GENERATED.values(), *at_start.inputs(SUITE_HEADER)}
    if before.is_current(inputs) and at_start.is_current(made_from):
        with open(f'{STAMPS}/{fingerprint}', 'wb'):
            pass
    else:
        say(f'{path} or a header of it was edited meanwhile; the next run checks it again')
    return True


def check_format(pool, files):
    """Whether all C++ files are formatted."""
    files = [path for path in files if path.endswith(('.h', '.cc'))]
    calls = [files[at:at + FILES_PER_FORMAT_CALL]
             for at in range(0, len(files), FILES_PER_FORMAT_CALL)]
    is_formatted = all(list(pool.map(lint_tools.is_formatted, calls)))
    if not is_formatted:
        say('FAILED the format; "make format" mends it')
    return is_formatted


def check_scripts(pool, files):
    """Whether the newer scripts pass."""
    scripts = lint_tools.new_scripts(files)
    failed = list(pool.map(lint_tools.check_script, scripts)).count(False)
    say(f'{len(scripts)} scripts checked, {failed} failed')
    return not failed


def check_sources(pool, files, checker, at_start, recorded, headers):
    """Whether the sources pass. `headers` are those to precompile."""
    sources = [path for path in files if path.endswith('.cc')]
    changed, sample = choose(sources, at_start, recorded, checker.hash)
    chosen = changed + sample
    say(f'{len(sources)} sources; checking {len(changed)} new ones and {len(sample)} of the others')
    with tempfile.TemporaryDirectory(prefix='rkv-lint.') as folder:
        kinds = {path.startswith(SUITES) for path in chosen}
        list(pool.map(lambda for_suites: checker.precompile(headers, for_suites, folder), kinds))
        results = list(pool.map(lambda path: check_source(path, checker, at_start), chosen))
    say(f'{len(chosen)} sources checked, {results.count(False)} failed')
    return all(results)


def parse_arguments():
    """Each option with a value takes a list of words as one argument."""
    parser = argparse.ArgumentParser(description=__doc__,
                                     formatter_class=argparse.RawDescriptionHelpFormatter)
    for name, meaning in (('--includes', 'the flags with which the tools find headers'),
                          ('--warnings', 'the other flags of the compiler'),
                          ('--precompile', 'headers of libraries that many sources read'),
                          ('--only', 'checks only the files whose paths begin like these')):
        parser.add_argument(name, type=shlex.split, default=[], metavar='WORDS', help=meaning)
    parser.add_argument('--generated', metavar='FOLDER', help='where the headers of rpcgen are')
    parser.add_argument('--record', action='store_true',
                        help=f'writes the current commit to {RECORD} if everything passes')
    arguments = parser.parse_args()
    if arguments.record and arguments.only:
        parser.error('a run that checks only some files cannot be recorded')
    return arguments


def main():
    """Returns the exit status: 1 if anything was found."""
    arguments = parse_arguments()
    os.chdir(TOP)
    files = working_files()
    if not files:
        sys.exit('lint: git lists no files here; the lint needs a clone of the repository')
    for prefix in arguments.only:
        if not any(path.startswith(prefix) for path in files):
            sys.exit(f'lint: no path begins with {prefix}')
    files = [path for path in files if path.startswith(tuple(arguments.only) or '')]
    os.makedirs(STAMPS, exist_ok=True)
    at_start = Directory()
    for path in (*GENERATED.values(), SUITE_HEADER):
        at_start.inputs(path)
    checker = lint_tools.SourceChecker(arguments.includes, arguments.warnings, arguments.generated)
    recorded = recorded_fingerprints(checker.hash)
    signal.signal(signal.SIGTERM, signal.default_int_handler)
    with concurrent.futures.ThreadPoolExecutor(os.cpu_count()) as pool:
        # The quick checks come first.
        results = {'the format': check_format(pool, files),
                   'scripts': check_scripts(pool, files),
                   'sources': check_sources(pool, files, checker, at_start, recorded,
                                            arguments.precompile)}
    if failed := [name for name, has_passed in results.items() if not has_passed]:
        say(f'FAILED: {", ".join(failed)}')
        return 1
    if arguments.record:
        record(recorded, checker.hash)
    return 0


if __name__ == '__main__':
    try:
        sys.exit(main())
    except KeyboardInterrupt:
        sys.exit('lint: interrupted; the sources that have passed keep their stamps')
