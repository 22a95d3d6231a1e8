"""users.py PART ADDRESS [PID]: for etcd_users_test.sh, whose files it knows."""

import concurrent.futures
import http.client
import os
import pathlib
import signal
import sys
import time

import grpc_client as h2
from json_client import (DEADLINE_S, Client, decode, encode, eventually, expect, expect_equal,
                         metric, paused, prefix, put_step, step)

DENIED = 403
PERMISSION_DENIED = 7  # the code of gRPC


class User(Client):
    """Calls from an address of loopback, with a token if it has a name."""

    def __init__(self, address, name=None, source='127.0.0.1'):
        super().__init__(address)
        self.connection = http.client.HTTPConnection(address, timeout=DEADLINE_S,
                                                     source_address=(source, 0))
        self.token = ''
        if name:
            self.token = self.call('auth/authenticate', name=name, password=f'of {name}')['token']

    def send(self, path, body, method='POST'):
        self.connection.request(method, path, body, {'Authorization': self.token})
        return self.connection.getresponse()

    def first_answer(self, path, request):
        """The HTTP status, also for a stream that refuses with its first message."""
        response = self.send(f'/v3/{path}', encode(request))
        reason = decode(response.readline()).get('result', {}).get('cancel_reason', '')
        self.close()
        if 'invalid auth token' in reason:
            return 401
        return DENIED if 'permission denied' in reason else response.status


def calls_about(root, own):
    """The calls that reach keys of ann, each with its right. `own`: the prefix of the caller."""
    key = b'ann/key'
    lease = root.call('lease/grant', TTL=600)['ID']
    leader = root.call('election/campaign', name=b'ann/vote-' + lease.encode(),
                       lease=lease)['leader']
    name = b'ann/vote-' + lease.encode()
    nested = {'request_txn': {'failure': [put_step(key, b'')]}}
    return [
        ('read', 'kv/range', {'key': key}),
        ('read', 'kv/range', {**prefix(b'ann/'), 'count_only': True}),
        ('read', 'kv/txn', {'compare': [{'key': key}]}),
        ('read', 'kv/txn', {'failure': [{'request_range': {'key': key}}]}),
        ('read', 'watch', {'create_request': prefix(b'ann/')}),
        ('read', 'watch', {'create_request': {'key': key, 'start_revision': 1}}),
        ('read', 'lease/timetolive', {'ID': lease, 'keys': True}),
        ('read', 'election/leader', {'name': name}),
        ('read', 'election/observe', {'name': name}),
        ('write', 'kv/put', {'key': key}),
        ('write', 'kv/put', {'key': key, 'ignore_lease': True, 'ignore_value': True}),
        ('write', 'kv/txn', {'success': [nested]}),
        ('both', 'kv/put', {'key': key, 'prev_kv': True}),
        ('both', 'kv/deleterange', {'key': key, 'prev_kv': True}),
        ('write', 'kv/deleterange', prefix(b'ann/key')),
        ('both', 'election/proclaim', {'leader': leader}),
        ('write', 'lease/keepalive', {'ID': lease}),
        ('write', 'kv/put', {'key': own + b'key', 'lease': lease}),
        ('both', 'lock/lock', {'name': own + b'lock-' + lease.encode(), 'lease': lease}),
        ('both', 'lock/lock', {'name': b'ann/job-' + lease.encode()}),
        ('write', 'lock/unlock', {'key': key}),
        ('write', 'lease/revoke', {'ID': lease}),
        ('both', 'election/resign', {'leader': leader}),
        ('admin', 'kv/range', {'key': b'\0', 'range_end': b'\0'}),
        ('admin', 'kv/range', {'key': b'ann/', 'range_end': b'\0'}),
        ('admin', 'kv/range', {'key': b'ann', 'range_end': b'ano'}),
        ('admin', 'lease/leases', {}),
        ('admin', 'auth/user/list', {}),
        ('admin', 'auth/role/list', {}),
        ('admin', 'maintenance/defragment', {}),
        ('admin', 'maintenance/alarm', {'action': 'DEACTIVATE'}),
        ('admin', 'kv/compaction', {'revision': 1}),
        ('admin', 'maintenance/snapshot', {}),
    ]


def matrix(address):
    step('each caller and each call')
    root = User(address, 'root')
    forged = User(address)
    forged.token = b'root'.hex() + User(address, 'ann').token[len(b'ann'.hex()):]
    for caller, own, rights, refusal in (
            (User(address), b'ann/', (), 400), (forged, b'ann/', (), 401),
            (User(address, 'n\u00f6\u20ac\U0001f511'), b'ann/', (), DENIED),
            (User(address, 'bob'), b'bob/', (), DENIED),
            (User(address, 'bob', '127.0.0.7'), b'bob/', (), DENIED),
            (User(address, source='127.0.0.7'), b'ann/', ('read',), DENIED),
            (User(address, 'writer'), b'ann/', ('write',), DENIED),
            (User(address, 'ann'), b'ann/', ('read', 'write', 'both'), DENIED),
            (User(address, 'root'), b'ann/', ('read', 'write', 'both', 'admin'), None)):
        for right, path, request in calls_about(root, own):
            expect_equal(caller.first_answer(path, request), 200 if right in rights else refusal,
                         f'{caller.token[:14]} with {rights}: {path} {request}')
        expect_equal(caller.first_answer('cluster/member/list', {}), 200, 'the member list')
    expect(User(address).call('auth/status')['enabled'], 'the status says that it has no users')


