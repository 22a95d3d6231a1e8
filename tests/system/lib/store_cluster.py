"""Replicas for the tests of the store, with calls in bulk and the costs that /proc shows."""

import contextlib
import itertools
import os
import pathlib
import re
import secrets
import shutil
import subprocess
import time

import access_calls as calls
import http_harness
import kv_client
import launcher
from launcher import DEADLINE_S, FACTOR, Violation, wait_until

MIB = 1 << 20
NOISE = os.urandom(4 * MIB)
FOR_NOW = {'BUSY', 'UNAVAILABLE', 'UNKNOWN'}
NO_ANSWER = OSError, kv_client.KvError, kv_client.RpcError, kv_client.WireError
# A replica that reads nothing for this long has ended the work that no metric shows, such as the
# reads for a caller that has left.
REST_S = FACTOR


def noise(key, size):
    """A value that cannot be compressed, and that the key decides."""
    start = hash(key) % MIB
    return NOISE[start:start + size]


def names(prefix, count, length=0):
    return [f'{prefix}{number:07}'.ljust(length, '.') for number in range(count)]


def in_transactions(steps, size=64):
    steps = iter(steps)
    while some := list(itertools.islice(steps, size)):
        yield calls.txn(then=some)


def put_step(key, size, lease=0):
    """Gives a key its noise."""
    kind, end = (7, calls.hypers(lease)) if lease else (2, b'')
    return calls.words(kind) + calls.opaque(key, noise(key, size)) + calls.words(False) + end


