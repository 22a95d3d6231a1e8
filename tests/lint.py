#!/usr/bin/env python3
"""clang-format and clang-tidy, once for each content of a source and of the headers it includes.

    lint.py [--record] FLAG...      FLAGs are those that the compiler gets, to find headers

What has passed is known from two places: build/lint, of earlier runs in this tree, and the commit
in .ci/linted, whose sources have all passed. So a clone checks what has changed since that commit.
--record writes the current commit there, when everything has passed.
"""

import concurrent.futures
import functools
import hashlib
import os
import re
import subprocess
import sys

TOP = os.path.dirname(os.path.dirname(os.path.abspath(__file__)))
STAMPS = 'build/lint'
RECORD = '.ci/linted'
INCLUDE = re.compile(rb'^[ \t]*#[ \t]*include[ \t]*[<"]([^>"]+)[>"]', re.MULTILINE)
# Headers that are made, and of what.
GENERATED = {'kv.h': 'kv.x', 'kv_types.inc': 'kv.x', 'ledger.h': 'tests/unit/rpc/ledger.x'}
FORMAT = os.environ.get('CLANG_FORMAT', 'clang-format')
TIDY = os.environ.get('CLANG_TIDY', 'clang-tidy')
# How many states of a function the static analyzer follows: a quarter of what it would by itself,
# for a third of the time.
ANALYZER = [f'--extra-arg={word}' for word in
            ('-Xclang', '-analyzer-config', '-Xclang', 'max-nodes=50000')]


def git(*arguments, **options):
    """The output of a git command; empty if it fails."""
    return subprocess.run(['git', *arguments], stdout=subprocess.PIPE, stderr=subprocess.DEVNULL,
                          check=False, **options).stdout


class Tree:
    """The files of a commit, or those that git knows in the working directory."""

    def __init__(self, commit=None):
        self.contents = self.read_commit(commit) if commit else self.read_directory()

    @staticmethod
    def read_directory():
        contents = {}
        for path in git('ls-files', '-z', '-c', '-o', '--exclude-standard').decode().split('\0'):
            if path and os.path.isfile(path) and not path.startswith('tests/fuzz/corpus/'):
                with open(path, 'rb') as file:
                    contents[path] = file.read()
        return contents

    @staticmethod
    def read_commit(commit):
        names = git('ls-tree', '-r', '-z', '--name-only', commit).decode().split('\0')
        wanted = [name for name in names
                  if name.endswith(('.h', '.cc', '.x', '.inc', '.clang-tidy', '.clang-format'))]
        asked = ''.join(f'{commit}:{name}\n' for name in wanted).encode()
        answer, contents, at = git('cat-file', '--batch', input=asked), {}, 0
        for name in wanted:
            end = answer.index(b'\n', at)
            size = int(answer[at:end].split()[2])
            contents[name] = answer[end + 1:end + 1 + size]
            at = end + 1 + size + 1
        return contents

    def find(self, header, source):
        """The file that an #include in a source means, or None if it is not of this project."""
        places = [os.path.dirname(source), 'src', 'tests']
        paths = [os.path.normpath(f'{place}/{header}') for place in places]
        return next((path for path in paths if path in self.contents), GENERATED.get(header))

    @functools.lru_cache(maxsize=None)
    def direct(self, path):
        """What a file includes itself."""
        found = INCLUDE.findall(self.contents.get(path, b''))
        return {self.find(header.decode(), path) for header in found} - {None}

    def with_headers(self, path):
        """A source and every header of the project that is read with it."""
        seen, new = {path}, {path}
        while new:
            new = set().union(*(self.direct(each) for each in new)) - seen
            seen |= new
        return sorted(seen)

    @functools.lru_cache(maxsize=None)
    def hash_of(self, path):
        """Of one file."""
        return hashlib.sha256(self.contents.get(path, b'')).digest()

    def fingerprint(self, path):
        """Of a source, all headers that it reads, and the rules that hold for it."""
        rules = ['.clang-tidy', '.clang-format'] + ['tests/.clang-tidy'] * path.startswith('tests/')
        total = hashlib.sha256(path.split('/')[0].encode())
        for each in rules + self.with_headers(path):
            total.update(self.hash_of(each))
        return total.hexdigest()

    def sources(self):
        """All .cc files."""
        return [path for path in sorted(self.contents) if path.endswith('.cc')]


def recorded_tree():
    """The files of the commit in .ci/linted, or None."""
    if not os.path.exists(RECORD):
        return None
    with open(RECORD, encoding='utf-8') as file:
        commit = file.read().strip()
    if git('cat-file', '-t', commit) != b'commit\n':
        print(f'lint: {RECORD} names a commit that is not in this clone; all are checked')
        return None
    return Tree(commit)


def passed_before(recorded):
    """The fingerprints of the sources that have passed."""
    passed = set(os.listdir(STAMPS))
    if recorded:
        passed |= {recorded.fingerprint(path) for path in recorded.sources()}
    return passed


def is_formatted(tree, recorded):
    """Whether clang-format accepts the files that differ from the recorded ones."""
    files = [path for path in tree.contents if path.endswith(('.h', '.cc'))]
    if recorded and recorded.hash_of('.clang-format') == tree.hash_of('.clang-format'):
        files = [path for path in files if recorded.hash_of(path) != tree.hash_of(path)]
    return not files or subprocess.run([FORMAT, '--dry-run', '--Werror', *files],
                                       check=False).returncode == 0


def check(tree, path, flags):
    """Whether a source passes, and what it includes."""
    tidy = [TIDY, '--quiet', *ANALYZER, path, '--', '-x', 'c++', '-std=c++20', *flags]
    run = subprocess.run(tidy, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, check=False)
    if run.returncode != 0:
        sys.stdout.write(run.stdout.decode(errors='replace'))
        return False
    with open(f'{STAMPS}/{tree.fingerprint(path)}', 'w', encoding='utf-8'):
        return True


def record():
    """Names the current commit in .ci/linted."""
    if git('status', '--porcelain', '--', 'src', 'tests', 'kv.x', '.clang-tidy', '.clang-format'):
        sys.exit('lint: there are changes that are not committed, so no commit can be recorded')
    with open(RECORD, 'wb') as file:
        file.write(git('rev-parse', 'HEAD'))


def main():
    """Returns the exit status: 1 if anything was found."""
    flags = sys.argv[1:]
    is_recording = '--record' in flags
    if is_recording:
        flags.remove('--record')
    os.chdir(TOP)
    os.makedirs(STAMPS, exist_ok=True)
    tree, recorded = Tree(), recorded_tree()
    # This takes seconds and clang-tidy minutes, so a wrong format is said first.
    if not is_formatted(tree, recorded):
        print('lint: "make format" mends the format; clang-tidy was not started')
        return 1
    passed = passed_before(recorded)
    sources = [path for path in tree.sources() if tree.fingerprint(path) not in passed]
    with concurrent.futures.ThreadPoolExecutor(os.cpu_count()) as pool:
        results = list(pool.map(lambda path: check(tree, path, flags), sources))
    failed = results.count(False)
    print(f'lint: {len(tree.sources())} sources, {len(sources)} new ones checked, {failed} failed')
    if failed:
        return 1
    if is_recording:
        record()
    return 0


if __name__ == '__main__':
    sys.exit(main())
