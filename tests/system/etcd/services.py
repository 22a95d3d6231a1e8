"""services.py ADDRESS: locks, elections, health and upkeep, as etcd's clients call them."""

import base64
import concurrent.futures
import sys

import grpc_client as h2
from json_client import Client, decode, encode, eventually, expect, expect_equal, prefix, step

LOCK, UNLOCK = '/v3lockpb.Lock/Lock', '/v3lockpb.Lock/Unlock'
POOL = concurrent.futures.ThreadPoolExecutor(4)


def grant(client):
    return int(client.call('lease/grant', TTL=600)['ID'])


def contenders(client, name):
    return int(client.call('kv/range', **prefix(name + b'/'), count_only=True).get('count', 0))


def locks(address):
    step('a lock goes to its waiters in their order')
    client = Client(address)
    leases = [grant(client) for _ in range(4)]
    held = client.call('lock/lock', name=b'job', lease=leases[0])['key']
    expect_equal(held, b'job/%x' % leases[0], 'the key')
    waiters = []
    for lease in leases[1:]:
        waiters.append(POOL.submit(Client(address).ask, 'lock/lock',
                                   {'name': b'job', 'lease': lease}))
        eventually(lambda: contenders(client, b'job') == len(waiters) + 1, 'a further waiter')
    client.call('lease/revoke', ID=leases[2])
    expect(not any(each.done() for each in waiters), 'two hold the lock')
    client.call('lock/unlock', key=held)
    expect_equal(waiters[0].result()[1]['key'], b'job/%x' % leases[1], 'the second holder')
    expect(not waiters[2].done(), 'two hold the lock')
    client.call('lease/revoke', ID=leases[1])
    expect_equal(waiters[1].result()[1]['error'], 'mutex: session is expired', 'the third one')
    expect_equal(waiters[2].result()[0], 200, 'the last one')
    expect_equal(client.ask('lock/lock', {'name': b'job', 'lease': 12345})[0], 404, 'no lease')
    expect(client.call('lock/lock', name=b'other')['key'].startswith(b'other/'), 'its own lease')

    step('waiters hold up no call of their connection, and take their keys back when they go')
    connection = h2.Connection(address)
    for _ in range(40):
        connection.begin_call(LOCK, h2.framed({1: b'job', 2: grant(client)}))
    eventually(lambda: contenders(client, b'job') == 41, 'all wait')
    expect_equal(connection.status_of(UNLOCK, h2.framed({1: b'none'})), 0, 'another call')
    connection.close()
    eventually(lambda: contenders(client, b'job') == 1, 'the waiters are gone')


def elections(address):
    step('an election, with an observer')
    client = Client(address)
    expect_equal(client.ask('election/leader', {'name': b'vote'})[1]['error'],
                 'election: no leader', 'an empty election')
    first = client.call('election/campaign', name=b'vote', lease=grant(client), value=b'a')
    observer = Client(address).send('/v3/election/observe', encode({'name': b'vote'}))

    def observed():
        return decode(observer.readline())['result']['kv']['value']

    expect_equal(observed(), b'a', 'the first leader')
    second = POOL.submit(Client(address).call, 'election/campaign', name=b'vote',
                         lease=grant(client), value=b'b')
    eventually(lambda: contenders(client, b'vote') == 2, 'a second candidate')
    for value in b'a2', b'a3':
        client.call('election/proclaim', leader=first['leader'], value=value)
    expect_equal(client.call('election/leader', name=b'vote')['kv']['value'], b'a3', 'the leader')
    expect(not second.done(), 'two lead')
    client.call('election/resign', leader=first['leader'])
    expect_equal(base64.b64decode(second.result()['leader']['name']), b'vote', 'the name')
    expect_equal([observed() for _ in range(3)], [b'a2', b'a3', b'b'], 'the values')
    expect_equal(client.ask('election/proclaim', {'leader': first['leader']})[1]['error'],
                 'election: not leader', 'a former leader')
    expect_equal(client.ask('election/resign', {})[0], 500, 'a call without a leader')


def upkeep(address):
    step('probes, sizes, and calls that are left out')
    client = Client(address)

    def get(path):
        response = client.send(path, None, 'GET')
        return response.status, response.read().decode()

    for path in '/livez', '/readyz?verbose':
        expect_equal(get(path), (200, 'ok\n'), path)
    expect_equal(get('/health?serializable=true'), (200, '{"health":"true"}'), 'the health')
    connection = h2.Connection(address)
    for name in 'Check', 'Watch':
        stream = connection.begin_call(f'/grpc.health.v1.Health/{name}', h2.framed({}))
        expect_equal(connection.message(stream), {1: [1]}, f"gRPC's {name}")
    client.call('maintenance/defragment')
    client.call('maintenance/alarm', action='DEACTIVATE', alarm='NOSPACE')
    status = client.call('maintenance/status')
    expect(0 < int(status['dbSizeInUse']) <= int(status['dbSize']), status)
    for path, advice in (('cluster/member/add', 'rkv member'), ('auth/user/add', '--users'),
                         ('maintenance/hashkv', 'rkv status --state-hash')):
        status, reply = client.ask(path, {})
        expect(status == 501 and advice in reply['error'], reply)
    expect('\nrkv_etcd_calls_left_out_total{kind="Hash"} 1\n' in get('/metrics')[1], 'no count')


if __name__ == '__main__':
    for part in locks, elections, upkeep:
        part(sys.argv[1])