def puts(keys, size, lease=0):
    steps = (put_step(key, size, lease) for key in keys)
    return in_transactions(steps, max(1, min(64, MIB // (size + 1024))))


def send(client, xid, call):
    client.transport.send(
        kv_client.encode_call(xid, kv_client.KV_PROG, 1, calls.PROCEDURES[call[0]], call[1]))


def receive(client):
    xid, result = kv_client.decode_reply(client.transport.receive())
    if isinstance(result, kv_client.RpcError):
        raise result
    return xid, calls.answer_of(result)


class Replica(launcher.Server):
    """One rkvd. `data` is its disk, and `store` the folder of its state."""

    def __init__(self, program, starter):
        super().__init__('replica', program, starter=starter)
        os.mkdir(self.data)
        self.store = pathlib.Path(self.data, 'data', 'store')
        self.http = http_harness.Port()

    def client(self, timeout_s=3 * DEADLINE_S):
        return kv_client.KvClient(self.host, self.port, timeout_s=timeout_s, repeats=False)

    def status(self, state_hash=False):
        """A hash also saves the state."""
        with self.client(None if state_hash else DEADLINE_S) as client:
            return client.status(state_hash)

    def ask(self, call):
        with self.client() as client:
            send(client, 1, call)
            return receive(client)[1]

    def run(self, all_calls, window=8):
        """Has every call succeed. It repeats those that are refused for now."""
        unsent, waiting, last_success = enumerate(all_calls), {}, time.monotonic()
        with self.client() as client:
            while True:
                for xid, call in itertools.islice(unsent, window - len(waiting)):
                    waiting[xid] = call
                    send(client, xid, call)
                if not waiting:
                    return
                xid, answer = receive(client)
                if answer.status == 'OK':
                    del waiting[xid]
                    last_success = time.monotonic()
                elif answer.status in FOR_NOW and time.monotonic() < last_success + 6 * DEADLINE_S:
                    time.sleep(0.02)  # a client's pause before a retry
                    send(client, xid, waiting[xid])
                else:
                    raise Violation(f'{waiting[xid][0]}: {answer.status}: {answer.reason}')

    def rkv(self, *arguments):
        return subprocess.run([os.environ['RKV'], '-s', self.address, *map(str, arguments)],
                              capture_output=True, text=True, errors='replace', check=False)

    def wait_to_serve(self, deadline_s=DEADLINE_S):
        wait_until(lambda: self.check_alive() or self.ask(calls.get('none')).status == 'NOT_FOUND',
                   self.log, deadline_s, NO_ANSWER)

    def kill(self):
        if self.process:
            self.process.kill()
            self.process.wait()

    def restart(self, *options, failpoints=''):
        self.stop()
        self.launch(*options, env={'RKVD_FAILPOINTS': failpoints} if failpoints else None)
        self.wait_to_serve()

    def number(self, file, name):
        text = pathlib.Path(f'/proc/{self.process.pid}/{file}').read_text('ascii')
        return int(re.search(rf'{name}:\s*(\d+)', text)[1])

    def peak_mib(self):
        return self.number('status', 'VmHWM') >> 10

    def read_bytes(self):
        return self.number('io', 'rchar')

    def wait_for_save(self):
        applied = self.status().applied
        wait_until(lambda: self.status().durable >= applied, 'it does not save', 6 * DEADLINE_S)

    def is_reclaiming(self):
        """True also between two merges. That pause is three times as long as the first of them."""
        return self.http.metrics().get('rkv_disk_reclaiming') == 1

    def wait_for_rest(self, deadline_s=3 * DEADLINE_S):
        """Returns the bytes that it has read, once they stand still and no merge is due."""
        seen = [(time.monotonic(), self.read_bytes())]

        def rests():
            if self.read_bytes() > seen[-1][1] + 10_000:
                seen.append((time.monotonic(), self.read_bytes()))
            return time.monotonic() > seen[-1][0] + REST_S and not self.is_reclaiming()
        wait_until(rests, 'it goes on reading or merging', deadline_s)
        return self.read_bytes()

    def files(self, pattern='*.*'):
        """The sizes of the state's files, by their paths."""
        sizes = {}
        for path in self.store.glob(pattern):
            with contextlib.suppress(FileNotFoundError):
                sizes[path] = path.stat().st_size
        return sizes

    def state_bytes(self):
        return sum(self.files().values())

    def free_bytes(self):
        return shutil.disk_usage(self.data).free

    def leave_free(self, size):
        """Fills its disk. The old logs and a large history give way, and it takes that room."""
        def is_filled():
            is_bare = sum(self.files('history/*').values()) <= max(4 * MIB, size // 12)
            is_bare = is_bare and not [*self.store.glob('../log/old/*')]
            if (excess := self.free_bytes() - size) > MIB:
                with open(f'{self.data}/filler', 'ab') as file:
                    os.posix_fallocate(file.fileno(), file.tell(), excess)
            return is_bare and excess <= MIB
        wait_until(is_filled, 'the disk does not stay full')


def flip_byte(path, share=0.5):
    with open(path, 'r+b') as file:
        place = int(os.fstat(file.fileno()).st_size * share)
        os.pwrite(file.fileno(), bytes([os.pread(file.fileno(), 1, place)[0] ^ 0x55]), place)


def make_cluster(count, program, *options, starter=launcher.spawn):
    """The replicas of a new cluster, not yet started. --create stays in their options."""
    replicas = [Replica(program, starter) for _ in range(count)]
    listed = pathlib.Path(f'{replicas[0].data}.conf')
    listed.write_text(''.join(f'{number} {each.host} {each.port} {launcher.free_port()}\n'
                              for number, each in enumerate(replicas, 1)), 'ascii')
    cluster_id = secrets.token_hex(16)
    for number, each in enumerate(replicas, 1):
        each.base = ['--data-dir', each.store.parent, '--replicas', listed, '--id', number,
                     '--create', '--cluster-id', cluster_id, '--rpcbind', 'off', *options,
                     '--http', each.http.address]
    return replicas


def start_all(replicas, deadline_s=DEADLINE_S, **how):
    for each in replicas:
        each.launch(**how)
    for each in replicas:
        each.wait_to_serve(deadline_s)


@contextlib.contextmanager
def running_cluster(count, program, *options):
    """The replicas of a new cluster that serves. The end kills them and removes their data."""
    replicas = make_cluster(count, program, *options)
    try:
        start_all(replicas)
        yield replicas
    finally:
        for each in replicas:
            each.kill()
            shutil.rmtree(each.data)


def leader_first(replicas):
    number = wait_until(lambda: replicas[0].status().leader, 'there is no leader')
    return replicas[number - 1:] + replicas[:number - 1]


def equal_hash(replicas, deadline_s=3 * DEADLINE_S):
    def common():
        if len({each.status().applied for each in replicas}) > 1:
            return None
        hashes = {each.status(True).state_hash for each in replicas}
        return len(hashes) == 1 and hashes.pop()
    return wait_until(common, 'the states differ', deadline_s, NO_ANSWER)
