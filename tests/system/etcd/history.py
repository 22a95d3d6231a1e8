"""history.py GATEWAY...: clients and a watcher, until SIGTERM.

The clients record their calls in the file "history" (docs/developing.txt). The watcher writes the
value of the key h/mark to the file "mark" whenever it sees it. At the end, it must have seen each
change once.
"""

import concurrent.futures
import itertools
import json
import pathlib
import random
import signal
import sys
import threading
import time

from json_client import (BROKEN, DEADLINE_S, Client, Watch, expect, expect_equal, prefix, put_step,
                         revision_of)

CLIENTS = 6
KEYS = [f'h/{number}' for number in range(4)]
MARK = b'h/mark'
PAUSE_S = 0.005  # between two calls, to leave processor time for other tests
PATIENCE_S = DEADLINE_S / 40  # of the watcher, and of every other connection of a client
MESSAGES_OF_A_WATCH = 100  # then the watcher goes to the next gateway
UNAVAILABLE = 14


def now_us():
    return time.monotonic_ns() // 1000


def found(reply):
    """The result of a get."""
    pair = reply['kvs'][0]
    return {'value': pair['value'].decode(), 'version': int(pair['version']),
            'created': int(pair['create_revision']), 'modified': int(pair['mod_revision'])}


class Caller:
    """Makes random calls, and changes the gateway after a failure and now and then."""

    def __init__(self, number, addresses):
        self.number, self.addresses = number, addresses
        self.client = None
        self.values = (f'{number}.{count}' for count in itertools.count())
        self.known = {key: {'value': '', 'modified': 0} for key in KEYS}
        self.changes = []  # acknowledged ones: revision, key, and value or None

    def call(self, path, **request):
        """The reply; None if the outcome is unknown."""
        if self.client is None:
            # Some give up during a pause, and some wait for its end.
            self.client = Client(random.choice(self.addresses),
                                 random.choice([PATIENCE_S, DEADLINE_S]))
        try:
            status, reply = self.client.ask(path, request)
            expect(status == 200 or reply.get('code') == UNAVAILABLE, f'{path}: {status} {reply}')
        except ConnectionRefusedError:
            self.client = None
            raise
        except BROKEN:
            status = None
        if status != 200 or random.randrange(30) == 0:
            self.client.close()
            self.client = None
        return reply if status == 200 else None

    def get(self, key):
        reply = self.call('kv/range', key=key.encode())
        if reply and 'kvs' in reply:
            self.known[key] = found(reply)
            return 'get', {'key': key}, reply, found(reply)
        return 'get', {'key': key}, reply, None

    def put(self, key):
        value = next(self.values)
        if reply := self.call('kv/put', key=key.encode(), value=value.encode()):
            self.known[key] = {'value': value, 'modified': revision_of(reply)}
            self.changes.append((revision_of(reply), key.encode(), value.encode()))
        return 'put', {'key': key, 'value': value}, reply, {}

    def delete(self, key):
        reply = self.call('kv/deleterange', key=key.encode())
        self.known[key] = {'value': '', 'modified': 0}
        if reply and 'deleted' in reply:
            self.changes.append((revision_of(reply), key.encode(), None))
            return 'del', {'key': key}, reply, {}
        return 'del', {'key': key}, reply, None

    def swap(self, key):
        value, known = next(self.values), self.known[key]
        compare, recorded = random.choice([
            ({'target': 'MOD', 'mod_revision': known['modified']},
             {'target': 'modified', 'number': known['modified']}),
            ({'target': 'VALUE', 'value': known['value'].encode()},
             {'target': 'value', 'value': known['value']})])
        reply = self.call('kv/txn', compare=[dict(compare, key=key.encode())],
                          success=[put_step(key.encode(), value.encode())],
                          failure=[{'request_range': {'key': key.encode()}}])
        result = {'succeeded': True, 'steps': [{}]}
        if reply and reply.get('succeeded'):
            self.changes.append((revision_of(reply), key.encode(), value.encode()))
        elif reply:
            read = reply['responses'][0]['response_range']
            step = dict(found(read), found=True) if 'kvs' in read else {'found': False}
            result = {'succeeded': False, 'steps': [step]}
        arguments = {'compare': [dict(recorded, key=key, relation='equal')],
                     'then': [{'operation': 'put', 'key': key, 'value': value}],
                     'else': [{'operation': 'get', 'key': key}]}
        return 'transact', arguments, reply, result

    def record_of(self, make, key):
        invoked_us = now_us()
        operation, arguments, reply, result = make(key)
        record = {'process': self.number, 'invoked_us': invoked_us, 'operation': operation,
                  'arguments': arguments, 'outcome': 'unknown'}
        if reply:
            record.update(returned_us=now_us(), slot=revision_of(reply), outcome='not_found')
            if result is not None:
                record.update(outcome='ok', result=result)
        return record

    def run(self, stop):
        with open('history', 'ab', buffering=0) as file:
            while not stop.wait(PAUSE_S):
                key = random.choice(KEYS)
                for make in random.choice([[self.get], [self.put], [self.put], [self.delete],
                                           [self.swap], [self.get, self.swap]]):
                    try:
                        file.write(json.dumps(self.record_of(make, key)).encode() + b'\n')
                    except ConnectionRefusedError:
                        break  # nothing was sent
        return self.changes


