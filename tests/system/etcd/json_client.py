"""A client of etcd's JSON API, and what all programs of this folder share."""

import base64
import concurrent.futures
import contextlib
import http.client
import json
import os
import re
import signal
import threading
import time

DEADLINE_S = int(os.environ.get('DEADLINE', '20'))  # reached only after an error
BROKEN = (OSError, http.client.HTTPException)  # what a lost connection raises


def expect(holds, what):
    if not holds:
        raise AssertionError(str(what)[:3000])


def expect_equal(value, expected, what):
    expect(value == expected, f'{what}: {str(value)[:1200]} instead of {str(expected)[:1200]}')


def eventually(condition, what):
    end = time.monotonic() + DEADLINE_S
    while not condition():
        expect(time.monotonic() < end, f'this does not come true: {what}')
        time.sleep(0.02)


def step(text):
    print(f'- {text}', flush=True)


@contextlib.contextmanager
def paused(pid):
    os.kill(int(pid), signal.SIGSTOP)
    try:
        yield
    finally:
        os.kill(int(pid), signal.SIGCONT)


@contextlib.contextmanager
def meanwhile(address, action):
    """Another thread repeats action(client) until the block ends."""
    is_over = threading.Event()

    def repeat(client):
        while not is_over.is_set():
            action(client)

    with concurrent.futures.ThreadPoolExecutor(1) as pool:
        thread = pool.submit(repeat, Client(address))
        try:
            yield
        finally:
            is_over.set()
        thread.result()


def metric(address, pattern):
    """The sum of the lines of /metrics that begin like this."""
    client = Client(address)
    text = client.send('/metrics', None, 'GET').read().decode()
    client.close()
    return sum(map(float, re.findall(rf'^{pattern}\S* (\S+)$', text, re.MULTILINE)))


def encode(request):
    """JSON, with bytes in base64."""
    return json.dumps(request, default=lambda data: base64.b64encode(data).decode()).encode()


def decode(text):
    """A reply, with its keys and values as bytes."""
    def with_bytes(fields):
        for name in fields.keys() & {'key', 'value'}:
            fields[name] = base64.b64decode(fields[name])
        if 'keys' in fields:
            fields['keys'] = [base64.b64decode(key) for key in fields['keys']]
        return fields
    return json.loads(text, object_hook=with_bytes)


def revision_of(reply):
    return int(reply['header']['revision'])


def prefix(key):
    return {'key': key, 'range_end': key[:-1] + bytes([key[-1] + 1])}


def put_step(key, value):
    return {'request_put': {'key': key, 'value': value}}


class Client:
    """One connection, for one call at a time."""

    def __init__(self, address, timeout_s=DEADLINE_S):
        self.address = address
        self.connection = http.client.HTTPConnection(address, timeout=timeout_s)

    def send(self, path, body, method='POST'):
        self.connection.request(method, path, body)
        return self.connection.getresponse()

    def ask(self, path, request):
        """The HTTP status and the reply."""
        response = self.send(f'/v3/{path}', encode(request))
        return response.status, decode(response.read())

    def call(self, path, **request):
        """The reply of a call that must succeed."""
        status, reply = self.ask(path, request)
        expect(status == 200, f'{path} {str(request)[:300]}: {status} {reply}')
        return reply

    def put(self, key, value):
        return revision_of(self.call('kv/put', key=key, value=value))

    def close(self):
        self.connection.close()


class Watch:
    """A stream of watches, on a connection of its own."""

    def __init__(self, address, *requests, timeout_s=DEADLINE_S):
        self.client = Client(address, timeout_s)
        self.response = self.client.send('/v3/watch', b''.join(map(encode, requests)))

    def next(self):
        """The next message; None if the stream has ended or failed."""
        line = self.response.readline()
        return decode(line).get('result') if line.endswith(b'\n') else None

    def events_until(self, revision):
        """The events up to the first message that has one of this revision or a later one."""
        events = []
        while not events or int(events[-1]['kv']['mod_revision']) < revision:
            message = self.next()
            expect(message and not message.get('canceled'), f'the watch has ended: {message}')
            more = message.get('events', [])
            if events and more:
                expect(int(more[0]['kv']['mod_revision']) > int(events[-1]['kv']['mod_revision']),
                       f'a revision is in two messages, or out of order: {more[0]}')
            events += more
        return events

    def close(self):
        self.response.close()
        self.client.close()
