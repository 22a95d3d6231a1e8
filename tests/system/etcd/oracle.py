"""Sends the same requests to etcd 3.4 and to rkv-etcd, and compares the answers.

The known differences are all here: in KnownDifferences, and in Revisions for rkv's revisions, which
are not dense.
"""

import bisect

from json_client import Client, Watch, expect, expect_equal, revision_of

REVISION_FIELDS = {'revision', 'start_revision', 'compact_revision', 'create_revision',
                   'mod_revision', 'min_mod_revision', 'max_mod_revision', 'min_create_revision',
                   'max_create_revision'}
FAR = 10**9  # revisions; no test takes so many


def rewritten(message, change):
    """A copy in which change(name, value) has replaced each field, inner ones first."""
    if isinstance(message, list):
        return [rewritten(item, change) for item in message]
    if isinstance(message, dict):
        return {name: change(name, rewritten(value, change)) for name, value in message.items()}
    return message


def all_steps(branch):
    """With those of both branches of nested transactions."""
    nested = [step['request_txn'] for step in branch if 'request_txn' in step]
    return branch + [step for each in nested
                     for step in all_steps(each.get('success', []) + each.get('failure', []))]


class Revisions:
    """Which revision of rkv belongs to each of etcd's. Requests are written with etcd's."""

    def __init__(self, of_etcd, of_rkv):
        self.first = of_etcd
        self.of_rkv = [of_rkv]

    def last(self):
        return self.first + len(self.of_rkv) - 1

    def note(self, of_etcd, of_rkv):
        if of_etcd > self.last():
            expect(of_rkv > self.of_rkv[-1], f'a change has the old revision {of_rkv}')
            self.of_rkv.append(of_rkv)

    def to_rkv(self, name, value):
        if name not in REVISION_FIELDS or value <= 0:
            return value
        return self.of_rkv[value - self.first] if value <= self.last() else value + FAR

    def to_etcd(self, name, value):
        """A header may have a revision between two changes. Other fields may not."""
        if name not in REVISION_FIELDS:
            return value
        index = bisect.bisect_right(self.of_rkv, int(value)) - 1
        if name != 'revision' and self.of_rkv[index] != int(value):
            return f'{value}, at which rkv has changed nothing'
        return str(self.first + index)


class KnownDifferences:
    """Each function takes one difference out of a request or an answer."""

    @staticmethod
    def sort_target_without_order(request):
        """etcd cuts at the limit before it sorts. rkv answers as etcd does to ASCEND."""
        if request.get('sort_target', 'KEY') != 'KEY' and \
                request.get('sort_order', 'NONE') == 'NONE':
            return dict(request, sort_order='ASCEND')
        return request

    @staticmethod
    def ids_and_terms(name, value):
        """They are rkv's own."""
        return {'revision': value.get('revision', '0')} if name == 'header' else value

    @staticmethod
    def headers_of_steps(of_etcd):
        """In rkv each step has the revision of the whole transaction."""
        for response in of_etcd.get('responses', []):
            for result in response.values():
                result['header'] = of_etcd['header']
                KnownDifferences.headers_of_steps(result)

    @staticmethod
    def events_of_the_compacted_revision(events, compacted):
        """etcd 3.4 has lost their prev_kv, and those that are deletes."""
        kept = []
        for event in events:
            if int(event['kv']['mod_revision']) != compacted:
                kept.append(event)
            elif 'type' not in event:
                kept.append({'kv': event['kv']})
        return kept

    @staticmethod
    def is_refused_by_rkv(branch):
        """A put of a key that a delete without an end removes: etcd does not see that this is a
        duplicate key."""
        steps = all_steps(branch)
        deletes = [step['request_delete_range'] for step in steps
                   if 'range_end' in step.get('request_delete_range', {})]
        return any(delete['range_end'] == b'\0' and step['request_put']['key'] >= delete['key']
                   for delete in deletes for step in steps if 'request_put' in step)

    @staticmethod
    def negative_revision_of_a_step(request):
        """rkv reads the present, as both do outside of a transaction. etcd says "compacted"."""
        return dict(request, revision=0) if request.get('revision', 0) < 0 else request

    @staticmethod
    def may_order(compare):
        """In rkv a negative lease id is greater than all others."""
        return compare['target'] != 'LEASE'

    @staticmethod
    def first_of_two_errors(request, of_etcd, of_rkv):
        """rkv looks at the key of ignore_value and ignore_lease, and at the revisions of ranges,
        before it looks for any lease."""
        return 'requested lease not found' in str(of_etcd) and (
            'ignore_' in str(request) and 'key not found' in str(of_rkv) or
            "'revision'" in str(request) and 'required revision' in str(of_rkv))

    @staticmethod
    def http_status(of_etcd):
        """etcd 3.4 has 412 where etcd 3.5 and rkv have 400."""
        return 400 if of_etcd == 412 else of_etcd

    # What the gets of single keys in a transaction may return together: KV_LARGE_STEPS_RESULT_MAX.
    BYTES_OF_GETS = 3211264
    # etcd's sort keeps the order of ties only up to this many keys. rkv has ties in key order.
    KEYS_OF_A_STABLE_SORT = 12


