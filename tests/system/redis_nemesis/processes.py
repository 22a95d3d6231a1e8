"""The processes of a run: Redis servers and gateways, their ports, and waiting for them."""

import os
import random
import signal
import socket
import subprocess
import time

HOST = '127.0.0.1'
SLOWNESS = int(os.environ.get('TIMEOUT_FACTOR', '1'))
# Seconds. A Sentinel that has had no processor for two seconds does nothing for thirty.
DEADLINE = 60 * SLOWNESS


class Violation(Exception):
    """Something has happened that must not, or something has not happened in time."""


class RedisError(Exception):
    """A Redis server has refused a command, or has not answered."""


def wait_until(condition, complaint):
    """Returns the first true result of the condition. A RedisError counts as false."""
    end = time.monotonic() + DEADLINE
    pause, reason = 0.02, ''
    while True:
        is_last = time.monotonic() > end
        try:
            if result := condition():
                return result
        except RedisError as error:
            reason = f' ({error})'
        if is_last:
            raise Violation(f'after {DEADLINE} s: {complaint}{reason}')
        time.sleep(pause)
        pause = min(pause * 1.5, 0.2)


class Ports:
    """A block of free ports. Its first one stays bound, so other runs take another block.

    The blocks lie below the ports that the system hands out to outgoing connections. So the port
    of a killed server is still free when the server comes back.
    """

    SIZE = 20

    def __init__(self):
        firsts = range(11000, 16000, self.SIZE)
        for first in random.SystemRandom().sample(firsts, len(firsts)):
            try:
                for port in range(first + 1, first + self.SIZE):
                    socket.create_server((HOST, port)).close()
                self.claim = socket.create_server((HOST, first))
            except OSError:
                continue
            self.free = iter(range(first + 1, first + self.SIZE))
            return
        raise Violation('no block of ports is free')

    def take(self):
        return next(self.free)

    def close(self):
        self.claim.close()


class Process:
    """A server that can be killed, paused and started again. It has a folder with its log."""

    def __init__(self, kind, port, parent, command):
        self.name = f'{kind}.{port}'
        self.port = port
        self.address = f'{HOST}:{port}'
        self.folder = parent / self.name
        self.folder.mkdir()
        self.log = self.folder / 'log'
        self.command = [str(word) for word in command]
        self.child = None

    def start(self, *options):
        with self.log.open('a') as log:
            self.child = subprocess.Popen(
                self.command + [str(word) for word in options], cwd=self.folder, stdout=log,
                stderr=log, stdin=subprocess.DEVNULL, start_new_session=True)

    def kill(self):
        """kill -9, also of the children that a Redis server forks."""
        if self.child and self.child.poll() is None:
            os.killpg(self.child.pid, signal.SIGKILL)
            self.child.wait()
            self.child = None

    def pause(self):
        self.child.send_signal(signal.SIGSTOP)

    def resume(self):
        self.child.send_signal(signal.SIGCONT)

    def check_alive(self):
        if self.child and self.child.poll() is not None:
            last_lines = self.log.read_text(errors='replace').splitlines()[-3:]
            raise Violation('\n'.join(
                [f'{self.name} has ended by itself, with status {self.child.returncode}',
                 *last_lines]))


class Redis(Process):
    """A Redis server or a Sentinel."""

    def start(self, *options):
        super().start(*options)
        wait_until(lambda: self.check_alive() or self.call('PING'), f'{self.name} does not answer')

    def call(self, *words):
        """The reply to a command, on a connection of its own."""
        encoded = [str(word).encode('latin-1') for word in words]
        request = b'*%d\r\n' % len(encoded) + b''.join(
            b'$%d\r\n%s\r\n' % (len(word), word) for word in encoded)
        try:
            with socket.create_connection((HOST, self.port), DEADLINE / 3) as connection, \
                    connection.makefile('rb') as replies:
                connection.sendall(request)
                return read_reply(replies)
        except (OSError, RedisError) as error:
            command = ' '.join(map(str, words[:4]))
            raise RedisError(f'{self.name}: {command}: {error}') from None

    def info(self, *command):
        """The fields of INFO, or of another command that answers in this form."""
        lines = self.call(*command or ['INFO']).splitlines()
        return dict(line.split(':', 1) for line in lines if ':' in line)

    def is_primary(self):
        return self.call('ROLE')[0] == 'master'


def read_reply(replies):
    line = replies.readline().decode('latin-1')
    if not line.endswith('\r\n'):
        raise RedisError('the connection has ended')
    kind, rest = line[0], line[1:-2]
    if kind == '-':
        raise RedisError(rest)
    if kind == '+':
        return rest
    if kind == ':':
        return int(rest)
    if int(rest) < 0:
        return None
    if kind == '$':
        return replies.read(int(rest) + 2)[:-2].decode('latin-1')
    return [read_reply(replies) for _ in range(int(rest))]
