"""compaction.py GATEWAY: a compaction takes effect before the next call."""

import sys
import time

from json_client import Client, Watch, expect, expect_equal, step

# The gateway's first write goes through the follower. For a second after that, the follower learns
# each write at once. The rounds must go on beyond that time.
ROUNDS_S = 2


def compactions(client):
    """Yields each revision after its compaction. The key has a change just before it."""
    end = time.monotonic() + ROUNDS_S
    while time.monotonic() < end:
        client.put(b'gone', b'1')
        revision = client.put(b'gone', b'2')
        client.call('kv/compaction', revision=revision)
        yield revision


def ranges(client):
    step('a range below the compacted revision is refused')
    for revision in compactions(client):
        _, reply = client.ask('kv/range', {'key': b'gone', 'revision': revision - 1})
        expect('has been compacted' in reply.get('message', ''), reply)
        reply = client.call('kv/range', key=b'gone', revision=revision)
        expect_equal(reply['kvs'][0]['value'], b'2', 'the value at the compacted revision')


def watches(client):
    step('a watch from below the compacted revision is canceled')
    for revision in compactions(client):
        watch = Watch(client.address,
                      {'create_request': {'key': b'gone', 'start_revision': revision - 1}})
        expect(watch.next().get('created'), 'not created')
        expect_equal(watch.next().get('compact_revision'), str(revision), 'compact_revision')
        watch.client.close()


if __name__ == '__main__':
    ranges(Client(sys.argv[1]))
    watches(Client(sys.argv[1]))
