"""The calls of kv.x as pairs of a procedure's name and encoded arguments, for tests of rights."""

import re
import struct
from typing import NamedTuple

from kv_client import KV_REASON_MAX, STATUS_NAMES, Decoder
from tls_harness import HERE, read


def read_procedures():
    """The numbers of the procedures of KV_PROG, by name."""
    text = re.sub(r'/\*.*?\*/', '', read(f'{HERE}/../../../kv.x').decode(), flags=re.S)
    program = re.search(r'program KV_PROG \{(.*?)\}', text, re.S)[1]
    return {name: int(number) for name, number in re.findall(r'(\w+)\(.*?\) = (\d+);', program)}


PROCEDURES = read_procedures()


def words(*numbers):
    return struct.pack(f'>{len(numbers)}I', *numbers)


def hypers(*numbers):
    return struct.pack(f'>{len(numbers)}Q', *numbers)


def opaque(*texts):
    encoded = [text.encode('latin-1') if isinstance(text, str) else text for text in texts]
    return b''.join(words(len(data)) + data + bytes(-len(data) % 4) for data in encoded)


def array(items):
    return words(len(items)) + b''.join(items)


END = words(0)  # of most arguments: no extension
NO_OPERATION = hypers(0, 0, 0)
LINEARIZABLE = words(0) + hypers(0) + words(0)
EVENTUAL = words(2) + hypers(0) + words(0)


class Answer(NamedTuple):
    status: str  # without KV_
    reason: str
    result: Decoder  # behind the status, if that is OK


def answer_of(result):
    status = STATUS_NAMES[result.int()].removeprefix('KV_')
    return Answer(status, '' if status == 'OK' else result.string(KV_REASON_MAX), result)


def ask(client, call):
    return answer_of(client.call(PROCEDURES[call[0]], call[1]))


def new_operation(client):
    return client.operation().bytes()


# ---- procedures ----------------------------------------------------------------------------------


def bare(name):
    return name, END


def put(key, value='1', operation=NO_OPERATION):
    return 'PUT', operation + opaque(key, value) + END


def get(key, extension=END):
    return 'GET', opaque(key) + extension


def delete(key):
    return 'DEL', NO_OPERATION + opaque(key) + END


def status(state_hash=False):
    return 'STATUS', words(state_hash) + END


def health(writes):
    return 'HEALTH', words(writes) + END


def trace(duration_ms=1, client=0, names_reader=False):
    return 'TRACE', words(duration_ms) + hypers(client) + words(False, names_reader) + END


def cancel(xid):
    return 'CANCEL', words(xid) + END


def recent(gateway_port=0):
    return 'RECENT', opaque('') + words(gateway_port) + END


def notes(news=0, gateway_port=0):
    return 'NOTES', words(news) + opaque('') + words(gateway_port) + END


def limit(sets):
    return 'LIMIT', words(sets) + NO_OPERATION + hypers(0) + END


def txn(compares=(), then=(), otherwise=(), operation=NO_OPERATION):
    return 'TXN', operation + array(compares) + array(then) + array(otherwise) + LINEARIZABLE + END


def page(first, end, what=0, reverse=False, limit=0, token=b'', extension=END, read=LINEARIZABLE):
    return 'RANGE', (opaque(first, end) + words(reverse, what, limit, 0) + read +
                     opaque(token) + words(False) + extension)


def keys_and_token(answer):
    """Of a page."""
    result = answer.result

    def entry():
        key = result.string(1024)
        result.opaque(1 << 20)
        result.take(24)
        return key

    keys = result.array(10000, entry)
    result.take(16)
    return keys, result.opaque(1280)


def watch(first, end='', one_key=False, start=0, wait_ms=0, extension=END):
    return 'WATCH', (opaque(first, end) + words(one_key) + hypers(start) +
                     words(0, wait_ms, 0, extension != END, False, False) + extension)


def review(first, end, start):
    """Of one revision, with the values that it has replaced."""
    return watch(first, end, start=start, extension=words(1) + hypers(start, start))


def kept_page(first, end, revision):
    return page(first, end, extension=words(4) + hypers(revision) + words(False))


def times():
    return 'TIMES', words(0) + hypers(0, 0) + END


def purge(scope, revision=0):
    return 'PURGE', words(0, scope) + hypers(revision) + END


def remove_member(number):
    return 'CHANGE_MEMBERS', words(2, number) + opaque('') + words(0, 0) + END


def join(number):
    return 'JOIN', words(number) + bytes(range(1, 17)) + words(1) + hypers((1 << 21) - 1)


def greet(founder=''):
    return 'GREET', opaque(founder) + END


def grant(lease=0):
    return 'LEASE_GRANT', NO_OPERATION + hypers(lease, 3600_000) + END


def renew(*leases):
    return 'LEASE_RENEW', array([hypers(lease) for lease in leases]) + END


def revoke(lease):
    return 'LEASE_REVOKE', NO_OPERATION + hypers(lease) + END


def read_lease(lease, wants_all=False):
    return 'LEASE_READ', (hypers(lease) + words(wants_all, not wants_all) + opaque('') +
                          LINEARIZABLE + END)


def read_ttls(*leases):
    return 'LEASE_READ', (hypers(0) + words(0, 0) + opaque('') + LINEARIZABLE +
                          words(2, len(leases)) + hypers(*leases))


def read_ttl(lease, wants_all=False, wants_keys=False):
    return 'LEASE_READ', (hypers(lease) + words(wants_all, wants_keys) + opaque('') +
                          LINEARIZABLE + words(1))


def compact(revision):
    return 'COMPACT', hypers(revision) + END


# ---- the parts of a transaction ------------------------------------------------------------------

COMPARE_TARGETS = {'EXISTS': 1, 'VERSION': 2, 'CREATED': 3, 'MODIFIED': 4, 'VALUE': 5, 'LEASE': 6}


def compare(key, target='EXISTS'):
    operand = opaque('1') if target == 'VALUE' else hypers(1)
    return opaque(key) + words(1, COMPARE_TARGETS[target]) + operand


def get_step(key, wants_value=True):
    return words(1) + opaque(key) + words(wants_value)


def put_step(key, wants_previous=False):
    return words(2) + opaque(key, '1') + words(wants_previous)


def del_step(key, wants_previous=False):
    return words(3) + opaque(key) + words(wants_previous)


def incr_step(key):
    return words(4) + opaque(key) + hypers(1)


def append_step(key):
    return words(5) + opaque(key, '1')


def del_range_step(first, end):
    return words(6) + opaque(first, end)


def put_leased_step(key, lease, wants_previous=False):
    return words(7) + opaque(key, '1') + words(wants_previous) + hypers(lease)
