"""Threads count one key with docs/examples/kv_client.py, while replicas are killed."""

import concurrent.futures
import threading
import time

import kv_client as kv
import tls_harness as harness
from launcher import DEADLINE_S, wait_until

EPOCH_S, EPOCHS = 3, 5
# A write that takes this long may outlive its id. Only a stalled machine makes it so slow.
STALL_S = EPOCH_S - kv.SESSION_AGE_MAX_S


class Counter(harness.Case):
    def setUp(self):
        super().setUp()
        self.replicas = [each.start() for each in self.members(3, '--epoch-s', str(EPOCH_S))]
        self.wait_for_cluster(self.replicas)
        self.is_over = threading.Event()
        self.stalled = []  # the writes with an unknown outcome

    def client(self, first=0):
        """The counters begin at different replicas, so each kill meets a write."""
        servers = self.replicas[first:] + self.replicas[:first]
        return kv.KvClient(','.join(each.address for each in servers), timeout_s=3 * DEADLINE_S)

    def count(self, first, numbers):
        with self.client(first) as client:
            while not self.is_over.is_set():
                began = time.monotonic()
                try:
                    numbers.append(client.incr(b'n').number)
                except kv.UnknownOutcome as error:
                    if time.monotonic() - began < STALL_S:
                        raise
                    self.stalled.append(error)

    def wait_for_counters(self, counters):
        """Until each has counted on. Raises the error of one that has ended."""
        for future, numbers in counters:
            wanted = len(numbers) + 10
            wait_until(lambda: future.result() if future.done() else len(numbers) >= wanted,
                       'a counter stands still', 3 * DEADLINE_S)

    def kill_in_turn(self, counters, observer):
        last_epoch = observer.status().counters['epoch'] + EPOCHS

        def kill_each():
            for replica in self.replicas:
                self.wait_for_counters(counters)
                replica.process.kill()
                replica.process.wait()
                self.wait_for_counters(counters)
                self.wait_for_writes(replica.start())

        def is_at(epoch):
            return observer.status().counters['epoch'] >= epoch

        # A new leader begins the time of the epoch anew, so the kills pause for each.
        for epoch in range(last_epoch - EPOCHS + 1, last_epoch + 1):
            kill_each()
            wait_until(lambda: is_at(epoch), 'the epoch stays')
        self.wait_for_counters(counters)

    def test_it_is_exact(self):
        lists = [[] for _ in self.replicas]
        with concurrent.futures.ThreadPoolExecutor(len(lists)) as pool, self.client() as observer:
            futures = [pool.submit(self.count, *each) for each in enumerate(lists)]
            try:
                self.kill_in_turn(list(zip(futures, lists)), observer)
            finally:
                self.is_over.set()
        for future in futures:
            future.result()

        numbers = sum(lists, [])
        final = int(self.rkv(0, self.replicas, 'get', 'n'))
        print(f'{len(numbers)} increments, {len(self.stalled)} unknown; the counter is {final}')
        self.assertEqual(len(set(numbers)), len(numbers), 'two increments have one result')
        self.assertLessEqual(max(numbers), final)
        self.assertIn(final - len(numbers), range(len(self.stalled) + 1))


harness.main()
