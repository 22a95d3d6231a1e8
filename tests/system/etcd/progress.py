"""progress.py GATEWAY: messages of a watch without events. etcd 3.4 is no oracle for them."""

import collections
import sys
import threading

from grpc_client import WATCH, Connection, fields_of, framed
from json_client import Client, Watch, expect, expect_equal, prefix, revision_of, step

CREATE, CANCEL, PROGRESS = 1, 2, 3  # the kinds of a request
WHOLE_STREAM = 2**64 - 1  # the id -1
Message = collections.namedtuple('Message', 'revision id created canceled changes')


class Stream:
    """Watches over gRPC, where requests can follow at any time."""

    def __init__(self, address):
        self.connection = Connection(address)
        self.stream = self.connection.open(WATCH)

    def send(self, kind, fields):
        self.connection.send(self.stream, framed({kind: fields}))

    def create(self, keys, start=0, watch_id=0):
        self.send(CREATE, {1: keys['key'], 2: keys['range_end'], 3: start, 7: watch_id})

    def next(self):
        fields = self.connection.message(self.stream)
        return Message(sum(fields_of(fields[1][0])[3]), sum(fields[2]), any(fields[3]),
                       any(fields[4]),
                       [fields_of(fields_of(event)[2][0])[3][0] for event in fields[11]])


def ids_and_requests(address):
    step('ids, a progress request and cancels, as etcd 3.5 answers them')
    client, stream, keys = Client(address), Stream(address), prefix(b'ids/')
    now = client.put(b'other', b'')
    for watch_id, answer in ((4, (4, True, False)), (4, (WHOLE_STREAM, True, True)),
                             (0, (0, True, False)), (0, (1, True, False))):
        stream.create(keys, watch_id=watch_id)
        expect_equal(stream.next(), (now, *answer, []), f'the answer to a watch with id {watch_id}')
    now = client.put(b'other', b'')
    stream.send(PROGRESS, {})
    expect_equal(stream.next(), (now, WHOLE_STREAM, False, False, []), 'the progress')
    for watch_id in (9, 4, 0):  # an unknown one gets no answer
        stream.send(CANCEL, {1: watch_id})
    for watch_id in (4, 0):
        expect_equal(stream.next(), (now, watch_id, False, True, []), 'the answer to a cancel')
    now = client.put(b'ids/1', b'')
    expect_equal(stream.next(), (now, 1, False, False, [now]), 'the event of the last watch')


def write(address, count, size, written):
    client = Client(address)
    for number in range(count):
        kind = number % 3
        written[kind].append(client.put(b'busy/%d/%d' % (kind, number % 5), bytes(size)))


def promises_under_writes(address):
    step('a progress message promises no more than was sent')
    written = [[], [], []]  # the revisions of what watches 0 and 1 see, and of other keys
    start = Client(address).put(b'other', b'')
    write(address, 45, 200000, written)  # so the watches begin more than a page behind
    writer = threading.Thread(target=write, args=(address, 450, 10, written))
    writer.start()
    stream, seen, promised = Stream(address), [[], []], [0, 0]
    for kind in (0, 1):
        stream.create(prefix(b'busy/%d/' % kind), start)
    while writer.is_alive() or min(promised) < written[2][-1]:
        stream.send(PROGRESS, {})
        waiting = {0, 1}  # the answer is one message for the stream, or one for each watch
        while waiting:
            message = stream.next()
            if message.changes:
                expect(message.changes[0] > promised[message.id],
                       f'{message} comes after the promise of {promised[message.id]}')
                seen[message.id] += message.changes
            elif not message.created:
                for kind in (0, 1) if message.id == WHOLE_STREAM else (message.id,):
                    # A client that resumed there would get events again.
                    expect(all(change <= message.revision for change in seen[kind][-1:]),
                           f'{message} comes after the event of {seen[kind][-1:]}')
                    promised[kind] = max(promised[kind], message.revision)
                    waiting.discard(kind)
    expect_equal(seen, written[:2], 'the revisions of the events')


def future_start(address):
    step('a watch from a future revision waits for it')
    client = Client(address)
    start = client.put(b'future', b'') + 3
    watch = Watch(address, {'create_request': {'key': b'future', 'start_revision': start}})
    expect(watch.next().get('created'), 'not created')
    written = [client.put(b'future', b'') for _ in range(4)]
    expect_equal([int(event['kv']['mod_revision']) for event in watch.events_until(written[-1])],
                 [revision for revision in written if revision >= start], 'the events')


def progress_and_starts(address):
    step('no progress is below the start of a watch')
    client, stream = Client(address), Stream(address)
    now = client.put(b'other', b'')
    stream.create(prefix(b'starts/'), now + 1)
    stream.send(CREATE, {1: b'starts/', 3: now + 10**6, 4: 1})  # with progress_notify
    expect(stream.next().created and stream.next().created, 'not created')
    stream.send(PROGRESS, {})
    expect_equal(stream.next(), (now, 0, False, False, []), 'the progress')
    stream.send(CREATE, {1: b'starts/', 3: now + 1, 4: 1})  # it is notified after the other one
    expect(stream.next().created, 'not created')
    expect_equal(stream.next(), (now, 2, False, False, []), 'the first notification')


def quiet_watch_and_compaction(address):
    step('a progress request after a compaction ends no watch that has missed nothing')
    client, stream = Client(address), Stream(address)
    stream.create(prefix(b'quiet/'))
    expect(stream.next().created, 'not created')
    stream.send(PROGRESS, {})  # the long poll is at the replica when this is answered
    stream.next()
    now = [client.put(b'other', b'') for _ in range(3)][-1]
    client.call('kv/compaction', revision=now)
    stream.send(PROGRESS, {})
    message = stream.next()
    expect(not message.canceled and message.revision >= now, f'{message} is no progress')
    now = client.put(b'quiet/1', b'')
    expect_equal(stream.next(), (now, 0, False, False, [now]), 'the event')


def compacted(address):
    step('over JSON, a compacted watch ends the response; the compacted revision has prev_kv')
    client = Client(address)
    first, second = client.put(b'gone', b'1'), client.put(b'gone', b'2')
    client.call('kv/compaction', revision=second)
    watch = Watch(address, {'create_request': {'key': b'gone', 'start_revision': first}})
    expect(watch.next().get('created'), 'not created')
    expect_equal(watch.next().get('compact_revision'), str(second), 'compact_revision')
    expect_equal(watch.next(), None, 'the next message')
    watch = Watch(address, {'create_request': {'key': b'gone', 'start_revision': second,
                                               'prev_kv': True}})
    expect_equal(watch.events_until(second)[0]['prev_kv']['value'], b'1', 'prev_kv')


def main(address):
    idle = Watch(address, {'create_request': {'key': b'idle', 'progress_notify': True}})
    expect(idle.next().get('created'), 'not created')
    ids_and_requests(address)
    now = Client(address).put(b'other', b'')
    promises_under_writes(address)
    future_start(address)
    step('progress_notify tells an idle watch of later revisions')
    for _ in range(10):
        message = idle.next()
        expect_equal(list(message), ['header'], 'the fields of the message')
        if revision_of(message) >= now:
            break
    expect(revision_of(message) >= now, f'{message} is before {now}')
    progress_and_starts(address)
    quiet_watch_and_compaction(address)
    compacted(address)


if __name__ == '__main__':
    main(*sys.argv[1:])