class Watcher:
    """Resumes as Go's client does: behind the last event, or behind a progress message."""

    def __init__(self, addresses):
        self.addresses = addresses
        self.revision = Client(addresses[0]).put(b'begin', b'')
        self.state = {}
        self.changes = []
        self.watches = 0

    def take(self, event):
        pair, key = event['kv'], event['kv']['key']
        expect(int(pair['mod_revision']) > self.revision, f'{event} comes after {self.revision}')
        expect_equal(event.get('prev_kv'), self.state.pop(key, None), f'prev_kv of {pair}')
        self.revision = int(pair['mod_revision'])
        self.changes.append((self.revision, key, pair.get('value')))
        if 'type' not in event:
            self.state[key] = pair
        if key == MARK:
            pathlib.Path('mark').write_bytes(pair['value'])

    def follow(self, address):
        request = dict(prefix(b'h/'), start_revision=self.revision + 1, prev_kv=True)
        watch = Watch(address, {'create_request': request}, {'progress_request': {}},
                      timeout_s=PATIENCE_S)
        self.watches += 1
        try:
            for message in itertools.islice(iter(watch.next, None), MESSAGES_OF_A_WATCH):
                expect(not message.get('canceled'), f'{request}: {message}')
                for event in message.get('events', []):
                    self.take(event)
                if 'events' not in message and 'created' not in message:
                    self.revision = max(self.revision, revision_of(message))
        finally:
            watch.close()

    def run(self, stop):
        for address in itertools.cycle(self.addresses):
            if stop.wait(PAUSE_S):
                return
            try:
                self.follow(address)
            except BROKEN:
                pass


def main(*addresses):
    stop_callers, stop_watcher = threading.Event(), threading.Event()
    signal.signal(signal.SIGTERM, lambda *_: stop_callers.set())
    watcher = Watcher(addresses)
    with concurrent.futures.ThreadPoolExecutor(CLIENTS + 1) as pool:
        try:
            watching = pool.submit(watcher.run, stop_watcher)
            callers = [pool.submit(Caller(number, addresses).run, stop_callers)
                       for number in range(CLIENTS)]
            for ended in concurrent.futures.wait([watching, *callers],
                                                 return_when='FIRST_COMPLETED').done:
                ended.result()
            acknowledged = {change for caller in callers for change in caller.result()}
            last = Client(addresses[0]).put(MARK, b'end')
            end = time.monotonic() + DEADLINE_S
            while watcher.revision < last and not watching.done() and time.monotonic() < end:
                time.sleep(PAUSE_S)
        finally:
            stop_callers.set()
            stop_watcher.set()
        watching.result()
    expect((last, MARK, b'end') in watcher.changes, 'the watcher has not got to the end')
    expect_equal(acknowledged - set(watcher.changes), set(), 'the changes that were not seen')
    values = [value for _, key, value in watcher.changes if value and key != MARK]
    expect_equal(len(set(values)), len(values), 'the number of different values')
    print(f'{len(watcher.changes)} changes in {watcher.watches} watches')


if __name__ == '__main__':
    main(*sys.argv[1:])
