"""For lint.py: the files of a commit or of the working directory, and what a source includes."""

import functools
import hashlib
import os
import re
import subprocess

INCLUDE = re.compile(rb'^[ \t]*#[ \t]*include[ \t]*[<"]([^>"]+)[>"]', re.MULTILINE)
# Headers that are made, and of what.
GENERATED = {'kv.h': 'kv.x', 'kv_types.inc': 'kv.x', 'ledger.h': 'tests/unit/rpc/ledger.x',
             'etcd.pb.h': 'src/etcd/etcd.proto'}
# The sources of these folders are compiled with a header that they do not name.
SUITES = ('tests/unit/', 'tests/contract/')
SUITE_HEADER = 'tests/unit/compact_cppunit.h'


def git(*arguments, **options):
    """The output of a git command; None if it fails."""
    run = subprocess.run(['git', *arguments], stdout=subprocess.PIPE, stderr=subprocess.DEVNULL,
                         check=False, **options)
    return run.stdout if run.returncode == 0 else None


def working_files():
    """The files of the working directory that git has or would take."""
    listed = git('ls-files', '-z', '-c', '-o', '--exclude-standard') or b''
    return sorted({path for path in listed.decode().split('\0')
                   if os.path.isfile(path) and not path.startswith('tests/fuzz/corpus/')})


@functools.cache
def included_by(content):
    """The names in the #include lines of a text."""
    return [name.decode() for name in INCLUDE.findall(content)]


class Tree:
    """Files. A subclass says where they come from."""

    def __init__(self):
        self.direct_headers = {}

    def read(self, path):
        """The content of a file, or None if there is none."""
        raise NotImplementedError

    def find(self, header, source):
        """The file that an #include in a source means, or None if it is not of this project."""
        places = [os.path.dirname(source), 'src', 'tests', 'src/librkv']
        paths = (os.path.normpath(os.path.join(place, header)) for place in places)
        return next((path for path in paths if self.read(path) is not None), GENERATED.get(header))

    def direct(self, path):
        """What a file includes itself."""
        if path not in self.direct_headers:
            names = included_by(self.read(path) or b'')
            self.direct_headers[path] = {self.find(name, path) for name in names} - {None}
        return self.direct_headers[path]

    def inputs(self, source):
        """A source, every header of the project that is read with it, and its rules."""
        seen = {source, SUITE_HEADER} if source.startswith(SUITES) else {source}
        new = seen
        while new:
            new = set().union(*(self.direct(each) for each in new)) - seen
            seen = seen | new
        folders = source.split('/')[:-1]
        rules = {'/'.join([*folders[:depth], '.clang-tidy']) for depth in range(len(folders) + 1)}
        return sorted(path for path in seen | rules if self.read(path) is not None)

    def fingerprint(self, source, tools):
        """Of the inputs of a source, and of the hash of the tools that check it."""
        total = hashlib.sha256(f'{tools} {source}'.encode())
        for path in self.inputs(source):
            total.update(hashlib.sha256(self.read(path)).digest())
        return total.hexdigest()


class Commit(Tree):
    """The files of a commit that bear on its sources."""

    def __init__(self, commit):
        super().__init__()
        names = git('ls-tree', '-r', '-z', '--name-only', commit).decode().split('\0')
        wanted = [name for name in names
                  if name.endswith(('.h', '.cc', '.x', '.proto', '.inc', '.clang-tidy'))]
        asked = ''.join(f'{commit}:{name}\n' for name in wanted).encode()
        answer, at = git('cat-file', '--batch', input=asked), 0
        self.contents = {}
        for name in wanted:
            end = answer.index(b'\n', at)
            size = int(answer[at:end].split()[2])
            self.contents[name] = answer[end + 1:end + 1 + size]
            at = end + 1 + size + 1

    def read(self, path):
        return self.contents.get(path)

    def fingerprints(self, tools):
        """Of all its sources."""
        return {self.fingerprint(path, tools) for path in self.contents if path.endswith('.cc')}


class Directory(Tree):
    """The working directory. Each file stays as it was when it was first read."""

    def __init__(self):
        super().__init__()
        self.contents = {}
        self.times = {}

    def read(self, path):
        if path not in self.contents:
            try:
                with open(path, 'rb') as file:
                    self.times[path] = os.fstat(file.fileno()).st_mtime_ns
                    self.contents[path] = file.read()
            except OSError:
                self.contents[path] = None
        return self.contents[path]

    def is_current(self, paths):
        """Whether nobody has written to these files since they were read."""
        now = Directory()
        return all(now.read(path) == self.read(path) and now.times.get(path) == self.times.get(path)
                   for path in paths)
