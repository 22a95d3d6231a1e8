"""moved_users.py PART ADDRESS...: for etcd_moved_users_test.sh."""

import hmac
import pathlib
import sys

from json_client import Client, encode, expect, expect_equal, prefix, put_step, step
from users import User

READ, WRITE, BOTH = 'READ', 'WRITE', 'READWRITE'
OPEN = b'\0'
ODD = b'a "b"\\ #*,\n\0\xfe'


def between(key, end):
    return {'key': key, 'range_end': end}


ROLES = {
    'app': [(BOTH, prefix(b'app/')), (READ, prefix(b'shared/')), (READ, {'key': b'app/one'})],
    'blind': [(WRITE, prefix(b'app/')), (WRITE, between(b'\xff', OPEN))],
    'audit': [(READ, between(b'\0', OPEN))],
    'all': [(BOTH, between(b'\0', OPEN))],
    'odd\nuser ann admin': [(BOTH, prefix(ODD)), (READ, prefix(b'*')), (READ, prefix(b'\0')),
                            (WRITE, between(b'k\xff', b'l'))],
    'ranges': [(BOTH, {'key': b'app/one'}), (READ, between(b'k1', b'k5')),
               (WRITE, between(b't', OPEN)), (READ, prefix(b'shared/'))],
    'void': [(BOTH, between(b'', OPEN))],  # looks like all keys, and has none
    'root': [],
}
# These keep each right on keys.
WHOLE = {
    'root': ['root'],
    'ops': ['app', 'root'],
    'ann': ['app'],
    'writer': ['blind'],
    'both': ['audit', 'blind'],
    'everything': ['all'],
    '10.0.0.0/8 "*" \u00f6': ['odd\nuser ann admin'],
    'idle': [],
    'nothing': ['void'],
}
PARTIAL = {'ranger': ['ranges']}
LEFT_OUT = {' ann': ['root'], 'ann:x': ['root'], '#ann': ['root']}
WITHOUT_PASSWORD = {'job': ['app']}

KEYS = (b'app', b'app/', b'app/one', b'app/one2', b'app0', b'shared/x', b'k1', b'k5', b'k\xff1',
        b'l', b't', b'\xff\xff', b'\0', b'*1', ODD + b'1', ODD[:-1])
RANGES = (prefix(b'app/'), prefix(b'app'), prefix(b'app/one'), between(b'app/', OPEN),
          between(b'k1', b'k5'), between(b't', OPEN), between(b'\xff', OPEN), between(b'\0', OPEN),
          prefix(ODD))
OTHER_CALLS = (('auth/user/list', {}), ('auth/role/list', {}), ('maintenance/defragment', {}),
               ('maintenance/snapshot', {}), ('maintenance/status', {}), ('lease/leases', {}),
               ('maintenance/alarm', {'action': 'DEACTIVATE'}), ('lease/grant', {'TTL': 600}))


def calls_on_keys():
    for keys in *({'key': key} for key in KEYS), *RANGES:
        yield 'kv/range', keys
        yield 'watch', {'create_request': keys}
        yield 'kv/deleterange', keys
        yield 'kv/deleterange', {**keys, 'prev_kv': True}
    for key in KEYS:
        yield 'kv/put', {'key': key}
        yield 'kv/put', {'key': key, 'prev_kv': True}
        yield 'kv/txn', {'compare': [{'key': key}], 'failure': [put_step(key, b'')]}


def logged_in(address, name):
    """etcd refuses a login with the empty token that User sends."""
    user = User(address)
    login = Client(address).call('auth/authenticate', name=name, password=f'of {name}')
    user.token = login['token']
    return user


def fill(etcd):
    client = Client(etcd)
    for role, permissions in ROLES.items():
        client.call('auth/role/add', name=role)
        for kind, keys in permissions:
            client.call('auth/role/grant', name=role, perm={'permType': kind, **keys})
    for name, roles in {**WHOLE, **PARTIAL, **LEFT_OUT, **WITHOUT_PASSWORD}.items():
        client.call('auth/user/add', name=name, password=f'of {name}',
                    options={'no_password': name in WITHOUT_PASSWORD})
        for role in roles:
            client.call('auth/user/grant', user=name, role=role)
    for name in WITHOUT_PASSWORD:
        client.call('auth/user/changepw', name=name, password=f'of {name}')


def permitted(address, name, calls):
    """The calls that the server serves to the user."""
    user, served = logged_in(address, name), set()
    for path, request in calls:
        response = user.send(f'/v3/{path}', encode(request))
        answer = response.readline()  # a stream may refuse with its first message
        user.close()
        if b'permission denied' not in answer:
            expect(response.status == 200 and b'"error"' not in answer,
                   f'{name} at {address}: {path} {request}: {answer}')
            served.add(f'{path} {request}')
    return served


def open_watches():
    """etcd 3.4 checks only the first key of these, and then shows the changes of all others."""
    return {f'watch { {"create_request": keys} }' for keys in RANGES if keys['range_end'] == OPEN}


def rights(etcd, gateway):
    step('each user and each call, at etcd and at the gateway')
    for name, roles in {**WHOLE, **PARTIAL}.items():
        before, after = (permitted(each, name, calls_on_keys()) for each in (etcd, gateway))
        expect_equal(after - before, set(), f'the further rights of {name}')
        if name in WHOLE:
            expect_equal(before - after - open_watches(), set(), f'the lost rights of {name}')
        else:
            kept = {each for each in before if 'shared/' in each}
            expect(after == kept != before, f'{name} has {after}')
        expect_equal(bool(after), roles not in ([], ['void']), f'whether {name} has a right')
        before, after = (permitted(each, name, OTHER_CALLS) for each in (etcd, gateway))
        expect_equal(after - before, set(), f'the further calls of {name}')
        expect_equal(len(after) == len(OTHER_CALLS), 'root' in roles, f'whether {name} is admin')


def logins(etcd, gateway):
    step('who cannot log in')

    def statuses(name, password):
        request = {'name': name, 'password': password}
        return [Client(at).ask('auth/authenticate', request)[0] == 200 for at in (etcd, gateway)]
    for name in WITHOUT_PASSWORD:
        for password in '', f'of {name}':
            expect_equal(statuses(name, password), [False, False], f'the logins of {name}')
    for name in LEFT_OUT:
        expect_equal(statuses(name, f'of {name}'), [True, False], f'the logins of {name}')
        expect_equal(statuses('ann', f'of {name}'), [False, False], f'ann as {name}')
    root = User(gateway, 'root')
    expect_equal(root.call('auth/user/list')['users'], sorted({**WHOLE, **PARTIAL}), 'the users')
    expect_equal(root.call('auth/role/list').keys(), {'header'}, 'the fields of the roles')


def token_of_hash(gateway):
    """Prints the status of a call whose token is made of root's hash, which each snapshot has."""
    hashes = dict(line.split(b':') for line in pathlib.Path('moved/users').read_bytes().splitlines()
                  if not line.startswith(b'#'))
    root = User(gateway)
    digest = hmac.digest(hashes[b'root'], b'rkv-etcd token 1root', 'sha256')
    root.token = f'{b"root".hex()}.{digest.hex()}'
    print(root.ask('kv/range', {'key': b'any'})[0])


if __name__ == '__main__':
    globals()[sys.argv[1]](*sys.argv[2:])
