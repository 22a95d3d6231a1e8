"""guards.py GATEWAY PID GROWTH_MB: clients that read nothing, send without an end or reset streams.

The gateway has --memory-mb 16. Its peak memory may grow by GROWTH_MB, and it serves another client.
"""

import re
import select
import struct
import sys

import grpc_client as h2
from grpc_client import Connection, connect, frame, framed
from json_client import Client, encode, expect, expect_equal, prefix, put_step, revision_of, step

MIB = 1 << 20
STREAMS_MAX = 10000
CANCEL = struct.pack('>I', 8)
GET_LARGE = framed({1: b'large'})
WATCH_LARGE = framed({1: {1: b'large'}})


def call_frames(connection, path, data, flags=h2.END_STREAM):
    """A whole call. The first window of the connection must have room for it."""
    stream = connection.new_stream()
    return frame(h2.HEADERS, h2.END_HEADERS, stream, h2.header_block(path)) + \
        frame(h2.DATA, flags, stream, data)


def send_until_stalled(socket, data, times):
    """Ends early if the gateway stops reading, or closes the connection."""
    for _ in range(times):
        left = memoryview(data)
        while left:
            if not select.select([], [socket], [], 0.3)[1]:
                return
            try:
                left = left[socket.send(left):]
            except ConnectionError:
                return


def unread_replies(address):
    """1,000 replies of 1 MiB that the client does not take"""
    connection = Connection(address, window=0)
    connection.write(b''.join(call_frames(connection, h2.RANGE, GET_LARGE) for _ in range(1000)))
    connection.wait(lambda: connection.ends)
    return [connection]


def unread_replies_of_many(address):
    """40 connections that do not take 5 replies each"""
    connections = [Connection(address, window=0) for _ in range(40)]
    for connection in connections:
        connection.write(b''.join(call_frames(connection, h2.RANGE, GET_LARGE) for _ in range(5)))
    return connections


def unread_json(address):
    """requests of HTTP/1.1 without an end, whose replies are not read"""
    body = encode({'key': b'large'})
    socket = connect(address)
    send_until_stalled(socket, b'POST /v3/kv/range HTTP/1.1\r\nHost: test\r\nContent-Length: %d'
                       b'\r\n\r\n%s' % (len(body), body) * 10000, 300)
    return [socket]


def unread_events(address):
    """300 watches whose events of 1 MiB are not taken"""
    connections = [Connection(address, window=0) for _ in range(2)]
    connections[0].send(connections[0].open(h2.WATCH), WATCH_LARGE * 150)
    for _ in range(150):
        connections[1].send(connections[1].open(h2.WATCH), WATCH_LARGE)
    for connection in connections:
        connection.ping()
    for _ in range(5):
        Client(address).put(b'large', bytes(MIB))
    return connections


