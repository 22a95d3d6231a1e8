"""leader.py PART GATEWAY ARGUMENT...: the parts of etcd_leader_test.sh."""

import os
import signal
import sys

import grpc_client as h2
from grpc_client import Connection, framed
from json_client import Client, eventually, expect, expect_equal

UNAVAILABLE = 14
NEEDS_LEADER = {'hasleader': 'true'}
LOCAL_READ = framed({1: b'key', 7: 1})  # serializable: it works without a leader


def open_stream(connection, path, message, headers):
    stream = connection.open(path, headers)
    connection.send(stream, framed(message))
    connection.message(stream)
    return stream


def terms(address):
    client = Client(address)
    header = client.call('kv/range', key=b'key', serializable=True)['header']
    return int(header['raft_term']), int(client.call('maintenance/status')['raftTerm'])


def lose_majority(address, *replicas):
    connection = Connection(address)
    before = terms(address)
    expect(min(before) > 1, f'the terms {before} show no election')
    streams = [open_stream(connection, h2.WATCH, {1: {1: b'key'}}, NEEDS_LEADER),
               open_stream(connection, h2.KEEP_ALIVE, {1: 7}, NEEDS_LEADER)]
    patient = open_stream(connection, h2.WATCH, {1: {1: b'key'}}, None)
    for replica in replicas:
        os.kill(int(replica), signal.SIGSTOP)
    try:
        for stream in streams:
            expect_equal(connection.end_of(stream), UNAVAILABLE, 'the status of a stream')
        expect_equal(connection.status_of(h2.RANGE, LOCAL_READ, NEEDS_LEADER), UNAVAILABLE,
                     'the status of a read that needs a leader')
        expect_equal(connection.end_of(connection.open(h2.WATCH, NEEDS_LEADER)), UNAVAILABLE,
                     'the status of a new stream')
        expect(min(terms(address)) >= max(before), f'a term has fallen from {before}')
    finally:
        for replica in replicas:
            os.kill(int(replica), signal.SIGCONT)
    eventually(lambda: connection.status_of(h2.PUT, framed({1: b'key'}), NEEDS_LEADER) == 0,
               'a put that needs a leader works')
    expect(connection.message(patient)[11], 'the watch without the header has no event')


def keep_serving(address):
    """A notification comes after 5 s, when a stream without a leader would have ended."""
    connection = Connection(address)
    watch = open_stream(connection, h2.WATCH, {1: {1: b'idle', 4: 1}}, NEEDS_LEADER)
    while not connection.data[watch]:
        expect(watch not in connection.ends, 'the watch has ended')
        expect_equal(connection.status_of(h2.RANGE, framed({1: b'key'}), NEEDS_LEADER), 0,
                     'the status of a read')


if __name__ == '__main__':
    {part.__name__: part for part in (lose_majority, keep_serving)}[sys.argv[1]](*sys.argv[2:])