def without_chance(reply):
    """Takes out what differs between two runs of etcd itself."""
    if 'grantedTTL' in reply:
        reply['TTL'] = 0 < int(reply['TTL']) <= int(reply['grantedTTL'])
    reply.get('keys', []).sort()
    reply.get('leases', []).sort(key=str)
    return rewritten(reply, KnownDifferences.ids_and_terms)


class Oracle:
    """Both servers, which it empties. Nobody else may write to them."""

    def __init__(self, etcd, gateway):
        self.etcd, self.rkv = Client(etcd), Client(gateway)
        for client in (self.etcd, self.rkv):
            client.call('kv/deleterange', key=b'\0', range_end=b'\0')
        self.revisions = Revisions(*(revision_of(client.call('kv/put', key=b'begin'))
                                     for client in (self.etcd, self.rkv)))
        self.compacted = 0
        self.call('kv/deleterange', key=b'begin')

    def call(self, path, **request):
        """Fails unless both answer alike. Returns the answer."""
        for_etcd = rewritten({'': request}, lambda _, value:
                             KnownDifferences.sort_target_without_order(value)
                             if isinstance(value, dict) else value)['']
        expected_status, expected = self.etcd.ask(path, for_etcd)
        status, reply = self.rkv.ask(path, rewritten(request, self.revisions.to_rkv))
        if KnownDifferences.first_of_two_errors(request, expected, reply):
            return reply
        if 'header' in expected and 'header' in reply:
            self.revisions.note(revision_of(expected), revision_of(reply))
        expected = without_chance(expected)
        KnownDifferences.headers_of_steps(expected)
        reply = rewritten(without_chance(reply), self.revisions.to_etcd)
        expect_equal((status, reply), (KnownDifferences.http_status(expected_status), expected),
                     f'{path} {str(request)[:900]}')
        if path == 'kv/compaction' and status == 200:
            self.compacted = request['revision']
        return reply

    def watch(self, **request):
        return WatchOfBoth(self, request)


class WatchOfBoth:
    """The same watch at both servers. There must be no compaction while it is open."""

    def __init__(self, oracle, request):
        self.oracle, self.request = oracle, request
        self.etcd = Watch(oracle.etcd.address, {'create_request': request})
        self.rkv = Watch(oracle.rkv.address,
                         {'create_request': rewritten(request, oracle.revisions.to_rkv)})
        self.compare_message()

    def compare_message(self):
        expected, message = without_chance(self.etcd.next()), self.rkv.next()
        expect(message, f'watch {self.request} has ended')
        message = rewritten(without_chance(message), self.oracle.revisions.to_etcd)
        if 'compact_revision' in expected:  # etcd's header is empty then
            expected['header'] = message.get('header')
        expect_equal(message, expected, f'watch {self.request}')

    def compare_events(self, last_revision):
        revisions = self.oracle.revisions
        expected = self.etcd.events_until(last_revision)
        events = rewritten(self.rkv.events_until(revisions.to_rkv('revision', last_revision)),
                           revisions.to_etcd)
        events, expected = (
            KnownDifferences.events_of_the_compacted_revision(each, self.oracle.compacted)
            for each in (events, expected))
        for event, expected_event in zip(events, expected):
            expect_equal(event, expected_event, f'an event of watch {self.request}')
        expect_equal(len(events), len(expected), f'the number of events of watch {self.request}')

    def close(self):
        self.etcd.close()
        self.rkv.close()