def tokens(address):
    step('the headers of a token, and the rights of RangeStream and MoveLeader')
    ann, connection = User(address, 'ann'), h2.Connection(address)
    for headers in ({'Authorization': f'Bearer {ann.token}'}, {'Grpc-Metadata-Token': ann.token},
                    {'Grpc-Metadata-Authorization': f'bearer {ann.token}'},
                    {'Grpc-Metadata-Token': ann.token, 'Authorization': 'Basic YTpi'}):
        ann.connection.request('POST', '/v3/kv/range', encode({'key': b'ann/x'}), headers)
        expect('header' in decode(ann.connection.getresponse().read()), headers)
    for end, status in (b'ann0', 0), (b'c', PERMISSION_DENIED):
        expect_equal(connection.status_of(h2.RANGE_STREAM, h2.framed({1: b'ann/', 2: end}),
                                          {'authorization': f'Bearer {ann.token}'}), status, end)
    expect_equal(ann.ask('maintenance/transfer-leadership', {'targetID': 1})[0], DENIED, 'a move')

    step('a refused token is counted, and cancels its watch')
    stream = connection.open(h2.WATCH, {'token': ann.token + '0'})
    connection.send(stream, h2.framed({1: {1: b'ann/x'}}))
    expect(connection.message(stream)[6][0].endswith(b'invalid auth token'), 'no reason')
    expect_equal(metric(address, 'rkv_etcd_tokens_refused'), 1, 'the count')


def reload(address, pid):
    step('a reload ends the streams that have lost their right or their token')
    streams = {name: User(address, name).send('/v3/watch', encode({'create_request': {'key': key}}))
               for name, key in (('ann', b'ann/x'), ('bob', b'bob/x'), ('root', b'x'))}
    for stream in streams.values():
        stream.readline()
    for name, gone in ('rules', b'user ann '), ('users', b'bob:'):
        file = pathlib.Path(name)
        file.write_bytes(file.read_bytes().replace(gone, b'# ' + gone))
    os.kill(int(pid), signal.SIGHUP)
    expect(b'permission denied' in streams['ann'].readline(), 'the watch of ann goes on')
    expect(b'"grpc_code":14' in streams['bob'].readline(), 'the stream of bob goes on')
    User(address, 'root').put(b'x', b'1')
    expect(b'events' in streams['root'].readline(), 'the watch of root has ended')


def flood(address):
    step('wrong passwords use up the allowance of their own address only')

    def guess(number):
        request = {'name': 'root' if number % 2 else 'unknown', 'password': str(number)}
        return User(address, source='127.0.0.9').ask('auth/authenticate', request)[0]

    with concurrent.futures.ThreadPoolExecutor(8) as pool:
        guesses = pool.map(guess, range(200))
        for _ in range(20):
            User(address, 'root').put(b'during', b'the flood')
        statuses = list(guesses)
    expect(set(statuses) == {400, 503} and statuses.count(503) > 100, statuses)


def misses_of_one_user(address):
    step('wrong passwords use up the allowance of their own user only')
    client = User(address, source='127.0.0.10')
    for name in 'ann', 'unknown':
        began = time.monotonic()
        errors = [client.ask('auth/authenticate', {'name': name, 'password': str(number)})[1]
                  ['error'] for number in range(40)]
        misses = ['authentication failed' in error for error in errors]
        expect(all(misses[:10]) and sum(misses) <= 11 + time.monotonic() - began, errors)
        expect_equal(errors.count('etcdserver: request timed out'), 40 - sum(misses), 'the rest')
        User(address, 'bob', '127.0.0.10')
    right = {'name': 'ann', 'password': 'of ann'}
    eventually(lambda: client.ask('auth/authenticate', right)[0] == 200, 'ann may log in again')


def crowd(address, pid):
    for numbers in range(30), range(30, 130):
        step(f'{len(numbers)} users log in at once, each for the first time')
        connections = [h2.Connection(address) for _ in numbers]
        with paused(pid):
            for connection, number in zip(connections, numbers):
                connection.begin_call('/etcdserverpb.Auth/Authenticate',
                                      h2.framed({1: b'guest%d' % number, 2: b'of a guest'}))
        expect_equal([each.end_of(each.last_stream) for each in connections], [0] * len(numbers),
                     'the statuses')


def renewals(address):
    step('a denied lease ends its stream, and the leases that came with it are renewed')
    root, connection = User(address, 'root'), h2.Connection(address)
    leases = [int(root.call('lease/grant', TTL=600)['ID']) for _ in range(4)]
    for key, lease in zip((b'ann/0', b'ann/1', b'bob/2', b'ann/3'), leases):
        root.call('kv/put', key=key, lease=lease)

    def seconds_left():
        return [int(root.call('lease/timetolive', ID=lease)['TTL']) for lease in leases]

    def are_others_renewed():
        left = seconds_left()
        denied = left.pop(2)
        return min(left) >= denied + 2

    eventually(lambda: max(seconds_left()) <= 597, 'the leases grow older')
    stream = connection.open(h2.KEEP_ALIVE, {'token': User(address, 'ann').token})
    connection.send(stream, b''.join(h2.framed({1: lease}) for lease in leases))
    for lease in leases[:2]:
        answer = connection.message(stream)
        expect_equal((answer[2], answer[3]), ([lease], [600]), 'the lease and its TTL')
    expect_equal(connection.end_of(stream), PERMISSION_DENIED, 'the status of the stream')
    eventually(are_others_renewed, 'all leases but the denied one are renewed')


if __name__ == '__main__':
    globals()[sys.argv[1]](*sys.argv[2:])
