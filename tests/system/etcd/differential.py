"""differential.py ETCD GATEWAY FIRST_SEED SEEDS: random requests get the same answers from both."""

import random
import sys

from json_client import put_step, step
from oracle import KnownDifferences, Oracle

KEYS = [b'\0', b'a', b'a\0', b'a/1', b'a/2', b'a0', b'b', b'b\xff', b'c', b'\xc3\x28', b'\xff\xff',
        b'c' * 4096]
BOUNDS = KEYS + [b'a/', b'bb', b'\xff', b'c' * 1025, b'c' * 5000]
VALUES = [b'', b'\0', b'1', b'10', b'2', b'\xff\xfe', b'v' * 40]
LEASES = [7, 8, -3, 2**63 - 1]
LONG_VALUE = b'l' * 1_500_000  # a request of etcd has 1.5 MiB
EVERYTHING = {'key': b'\0', 'range_end': b'\0'}
CALLS_OF_A_PHASE = 150
assert len(KEYS) <= KnownDifferences.KEYS_OF_A_STABLE_SORT


class Sequence:
    """The requests of one seed. They do not depend on the seeds that ran before."""

    def __init__(self, etcd, gateway, seed):
        self.both = Oracle(etcd, gateway)
        self.random = random.Random(seed)
        self.choice = self.random.choice

    def chance(self, percent):
        return self.random.randrange(100) < percent

    def some(self, percent, **fields):
        return {name: value for name, value in fields.items() if self.chance(percent)}

    def key(self):
        return b'' if self.chance(1) else self.choice(KEYS)

    def keys(self):
        if self.chance(35):
            return {'key': self.key()}
        if self.chance(30):
            return dict(EVERYTHING)
        return {'key': self.choice(BOUNDS), 'range_end': self.choice(BOUNDS)}

    def revision(self):
        first, last = self.both.revisions.first + 1, self.both.revisions.last()
        if self.chance(10):
            return self.choice([0, -1, last + 1])
        if self.both.compacted and self.chance(20):
            return self.both.compacted - self.choice([0, 1])
        return max(first, last - self.random.randrange(self.choice([3, 10, 40])))

    def range(self):
        return {
            **self.keys(),
            **self.some(35, limit=self.choice([-1, 1, 2, 3, 20]),
                        revision=self.revision(),
                        sort_order=self.choice(['NONE', 'ASCEND', 'DESCEND', 'DESCEND']),
                        sort_target=self.choice(['KEY', 'VERSION', 'CREATE', 'MOD', 'VALUE'])),
            **self.some(12, serializable=True, keys_only=True, count_only=True,
                        min_mod_revision=self.revision(), max_mod_revision=self.revision(),
                        min_create_revision=self.revision(), max_create_revision=self.revision())}

    def put(self):
        request = {'key': self.key(), **self.some(40, prev_kv=True),
                   **self.some(8, ignore_value=True, ignore_lease=True)}
        if 'ignore_value' not in request or self.chance(10):
            request['value'] = self.choice(VALUES)
        if self.chance(5 if 'ignore_lease' in request else 20):
            request['lease'] = self.choice(LEASES)
        return request

    def delete(self):
        return {**(self.keys() if self.chance(30) else {'key': self.key()}),
                **self.some(50, prev_kv=True)}

    def compare(self):
        target, field, operand = self.choice([
            ('VERSION', 'version', self.choice([-1, 0, 1, 2, 3])),
            ('CREATE', 'create_revision', self.choice([0, self.revision()])),
            ('MOD', 'mod_revision', self.revision()),
            ('VALUE', 'value', self.choice(VALUES)),
            ('LEASE', 'lease', self.choice([0] + LEASES))])
        compare = {'key': self.key(), 'target': target, **self.some(95, **{field: operand})}
        orders = ['LESS', 'GREATER'] if KnownDifferences.may_order(compare) else []
        return dict(compare, result=self.choice(['EQUAL', 'NOT_EQUAL'] + orders))

    def branch(self, depth):
        kinds = self.random.choices(['range', 'put', 'delete_range', 'txn'],
                                    [3, 3, 2, 2 if depth < 3 else 0],
                                    k=self.choice([0, 1, 1, 2, 3, 4]))
        make = {'range': lambda: KnownDifferences.negative_revision_of_a_step(self.range()),
                'put': self.put, 'delete_range': self.delete,
                'txn': lambda: self.transaction(depth + 1)}
        steps = [{f'request_{kind}': make[kind]()} for kind in kinds]
        return self.branch(depth) if KnownDifferences.is_refused_by_rkv(steps) else steps

    def transaction(self, depth=0):
        return {'compare': [self.compare() for _ in range(self.choice([0, 1, 1, 1, 2, 3]))],
                'success': self.branch(depth), 'failure': self.branch(depth)}

    def lease_call(self):
        lease = {'ID': self.choice(LEASES)}
        grant = ('grant', dict(lease, TTL=self.choice([3600, 86400])))
        return self.choice([grant, grant, grant, ('revoke', lease), ('keepalive', lease),
                            ('timetolive', dict(lease, keys=self.chance(70))), ('leases', {})])

    def any_call(self):
        if self.chance(12):
            name, request = self.lease_call()
            self.both.call(f'lease/{name}', **request)
        else:
            name, make = self.random.choices(
                [('range', self.range), ('put', self.put), ('deleterange', self.delete),
                 ('txn', self.transaction)], [5, 5, 1, 7])[0]
            self.both.call(f'kv/{name}', **make())

    def with_compactions(self):
        for _ in range(CALLS_OF_A_PHASE):
            self.any_call()
            if self.chance(4) and (revision := self.revision()) > 0:
                self.both.call('kv/compaction', revision=revision, physical=True)

    def open_watch(self):
        """A watch of at least one of KEYS; None if it is over at once."""
        request = {'key': self.choice(KEYS),
                   **self.some(60, range_end=self.choice(BOUNDS), prev_kv=True),
                   **self.some(30, filters=[self.choice(['NOPUT', 'NODELETE'])], watch_id=5)}
        start = self.revision()
        if self.chance(60) and 0 <= start <= self.both.revisions.last():
            request['start_revision'] = start
        watch = self.both.watch(**request)
        is_empty = b'\0' != request.get('range_end', b'\0') <= request['key']
        if not is_empty and not 0 < request.get('start_revision', 0) < self.both.compacted:
            return watch
        if not is_empty:
            watch.compare_message()
        watch.close()
        return None

    def with_watches(self):
        watches = []
        for number in range(CALLS_OF_A_PHASE):
            if number < 4 or self.chance(6):
                watches.append(self.open_watch())
            self.any_call()
        # Whatever its keys and its filter are, a watch sees one of these two changes last.
        self.both.call('kv/txn', success=[put_step(key, b'last') for key in KEYS])
        self.both.call('kv/deleterange', **EVERYTHING)
        for watch in filter(None, watches):
            watch.compare_events(self.both.revisions.last() -
                                 (watch.request.get('filters') == ['NODELETE']))
            watch.close()

    def with_a_long_value(self):
        key = self.choice(KEYS)
        for _ in range(2):
            value = LONG_VALUE[:self.random.randint(1 << 20, len(LONG_VALUE))]
            self.both.call('kv/put', key=key, value=value, prev_kv=True)
        self.both.call('kv/txn', compare=[{'key': key, 'target': 'VALUE', 'value': value}],
                       success=[{'request_range': EVERYTHING}])
        self.both.call('kv/deleterange', **EVERYTHING, prev_kv=True)

    def run(self):
        self.with_a_long_value()
        self.with_compactions()
        self.with_watches()
        for lease in LEASES:
            self.both.call('lease/revoke', ID=lease)