def unread_revision(address):
    """60 watches of a revision with 7 MiB of events, which are not taken"""
    client, connection, keys = Client(address), Connection(address, window=0), prefix(b'many/')
    for number in range(14):
        client.put(b'many/%d' % number, bytes(MIB // 2))
    start = revision_of(client.call('kv/deleterange', **keys))
    connection.send(connection.open(h2.WATCH),
                    framed({1: {1: keys['key'], 2: keys['range_end'], 3: start, 6: 1}}) * 60)
    return [connection]


def unread_answers_of_streams(address):
    """progress requests and renewals without an end, whose answers are not taken"""
    connections = []
    for path, message in ((h2.WATCH, {3: {}}), (h2.KEEP_ALIVE, {1: 7})):
        connection = Connection(address, window=0)
        stream, data = connection.open(path), framed(message) * 2000
        for _ in range(500):
            connection.ping()
            if min(connection.stream_window + connection.credit[stream],
                   h2.FIRST_WINDOW + connection.credit[0]) < len(data):
                break
            connection.send(stream, data)
        connections.append(connection)
    return connections


def unread_pings(address):
    """pings without an end, whose answers are not read"""
    connection = Connection(address)
    send_until_stalled(connection.socket, frame(h2.PING, 0, 0, bytes(8)) * 60000, 300)
    return [connection]


def unfinished_requests(address):
    """300 requests that lack their last byte"""
    connection, data = Connection(address), framed({1: b'key', 2: bytes(MIB)})[:-1]
    for _ in range(300):
        connection.send(connection.open(h2.PUT), data)
    expect(connection.is_closed or connection.ends, 'all are kept')
    return [connection]


def rests_of_long_messages(address):
    """300 streams that have one byte left behind a message of 1 MiB"""
    connection, data = Connection(address), framed({1: 7, 9: bytes(MIB)}) + b'\0'
    for _ in range(300):
        connection.send(connection.open(h2.KEEP_ALIVE), data)
    return [connection]


def waiting_watch_requests(address):
    """30 streams that take no answers, and have a request of 1 MiB waiting"""
    connection = Connection(address, window=0)
    data = framed({1: {1: b'b', 2: b'a'}}) * 5000 + framed({1: {1: bytes(MIB)}})
    for _ in range(30):
        connection.send(connection.open(h2.WATCH), data)
    connection.ping()
    expect(connection.is_closed, 'all are kept')
    return [connection]


def many_items(address):
    """requests with a million items, in protobuf and behind single quotes in JSON"""
    connection, client = Connection(address), Client(address)
    for path, message in ((h2.TXN, b'\x0a\0' * 1000000), (h2.RANGE, b'\x0a\1k\x7a\0' * 400000)):
        expect_equal(connection.status_of(path, framed(message)), 3, f'the status of {path}')
    response = client.send('/v3/kv/range', b"""{'x':'"','y':[""" + b'[],' * 1000000 + b']}')
    expect(b'request is too large' in response.read(), 'the lists are not counted')
    return [connection, client]


def endless_headers(address):
    """headers without an end"""
    connection = Connection(address)
    connection.write(frame(h2.HEADERS, 0, 1, h2.header_block(h2.RANGE)))
    send_until_stalled(connection.socket, frame(
        h2.CONTINUATION, 0, 1, h2.header_block(h2.RANGE, {'more': 'x' * 16000})), 20000)
    return [connection]


def resets(address):
    """calls and watches that are reset at once, on one connection after another"""
    for _ in range(10):
        for path, data, flags in ((h2.RANGE, GET_LARGE, h2.END_STREAM), (h2.WATCH, WATCH_LARGE, 0)):
            connection = Connection(address)
            connection.write(b''.join(
                call_frames(connection, path, data, flags) +
                frame(h2.RESET, 0, connection.last_stream, CANCEL) for _ in range(500)))
            connection.ping()
            connection.close()
    return []


def too_many_streams(address):
    """one stream more than a connection may have"""
    connection = Connection(address)
    for _ in range(STREAMS_MAX + 1):
        last = connection.open(h2.RANGE)
    expect(connection.end_of(last) != 0, 'it is served')
    return [connection]


def too_large_replies(address):
    """replies of more than half of the memory"""
    client = Client(address)
    for number in range(10):
        client.put(b'part/%d' % number, bytes(MIB))
    parts = {'request_range': prefix(b'part/')}
    some = {'request_range': {'key': b'part/0', 'range_end': b'part/6'}}
    for path, request in (('kv/range', prefix(b'part/')), ('kv/txn', {'success': [parts]}),
                          ('kv/txn', {'success': [some] * 63 + [put_step(b'key', b'')]})):
        status, reply = client.ask(path, request)
        expect(status != 200 and reply['error'], f'{path}: {status}')
    for options, count in (({'limit': 3}, 3), ({'keys_only': True}, 10)):
        expect_equal(len(client.call('kv/range', **prefix(b'part/'), **options)['kvs']), count,
                     f'the keys with {options}')
    return [client]


def reader_of_many_events(address):
    """a client that reads gets 60 MiB of events, on one stream or on many"""
    for streams, watches in ((1, 60), (60, 1)):
        connection = Connection(address)
        opened = [connection.open(h2.WATCH) for _ in range(streams)]
        for stream in opened:
            connection.send(stream, WATCH_LARGE * watches)
        for stream in opened * watches:
            expect(connection.message(stream)[3], 'not created')
        Client(address).put(b'large', bytes(MIB))
        events = set()
        for stream in opened * watches:
            message = connection.message(stream)
            expect_equal(len(message[11]), 1, 'the number of events in a message')
            events.add((stream, sum(message[2])))
        expect_equal(len(events), 60, 'the number of watches with the event')
        connection.close()


def reader_of_long_revisions(address):
    """a client that reads gets a revision of 3 MiB for each of 20 watches"""
    client, connection, keys = Client(address), Connection(address), prefix(b'long/')
    for number in range(6):
        client.put(b'long/%d' % number, bytes(MIB // 2))
    start = revision_of(client.call('kv/deleterange', **keys))
    stream = connection.open(h2.WATCH)
    create = framed({1: {1: keys['key'], 2: keys['range_end'], 3: start, 6: 1}})
    connection.send(stream, create * 20)
    counts = sorted(len(connection.message(stream)[11]) for _ in range(40))
    expect_equal(counts, [0] * 20 + [6] * 20, 'the numbers of events in the messages')
    connection.close()


def peak_mb(pid):
    with open(f'/proc/{pid}/status', encoding='ascii') as file:
        return int(re.search(r'VmHWM:\s*(\d+)', file.read())[1]) >> 10


def main(address, pid, growth_mb):
    bystander = Client(address)
    bystander.put(b'large', bytes(MIB))
    limit_mb = peak_mb(pid) + int(growth_mb)
    for client in (unread_replies, unread_replies_of_many, unread_json, unread_events,
                   unread_revision, unread_answers_of_streams, unread_pings, unfinished_requests,
                   rests_of_long_messages, waiting_watch_requests, many_items,
                   endless_headers, resets, too_many_streams, too_large_replies):
        step(client.__doc__)
        connections = client(address)
        for _ in range(30):
            bystander.put(b'bystander', b'')
            bystander.call('kv/range', key=b'bystander')
        print(f'  peak: {peak_mb(pid)} MiB')
        expect(peak_mb(pid) <= limit_mb, f'the gateway has had more than {limit_mb} MiB')
        for connection in connections:
            connection.close()
    for client in (reader_of_many_events, reader_of_long_revisions):
        step(client.__doc__)
        client(address)


if __name__ == '__main__':
    main(*sys.argv[1:])
