"""Servers for tests in Python: their ports, their processes and logs, and waiting for them."""

import collections
import itertools
import os
import pathlib
import random
import re
import signal
import socket
import subprocess
import time

LOCAL = '127.0.0.1'
FACTOR = int(os.environ.get('TIMEOUT_FACTOR', '1'))
DEADLINE_S = 20 * FACTOR  # generous, because it is reached only after an error
# Above the ports of lib.sh, and below those that the system gives to outgoing connections. So the
# port of a killed server is still free when the server comes back.
PORT_BLOCKS = range(23000, 32000, 20)
CLAIMS_MAX = 10


class Violation(AssertionError):
    """Something has happened that must not, or something has not happened in time."""


def wait_until(condition, describe, deadline_s=DEADLINE_S, tolerated=()):
    """Returns the first true result. `describe` is a text, or a function that makes one.

    An exception of the classes `tolerated` counts as a false result.
    """
    began, reason = time.monotonic(), ''
    while True:
        waited_s = time.monotonic() - began
        try:
            if result := condition():
                return result
        except tolerated as error:
            reason = f' ({error})'
        if waited_s > deadline_s:
            raise Violation(f'after {deadline_s} s of waiting: '
                            f'{describe() if callable(describe) else describe}{reason}')
        time.sleep(min(0.02 + waited_s / 20, 0.2))


def bind(port):
    """The descriptor of a socket that has this port; None if the port is not free."""
    with socket.socket() as probe:
        try:
            probe.bind(('', port))
        except OSError:
            return None
        return probe.detach()


def free_ports():
    """Yields ports in blocks. The first port of a block stays bound, so other tests skip it.

    A block comes again only after all the others, because a port also names a server's files.
    """
    claims = collections.deque()
    blocks = itertools.cycle(random.SystemRandom().sample(PORT_BLOCKS, len(PORT_BLOCKS)))
    while True:
        for first in itertools.islice(blocks, len(PORT_BLOCKS)):
            if (claim := bind(first)) is not None:
                break
        else:
            raise Violation('no block of ports is free')
        claims.append(claim)
        if len(claims) > CLAIMS_MAX:
            os.close(claims.popleft())
        for port in range(first + 1, first + PORT_BLOCKS.step):
            if (probe := bind(port)) is not None:
                os.close(probe)
                yield port


free_port = free_ports().__next__


def listens(host, port):
    """Whether a port is open. Does not connect, so no log has a line of it."""
    address = f'{socket.inet_aton(host)[::-1].hex()}:{port:04x} 00000000:0000 0a'
    return address in pathlib.Path('/proc/net/tcp').read_text('ascii').lower()


def spawn(command, log, env=None, **how):
    """Starts a program, whose output is appended to the file `log`. `how` is for Popen."""
    with open(log, 'ab') as output:
        return subprocess.Popen([str(word) for word in command], stdin=subprocess.DEVNULL,
                                stdout=output, stderr=output, env={**os.environ, **(env or {})},
                                **how)


class Server:
    """A program with a port and a log. It can be stopped, killed, paused and started again.

    `base` are the options of every start, and `first` those of the next start alone. `starter` is
    called as spawn() is. The owner of the server ends its process.
    """

    def __init__(self, kind, program, host=LOCAL, folder='.', starter=spawn):
        self.program, self.starter = program, starter
        self.host, self.port = host, free_port()
        self.address = f'{host}:{self.port}'
        self.name = f'{kind}-{self.port}'
        self.data = os.path.abspath(f'{folder}/{self.name}')  # for its files; it is not made here
        self.log_file = pathlib.Path(f'{self.data}.log')
        self.base, self.first = [], []
        self.process = None
        self.log_start = 0

    def launch(self, *options, program=None, env=None):
        """Starts the program, and does not wait."""
        command = [program or self.program, *self.base, *self.first, *options]
        self.first = []
        self.log_start = self.log_file.stat().st_size if self.log_file.exists() else 0
        self.process = self.starter(command, self.log_file, env)
        return self

    def start(self, *options, **how):
        """Returns when its port is open."""
        self.launch(*options, **how)
        wait_until(lambda: self.check_alive() or listens(self.host, self.port), self.log)
        self.check_alive()
        return self

    def check_alive(self):
        if self.process.poll() is not None:
            raise Violation('\n'.join([f'{self.name} has ended with status {self.process.poll()}',
                                       *self.log().splitlines()[-20:]]))

    def stop(self):
        self.process.terminate()
        assert self.process.wait(DEADLINE_S) == 0, self.log()

    def pause(self):
        self.process.send_signal(signal.SIGSTOP)

    def resume(self):
        self.process.send_signal(signal.SIGCONT)

    def log(self):
        """Since the last start."""
        return self.log_file.read_bytes()[self.log_start:].decode(errors='replace')

    def wait_for_log(self, pattern, since=0):
        """The first line that matches, after `since` characters."""
        return wait_until(lambda: re.search(f'^.*(?:{pattern}).*$', self.log()[since:], re.M),
                          lambda: f'no line has "{pattern}" in:\n{self.log()[since:]}')[0]
