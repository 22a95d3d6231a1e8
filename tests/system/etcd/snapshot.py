"""snapshot.py fill|state|save|watch ADDRESS [FILE or REVISION]: for etcd_snapshot_test.sh."""

import base64
import hashlib
import json
import random
import sys

from json_client import Client, Watch, expect, put_step

ALL = {'key': b'\0', 'range_end': b'\0'}


def fill(client):
    """Deletes, overwritten keys, a compaction, leases with and without keys, and long values."""
    dice = random.Random(1)
    for lease in 7, -5, 9:
        client.call('lease/grant', ID=lease, TTL=3000 + lease)
    for turn in range(12):
        steps = [put_step(b'k/%03d' % (turn * 37 + i), dice.randbytes(i * 9)) for i in range(100)]
        for step in steps[::2]:
            step['request_put']['lease'] = 7
        client.call('kv/txn', success=steps)
        if turn == 5:
            client.call('kv/compaction', revision=5, physical=True)
    client.put(b'long', dice.randbytes(1_400_000))
    client.put(b'l' * 4096, b'a long key')
    client.call('kv/put', key=b'\0\xff', lease=-5)
    client.call('kv/deleterange', key=b'k/2', range_end=b'k/3')
    client.put(b'k/205', b'again')


def state(client):
    """Prints all keys and leases, a line each."""
    for pair in client.call('kv/range', **ALL).get('kvs', []):
        if pair['key'] == b'probe':  # of lib.sh
            continue
        pair['value'] = hashlib.sha256(pair.get('value', b'')).hexdigest()
        print(sorted(pair.items()))
    for lease in sorted(each['ID'] for each in client.call('lease/leases').get('leases', [])):
        print('lease', lease, client.call('lease/timetolive', ID=lease)['grantedTTL'])


def save(client, path):
    """Over JSON."""
    with open(path, 'wb') as file:
        for line in client.send('/v3/maintenance/snapshot', b'{}'):
            file.write(base64.b64decode(json.loads(line)['result']['blob']))


def watch(client, revision):
    """A watcher of the old store is told to list again."""
    stream = Watch(client.address, {'create_request': {**ALL, 'start_revision': int(revision)}})
    messages = [stream.next(), stream.next()]
    expect(int(messages[1].get('compact_revision', 0)) > int(revision), messages)


if __name__ == '__main__':
    globals()[sys.argv[1]](Client(sys.argv[2]), *sys.argv[3:])
