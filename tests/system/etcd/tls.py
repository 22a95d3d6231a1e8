"""tls.py ADDRESS ROOT NAME: bytes that wait within TLS, and watches that the access rules deny.

The client has the files NAME.pem and NAME.key. The gateway may use the keys below app/ only.
"""

import contextlib
import http.client
import socket
import ssl
import sys

from json_client import DEADLINE_S, Client, decode, encode, expect, expect_equal, prefix, step

address, root, name = sys.argv[1:]
host, port = address.split(':')
context = ssl.create_default_context(cafile=root)
context.load_cert_chain(f'{name}.pem', f'{name}.key')
READ_BYTES = 64 * 1024  # of the gateway, in one turn
DENIED = 'rpc error: code = PermissionDenied desc = etcdserver: permission denied'


def new_client():
    client = Client(address)
    client.connection = http.client.HTTPSConnection(address, timeout=DEADLINE_S, context=context)
    return client


def request_of(path, fields, size=0):
    body = encode(fields).ljust(size)
    return (f'POST /v3/{path} HTTP/1.1\r\nHost: test\r\nConnection: close\r\n'
            f'Content-Length: {len(body)}\r\n\r\n').encode() + body


def exchange(request):
    """Sends the end of the handshake and the request in one write. Returns the whole response."""
    incoming, outgoing = ssl.MemoryBIO(), ssl.MemoryBIO()
    tls = context.wrap_bio(incoming, outgoing, server_hostname=host)
    with socket.socket() as connection:
        connection.setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, 4096)  # the gateway must wait
        connection.settimeout(DEADLINE_S)
        connection.connect((host, int(port)))

        def complete(action):
            while True:
                with contextlib.suppress(ssl.SSLWantReadError):
                    return action()
                connection.sendall(outgoing.read())
                data = connection.recv(READ_BYTES)
                expect(data, 'the connection has ended without a close_notify')
                incoming.write(data)

        complete(tls.do_handshake)
        tls.write(request)
        return b''.join(iter(lambda: complete(lambda: tls.read(READ_BYTES)), b''))


step('a request that comes with the handshake, or ends just behind a full read')
for size in (0, READ_BYTES - 50, READ_BYTES + 50, 2 * READ_BYTES + 50):
    response = exchange(request_of('kv/put', {'key': b'app/size', 'value': b'1'}, size))
    expect(response.startswith(b'HTTP/1.1 200 '), response)

step('a long reply arrives whole before the connection ends')
client, value = new_client(), bytes(range(256)) * 4000
for number in range(5):
    client.put(b'app/long/%d' % number, value)
reply = decode(exchange(request_of('kv/range', prefix(b'app/long/'))).split(b'\r\n\r\n', 1)[1])
expect_equal([pair['value'] for pair in reply['kvs']], [value] * 5, 'the values')

step('the gateway names no key of its own')
long_key = b'app/' + b'k' * 2000
client.call('kv/range', key=long_key)
client.call('kv/range', key=b'app/z', range_end=b'app/b')
client.call('kv/txn', success=[{'request_range': prefix(b'app/none/')}])
client.call('kv/txn', compare=[{'key': b'app/size', 'target': 'VERSION', 'version': 1}])

step('a denied watch is canceled, and the others of its stream go on')
watches = [{'key': b'other'}, {'key': long_key}, {'key': b'app/seen'}]
stream = new_client().send('/v3/watch', b''.join(encode({'create_request': w}) for w in watches))
answers = [decode(stream.readline())['result'] for _ in watches]
expect_equal([each.get('cancel_reason') for each in answers], [DENIED, None, None], 'the reasons')
revision = client.put(b'app/seen', b'yes')
expect_equal(decode(stream.readline())['result']['events'][0]['kv']['value'], b'yes', 'the event')
stream = new_client().send(
    '/v3/watch', encode({'create_request': {'key': b'other', 'start_revision': revision}}))
expect_equal(decode(stream.read().splitlines()[-1])['result'].get('cancel_reason'), DENIED,
             'the end of a watch from a revision')

step('watches that begin together are denied one by one')
keys = [b'app/a', b'app/b', b'other', b'app/c']
requests = b''.join(encode({'create_request': {'key': key}}) for key in keys)
stream = new_client().send('/v3/watch', requests)
expect_equal([decode(stream.readline())['result'].get('cancel_reason') for _ in keys],
             [None, None, DENIED, None], 'the reasons')
