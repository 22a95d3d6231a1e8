"""Many watchers and long lists at a gateway with --memory-mb 16: crowds.py GATEWAY METRICS_OF_RKVD.

No time is tested. The calls that reach rkvd show what the gateway shares, cancels and remembers.
"""

import collections
import concurrent.futures
import sys

import grpc_client as h2
from locks import CAMPAIGN, LOCK, OBSERVE, Waiter
from grpc_client import Connection, fields_of, framed
from json_client import (Client, eventually, expect, expect_equal, meanwhile, metric, prefix,
                         put_step, step)

MIB = 1 << 20
# Fields of etcd's messages.
HEADER, PAIRS, MORE, COUNT = 1, 2, 3, 4
WATCH_ID, CREATED, CANCELED, EVENTS = 2, 3, 4, 11


class Scene:
    def __init__(self, gateway, metrics):
        self.gateway, self.client, self.metrics = gateway, Client(gateway), metrics

    def calls(self, name):
        return metric(self.metrics, rf'rkv_\w+_total{{procedure="{name}"')

    def wait_for_polls(self, count):
        eventually(lambda: metric(self.metrics, r'rkv_watches\b') == count,
                   f'{count} polls wait at rkvd')

    def watch(self, requests):
        """A connection, and its stream with these watches."""
        connection = Connection(self.gateway)
        stream = connection.open(h2.WATCH)
        connection.send(stream, b''.join(framed({1: request}) for request in requests))
        for number in range(len(requests)):
            message = connection.message(stream)
            expect(message[CREATED] and not message[CANCELED], f'not created: {message}')
            expect_equal(sum(message[WATCH_ID]), number, 'the order of the answers')
        return connection, stream

    def fill(self, keys, value):
        for at in range(0, len(keys), 128):
            self.client.call('kv/txn', success=[put_step(key, value) for key in keys[at:at + 128]])


def keys_of(name, first=None):
    return {1: first or name, 2: prefix(name)['range_end']}


def revision_of(message):
    return fields_of(message[HEADER][0])[3][0]


def equal_watches(scene):
    """200 watches on 100 connections share a poll, and the memory of an event of 1 MiB"""
    watchers = [scene.watch([keys_of(b'equal/')] * 2) for _ in range(100)]
    scene.wait_for_polls(1)
    watchers.pop()[0].close()  # the poll goes on for the others
    revision = scene.client.put(b'equal/key', bytes(MIB))
    for connection, stream in watchers:
        messages = [connection.message(stream) for _ in range(2)]
        expect_equal([(sum(each[WATCH_ID]), len(each[EVENTS]), revision_of(each))
                      for each in sorted(messages, key=lambda each: each[WATCH_ID])],
                     [(0, 1, revision), (1, 1, revision)], 'the messages')
        connection.close()
    scene.wait_for_polls(0)


def unequal_watches(scene):
    """watches that differ in one option get their own events"""
    first = scene.client.put(b'unequal/a', b'old')
    options = [{}, {6: 1}, {5: 0}, {5: 1}, {3: first}, {2: b'unequal/b'}]
    connection, stream = scene.watch([{**keys_of(b'unequal/'), **more} for more in options[:4]])
    late, late_stream = scene.watch([{**keys_of(b'unequal/'), **options[4]}])
    short, short_stream = scene.watch([{**keys_of(b'unequal/'), **options[5]}])
    scene.client.call('kv/txn', success=[{'request_delete_range': {'key': b'unequal/a'}},
                                         put_step(b'unequal/b', b'new')])

    def shape(message):
        """Of each event: whether it is a delete, and whether it has the previous pair."""
        return [(bool(each[1]), bool(each[3])) for each in map(fields_of, message[EVENTS])]
    put, delete = (False, False), (True, False)
    messages = [connection.message(stream) for _ in range(4)]
    expect_equal({sum(each[WATCH_ID]): shape(each) for each in messages},
                 {0: [delete, put], 1: [(True, True), put], 2: [delete], 3: [put]}, 'the events')
    expect_equal(shape(short.message(short_stream)), [delete], 'the events of a shorter range')
    expect_equal(shape(late.message(late_stream))[0], put, 'the first event of an earlier start')
    for each in (connection, late, short):
        each.close()
    scene.wait_for_polls(0)


def leaving_watches(scene):
    """the polls of 1,000 different watches are canceled when those end"""
    before = scene.calls('cancel')
    connection, stream = scene.watch([{1: b'left/%d' % number} for number in range(1000)])
    scene.wait_for_polls(1000)
    connection.send(stream, framed({2: {1: 7}}))
    expect(connection.message(stream)[CANCELED], 'not canceled')
    scene.wait_for_polls(999)
    connection.close()
    scene.wait_for_polls(0)
    eventually(lambda: scene.calls('cancel') == before + 1000, 'each poll is canceled')


