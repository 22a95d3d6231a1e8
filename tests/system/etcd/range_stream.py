"""range_stream.py ADDRESS: RangeStream against Range, at a gateway with --memory-mb 64."""

import itertools
import sys

import grpc_client as h2
from json_client import Client, eventually, expect, expect_equal, metric, put_step, step

ALL = {1: b'a/', 2: b'a0'}
LIMIT, REVISION, ORDER, TARGET, SERIALIZABLE, KEYS_ONLY, COUNT_ONLY = range(3, 10)  # of a request
HEADER, KVS, MORE, COUNT = range(1, 5)  # of a response
INVALID, OUT_OF_RANGE, UNIMPLEMENTED = 3, 11, 12
KEYS = 30


def parts_of(connection, stream, status=0):
    expect_equal(connection.end_of(stream), status, 'the status')
    parts = []
    while connection.data[stream]:
        parts.append(h2.fields_of(connection.message(stream)[1][0]))
    return parts


def joined(parts):
    for part in parts[:-1]:
        expect_equal(list(part), [KVS], 'the fields of a message before the last one')
    last = parts[-1]
    expect(last[KVS] or not last[MORE], 'a message has more, but no keys')
    revision = h2.fields_of(last[HEADER][0])[3]
    return revision, last[MORE], last[COUNT], [pair for part in parts for pair in part[KVS]]


def answer_of_range(connection, request):
    return joined([connection.message(connection.begin_call(h2.RANGE, h2.framed(request)))])


def equals_range(client, connection):
    step('the messages together are the answer of Range')
    old = [client.put(b'a/%02d' % number, bytes(200_000)) for number in range(KEYS)][20]
    client.put(b'a/03'.ljust(4096, b'\xff'), bytes(1_100_000))
    for first in range(0, 11_000, 100):
        client.call('kv/txn', success=[put_step(b'b/%d' % (first + n), b'') for n in range(100)])
    kinds = [{}, {REVISION: old}, {REVISION: -1}, {SERIALIZABLE: 1, ORDER: 1}, {KEYS_ONLY: 1},
             {COUNT_ONLY: 1}, {2: b''}, {1: b'a/07', 2: b'', REVISION: old}, {2: b'a'},
             {1: b'b/', 2: b'\0'}]
    for kind, limit in itertools.product(kinds, (0, 1, 4, 5, 12, KEYS + 1, 10_000, -1)):
        request = {**ALL, LIMIT: limit, **kind}
        parts = parts_of(connection, connection.begin_call(h2.RANGE_STREAM, h2.framed(request)))
        expect_equal(joined(parts), answer_of_range(connection, request), request)
        expect(kind or limit or len(parts) > 5, 'the list is not split')


def refusals(_, connection):
    step('requests that cannot be streamed')
    for kind, status in (({1: b'', ORDER: 2}, INVALID), ({ORDER: 7}, INVALID),
                         ({REVISION: 2**60}, OUT_OF_RANGE), ({ORDER: 2}, UNIMPLEMENTED),
                         ({ORDER: 1, TARGET: 3}, UNIMPLEMENTED), ({TARGET: 4}, UNIMPLEMENTED),
                         *(({number: 1}, UNIMPLEMENTED) for number in range(10, 14))):
        expect_equal(connection.status_of(h2.RANGE_STREAM, h2.framed(ALL | kind)), status, kind)


def one_revision(client, connection):
    step('a slow reader sees one revision, until that is compacted')
    before = answer_of_range(connection, ALL)
    slow = h2.Connection(client.address, window=1)
    first, second = (slow.begin_call(h2.RANGE_STREAM, h2.framed(ALL)) for _ in range(2))
    slow.wait(lambda: slow.data[first] and slow.data[second])
    client.call('kv/deleterange', key=b'a/28')
    revision = client.put(b'a/29', b'new')
    slow.widen(first, 2**30)
    expect_equal(joined(parts_of(slow, first)), before, 'the list')
    client.call('kv/compaction', revision=revision)
    slow.widen(second, 2**30)
    expect_equal(len(parts_of(slow, second, OUT_OF_RANGE)), 1, 'the messages before the error')


def unread_streams(client, connection):
    step('a client that reads none of 500 lists holds little memory, and holds up nobody')
    stalled = h2.Connection(client.address, window=0)
    for _ in range(500):
        stalled.begin_call(h2.RANGE_STREAM, h2.framed(ALL))
    stalled.ping()
    parts = parts_of(connection, connection.begin_call(h2.RANGE_STREAM, h2.framed(ALL)))
    expect_equal(joined(parts), answer_of_range(connection, ALL), 'the list of another client')
    held = metric(client.address, 'rkv_etcd_connection_bytes')
    expect(8 << 20 < held < 16 << 20, f'it holds {held} bytes')
    stalled.close()
    eventually(lambda: metric(client.address, 'rkv_etcd_(?:connection|reply)_bytes') < 10_000,
               'the memory is free')


if __name__ == '__main__':
    for each in equals_range, refusals, one_revision, unread_streams:
        each(Client(sys.argv[1]), h2.Connection(sys.argv[1]))
