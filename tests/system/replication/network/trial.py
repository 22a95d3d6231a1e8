"""What a row can do to a cluster, and the clients that measure the effect."""

import contextlib
import itertools
import os
import signal
import threading
import time

from launcher import wait_until
from stores import CALL_ERRORS

CALL_PAUSE_S = 0.05


class Caller(threading.Thread):
    """Makes one call after the other at one host, without retries."""

    def __init__(self, store, host, call):
        super().__init__(daemon=True)
        self.store, self.host, self.call = store, host, call
        self.successes, self.failures = [time.monotonic()], 0
        self.is_over = threading.Event()
        self.start()

    def run(self):
        while not self.is_over.wait(CALL_PAUSE_S):
            try:
                with self.store.connect(self.host) as client:
                    while not self.is_over.is_set():
                        self.call(client)
                        self.successes.append(time.monotonic())
                        self.is_over.wait(CALL_PAUSE_S)
            except CALL_ERRORS:
                self.failures += 1

    def longest_gap_s(self):
        times = self.successes + [time.monotonic()]
        return max(later - earlier for earlier, later in itertools.pairwise(times))


class Trial:
    """Host 1 leads at the start."""

    def __init__(self, store):
        self.store, self.hosts = store, store.hosts
        self.callers, self.leaders_before = [], 0
        self.leaders_at_start = len(store.leaders())
        self.note = ''  # a further figure, for the table

    def watch(self, *hosts):
        """From now on elections count, and so do puts and gets at these hosts; by default all."""
        self.leaders_before = len(self.store.leaders())
        for host in hosts or self.hosts.ids:
            self.callers += [
                Caller(self.store, host, lambda client, key=b'%d' % host: client.put(key, b'v')),
                Caller(self.store, host, lambda client: client.get(b'key'))]

    def result(self):
        for caller in self.callers:
            caller.is_over.set()
        return {'elections': len(self.store.leaders()) - self.leaders_before,
                'gap_s': max(caller.longest_gap_s() for caller in self.callers),
                'failures': sum(caller.failures for caller in self.callers), 'note': self.note}

    @staticmethod
    def last(seconds):
        """Lets the present conditions act on the cluster."""
        time.sleep(seconds)

    def hang(self, *hosts):
        for host in hosts:
            self.store.processes[host].send_signal(signal.SIGSTOP)

    def pause(self, hosts, pause_s, then_s):
        self.hang(*hosts)
        self.last(pause_s)
        for host in hosts:
            self.store.processes[host].send_signal(signal.SIGCONT)
        self.last(then_s)

    def cut_power(self, host):
        self.hosts.links_of(host, loss_percent=100)
        self.store.kill(host)

    def delay_calls(self, calls, time_ms, hosts=None):
        """Delays system calls with strace, because a preloaded library does not reach etcd."""
        for host in hosts or self.hosts.ids:
            process = self.store.processes[host]
            self.hosts.spawn(host, [
                'strace', '-f', '-o', os.devnull, '-p', process.pid, '-e', f'trace={calls}',
                '-e', f'inject={calls}:delay_enter={time_ms * 1000}'], f'strace{host}.log')
            wait_until(lambda: 'attached' in self.store.log(f'strace{host}'), 'strace fails')

    def put_long(self, kib, count=1):
        """At host 1. A put may outlast its timeout."""
        for number in range(count):
            with contextlib.suppress(*CALL_ERRORS):
                self.store.put(1, b'long%d' % number, os.urandom(kib << 10))
