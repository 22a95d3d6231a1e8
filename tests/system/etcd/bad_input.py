"""bad_input.py GATEWAY: what is malformed, too large or unknown gets an error, and no more."""

import http.client
import re
import struct
import sys

import grpc_client as h2
from grpc_client import Connection, connect, frame, framed
from json_client import Client, Watch, decode, expect, expect_equal, prefix, put_step, step

MIB = 1 << 20
INVALID, TOO_LATE, UNIMPLEMENTED = 3, 4, 12  # codes of gRPC
GET = framed({1: b'key'})
BLOCK = h2.header_block(h2.RANGE)
OPEN = frame(h2.HEADERS, h2.END_HEADERS, 1, BLOCK)

BAD_FRAMES = {
    'data of stream 0': frame(h2.DATA, 0, 0, GET),
    'data of a stream that was not opened': frame(h2.DATA, 0, 5, GET),
    'headers of stream 0': frame(h2.HEADERS, h2.END_HEADERS, 0, BLOCK),
    'an even stream': frame(h2.HEADERS, h2.END_HEADERS, 2, BLOCK),
    'a header that is not in the table': frame(h2.HEADERS, h2.END_HEADERS, 1, b'\xff\x7f'),
    'half a header': frame(h2.HEADERS, h2.END_HEADERS, 1, BLOCK[:-3]),
    'a frame inside of headers': frame(h2.HEADERS, 0, 1, BLOCK) + frame(h2.PING, 0, 0, bytes(8)),
    'a continuation of nothing': frame(h2.CONTINUATION, h2.END_HEADERS, 1, BLOCK),
    'more padding than data': OPEN + frame(h2.DATA, 8, 1, b'\xff'),
    'a frame of 16 MiB': OPEN + frame(h2.DATA, 0, 1, bytes(16 * MIB - 1)),
    'short settings': frame(h2.SETTINGS, 0, 0, b'\0\4\0'),
    'a short ping': frame(h2.PING, 0, 0, b'ping'),
    'a window that overflows': frame(h2.WINDOW, 0, 0, struct.pack('>I', h2.WINDOW_MAX)),
    'a reset of stream 0': frame(h2.RESET, 0, 0, bytes(4)),
    'a push from the client': OPEN + frame(h2.PUSH, h2.END_HEADERS, 1, b'\0\0\0\2' + BLOCK),
}

BAD_MESSAGES = {
    'half a prefix': GET[:3],
    'half a message': GET[:-1],
    'a compressed message': b'\1' + GET[1:],
    'an unknown flag': b'\x80' + GET[1:],
    'a length of 4 GiB': b'\0\xff\xff\xff\xff' + GET,
    'a field that is longer than the message': framed(b'\x0a\x7fkey'),
    'a number without an end': framed(b'\x18' + b'\xff' * 20),
    'an unknown wire type': framed(b'\x0f\0'),
    'groups in groups': framed(b'\x7b' * 100000),
}

BAD_JSON = [b'{', b'[]', b'7', b'\xff\xfe', b'{"key":"a2V5"', b'{"key":"not base64!"}',
            b'{"key":7}', b'{"key":"a2V5","limit":"many"}', b'{"key":"a2V5","limit":1e30}',
            b'{"key":"a2V5","limit":"\xff\\u0000\\"\\n"}', b'{"key":"a2V5","sort_order":"UP"}',
            b'[' * 100000, b'{"unknown":' * 100000]

POST = b'POST /v3/kv/range HTTP/1.1\r\nHost: test\r\n'
BAD_HTTP = {
    'no request line': b'hello\r\n\r\n',
    'bytes': bytes(range(256)) + b'\r\n\r\n',
    'a header without a colon': POST + b'header\r\n\r\n',
    'a negative length': POST + b'Content-Length: -1\r\n\r\n',
    'a length that is no number': POST + b'Content-Length: 2x\r\n\r\n{}',
    'a length that overflows': POST + b'Content-Length: 18446744073709551630\r\n\r\n{"key":"a2V5"}',
    'a length of 1 TB': POST + b'Content-Length: 1000000000000\r\n\r\n',
    'two lengths': POST + b'Content-Length: 2\r\nContent-Length: 14\r\n\r\n{"key":"a2V5"}',
    'a chunk without a size': POST + b'Transfer-Encoding: chunked\r\n\r\nzz\r\n{}\r\n0\r\n\r\n',
    'a chunk of 1 TB': POST + b'Transfer-Encoding: chunked\r\n\r\nffffffffff\r\n',
    'a header without an end': POST + b'Long: ' + b'x' * (8 * MIB),
}


