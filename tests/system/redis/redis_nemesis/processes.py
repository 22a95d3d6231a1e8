"""The processes of a run: Redis servers and gateways."""

import functools
import os
import pathlib
import signal
import socket
import sys

sys.path.append(str(pathlib.Path(__file__).absolute().parents[2] / 'lib'))
import launcher  # noqa: E402
from launcher import FACTOR, LOCAL, Violation, free_port  # noqa: E402, F401

# Seconds. A Sentinel that has had no processor for two seconds does nothing for thirty.
DEADLINE = 60 * FACTOR


class RedisError(Exception):
    """A Redis server has refused a command, or has not answered."""


wait_until = functools.partial(launcher.wait_until, deadline_s=DEADLINE, tolerated=RedisError)


class Process(launcher.Server):
    """A server that runs in a folder and a process group of its own."""

    def __init__(self, kind, program, parent):
        super().__init__(kind, program, folder=parent)
        self.folder = pathlib.Path(self.data)
        self.folder.mkdir()
        self.starter = functools.partial(launcher.spawn, cwd=self.folder, start_new_session=True)

    def kill(self):
        """kill -9, also of the children that a Redis server forks."""
        if self.process and self.process.poll() is None:
            os.killpg(self.process.pid, signal.SIGKILL)
            self.process.wait()
            self.process = None

    def check_alive(self):
        if self.process:
            super().check_alive()


class Redis(Process):
    """A Redis server or a Sentinel."""

    def start(self, *options):
        self.launch(*options)
        wait_until(lambda: self.check_alive() or self.call('PING'), f'{self.name} does not answer')

    def call(self, *words):
        """The reply to a command, on a connection of its own."""
        encoded = [str(word).encode('latin-1') for word in words]
        request = b'*%d\r\n' % len(encoded) + b''.join(
            b'$%d\r\n%s\r\n' % (len(word), word) for word in encoded)
        try:
            with socket.create_connection((LOCAL, self.port), DEADLINE / 3) as connection, \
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
