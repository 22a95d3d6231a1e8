"""atomic.py PART ARGUMENT...: the parts of etcd_atomic_test.sh."""

import sys
import time

from compaction import ROUNDS_S
from json_client import Client, expect, expect_equal, meanwhile, prefix, put_step, revision_of, step


def guarded_puts(address):
    step('a put that runs only if its key exists never misses that key')

    def put_and_delete(other):
        other.put(b'key', b'')
        other.call('kv/deleterange', key=b'key')

    client = Client(address)
    exists = {'key': b'key', 'target': 'VERSION', 'result': 'GREATER', 'version': 0}
    with meanwhile(address, put_and_delete), meanwhile(address, put_and_delete):
        for option in ('ignore_lease', 'ignore_value') * 200:
            status, reply = client.ask('kv/txn', {
                'compare': [exists], 'success': [{'request_put': {'key': b'key', option: True}}]})
            expect(status == 200 or 'too many requests' in reply['error'], f'{option}: {reply}')


def bad_revisions(address):
    step('a range step at a bad revision refuses the whole Txn, if its branch runs')
    client = Client(address)
    gone = client.put(b'key', b'')
    client.call('kv/compaction', revision=client.put(b'key', b''))
    for revision, error in (gone, 'has been compacted'), (gone + 10**9, 'is a future revision'):
        read = {'request_range': {'key': b'key', 'revision': revision}}
        for bad in read, {'request_txn': {'success': [read]}}:
            branches = {'success': [put_step(b'key', b'')],
                        'failure': [put_step(b'never', b''), bad]}
            _, reply = client.ask('kv/txn', {'compare': [{'key': b'key'}], **branches})
            expect(error in reply.get('error', ''), f'{bad}: {reply}')
            expect('kvs' not in client.call('kv/range', key=b'never'), f'{bad}: it has written')
            reply = client.call('kv/txn', compare=[{'key': b'never'}], **branches)
            expect_equal(reply.get('succeeded'), True, 'the Txn whose other branch runs')


def headers(address, other):
    step('a read of an old revision has a header that is not below a put at another gateway')
    reader, writer = Client(address), Client(other)
    old = reader.put(b'key', b'')
    end = time.monotonic() + ROUNDS_S
    while time.monotonic() < end:
        for keys in {'key': b'key'}, prefix(b'key'):
            written = writer.put(b'other', b'')
            header = revision_of(reader.call('kv/range', **keys, revision=old))
            expect(header >= written, f'the header has {header} after a put at {written}')


def retried_compaction(address):
    step('a Compact succeeds although its first answer is lost, and a second one is refused')
    client = Client(address)
    revision = client.put(b'key', b'')
    client.call('kv/compaction', revision=revision)
    _, reply = client.ask('kv/compaction', {'revision': revision})
    expect('has been compacted' in reply.get('error', ''), reply)


if __name__ == '__main__':
    globals()[sys.argv[1]](*sys.argv[2:])
