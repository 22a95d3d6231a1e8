#!/usr/bin/env python3
"""Fails on an #include below src/ that points the wrong way, and on what else a script can see.

    include_rules.py [ROOT]     ROOT is the top of the source tree; without it, the one this is in

Prints "file:line: what is wrong".
"""

import os
import re
import sys

# The layers of src/, from the lowest. A layer may include only those before it.
LAYERS = 'base os rpc model replication store formats client server rkvd rkv librkv etcd'.split()

# Who may include whom: the folder of src/, then what it may see directly. Arrows are transitive,
# and every folder sees itself. A folder that is not named belongs to the one above it.
HOUSE = {
    'base': '',
    'base/env': 'base',
    'os/net': 'base/env',
    'os/posix': 'base/env',
    'os/http': 'os/net',
    'os/config': 'os/net os/posix',
    'rpc': 'os/net',
    'model/cluster': 'base',
    'model/kv': 'model/cluster',
    'model/access': 'model/kv os/net',
    'model/restore': 'model/kv',
    'replication/protocol': 'model/cluster',
    'replication/admission': 'model/cluster',
    'replication/paxos': 'replication/protocol',
    'replication/twopc': 'replication/protocol',
    'replication/forward': 'replication/protocol',
    'replication/restore': 'model/restore base/env',
    'store/log': 'base/env',
    'store/history': 'model/kv',
    'store/cache': 'store/history',
    'store/machine': 'store/cache',
    'store/files': 'store/cache base/env',
    'store/reclaim': 'store/files os/posix',
    'store/rocks': 'store/reclaim',
    'formats/dump': 'base',
    'formats/input': 'base',
    'formats/etcd_snapshot': 'model/access os/posix',
    'formats/backup': 'formats/dump formats/input formats/etcd_snapshot model/restore',
    'client/core': 'rpc model/restore',
    'client/recipes': 'client/core',
    'client/status': 'client/core',
    'server/replica': 'store/machine replication/protocol base/env',
    'server/trace': 'server/replica replication/paxos replication/twopc replication/forward',
    'server/api': 'server/replica model/access',
    'server/redis': 'server/api',
    'server/wire': 'rpc model/restore replication/admission replication/paxos replication/twopc '
                   'replication/forward',
    'server/peers': 'server/wire server/replica',
    'server/datadir': 'server/peers store/log store/rocks replication/restore formats/backup',
    'server/transfer': 'server/datadir',
    'server/members': 'server/transfer server/api',
    'server/joining': 'server/members',
    'server/service': 'server/members server/trace',
    'server/monitor': 'server/datadir client/status os/http',
    'rkvd': 'server/service server/joining server/monitor server/redis os/config',
    'rkv': 'client/recipes client/status formats/backup',
    'librkv': 'client/recipes',
    'etcd/proto': 'model/access',
    'etcd/transport': 'etcd/proto os/http',
    'etcd/upstream': 'etcd/proto client/recipes client/status',
    'etcd/auth': 'etcd/upstream',
    'etcd/keys': 'etcd/upstream',
    'etcd/watch': 'etcd/auth',
    'etcd/services': 'etcd/keys etcd/auth formats/etcd_snapshot',
    'etcd': 'etcd/services etcd/watch etcd/transport os/config',
}

# These know no operating system, no time, no chance and no threads.
PURE = {'base', 'model/cluster', 'model/kv', 'model/restore', 'store/history', 'store/cache',
        'store/machine', 'formats/dump', 'server/trace',
        *(folder for folder in HOUSE if folder.startswith('replication/'))}
# Neither does this one, but it names what the others bring.
OS_FREE = PURE | {'base/env'}

# Headers that a folder of OS_FREE must not include.
OS_HEADERS = re.compile(
    r'thread|mutex|shared_mutex|condition_variable|atomic|future|semaphore|latch|barrier'
    r'|stop_token|chrono|ctime|time\.h|fstream|filesystem|csignal'
    r'|(sys|net|netinet|arpa|linux|rocksdb|rpc|rpcsvc|spdlog)/.*|boost/asio.*'
    r'|unistd\.h|fcntl\.h|poll\.h|dirent\.h|netdb\.h|signal\.h|pthread\.h|dlfcn\.h')

# The generated header defines macros named PUT and GET.
KV_HEADER_USERS = {'server/service', 'server/wire', 'server/peers', 'server/monitor', 'client/core',
                   'client/status'}

# The simulator runs these layers of the gateway.
SIMULATED = {'etcd/upstream', 'etcd/auth', 'etcd/keys', 'etcd/watch', 'etcd/services'}

# Patterns that no line of these folders may have, what is wrong with them, and a file that may.
FORBIDDEN = [
    (PURE, re.compile(r'unordered_(map|set|multimap|multiset)'),
     'no unordered container here, as its order would make replicas differ: take a LookupTable',
     'lookup_table.h'),
    (OS_FREE, re.compile(r'<random>'), 'take base/random.h, whose numbers repeat', 'random.h'),
    ({'rpc', 'os/net'}, re.compile(r'\bkv\.h|\bKV_[A-Z]'), 'src/rpc knows nothing of kv.x', None),
    (SIMULATED, re.compile(r'event_loop\.h|async_client\.h|task_thread\.h|<(chrono|thread)>'),
     'the simulator runs this layer: use etcd/upstream/environment.h', None),
]

LINE_WIDTH = 100
FILE_LENGTH = 600
MEASURED = re.compile(r'.*(\.(h|cc|c|sh|py|mk|x)|Makefile)$')

INCLUDE = re.compile(r'\s*#\s*include\b')
INCLUDE_TARGET = re.compile(r'\s*#\s*include\s*([<"])([^>"]+)[>"]')


