"""Measures rkv and etcd on slow disks, on disks that stall, and with processes that pause.

Writes the table "On bad disks" of docs/performance.txt, which describes the method. strace delays
the calls to the disk, because a preloaded library does not reach etcd. A run fails unless the
servers' own metrics show the delay.
"""

import argparse
import collections
import concurrent.futures
import contextlib
import functools
import json
import os
import pathlib
import re
import secrets
import select
import statistics
import subprocess
import sys
import tempfile
import threading
import time
import urllib.request

TESTS = pathlib.Path(__file__).resolve().parent.parent
sys.path[:0] = [str(TESTS / 'system/lib'), str(TESTS / 'system/etcd')]
import grpc_client  # noqa: E402
from launcher import LOCAL, Server, Violation, free_port, spawn, wait_until  # noqa: E402

RATE = 200  # writes a second
CONNECTIONS = 6
KEYS = 20
VALUE_BYTES = 128
TIMEOUT_S = 5
FIRST_FAULT_S = 3
SYNC_S, STALL_S, PAUSE_S = 0.1, 3, 0.5
SYNCS = 'fsync,fdatasync'
DISK_CALLS = f'{SYNCS},pwrite64,sync_file_range,fallocate,ftruncate'
HEADING = 'On bad disks\n------------\n'
HEAD = (f'{"elections":>50}{"failed":>14}{"median, ms":>14}{"longest, ms":>14}\n'
        f'{"faults":>36}{"    rkv   etcd" * 4}\n')

# Linux shares the processors evenly among sessions, so other work delays these processes less.
spawn_apart = functools.partial(spawn, start_new_session=True)
STARTING = threading.Lock()  # free_port() is for one thread at a time
Load = collections.namedtuple('Load', 'failed median_ms longest_ms')


class Cluster:
    """Three servers. A subclass names their metrics, and has their options and their load."""

    def __init__(self, program, folder, stack):
        self.folder = folder
        self.servers = [Server(self.NAME, program, LOCAL, folder, spawn_apart) for _ in range(3)]
        self.peer_ports = [free_port() for _ in self.servers]
        self.http = {}
        for index, server in enumerate(self.servers):
            stack.enter_context(running(server.launch(*self.options(index, server)).process))

    def metric(self, server, name):
        with urllib.request.urlopen(f'http://{self.http[server]}/metrics', timeout=20) as page:
            return float(re.search(f'^{name} (.*)$', page.read().decode(), re.M)[1])

    def metrics(self, name):
        return [self.metric(server, name) for server in self.servers]

    def with_role(self, role):
        def find():
            leads = self.metrics(self.LEADS)
            return sum(leads) == 1 and self.servers[leads.index(role == 'leader')]
        return wait_until(find, f'{self.NAME} has no leader', tolerated=OSError)


class Rkv(Cluster):
    NAME, LEADS, ELECTIONS = 'rkv', 'rkv_is_leader', 'rkv_elections_total'
    SYNC_TIMES = 'rkv_sync_duration_seconds'

    def __init__(self, build, folder, stack):
        self.build, self.cluster_id = build, secrets.token_hex(16)
        self.replicas = pathlib.Path(folder, 'replicas.conf')
        super().__init__(build / 'rkvd', folder, stack)

    def options(self, index, server):
        if index == 0:
            self.replicas.write_text(''.join(
                f'{number + 1} {LOCAL} {each.port} {self.peer_ports[number]}\n'
                for number, each in enumerate(self.servers)))
        self.http[server] = f'{LOCAL}:{free_port()}'
        return ['--id', index + 1, '--replicas', self.replicas, '--data-dir', server.data,
                '--create', '--cluster-id', self.cluster_id, '--http', self.http[server],
                '--rpcbind', 'off']

    def load(self, seconds):
        command = [self.build / 'rkv', '-f', self.replicas, '--timeout', TIMEOUT_S, '-w', 'json',
                   'bench', 'put', '--rate', RATE, '--duration', seconds, '--keys', KEYS,
                   '--value-size', VALUE_BYTES, '--connections', CONNECTIONS,
                   '--in-flight', RATE * TIMEOUT_S]
        ended = subprocess.run(map(str, command), stdout=subprocess.PIPE, start_new_session=True)
        result = json.loads(ended.stdout)
        return Load(result['errors'], result['p50_us'] / 1000, result['max_us'] / 1000)