def bad_http2(address):
    step('bad frames of HTTP/2')
    for name, frames in BAD_FRAMES.items():
        connection = Connection(address)
        connection.write(frames)
        try:
            connection.wait(lambda: connection.goaway or connection.ends)
        except TimeoutError:
            expect(False, f'{name} gets no error')
        expect(0 not in connection.ends.values(), f'{name} is answered')
        connection.close()
    with connect(address) as socket:
        socket.sendall(h2.PREFACE.replace(b'SM', b'XX'))
        socket.makefile('rb').read()  # until it is closed


def bad_grpc(address):
    step('bad messages of gRPC, all on one connection')
    connection = Connection(address)
    for path in (h2.RANGE, h2.TXN, h2.WATCH, h2.KEEP_ALIVE):
        for name, data in BAD_MESSAGES.items():
            try:
                status = connection.status_of(path, data)
            except TimeoutError:
                status = 'no answer'
            expect(status in range(1, 17), f'{name} for {path}: {status}')
    nested = b''
    for _ in range(2000):
        nested = h2.protobuf({2: {4: nested}})
    for name, path, data in (('no message', h2.RANGE, b''),
                             ('an unknown order', h2.RANGE, framed({1: b'key', 5: 9, 6: 9})),
                             ('transactions in transactions', h2.TXN, framed(nested))):
        status = connection.status_of(path, data)
        expect(status in range(1, 17), f'{name}: {status}')
    for path in ('/etcdserverpb.KV/NoSuchCall', '/KV/Range', '/', '/%\x01' + 'x' * 999):
        expect_equal(connection.status_of(path, GET), UNIMPLEMENTED, f'the status of {path[:30]}')
    expect(connection.status_of(h2.RANGE, GET, {':path': None}) != 0, 'a call without a path works')
    expect_equal(connection.status_of(h2.PUT, framed({1: b'key', 2: bytes(4 * MIB)})), INVALID,
                 'the status of a message of more than 4 MiB')
    for timeout in ('', 'S', '-1S', '1x', '9' * 30 + 'H', '99999999H', '0n'):
        connection.status_of(h2.RANGE, GET, {'grpc-timeout': timeout})  # any answer will do

    step('what is odd, but right')
    expect_equal(connection.status_of(h2.RANGE, GET, {':authority': '#initially=[a;b]'}), 0,
                 "the status with the authority of Go's client")
    stream = connection.open(h2.RANGE)
    for byte in GET:
        connection.send(stream, bytes([byte]))
        connection.ping()
    connection.send(stream, b'', end=True)
    expect_equal(connection.end_of(stream), 0, 'the status of a call that comes byte by byte')


def expect_error(answer, code, text, what):
    status, reply = answer
    expect(status >= 400 and reply.get('code') == code and text in reply.get('error', '') and
           reply['message'] == reply['error'], f'{what}: {status} {reply}')


def bad_json(address):
    step('bad JSON, all on one connection')
    client = Client(address)
    for body in BAD_JSON:
        response = client.send('/v3/kv/range', body)
        expect_error((response.status, decode(response.read())), INVALID, '', body[:50])
    for method, path in (('POST', '/v3/kv/nothing'), ('GET', '/'), ('GET', '/v3/kv/put')):
        response = client.send(path, None, method)
        expect(response.status >= 400, f'{method} {path}: {response.status} {response.read()}')
        response.read()
    for request in ({'create_request': 7}, {'create_request': {'key': 7}}):
        expect_equal(Watch(address, request).next(), None, f'the answer to {request}')
    response = client.send('/v3/kv/range', iter([b'{"key":', b'"a2V5"}']))
    expect_equal(response.status, 200, 'the status of a request in chunks')


def bad_http1(address):
    step('bad HTTP/1.1')
    for name, request in BAD_HTTP.items():
        with connect(address) as connection:
            try:
                connection.sendall(request)
                response = http.client.HTTPResponse(connection)
                response.begin()
                expect(response.status >= 400, f'{name}: {response.status}')
            except ConnectionError:
                expect(len(request) > MIB, f'{name}: closed without an answer')
            except TimeoutError:
                expect(False, f'{name} gets no error')
    halves = (b'', b'PRI', POST, POST + b'Content-Length: 9\r\n\r\n{', h2.PREFACE + OPEN[:12])
    for request in halves:
        with connect(address) as connection:
            connection.sendall(request)