def closure(house):
    """The folders that each folder sees, itself and those seen through others among them."""
    sees = {folder: {folder, *direct.split()} for folder, direct in house.items()}
    changed = True
    while changed:
        changed = False
        for seen in sees.values():
            further = set().union(*(sees[folder] for folder in seen))
            if not further <= seen:
                seen |= further
                changed = True
    return sees


def folder_of(path):
    """The folder of HOUSE for a path below src/."""
    layer = path.split('/')[0]
    folder = os.path.dirname(path)
    return layer if folder not in HOUSE and layer in HOUSE else folder


def wrong_include(folder, quote, header, sees):
    """Why a file of this folder must not include this header, or None."""
    if header == 'kv.h':
        if folder in KV_HEADER_USERS:
            return None
        return 'kv.h belongs to src/' + ', src/'.join(sorted(KV_HEADER_USERS)) + ' only'
    if quote == '<':
        if folder in OS_FREE and OS_HEADERS.fullmatch(header):
            return f'src/{folder} is free of the operating system: no <{header}>'
        return None
    if folder == 'librkv' and header == 'librkv.h':
        return None   # the headers are installed without their folder
    if '/' not in header:
        return f'"{header}" does not say its folder: "folder/file.h"'
    target = folder_of(header)
    if target not in sees:
        return f'"{header}": src/{target} is not in the house'
    layer, target_layer = (LAYERS.index(each.split('/')[0]) for each in (folder, target))
    if target not in sees[folder] or target_layer > layer:
        return f'src/{folder} must not see src/{target}'
    if not os.path.isfile(f'src/{header}'):
        return f'"{header}": there is no such file'
    return None


def check_source(path, lines, sees):
    """Yields (line number, what is wrong) for a file below src/."""
    parts = path.split('/')
    folder = folder_of(path.removeprefix('src/')) if len(parts) > 2 else None
    for number, line in enumerate(lines, 1):
        if INCLUDE.match(line):
            target = INCLUDE_TARGET.match(line)
            if folder is None:
                yield number, 'a source in src/ itself: it belongs to one of the folders'
            elif folder not in sees:
                yield number, f'src/{folder} is not in the house'
            elif target is None:
                yield number, 'an #include that cannot be read: ' + line.strip()
            elif reason := wrong_include(folder, *target.groups(), sees):
                yield number, reason
        for folders, pattern, reason, exception in FORBIDDEN:
            if folder in folders and parts[-1] != exception and pattern.search(line):
                yield number, reason


def check_size(path, lines):
    """Yields (line number, what is wrong) for any file that people edit."""
    for number, line in enumerate(lines, 1):
        if len(line) > LINE_WIDTH:
            yield number, f'longer than {LINE_WIDTH} characters'
    # The contract of the wire is one document, whatever its length.
    if len(lines) > FILE_LENGTH and not path.endswith('.x'):
        yield len(lines), f'longer than {FILE_LENGTH} lines: it does more than one thing'


def check_interface(lines):
    """Yields (line number, what is wrong) for kv.x."""
    has_program = False
    constants = set()
    for number, line in enumerate(lines, 1):
        constant = re.match(r'const (\w+)', line)
        if constant and constant[1] in constants:
            yield number, f'a second {constant[1]}, which rpcgen for Java refuses'
        constants.update(constant.groups() if constant else ())
        has_program |= line.startswith('program ')
        if has_program and re.match(r'(struct|union|enum|typedef|const)\b', line):
            yield number, 'a type after a program, which rpcgen for Java refuses'


def unused_headers(sources):
    """The headers of src/ that only their own source includes. `sources`: path -> lines."""
    used = {f'src/{target[2]}' for path, lines in sources.items() for line in lines
            if (target := INCLUDE_TARGET.match(line)) and path[:-3] != f'src/{target[2]}'[:-2]}
    return [path for path in sources
            if path.endswith('.h') and path not in used and path[:-2] + '.cc' in sources
            and not path.startswith('src/librkv/')]


def files():
    """The measured files at the top and below the folders that people edit."""
    found = [name for name in os.listdir('.') if os.path.isfile(name)]
    for top in ('src', 'scripts', 'tests'):
        for folder, _, names in os.walk(top):
            found += [f'{folder}/{name}' for name in names]
    return sorted(path for path in found if MEASURED.match(path))


def stray_unit_tests():
    """The folders of tests/unit that mirror no folder of src/ or of the simulator."""
    return [folder for folder, _, _ in os.walk('tests/unit')
            if not any(os.path.isdir(folder.replace('tests/unit', tested, 1))
                       for tested in ('src', 'tests', 'tests/sim'))]


def violations():
    """Lines "file:line: what is wrong" for the tree in the working directory."""
    sees = closure(HOUSE)
    reports = []
    sources = {}
    for path in files():
        with open(path, encoding='utf-8') as file:
            lines = file.read().split('\n')[:-1]
        found = list(check_size(path, lines))
        if path == 'kv.x':
            found += check_interface(lines)
        if path.startswith('src/') and path.endswith(('.h', '.cc')):
            found += check_source(path, lines, sees)
            sources[path] = lines
        reports += [f'{path}:{number}: {reason}' for number, reason in sorted(found)]
    reports += [f'{folder}:1: src/ has no such folder' for folder in stray_unit_tests()]
    return reports + [f'{path}:1: no program uses it: code for tests belongs in tests/'
                      for path in unused_headers(sources)]


def main():
    """Returns the exit status: 1 if anything was reported."""
    top = os.path.join(os.path.dirname(os.path.abspath(__file__)), '..')
    os.chdir(sys.argv[1] if len(sys.argv) > 1 else top)
    reports = violations()
    for report in reports:
        print(report)
    return 1 if reports else 0


if __name__ == '__main__':
    sys.exit(main())