class Etcd(Cluster):
    NAME, LEADS = 'etcd', 'etcd_server_is_leader'
    ELECTIONS = 'etcd_server_leader_changes_seen_total'
    SYNC_TIMES = 'etcd_disk_wal_fsync_duration_seconds'

    def __init__(self, _, folder, stack):
        super().__init__('etcd', folder, stack)

    def options(self, index, server):
        self.http[server] = server.address
        url, peers = f'http://{server.address}', [f'http://{LOCAL}:{p}' for p in self.peer_ports]
        return ['--name', f'm{index}', '--data-dir', server.data, '--logger', 'zap',
                '--listen-client-urls', url, '--advertise-client-urls', url,
                '--listen-peer-urls', peers[index], '--initial-advertise-peer-urls', peers[index],
                '--initial-cluster', ','.join(f'm{n}={peer}' for n, peer in enumerate(peers))]

    def load(self, seconds):
        """Takes the members in turn, as etcd's client does. A refused put is sent again."""
        links = [grpc_client.Connection(self.servers[n % 3].address) for n in range(CONNECTIONS)]
        for link in links:
            link.input = Unbuffered(link.socket)
        by_socket = {link.socket: link for link in links}
        began, count, sent, waits = time.monotonic(), int(seconds * RATE), 0, []
        open_calls = {}  # from a connection and a stream to the time when the put was due

        def put(link, due):
            request = {1: b'key-%d' % (sent % KEYS), 2: bytes(VALUE_BYTES)}
            open_calls[link, link.begin_call(grpc_client.PUT, grpc_client.framed(request))] = due

        while sent < count or (open_calls and time.monotonic() < began + seconds + TIMEOUT_S):
            due = began + sent / RATE if sent < count else time.monotonic() + 0.1
            for ready in select.select(by_socket, [], [], max(0, due - time.monotonic()))[0]:
                link = by_socket[ready]
                link.read_frame()
                while link.ends:
                    stream, status = link.ends.popitem()
                    was_due = open_calls.pop((link, stream), None)
                    if was_due is None or time.monotonic() - was_due > TIMEOUT_S:
                        continue
                    if status == 0:
                        waits.append((time.monotonic() - was_due) * 1000)
                    else:
                        put(link, was_due)
            if sent < count and time.monotonic() >= due:
                put(links[sent % CONNECTIONS], due)
                sent += 1
        return Load(count - len(waits), statistics.median(waits), max(waits))


class Unbuffered:
    """Reads no more of a socket than is asked for, so that select() sees the rest."""

    def __init__(self, connection):
        self.connection = connection

    def read(self, count):
        data = b''
        while len(data) < count:
            if not (part := self.connection.recv(count - len(data))):
                raise Violation('etcd has closed a connection')
            data += part
        return data


@contextlib.contextmanager
def running(process):
    try:
        yield
    finally:
        process.kill()
        process.wait()


@contextlib.contextmanager
def delayed(server, calls, seconds):
    """Each of these system calls waits so long, or until the block ends."""
    log = pathlib.Path(f'{server.data}.strace')
    log.write_text('')
    with running(spawn_apart(['strace', '-f', '-o', os.devnull, '-p', server.process.pid,
                              '-e', f'trace={calls}',
                              '-e', f'inject={calls}:delay_enter={int(seconds * 1e6)}'], log)):
        wait_until(lambda: 'attached' in log.read_text(), log.read_text)
        yield


@contextlib.contextmanager
def slow_syncs(cluster):
    def totals():
        return [sum(cluster.metrics(cluster.SYNC_TIMES + part)) for part in ('_sum', '_count')]
    with contextlib.ExitStack() as stack:
        for server in cluster.servers:
            stack.enter_context(delayed(server, SYNCS, SYNC_S))
        before = totals()
        yield
        seconds, count = (now - then for now, then in zip(totals(), before))
    check_felt(cluster, seconds / count, SYNC_S)


def stall(cluster, role):
    server = cluster.with_role(role)
    before = cluster.metric(server, cluster.SYNC_TIMES + '_sum')
    with delayed(server, DISK_CALLS, 2 * STALL_S):
        time.sleep(STALL_S)
    time.sleep(1)  # the metric counts a sync when it has ended
    check_felt(cluster, cluster.metric(server, cluster.SYNC_TIMES + '_sum') - before, STALL_S)


def pause(cluster, role):
    servers = cluster.servers if role == 'all' else [cluster.with_role(role)]
    for server in servers:
        server.pause()
    time.sleep(PAUSE_S)
    for server in servers:
        server.resume()


def check_felt(cluster, seconds, wanted_s):
    print(f'{cluster.NAME} reports {seconds:.3f} s for a delay of {wanted_s} s', file=sys.stderr)
    if seconds < 0.9 * wanted_s:
        raise Violation(f'{cluster.NAME} has not felt the delay')


