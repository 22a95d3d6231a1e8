#!/usr/bin/env python3
"""Fails on an #include below src/ that points the wrong way, and on what else a script can see.

    include_rules.py [ROOT]     ROOT is the top of the source tree; without it, the one this is in

Prints "file:line: what is wrong".
"""

import os
import re
import sys

# Who may include whom: the folder of src/, then what it may see directly. Arrows are transitive,
# and every folder sees itself.
HOUSE = {
    'base': '',
    'env': 'base',
    'kv': 'base',
    'protocol': 'base',
    'admission': 'base',
    'paxos': 'protocol',
    'twopc': 'protocol',
    'forward': 'protocol',
    'storage': 'kv posix',
    'snapshot': 'kv posix',
    'input': 'base',
    'restore': 'env kv',
    'backup': 'input restore snapshot',
    'replica': 'env kv protocol',
    'trace': 'replica paxos twopc forward',
    'net': 'env',
    'rpc': 'net',
    'access': 'kv net',
    'api': 'replica access',
    'redis': 'api',
    'wire': 'rpc restore admission paxos twopc forward',
    'peers': 'wire replica',
    'datadir': 'peers storage backup',
    'transfer': 'datadir',
    'members': 'transfer api',
    'service': 'members trace',
    'client': 'rpc restore',
    'librkv': 'client',
    'posix': 'env',
    'monitor': 'service client http',
    'config': 'net posix',
    'rkvd': 'monitor redis config',
    'rkv': 'client backup',
    'http': 'net',
    'etcd/proto': 'access',
    'etcd/transport': 'etcd/proto http',
    'etcd/upstream': 'etcd/proto client',
    'etcd/auth': 'etcd/upstream',
    'etcd/keys': 'etcd/upstream',
    'etcd/watch': 'etcd/auth',
    'etcd/services': 'etcd/keys etcd/auth snapshot',
    'etcd': 'etcd/services etcd/watch etcd/transport config',
}

# These know no operating system, no time, no chance and no threads.
PURE = {'base', 'kv', 'protocol', 'admission', 'paxos', 'twopc', 'forward', 'trace', 'restore'}
# Neither does this one, but it names what the others bring.
OS_FREE = PURE | {'env'}

# Headers that a folder of OS_FREE must not include.
OS_HEADERS = re.compile(
    r'thread|mutex|shared_mutex|condition_variable|atomic|future|semaphore|latch|barrier'
    r'|stop_token|chrono|ctime|time\.h|random|fstream|filesystem|csignal'
    r'|(sys|net|netinet|arpa|linux|rocksdb|rpc|rpcsvc|spdlog)/.*|boost/asio.*'
    r'|unistd\.h|fcntl\.h|poll\.h|dirent\.h|netdb\.h|signal\.h|pthread\.h|dlfcn\.h')

# The generated header defines macros named PUT and GET.
KV_HEADER_USERS = {'service', 'client', 'wire', 'peers', 'monitor'}

# The simulator runs these layers of the gateway.
SIMULATED = {'etcd/upstream', 'etcd/auth', 'etcd/keys', 'etcd/watch', 'etcd/services'}

# Patterns that no line of these folders may have, what is wrong with them, and a file that may.
FORBIDDEN = [
    (PURE, re.compile(r'unordered_(map|set|multimap|multiset)'),
     'no unordered container here, as its order would make replicas differ: take a LookupTable',
     'lookup_table.h'),
    ({'rpc', 'net'}, re.compile(r'\bkv\.h|\bKV_[A-Z]'), 'src/rpc knows nothing of kv.x', None),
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
    """The folder of HOUSE for a path below src/. The gateway's layers are folders of their own."""
    parts = path.split('/')
    return '/'.join(parts[:-1]) if parts[0] == 'etcd' else parts[0]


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
    if target not in sees[folder]:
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