def rare_requests(both):
    """What the random sequences do not have. The last lease ends by itself, so this comes last."""
    for path in ('kv/range', 'kv/put', 'kv/deleterange', 'kv/txn', 'lease/revoke',
                 'lease/timetolive'):
        both.call(path)
    both.call('kv/txn', success=[{}])
    both.call('kv/txn', success=[put_step(b'%d' % number, b'') for number in range(128)])
    both.call('kv/txn', success=[put_step(b'%d' % number, b'') for number in range(129)])
    both.call('kv/txn', compare=[{'key': b'1'}] * 129)
    both.call('kv/txn', success=[put_step(b'1', b'')], compare=[
        {'key': b'%d' % number, 'target': 'VALUE', 'result': 'NOT_EQUAL', 'value': b'x'}
        for number in range(128)])
    for nested in (127, 128):
        both.call('kv/txn', success=[{'request_txn': {
            'compare': [{'key': b'none/%d' % number} for number in range(nested)],
            'success': [put_step(b'%d' % number, b'n') for number in range(nested)]}}])
    both.call('kv/txn', success=[
        {'request_delete_range': {'key': b'%d0' % number, 'range_end': b'%d5' % number}}
        for number in range(128)])
    both.call('kv/put', key=b'1', unknown_field=None)
    both.call('kv/range', key=b'1', range_end=b'2', limit='2', sort_order=2)
    both.call('kv/range', key=b'1', rangeEnd=b'2', countOnly=True)
    both.call('kv/range', key=b'1', range_end=b'2', limit=2**63 - 1)
    both.call('kv/compaction', revision=both.revisions.last())
    both.call('kv/compaction', revision=0)
    both.call('kv/compaction', revision=-1)
    both.call('auth/authenticate', name='name', password='password')
    both.call('lease/grant', ID=1, TTL=9000000001)
    for lease, ttl in enumerate((-1, 0, 1), 1):
        both.call('lease/grant', ID=lease, TTL=ttl)


def main(etcd, gateway, first_seed, seeds):
    for seed in range(int(first_seed), int(first_seed) + int(seeds)):
        step(f'seed {seed}')
        Sequence(etcd, gateway, seed).run()
    step('rare requests')
    rare_requests(Oracle(etcd, gateway))


if __name__ == '__main__':
    main(*sys.argv[1:])
