"""What the tests of log, undo, purge and du share. Their clusters are large ones made small."""

import contextlib
import json
import os
import pty
import re
import select
import shlex
import subprocess
import time

import store_promises
from launcher import DEADLINE_S, wait_until


def advice_in(text, lead):
    """The first command that rkv has printed behind these words."""
    return [os.environ['RKV'], *shlex.split(re.search(f'{lead}: rkv (.*)', text)[1])]


def run_advice(text, lead, *options, status=0):
    result = subprocess.run([*advice_in(text, lead), *options], capture_output=True, text=True)
    assert result.returncode == status, result.stdout + result.stderr
    return result.stdout


def next_second():
    """Waits for it, and returns it. The coarse clock of a replica may lag by a tick."""
    second = int(time.time()) + 1
    wait_until(lambda: time.time() > second + 0.05, 'the clock stands still')
    return second


def quiet_second():
    """A time for --at and --since: behind all earlier writes, and before all later ones."""
    second = next_second()
    next_second()
    return f'@{second}'


class Terminal:
    """rkv on a terminal of its own."""

    def __init__(self, replica, *arguments):
        self.pid, self.descriptor = pty.fork()
        if self.pid == 0:
            os.execve(os.environ['RKV'], ['rkv', '-s', replica.address, *map(str, arguments)],
                      {**os.environ, 'TERM': 'dumb'})
        self.text = ''

    def read_until(self, text):
        """Or until rkv ends."""
        with contextlib.suppress(OSError):
            while text not in self.text:
                assert select.select([self.descriptor], [], [], 3 * DEADLINE_S)[0], self.text
                self.text += os.read(self.descriptor, 65536).decode().replace('\r', '')

    def finish(self, answer=''):
        """Returns the exit status."""
        with contextlib.suppress(OSError):
            os.write(self.descriptor, answer.encode())
        self.read_until('\0')
        status = os.waitstatus_to_exitcode(os.waitpid(self.pid, 0)[1])
        os.close(self.descriptor)
        return status


class Case(store_promises.Case):
    def ends_with(self, status, replica, *arguments):
        """Returns all that rkv has printed."""
        result = replica.rkv(*arguments)
        self.assertEqual(result.returncode, status, result.stdout + result.stderr)
        return result.stdout + result.stderr

    def json(self, replica, *arguments):
        return json.loads(self.rkv(replica, '-w', 'json', *arguments))

    def json_lines(self, replica, *arguments):
        return [*map(json.loads, self.rkv(replica, '-w', 'json', *arguments).splitlines())]

    def write(self, replica, *arguments):
        """Returns the revision."""
        return self.json(replica, *arguments)['position']

    def values(self, replica, prefix, *options):
        lines = self.rkv(replica, 'get', '--prefix', prefix, *options).splitlines()
        return dict(line.split('\t') for line in lines)

    def undo(self, replica, *arguments):
        """Returns the last verdict of each key, and the totals."""
        result = replica.rkv('-w', 'json', '--timeout', 3 * DEADLINE_S, 'undo', '--yes', *arguments)
        self.assertIn(result.returncode, (0, 1), result.stderr)
        *keys, totals = map(json.loads, result.stdout.splitlines())
        self.assertEqual(result.returncode, min(totals['left_alone'] + totals['overwritten'], 1))
        return {each['key']: each['verdict'] for each in keys}, totals
