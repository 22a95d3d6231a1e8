"""locks.py GATEWAY OTHER_GATEWAY OTHER_PID: calls of Lock and Campaign that are given up."""

import itertools
import socket
import sys

from grpc_client import Connection, framed
from json_client import Client, eventually, expect, expect_equal, paused, step
from services import LOCK, grant

CAMPAIGN, OBSERVE = '/v3electionpb.Election/Campaign', '/v3electionpb.Election/Observe'


class Waiter:
    """A new lock or election with one waiter. If it is held, another key is there first."""

    def __init__(self, address, path, is_held):
        self.client, self.path = Client(address), path
        lease = grant(self.client)
        name = b'waiter-%x' % lease
        self.key, self.holder = b'%s/%x' % (name, lease), name + b'/holder'
        self.request = framed({1: name, 2: lease})
        if is_held:
            self.client.put(self.holder, b'')

    def enter(self, connection):
        """Returns the stream of the call, when its key is there."""
        stream = connection.begin_call(self.path, self.request)
        eventually(self.has_key, 'the waiter has a key')
        return stream

    def has_key(self):
        return 'kvs' in self.client.call('kv/range', key=self.key)

    def release(self):
        self.client.call('kv/deleterange', key=self.holder)

    def expect_win(self, connection, stream):
        expect_equal(connection.end_of(stream), 0, f'the status of {self.path}')
        expect(self.has_key(), f'the winner of {self.path} has no key')


def settle(address):
    """The gateway makes more writes in a row than a call and its clean-up need."""
    client = Client(address)
    for _ in range(10):
        client.put(b'settle', b'')


def repeat_elsewhere(address, other, other_pid, path, has_begun, wins_in_pause):
    step(f'{path} is given up {"after" if has_begun else "before"} its put, and its repetition '
         f'wins {"in" if wins_in_pause else "after"} the pause of that gateway')
    waiter = Waiter(address, path, is_held=True)
    first, second = Connection(other), Connection(address)
    if has_begun:
        waiter.enter(first)
    with paused(other_pid):
        if not has_begun:
            first.begin_call(path, waiter.request)
        first.socket.shutdown(socket.SHUT_WR)
        stream = waiter.enter(second)
        settle(address)
        if wins_in_pause:
            waiter.release()
            waiter.expect_win(second, stream)
    settle(other)
    waiter.release()
    waiter.expect_win(second, stream)


if __name__ == '__main__':
    for case in itertools.product((LOCK, CAMPAIGN), (True, False), (True, False)):
        repeat_elsewhere(*sys.argv[1:], *case)