def not_applied(address):
    step('a put that is not understood, or late, is not applied')
    connection, put = Connection(address), framed({1: b'never'})
    for status, headers in ((b'415', {'content-type': 'application/json'}),
                            (b'415', {'content-type': 'application/grpc-web'}),
                            (b'415', {'content-type': None}), (b'405', {':method': 'GET'})):
        stream = connection.begin_call(h2.PUT, put, headers)
        expect_equal(connection.end_of(stream), INVALID, f'the code with {headers}')
        expect(status in connection.heads[stream][:8], f'{headers}: {connection.heads[stream]}')
    expect_equal(connection.status_of(h2.RANGE, GET, {'content-type': 'application/grpc+proto'}), 0,
                 'the status with a subtype')
    for path, data in ((h2.PUT, put), (h2.TXN, framed({2: {2: {1: b'never'}}}))):
        expect_equal(connection.status_of(path, data, {'grpc-timeout': '1n'}), TOO_LATE, path)

    hidden = b'POST /v3/kv/put HTTP/1.1\r\nContent-Length: 18\r\n\r\n{"key":"bmV2ZXI="}'
    for status, headers in ((b'501', b'Transfer-Encoding: gzip'),
                            (b'501', b'Transfer-Encoding: gzip, chunked'),
                            (b'400', b'Content-Length: 0\r\nTransfer-Encoding: chunked'),
                            (b'400', b'Content-Length: 0\r\nContent-Length: 70')):
        with connect(address) as socket:
            socket.sendall(POST + headers + b'\r\n\r\n' + hidden)
            answers = re.findall(rb'HTTP/1\.1 (\d+) ', socket.makefile('rb').read())
            expect_equal(answers, [status], headers)

    client = Client(address)
    mistyped = {'key': b'never', 'result': 'NOTEQUAL', 'unknown': 1}
    answer = client.ask('kv/txn', {'compare': [mistyped], 'success': [put_step(b'never', b'')]})
    expect_error(answer, INVALID, 'field result has an unknown name', 'a mistyped name')
    expect('kvs' not in client.call('kv/range', key=b'never'), 'it is applied')
    expect_equal(client.send('http://host/health', None, 'GET').status, 200, 'the absolute form')


def limits(address):
    step("rkv's limits, and what it leaves out")
    client = Client(address)
    client.put(b'k' * 4096, bytes(3 * MIB))
    for key, value in ((b'k' * 4097, b''), (b'k', bytes(3 * MIB + 1)), (b'k', bytes(4 * MIB + 1))):
        put = {'key': key, 'value': value}
        for path, request in (('kv/put', put), ('kv/put', dict(put, prev_kv=True)),
                              ('kv/txn', {'success': [{'request_put': put}]}),
                              ('kv/txn', {'failure': [{'request_put': put}]}),
                              ('kv/txn', {'compare': [dict(put, target='VALUE')]})):
            expect_error(client.ask(path, request), INVALID, 'etcdserver: request is too large',
                         f'{path} {list(request)} with {len(key)} and {len(value)} bytes')
    too_long = b'k' * 4097
    watch = Watch(address, *({'create_request': keys} for keys in (
        {'key': too_long}, prefix(too_long), {'key': b'short'})))
    expect(all((watch.next() or {}).get('created') for _ in range(3)), 'a watch is not created')
    for _ in range(3):
        watch.events_until(client.put(b'short', b''))
    puts = [put_step(b'%d' % number, b'') for number in range(129)]
    client.call('kv/txn', compare=[{'key': b'k'}] * 128, success=puts[:128], failure=puts[:128])
    for request in ({'compare': [{'key': b'k'}] * 129}, {'success': puts}, {'failure': puts}):
        expect_error(client.ask('kv/txn', request), INVALID, 'too many operations', request)
    for path, request in (('kv/txn', {'compare': [prefix(b'k')]}), ('maintenance/hash', {})):
        expect_error(client.ask(path, request), UNIMPLEMENTED, '', f'{path} {request}')
    years = int(client.call('lease/grant', TTL=9000000000)['TTL']) // (365 * 86400)
    expect_equal(years, 10, 'the longest TTL in years')


def main(address):
    bystander = Client(address)
    watch = Watch(address, {'create_request': {'key': b'bystander'}})
    expect(watch.next().get('created'), 'not created')
    for part in (bad_http2, bad_grpc, bad_json, bad_http1, not_applied, limits):
        part(address)
        watch.events_until(bystander.put(b'bystander', b''))


if __name__ == '__main__':
    main(*sys.argv[1:])
