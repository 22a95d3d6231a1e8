"""order.py ADDRESS write|read: the order of the events of a Txn.

"write" makes the changes beside a running watch, and notes them in the file "orders". "read"
reads them from the history, and expects the order of the steps.
"""

import itertools
import json
import sys

from json_client import Client, Watch, expect, expect_equal, prefix, put_step, revision_of

STEPS_MAX = 128


def puts(keys, value=b'v'):
    return [put_step(key.encode(), value) for key in keys]


def transactions():
    """The steps of each, and the keys of its events."""
    yield puts(['o/data', 'o/complete']), ['o/data', 'o/complete']
    many = [f'o/many/{number:03}' for number in range(STEPS_MAX)]
    yield puts(many[::-1]), many[::-1]
    nested = {'request_txn': {'success': puts(['o/y', 'o/b'])}}
    listing = {'request_range': prefix(b'o/')}
    removal = {'request_delete_range': prefix(b'o/many/')}
    yield (puts(['o/z']) + [listing, removal, nested] + puts(['o/a']),
           ['o/z'] + many + ['o/y', 'o/b', 'o/a'])
    long = [f'o/long/{number}' for number in (4, 0, 6, 2, 5, 1, 3)]
    yield puts(long, bytes(400_000)), long  # three pages of rkv


def watch_from(address, revision):
    watch = Watch(address, {'create_request': {**prefix(b'o/'), 'start_revision': revision}})
    expect(watch.next().get('created'), 'not created')
    return watch


def orders_until(watch, last):
    by_revision = itertools.groupby(watch.events_until(last), lambda it: it['kv']['mod_revision'])
    return [[int(revision), [event['kv']['key'].decode() for event in events]]
            for revision, events in by_revision]


def write(address):
    client, watch = Client(address), watch_from(address, 0)
    orders = [[revision_of(client.call('kv/txn', success=steps)), keys]
              for steps, keys in transactions()]
    expect_equal(orders_until(watch, orders[-1][0]), orders, 'the events')
    with open('orders', 'w') as file:
        json.dump(orders, file)


def read(address):
    with open('orders') as file:
        orders = json.load(file)
    watch = watch_from(address, orders[0][0])
    expect_equal(orders_until(watch, orders[-1][0]), orders, 'the events')


if __name__ == '__main__':
    if sys.argv[2] == 'write':
        write(sys.argv[1])
    else:
        read(sys.argv[1])
