"""life.py PART GATEWAY ARGUMENT...: the parts of etcd_life_test.sh that need open connections."""

import os
import signal
import sys

import grpc_client as h2
from grpc_client import Connection, framed
from json_client import BROKEN, Client, Watch, eventually, expect, expect_equal

DEADLINE_EXCEEDED, UNAVAILABLE = 4, 14


def no_leader(address):
    for path in ('kv/range', 'kv/put'):
        status, reply = Client(address).ask(path, {'key': b'key'})
        expect_equal((status, reply.get('code'), reply.get('error')),
                     (503, UNAVAILABLE, 'etcdserver: no leader'), path)


def follow(address, start):
    """Prints the values of the key. Unlike etcdctl, it does not ask for a leader."""
    watch = Watch(address, {'create_request': {'key': b'key', 'start_revision': start}},
                  timeout_s=None)
    while message := watch.next():
        for event in message.get('events', []):
            print(event['kv']['value'].decode(), flush=True)


def connections(address, limit):
    clients = []

    def is_served():
        client = Client(address)
        try:
            client.call('kv/range', key=b'key')
        except BROKEN:
            return False
        clients.append(client)
        return True

    for _ in range(int(limit)):
        eventually(is_served, 'a connection below the limit is served')
    for _ in range(20):
        expect(not is_served(), 'a connection above the limit is served')
    for client in clients:
        client.put(b'key', b'')
    clients.pop().close()
    eventually(is_served, 'the place of a closed connection is free')


def stop(address, gateway, replica):
    """The only replica is paused, so that a put is under way at SIGTERM."""
    connection = Connection(address)
    watch, renewals = connection.open(h2.WATCH), connection.open(h2.KEEP_ALIVE)
    for stream, message in ((watch, {1: {1: b'idle'}}), (renewals, {1: 7})):
        connection.send(stream, framed(message))
        connection.message(stream)
    idle = Client(address)
    idle.put(b'key', b'')
    os.kill(int(replica), signal.SIGSTOP)
    try:
        status = connection.status_of(h2.PUT, framed({1: b'late'}), {'grpc-timeout': '100m'})
        expect(status in (DEADLINE_EXCEEDED, UNAVAILABLE), f'a call with a timeout: {status}')
        put = connection.begin_call(h2.PUT, framed({1: b'last', 2: b'words'}))
        connection.ping()
        os.kill(int(gateway), signal.SIGTERM)
        for stream in (watch, renewals):
            expect_equal(connection.end_of(stream), UNAVAILABLE, 'the status of a stream')
    finally:
        os.kill(int(replica), signal.SIGCONT)
    expect_equal(connection.end_of(put), 0, 'the status of the put')
    connection.wait(lambda: False)
    expect_equal(idle.connection.sock.recv(1), b'', 'what an idle connection gets')


if __name__ == '__main__':
    parts = (no_leader, follow, connections, stop)
    {part.__name__: part for part in parts}[sys.argv[1]](*sys.argv[2:])
