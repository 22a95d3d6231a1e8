"""patience.py outage|stopped_readers GATEWAY: the parts of etcd_patience_test.sh."""

import pathlib
import sys
import time

import grpc_client as h2
from locks import CAMPAIGN, LOCK, Waiter
from grpc_client import Connection, framed
from json_client import DEADLINE_S, Client, eventually, expect, expect_equal, metric, step
from leader import LOCAL_READ, NEEDS_LEADER, UNAVAILABLE, open_stream
from services import grant

MIB = 1 << 20
OUTAGE_S = 18  # longer than any call of the gateway to rkv
UNREAD_S = 30  # the gateway's limit
SNAPSHOT = '/etcdserverpb.Maintenance/Snapshot'
CREATED, TTL, EVENTS = 3, 3, 11  # fields of etcd's messages


def ticks(seconds):
    end = time.monotonic() + seconds
    while time.monotonic() < end:
        yield
        time.sleep(0.25)


def outage(address):
    """Two files tell the script when to kill the majority, and when to start it again."""
    client, connection = Client(address), Connection(address)
    lease, old = grant(client), client.put(b'key', b'old')
    client.put(b'key', b'new')

    def enter_both():
        waiters = [Waiter(address, path, is_held=True) for path in (LOCK, CAMPAIGN)]
        return {waiter.enter(connection): waiter for waiter in waiters}

    patient, leaving = enter_both(), enter_both()
    watch = open_stream(connection, h2.WATCH, {1: {1: b'early'}}, None)
    renewals = open_stream(connection, h2.KEEP_ALIVE, {1: lease}, None)
    pathlib.Path('outage-begins').touch()
    eventually(lambda: connection.status_of(h2.RANGE, LOCAL_READ, NEEDS_LEADER) == UNAVAILABLE,
               'the gateway misses the leader')

    step('a serializable read of an old revision needs no majority')
    reply = client.call('kv/range', key=b'key', revision=old, serializable=True)
    expect_equal(reply['kvs'][0]['value'], b'old', 'the value')

    step('calls without hasleader live through the outage')
    connection.send(watch, framed({1: {1: b'late'}}))
    connection.send(renewals, framed({1: lease}))
    for stream in leaving:
        connection.cancel(stream)
    for _ in ticks(OUTAGE_S):
        connection.ping()
    pathlib.Path('outage-ends').touch()
    names = {watch: h2.WATCH, renewals: h2.KEEP_ALIVE,
             **{stream: waiter.path for stream, waiter in patient.items()}}
    expect_equal([names[each] for each in names if each in connection.ends], [], 'the ended calls')
    eventually(lambda: connection.status_of(h2.PUT, framed({1: b'key'})) == 0, 'a put works')

    step('they are served after it, and the keys of those that gave up are removed')
    expect_equal(connection.message(renewals)[TTL], [600], 'the TTL of the renewal')
    expect(connection.message(watch)[CREATED], 'the late watch is not created')
    for key in b'early', b'late':
        client.put(key, b'')
        expect(connection.message(watch)[EVENTS], f'the watch of {key} has no event')
    for stream, waiter in patient.items():
        waiter.release()
        waiter.expect_win(connection, stream)
    eventually(lambda: not any(each.has_key() for each in leaving.values()), 'the keys are removed')


def stopped_readers(address):
    step('a snapshot, a list and a watch wait behind closed windows')
    client, connection = Client(address), Connection(address, window=1000)
    for number in range(8):
        client.put(b'large/%d' % number, bytes(MIB))
    client.put(b'slow', bytes(MIB // 16))
    idle = open_stream(connection, h2.WATCH, {1: {1: b'idle'}}, None)
    slow = connection.begin_call(h2.RANGE, framed({1: b'slow'}))
    stopped = [open_stream(connection, h2.WATCH, {1: {1: b'large/0'}}, None),
               connection.begin_call(SNAPSHOT, framed({})),
               connection.begin_call(h2.RANGE, framed({1: b'large/1', 2: b'large/3'}))]
    client.put(b'large/0', bytes(MIB))
    connection.wait(lambda: all(connection.data[stream] for stream in stopped))

    def held_bytes():
        return metric(address, 'rkv_etcd_connection_bytes')

    eventually(lambda: held_bytes() > 2 * MIB, 'the replies are counted')
    for _ in ticks(UNREAD_S + DEADLINE_S):
        connection.widen(slow, 16)
        connection.ping()
        if all(stream in connection.ends for stream in stopped):
            break
    expect_equal([connection.ends.get(stream) for stream in stopped], ['reset'] * 3, 'their ends')

    step('a slow reader and an idle watch of that connection go on')
    connection.widen(slow, MIB)
    expect_equal(connection.end_of(slow), 0, 'the status of the slow call')
    client.put(b'idle', b'')
    expect(connection.message(idle)[EVENTS], 'the idle watch has no event')

    step('the memory is free, and the next snapshot works')
    eventually(lambda: held_bytes() < MIB // 2, 'the replies are dropped')
    expect_equal(Connection(address).status_of(SNAPSHOT, framed({})), 0, 'its status')


if __name__ == '__main__':
    globals()[sys.argv[1]](sys.argv[2])
