"""Three replicas hold much more data than their memory, with leases, under `ulimit -d`.

Clients write and read all the time. One replica gets a damaged table, the disk of another one fills
and is freed by deletes, and then all are killed. The cluster must need no other command. Run it as
root, in a mount namespace and an empty directory: `make large-store`.
"""

import argparse
import concurrent.futures
import itertools
import os
import random
import subprocess
import threading
import time

import access_calls as calls
import launcher
import store_cluster as store
from launcher import Violation, wait_until
from store_cluster import MIB

GROUPS = 10  # of keys, each with its own prefix; the first two are deleted
LEASES = 100
LONG_S = 1800  # for each wait
BEGAN = time.monotonic()


def say(text):
    print(f'{time.monotonic() - BEGAN:5.0f} s  {text}', flush=True)


def size_of(number):
    """Half of the bytes are in tables, and half in files of large values."""
    return 15_000 if number // GROUPS % 6 == 0 else 3000


def key_of(number):
    return f'data/{number % GROUPS}/{number:08}'


class Trial:
    def __init__(self, options):
        def spawn_capped(command, log, env):
            return launcher.spawn(['prlimit', f'--data={options.cap_mb * MIB}', *command], log, env)
        self.memory_mb = options.cap_mb // 2  # rkvd's default
        self.bytes = int(options.gb * 10**9)
        self.keys = self.bytes // 5000
        self.replicas = store.make_cluster(3, os.environ['RKVD'], '--history-disk-mb', 512,
                                           starter=spawn_capped)
        self.ends = threading.Event()
        self.acknowledged, self.unanswered, self.peak_mib = [], 0, 0

    def make_disk(self, replica):
        image = f'{replica.data}.disk'
        for command in (['truncate', '-s', str(2 * self.bytes + 2048 * MIB), image],
                        ['mkfs.ext4', '-q', '-m', '0', image], ['mount', image, replica.data]):
            subprocess.run(command, check=True)

    def load(self):
        """The groups grow side by side, so each file has keys of several."""
        leader = store.leader_first(self.replicas)[0]
        for lease in range(1, LEASES + 1):
            leader.run([calls.grant(lease)])
            leader.run(store.puts(store.names(f'leased/{lease}/', 50), 100, lease))
        leader.run(store.in_transactions(store.put_step(key_of(number), size_of(number))
                                         for number in range(self.keys)))
        say(f'{self.keys} keys are loaded: {self.report()}')

    def call_all_the_time(self):
        """Puts new keys, reads old ones, and renews leases, at each replica in turn."""
        for count in itertools.takewhile(lambda _: not self.ends.wait(0.005), itertools.count()):
            replica = self.replicas[count % 3]
            number = random.randrange(self.keys // GROUPS) * GROUPS + random.randrange(2, GROUPS)
            try:
                if replica.ask(calls.put(f'new/{count}', bytes(1000))).status == 'OK':
                    self.acknowledged.append(f'new/{count}')
                replica.ask(calls.renew(count % LEASES + 1))
                answer = replica.ask(calls.get(key_of(number)))
            except store.NO_ANSWER:
                answer = None
            if answer is None or answer.status in store.FOR_NOW:
                self.unanswered += 1
            elif answer.result.opaque(MIB) != store.noise(key_of(number), size_of(number)):
                raise Violation(f'{key_of(number)} is wrong at {replica.name}')

    def damage(self, replica):
        """A client's read finds it, or a merge, or the comparison of the states."""
        self.record_peak()  # the repair starts the program again
        tables = replica.files('*.sst')
        largest = max(tables, key=tables.get)
        for percent in range(5, 95):
            store.flip_byte(largest, percent / 100)
        for line in ('its state is damaged', 'is complete'):
            wait_until(lambda: replica.check_alive() or line in replica.log(), replica.log, LONG_S)
            say(f'the replica with a damaged table logs "{line}"')
        replica.wait_to_serve(LONG_S)
        say('it serves again')

    def fill_and_free(self, replica):
        def is_full():
            replica.check_alive()
            return 'only deletes' in replica.status().trouble

        def stays_full():
            """A merge that ends, and the file system, may free room a little later."""
            reserve = max(replica.status().counters['disk_state_bytes'] // 20, 64 * MIB)
            replica.leave_free(reserve - 10 * MIB)
            seen_full.append(is_full())
            return seen_full[-50:] == [True] * 50
        seen_full = []
        wait_until(stays_full, 'the disk is not full', LONG_S)
        say(f'a disk is full, with {replica.free_bytes() // MIB} MiB free')
        before = replica.state_bytes()
        result = replica.rkv('--timeout', LONG_S, 'del', '--from', 'data/0/', '--to', 'data/2/')
        if result.returncode != 0:
            raise Violation(result.stderr)
        say(f'a fifth of the keys is deleted: {result.stdout.strip()}')
        wait_until(lambda: not is_full(), 'the disk stays full', LONG_S)
        say('the replica takes puts again')
        wait_until(lambda: replica.state_bytes() < before * 0.92, 'the space stays used', LONG_S)
        say(f'{replica.free_bytes() // MIB} MiB are free: {self.report()}')

    def kill_all(self):
        self.record_peak()
        for each in self.replicas:
            each.check_alive()
            each.kill()
        store.start_all(self.replicas, LONG_S)
        say('all serve again after kill -9, and have read '
            f'{[each.read_bytes() // MIB for each in self.replicas]} MiB')

    def record_peak(self):
        self.peak_mib = max(self.peak_mib, *(each.peak_mib() for each in self.replicas))

    def report(self):
        return '; '.join(f'{each.state_bytes() // MIB} MiB in {len(each.files())} files, peak '
                         f'{each.peak_mib()} MiB' for each in self.replicas)

    def run(self):
        self.make_disk(self.replicas[1])
        store.start_all(self.replicas)
        self.load()
        with concurrent.futures.ThreadPoolExecutor(1) as pool:
            client = pool.submit(self.call_all_the_time)
            try:
                self.damage(self.replicas[2])
                self.fill_and_free(self.replicas[1])
                self.kill_all()
            finally:
                self.ends.set()
            client.result()
        self.replicas[2].run(map(calls.get, self.acknowledged))
        say(f'all {len(self.acknowledged)} acknowledged puts are there; {self.unanswered} reads '
            'met a replica that did not serve')
        if {each.status().counters['leases'] for each in self.replicas} != {LEASES}:
            raise Violation('leases are lost')
        say(f'the hashes are equal: {store.equal_hash(self.replicas, LONG_S).hex()}')
        self.record_peak()
        say(f'the highest peak is {self.peak_mib} MiB, with --memory-mb {self.memory_mb}')
        if self.peak_mib > self.memory_mb:
            raise Violation('a replica has taken more memory than it may')


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument('--gb', type=float, default=4, help='the data of each replica')
    parser.add_argument('--cap-mb', type=int, default=512, help='its ulimit -d')
    trial = Trial(parser.parse_args())
    try:
        trial.run()
    finally:
        for each in trial.replicas:
            each.kill()


if __name__ == '__main__':
    main()
