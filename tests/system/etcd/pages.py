"""pages.py ETCD GATEWAY: both answer alike where rkv needs several pages for one answer."""

import sys

from json_client import expect, expect_equal, prefix, put_step, step
from oracle import KnownDifferences, Oracle

PAGE_KEYS = 10000  # KV_ENTRIES_MAX
KEY_BYTES = 1024  # KV_KEY_MAX
STEPS = 64  # KV_STEPS_MAX


def many_keys(both):
    step('more keys than a page has')
    count, keys = PAGE_KEYS + 240, prefix(b'many/')
    for first in range(0, count, STEPS):
        both.call('kv/txn', success=[put_step(b'many/%05d' % number, b'%05d' % (number * 7 % count))
                                     for number in range(first, first + STEPS)])
    old = both.revisions.last()
    both.call('kv/deleterange', key=b'many/00100', range_end=b'many/00150')
    both.call('kv/txn', success=[put_step(b'many/10100', b'new'), put_step(b'many/new', b'!')])
    for revision in (0, old):
        for options in ({'count_only': True}, {'limit': 2}, {'limit': 2, 'sort_order': 'DESCEND'},
                        {'limit': 3, 'sort_order': 'DESCEND', 'sort_target': 'VALUE'},
                        {'limit': 70, 'min_mod_revision': old}):
            both.call('kv/range', **keys, **options, revision=revision)
    both.call('kv/range', **keys, limit=PAGE_KEYS, keys_only=True)
    both.call('kv/range', **keys, limit=PAGE_KEYS + 1, sort_order='DESCEND', revision=old)
    both.call('kv/txn', success=[put_step(b'many/step', b''),
                                 {'request_range': {**keys, 'limit': 1}}])

    step('a range delete of them: refused in a transaction, and in several revisions alone')
    status, reply = both.rkv.ask('kv/txn', {'success': [{'request_delete_range': keys}]})
    expect(status != 200, reply)
    left = both.call('kv/range', **keys, count_only=True)['count']
    for client in (both.etcd, both.rkv):
        reply = client.call('kv/deleterange', **keys, prev_kv=True)
        expect_equal((reply['deleted'], len(reply['prev_kvs'])), (left, int(left)), 'deleted')
        expect('count' not in client.call('kv/range', **keys), 'keys are left')


def large_values(both):
    step('more bytes than a page has')
    keys = prefix(b'large/')
    for number in range(5):
        both.call('kv/put', key=b'large/%d' % number, value=bytes([number]) * 400000)
    old = both.revisions.last()
    both.call('kv/put', key=b'large/2', value=b'x' * (1 << 20), prev_kv=True)
    both.call('kv/put', key=b'large/2', value=b'y' * (1 << 20), prev_kv=True)
    for options in ({}, {'limit': 4, 'revision': old}, {'limit': 4, 'sort_order': 'DESCEND'}):
        both.call('kv/range', **keys, **options)
    both.call('kv/txn', success=[{'request_range': {'key': b'large/%d' % number}}
                                 for number in range(KnownDifferences.BYTES_OF_GETS // 400000)])
    both.call('kv/txn', success=[put_step(b'large/5', b''), {'request_range': keys}])

    step('a watch of a revision that has more bytes than a page')
    live = both.watch(**keys, prev_kv=True)
    both.call('kv/deleterange', **keys, prev_kv=True)
    for watch in (live, both.watch(**keys, prev_kv=True, start_revision=old)):
        watch.compare_events(both.revisions.last())
        watch.close()


def long_keys(both):
    step('the longest keys, and bounds that are longer')
    keys = [b'k' * (KEY_BYTES - 1) + last for last in (b'', b'a', b'b', b'\xff')]
    keys += [b'l', b'\xff' * KEY_BYTES]
    both.call('kv/txn', success=[put_step(key, b'') for key in keys])
    watches = [both.watch(key=keys[1] + b'\0', range_end=b'\0'),
               both.watch(key=keys[1], range_end=keys[2] + b'\0')]
    for key in keys:
        for order in ('ASCEND', 'DESCEND'):
            both.call('kv/range', key=key + b'\0', range_end=b'\0', limit=1, sort_order=order)
            both.call('kv/range', key=b'k', range_end=key + b'\0', limit=1, sort_order=order)
        both.call('kv/range', key=key, range_end=key + b'\0')
    for nothing in ({'key': keys[1] + b'a'}, {'key': keys[1] + b'a', 'range_end': keys[1] + b'b'}):
        both.call('kv/range', **nothing)
        both.call('kv/txn', success=[{'request_range': nothing}, {'request_delete_range': nothing}])
    both.call('kv/deleterange', key=keys[1] + b'\0', range_end=keys[3] + b'\0', prev_kv=True)
    for watch in watches:
        watch.compare_events(both.revisions.last())
        watch.close()


if __name__ == '__main__':
    for part in (long_keys, large_values, many_keys):
        part(Oracle(*sys.argv[1:]))
