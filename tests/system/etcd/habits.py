"""habits.py PART ADDRESS [ARGUMENT]: for etcd_habits_test.sh, whose options it knows."""

import sys
import time

import grpc_client as h2
from json_client import Client, Watch, decode, expect, expect_equal, metric, prefix, step


def version(client, claimed):
    step(f'it says that it is etcd {claimed}')
    cluster = claimed[:4] + '0'
    expect_equal(decode(client.send('/version', None, 'GET').read()),
                 {'etcdserver': claimed, 'etcdcluster': cluster}, '/version')
    status = client.call('maintenance/status')
    expect_equal(status['version'], claimed, 'the version in Status')
    snapshot = decode(client.send('/v3/maintenance/snapshot', b'{}').readline())['result']
    newer = [status.get(name) for name in ('storageVersion', 'dbSizeQuota', 'downgradeInfo')]
    expect_equal(newer + [snapshot.get('version')],
                 [cluster, str(8 << 30), {}, cluster] if cluster == '3.6.0' else [None] * 4,
                 'the fields of 3.6')


def response_to(client, line):
    with h2.connect(client.address) as connection:
        connection.sendall(line + b' HTTP/1.0\r\n\r\n')
        return connection.makefile('rb').read()


def checks(client):
    step('the checks of proxies')
    for line in b'OPTIONS /', b'OPTIONS *', b'OPTIONS /health', b'HEAD /health', b'HEAD /readyz':
        response = response_to(client, line)
        expect(response.startswith(b'HTTP/1.1 200 '), (line, response))
        expect_equal(response.endswith(b'\r\n\r\n'), line.startswith(b'HEAD'), 'it lacks a body')
    response_to(client, b'OPTIONS /v3/kv/put')
    expect_equal(metric(client.address, 'rkv_etcd_calls_ended_total.method="KV/Put'), 0, 'puts')


def leases(client):
    step('leases are listed in the order of their end')
    for lease, ttl in (10, 2000), (20, 3000), (30, 1000):
        client.call('lease/grant', ID=lease, TTL=ttl)
    expect_equal([each['ID'] for each in client.call('lease/leases')['leases']],
                 ['30', '10', '20'], 'the list')


def requests(client):
    step('--max-request-bytes 10Ki')
    connection = h2.Connection(client.address)
    for size, status in (10_240, 0), (10_241, 3):
        request = h2.framed({1: b'k', 2: bytes(size - 6)})
        expect_equal(connection.status_of(h2.PUT, request), status, f'a put of {size} bytes')
    for path in 'kv/put', 'election/campaign':
        reply = client.ask(path, {'key': b'k', 'name': b'k', 'value': bytes(10_240)})[1]
        expect_equal(reply['error'], 'etcdserver: request is too large', path)


def fragments(client, size_max):
    step(f'a large revision comes in fragments of {size_max} bytes, if the watch asks for them')
    for number in range(12):
        revision = client.put(b'f/%02d' % number, bytes(int(size_max) // 4))
    client.call('kv/deleterange', **prefix(b'f/'))
    connection = h2.Connection(client.address)
    whole, split = (connection.open(h2.WATCH) for _ in range(2))
    for stream in whole, split:
        create = {1: b'f/', 2: b'f0', 3: revision + 1, 6: 1, 8: int(stream == split)}
        connection.send(stream, h2.framed({1: create}))
        connection.message(stream)
    parts = [connection.message(split)]
    while parts[-1][7]:
        parts.append(connection.message(split))
    for part in parts:
        expect(part[1] == parts[0][1] and 0 < sum(map(len, part[11])) <= int(size_max), 'a part')
    events = [event for part in parts for event in part[11]]
    expect(len(events) == 12 and events == connection.message(whole)[11], 'the events differ')


def progress(client, interval_s):
    """With the default of 5 s, the notices would come too early, or would outlast the test."""
    step(f'a notice of progress every {interval_s} s')
    began, count = time.monotonic(), round(7 / float(interval_s))
    watch = Watch(client.address, {'create_request': {'key': b'idle', 'progress_notify': True}})
    watch.next()
    for _ in range(count):
        expect_equal(list(watch.next()), ['header'], 'the fields of a notice')
    expect(time.monotonic() - began > 5.2, 'the notices come too early')


def not_leader(client):
    reply = client.ask('maintenance/transfer-leadership', {'targetID': 3})[1]
    expect_equal((reply['code'], reply['error']), (9, 'etcdserver: not leader'), 'the answer')


def no_majority(client):
    step('serializable reads in a Txn, and the checks of proxies')
    reads = [{'request_range': {**keys, 'serializable': True}}
             for keys in ({'key': b'last'}, prefix(b'la'))]
    reply = client.call('kv/txn', compare=[{'key': b'absent'}], success=reads)
    expect_equal([each['response_range']['kvs'][0]['value'] for each in reply['responses']],
                 [b'word'] * 2, 'the values')
    expect(b' 200 ' in response_to(client, b'OPTIONS /'), 'the gateway does not live')
    expect(b' 503 ' in response_to(client, b'OPTIONS /health'), 'it is healthy')


if __name__ == '__main__':
    globals()[sys.argv[1]](Client(sys.argv[2]), *sys.argv[3:])