def leaving_waiters(scene):
    """the polls of Lock, Campaign and Observe are canceled when those end"""
    waiter = Waiter(scene.gateway, CAMPAIGN, is_held=True)
    for path in LOCK, CAMPAIGN, OBSERVE:
        connection, before = Connection(scene.gateway), scene.calls('cancel')
        stream = connection.begin_call(path, waiter.request)
        scene.wait_for_polls(1)
        connection.cancel(stream)
        eventually(lambda: scene.calls('cancel') > before, f'the poll of {path} is canceled')
        scene.wait_for_polls(0)
        eventually(lambda: not waiter.has_key(), 'the key of the waiter is removed')


def list_in_pages(scene):
    """a list in pages counts once, and its counts are of its revision"""
    keys = [b'page/%05d' % number for number in range(25_000)]
    scene.fill(keys, b'')
    connection, listed, revision = Connection(scene.gateway), [], 0
    before = scene.calls('range')
    while len(listed) < len(keys):
        first = listed[-1] + b'\0' if listed else None
        request = {**keys_of(b'page/', first), 3: 1000, 4: revision}
        page = connection.message(connection.begin_call(h2.RANGE, framed(request)))
        expect_equal(page[COUNT], [len(keys) - len(listed)], 'the count')
        listed += [fields_of(pair)[1][0] for pair in page[PAIRS]]
        expect_equal(bool(page[MORE]), len(listed) < len(keys), 'more')
        revision = revision or revision_of(page)
        scene.client.put(b'page/new%d' % len(listed), b'')
        scene.client.call('kv/deleterange', key=keys[-len(listed) // 100])
    expect_equal(listed, keys, 'the keys')
    # Each page after the first one also asks for the present revision.
    expect_equal(scene.calls('range') - before, 25 + 24 + 1, 'the calls of RANGE')
    for options, count in (({}, 25_000), ({'revision': revision + 1}, 25_001),
                           ({'revision': revision, 'sort_order': 'DESCEND'}, 25_000)):
        reply = scene.client.call('kv/range', **prefix(b'page/'), count_only=True, **options)
        expect_equal(int(reply['count']), count, f'the count with {options}')


def long_list(scene):
    """a list may have three quarters of the memory"""
    connection, request = Connection(scene.gateway), framed(keys_of(b'long/'))
    for number in range(11):
        scene.client.put(b'long/%02d' % number, bytes([number]) * MIB)
    pairs = connection.message(connection.begin_call(h2.RANGE, request))[PAIRS]
    expect([fields_of(pair)[5][0] for pair in pairs] == [bytes([it]) * MIB for it in range(11)],
           'the values are wrong')
    scene.client.put(b'long/11', bytes(MIB))
    expect_equal(connection.status_of(h2.RANGE, request), 8, 'the status of a longer one')


def expect_list(connection, stream, count):
    connection.data = collections.defaultdict(bytearray)  # it grows without a copy
    expect_equal(connection.end_of(stream), 0, 'the status of a list')
    expect_equal(len(connection.message(stream)[PAIRS]), count, 'the number of its keys')


def lists_at_once(scene):
    """8 lists of 6 MiB at once wait for memory"""
    for number in range(24):
        scene.client.put(b'wide/%d' % number, bytes(MIB // 4))
    connections = [Connection(scene.gateway) for _ in range(8)]
    streams = [each.begin_call(h2.RANGE, framed(keys_of(b'wide/'))) for each in connections]
    with concurrent.futures.ThreadPoolExecutor(8) as pool:
        list(pool.map(expect_list, connections, streams, [24] * 8))


def lists_beside_compactions(scene):
    """a list of the present outlasts compactions"""
    def compact(client):
        client.call('kv/compaction', revision=client.put(b'busy/0', b''))

    for number in range(40):
        scene.client.put(b'busy/%d' % number, bytes(MIB // 4))
    connection = Connection(scene.gateway)
    with meanwhile(scene.gateway, compact):
        for _ in range(10):
            expect_list(connection, connection.begin_call(h2.RANGE, framed(keys_of(b'busy/'))), 40)


def main(gateway, metrics):
    scene = Scene(gateway, metrics)
    for part in (equal_watches, unequal_watches, leaving_watches, leaving_waiters, list_in_pages,
                 long_list, lists_at_once, lists_beside_compactions):
        step(part.__doc__)
        part(scene)


if __name__ == '__main__':
    main(*sys.argv[1:])