Case = collections.namedtuple('Case', 'title has_slow_syncs fault role period_s')
CASES = {
    'syncs': Case('all syncs take 100 ms', True, None, None, None),
    'leader-stalls': Case("the leader's disk stalls", False, stall, 'leader', 60),
    'follower-stalls': Case("a follower's disk stalls", False, stall, 'follower', 60),
    'leader-pauses': Case('the leader pauses', False, pause, 'leader', 10),
    'follower-pauses': Case('a follower pauses', False, pause, 'follower', 10),
    'all-pause': Case('all three pause', False, pause, 'all', 10),
    'syncs-and-pauses': Case('slow syncs, leader pauses', True, pause, 'leader', 10),
}


def measure(cluster, case, seconds):
    """Returns the number of faults, the number of elections, and the figures of the load."""
    cluster.with_role('leader')
    wait_until(lambda: min(cluster.metrics(cluster.ELECTIONS)) > 0, 'a server knows no leader')
    starts = range(FIRST_FAULT_S, seconds - STALL_S, case.period_s) if case.fault else []
    with (slow_syncs(cluster) if case.has_slow_syncs else contextlib.nullcontext(),
          concurrent.futures.ThreadPoolExecutor() as pool):
        before, began = cluster.metrics(cluster.ELECTIONS), time.monotonic()
        load = pool.submit(cluster.load, seconds)
        for start in starts:
            time.sleep(max(0, began + start - time.monotonic()))
            case.fault(cluster, case.role)
        figures = load.result()
        elections = max(now - then for now, then in zip(cluster.metrics(cluster.ELECTIONS), before))
    return len(starts), elections, *figures


def row_of(case, options):
    """Runs the systems side by side, so that both meet the same machine."""
    with contextlib.ExitStack() as stack, concurrent.futures.ThreadPoolExecutor() as pool:
        folder = stack.enter_context(tempfile.TemporaryDirectory(dir=options.folder))
        with STARTING:
            clusters = [kind(options.build, folder, stack) for kind in (Rkv, Etcd)]
        faults, *pairs = zip(*pool.map(lambda it: measure(it, case, options.seconds), clusters))
        if options.logs:
            print(*(server.log() for server in clusters[0].servers), sep='\n', file=sys.stderr)
    figures = ''.join(f'{figure:7,.0f}' for pair in pairs for figure in pair)
    return f'    {case.title:28}{faults[0] or "-":>4}{figures}\n'


def with_table(page, rows, caption):
    """The text of the page with another table and caption in the section."""
    above, heading, below = page.partition(HEADING)
    below, count = re.subn(f'{re.escape(HEAD)}(.+\n)*\n.+\n',
                           lambda _: f'{HEAD}{rows}\n{caption}\n', below, count=1)
    if count == 0:
        raise Violation(f'the page has no table under\n{HEADING}with the head\n{HEAD}')
    return above + heading + below


def parse_options():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument('cases', nargs='*', help=f'of {", ".join(CASES)}; without any: all')
    parser.add_argument('--build', type=pathlib.Path, default='build', help='has rkvd and rkv')
    parser.add_argument('--folder', help='for the data, on a real disk; by default that of --build')
    parser.add_argument('--seconds', type=int, default=70, help='of each case; at least 10')
    parser.add_argument('--table', type=pathlib.Path, help='write the table into this page')
    parser.add_argument('--together', type=int, default=1, help='so many cases run at once')
    parser.add_argument('--logs', action='store_true', help='print the logs of rkvd')
    options = parser.parse_args()
    if options.seconds < 10 or options.together < 1 or not set(options.cases) <= set(CASES):
        parser.error('--seconds or --together is too small, or there is no such case')
    options.folder = options.folder or options.build
    return options


def main():
    options = parse_options()
    if os.getpid() != 1:
        # The servers get a network of their own, and end with this process. strace may attach.
        os.execvp('unshare', ['unshare', '--map-root-user', '--net', '--pid', '--kill-child',
                              '--mount-proc', sys.executable, *sys.argv])
    subprocess.run(['ip', 'link', 'set', 'lo', 'up'], check=True)
    urllib.request.install_opener(urllib.request.build_opener(urllib.request.ProxyHandler({})))
    if options.table:
        with_table(options.table.read_text(), '', '')  # fails now, not after all runs
    print(HEAD, end='', flush=True)
    rows = []
    with concurrent.futures.ThreadPoolExecutor(options.together) as pool:
        for row in pool.map(lambda name: row_of(CASES[name], options), options.cases or CASES):
            rows.append(row)
            print(row, end='', flush=True)
    if options.table:
        version = subprocess.check_output([options.build / 'rkvd', '--version'], text=True)
        caption = (f'One run of {options.seconds} s for each line; rkv {version.split()[1]}, '
                   f'{os.cpu_count()} cores.')
        options.table.write_text(with_table(options.table.read_text(), ''.join(rows), caption))


if __name__ == '__main__':
    main()
