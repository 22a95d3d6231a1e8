"""held_calls.py GATEWAY PID GROWTH_MB REPLICA_PID: long calls wait while the replica is paused.

The gateway refuses most of them, and its peak memory may grow by GROWTH_MB.
"""

import os
import signal
import sys

import grpc_client as h2
from grpc_client import Connection, framed
from guards import MIB, peak_mb
from json_client import Client, expect, expect_equal, step

TOO_MANY = 8  # the code of gRPC
CONNECTIONS, CALLS = 30, 16  # so many calls of a connection begin at once
PUT = {1: b'key', 2: bytes(MIB)}


def txn(first_step):
    return h2.protobuf({2: first_step}) + h2.protobuf({2: {2: PUT}})


WAITS = {
    'a probe': (h2.PUT, {**PUT, 6: 1}),
    'the count of a range delete': (h2.TXN, txn({3: {1: b'a', 2: b'b'}})),
    'the check of a right': (h2.TXN, txn({1: {1: b'a', 2: b'b'}})),
    'a range with a long key': (h2.RANGE, {1: bytes(MIB)}),
}


def flood(address, path, data):
    """Returns the connections, when the gateway has read all calls."""
    connections = [Connection(address) for _ in range(CONNECTIONS)]
    for connection in connections:
        for _ in range(CALLS):
            connection.begin_call(path, data)
        connection.ping()
    return connections


def main(address, pid, growth_mb, replica_pid):
    Client(address).put(b'key', b'')
    limit_mb = peak_mb(pid) + int(growth_mb)
    for name, (path, message) in WAITS.items():
        step(f'calls of 1 MiB that wait for {name}')
        reader = Connection(address)
        os.kill(int(replica_pid), signal.SIGSTOP)
        try:
            connections = flood(address, path, framed(message))
            read = reader.begin_call(h2.RANGE, framed({1: b'other'}))
            reader.ping()
        finally:
            os.kill(int(replica_pid), signal.SIGCONT)
        refused = sum(list(each.ends.values()).count(TOO_MANY) for each in connections)
        for connection in connections:
            connection.close()
        print(f'  refused: {refused}; peak: {peak_mb(pid)} MiB')
        expect(refused > 0, 'all are held')
        expect(peak_mb(pid) <= limit_mb, f'the gateway has had more than {limit_mb} MiB')
        expect_equal(reader.end_of(read), 0, 'the status of a short read')


if __name__ == '__main__':
    main(*sys.argv[1:])
