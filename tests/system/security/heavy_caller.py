"""A seeded random caller sends legal calls with the largest effects, beside a plain client.

It starts three replicas on loopback, in the present directory; $RKVD and $RKV name the programs.
No replica may end. The plain client must get right results, and no failure but "busy". Its
waits and the elections have limits, well above what two quiet cores reach. After
kill -9 the replicas must start again with equal states. The seed fixes the bursts of each
connection (heavy_calls.py), but not their timing.
"""

import argparse
import collections
import concurrent.futures
import itertools
import math
import random
import re
import select
import ssl
import sys
import time
import unittest

import access_calls as calls
import heavy_calls
import kv_client
import tls_harness as harness
from launcher import DEADLINE_S, Violation, wait_until

CONNECTIONS = 4  # of the heavy caller
SOURCES = {'heavy': '127.0.0.8', 'admin': '127.0.0.8', 'plain': '127.0.0.9'}
RULES = 'name heavy.test read,write h/\nname plain.test read,write p/\nname admin.test admin\n'
BURST_S = 3 * DEADLINE_S  # for all answers of one burst
PLAIN_KEYS = [f'p/key/{number}' for number in range(6)]
PLAIN_PAUSE_S = 0.01
NAMED_WAIT_S = 1
WAIT_MAX_S = 5 * harness.FACTOR
ELECTIONS_MAX = 4
NOT_LEGAL = {'INVALID', 'DENIED', 'ERROR'}


def pipeline(connection, burst):
    """Sends all calls at once. Yields the procedure and the status of each answer."""
    unsent = memoryview(b''.join(
        harness.record(kv_client.encode_call(xid, kv_client.KV_PROG, 1, calls.PROCEDURES[name],
                                             arguments))
        for xid, (name, arguments) in enumerate(burst)))
    received, missing, end = bytearray(), len(burst), time.monotonic() + BURST_S
    would_block = BlockingIOError, ssl.SSLWantReadError, ssl.SSLWantWriteError
    connection.setblocking(False)
    while missing:
        if time.monotonic() > end:
            raise TimeoutError(f'{missing} calls have no answer after {BURST_S} s')
        try:
            unsent = unsent[connection.send(unsent[:1 << 18]) if unsent else 0:]
        except would_block:
            pass
        try:
            if not (part := connection.recv(1 << 20)):
                raise ConnectionError('the replica has closed the connection')
            received += part
        except would_block:
            select.select([connection], [connection] if unsent else [], [], 1)
        while len(received) >= (size := 4 + (int.from_bytes(received[:4], 'big') & 0x7fffffff)):
            xid, result = kv_client.decode_reply(bytes(received[4:min(size, 1024)]))
            del received[:size]
            missing -= 1
            is_refused = isinstance(result, kv_client.RpcError)
            yield burst[xid][0], result.name if is_refused else calls.answer_of(result).status


class PlainClient:
    """Puts, gets, increments and lists, one call at a time, at each replica in turn."""

    def __init__(self, connect, replicas):
        self.connect, self.replicas = connect, replicas
        self.failures = collections.Counter()
        self.calls = self.busy = self.longest_wait_s = 0
        self.count = None  # None: not known
        self.client = None
        self.beside = {}  # the name and the end of each burst

    def ask(self, call):
        """Repeats a call that is refused for now. The wait includes the repeats."""
        began = time.monotonic()
        try:
            while ((answer := calls.ask(self.client, call)).status == 'BUSY' and
                   time.monotonic() < began + BURST_S):
                self.busy += 1
                time.sleep(PLAIN_PAUSE_S)
        finally:
            self.calls += 1
            wait_s = time.monotonic() - began
            self.longest_wait_s = max(self.longest_wait_s, wait_s)
            if wait_s > NAMED_WAIT_S:
                beside = sorted(name for name, end in [*self.beside.values()] if end > began)
                print(f'a {call[0]} has waited {wait_s:.2f} s beside', *beside, flush=True)
        if answer.status != 'OK':
            raise Violation(f'{call[0]}: {answer.status}: {answer.reason}')
        return answer

    def operation(self):
        first = self.ask(calls.bare('SESSION')).result.uhyper()
        sequence = self.client.sequence = max(first, (self.client.sequence or 0) + 1)
        return calls.hypers(self.client.client_id, sequence, sequence)

    def list_keys(self):
        listed, token = [], b''
        for _ in range(len(PLAIN_KEYS) + 1):
            page = self.ask(calls.page('p/key/', 'p/key0', limit=2, token=token))
            keys, token = calls.keys_and_token(page)
            listed += keys
            if not token:
                break
        return listed

    def play_round(self, number):
        key, value = PLAIN_KEYS[number % len(PLAIN_KEYS)], str(number)
        self.ask(calls.put(key, value, self.operation()))
        if self.ask(calls.get(key)).result.string(kv_client.KV_VALUE_MAX) != value:
            raise Violation('GET: not the value of the last put')
        before, self.count = self.count, None
        result = self.ask(calls.txn(then=[calls.incr_step('p/count')],
                                    operation=self.operation())).result
        result.take(20)  # up to the new number
        self.count = result.uhyper()
        if before is not None and self.count != before + 1:
            raise Violation(f'TXN: an increment of {before} gave {self.count}')
        if self.list_keys() != PLAIN_KEYS:
            raise Violation('RANGE: not the keys that were put')

    def prepare(self):
        with self.connect(self.replicas[0], 'plain') as self.client:
            for key in PLAIN_KEYS:
                self.ask(calls.put(key))

    def run(self, goes_on):
        clients = {}
        for number in itertools.takewhile(lambda _: goes_on(), itertools.count()):
            replica = self.replicas[number % len(self.replicas)]
            try:
                self.client = clients[replica] = (clients.get(replica) or
                                                  self.connect(replica, 'plain'))
                self.play_round(number)
            except (Violation, kv_client.RpcError, OSError) as error:
                self.failures[re.sub(r'\d+', 'N', str(error))] += 1
                if isinstance(error, OSError) and replica in clients:
                    clients.pop(replica).transport.close()
            time.sleep(PLAIN_PAUSE_S)
        for client in clients.values():
            client.transport.close()


class HeavyCaller(harness.Case):
    def __init__(self, options):
        super().__init__()
        self.options = options
        self.bursts = [each for each in heavy_calls.BURSTS
                       if each.__name__ in (options.only or [each.__name__])]
        self.replicas, self.contexts = [], {}
        self.summary = 'the run has not ended'

    def spawn(self, command, log, env=None):
        cap = self.options.cap_mb * 1024 or 'unlimited'
        return super().spawn(['bash', '-c', f'ulimit -d {cap} && exec "$@"', 'capped', *command],
                             log, env)

    def connect(self, replica, who):
        return harness.connect(replica.host, replica.port, self.contexts.get(who), SOURCES[who])

    def status(self, replica, state_hash=False):
        with self.connect(replica, 'admin') as client:
            return client.status(state_hash)

    def all_run(self):
        return all(each.process.poll() is None for each in self.replicas)

    def start_replicas(self):
        secure = self.options.tls
        for each in self.replicas:
            each.start(*([*harness.tls_options(host=each.host), '--access', 'rules',
                          *harness.peer_options(host=each.host)] if secure else []))
        self.wait_for_cluster(self.replicas,
                              *(harness.as_client(harness.certificate('admin')) if secure else []))

    def send(self, burst, seed):
        """Counts the answers by procedure and status. A replica may drop the heavy caller."""
        draw, answers = random.Random(seed), collections.Counter()
        who = 'admin' if burst in heavy_calls.OF_ADMINS else 'heavy'
        try:
            with self.connect(draw.choice(self.replicas), who) as client:
                scene = heavy_calls.Scene(draw, client.status().applied, client.session(),
                                          self.replicas)
                answers.update(pipeline(client.transport.socket, burst(scene)))
        except (OSError, kv_client.KvError, kv_client.RpcError) as error:
            answers['connection', type(error).__name__] += 1
        return answers

    def prepare(self, burst):
        """Repeats a burst until all of it has worked. A second grant of a lease is INVALID."""
        wait_until(lambda: all(pair[1] == 'OK' or pair == ('LEASE_GRANT', 'INVALID')
                               for pair in self.send(burst, 0)),
                   'the data is not stored', BURST_S)

    def call_heavily(self, number, end, plain):
        """One connection. The connections together send each burst, however short the run is."""
        draw, answers = random.Random(f'{self.options.seed} {number}'), collections.Counter()
        due = self.bursts[number::CONNECTIONS]
        while (due or time.monotonic() < end) and self.all_run():
            burst, seed = due.pop() if due else draw.choice(self.bursts), draw.random()
            plain.beside[seed] = burst.__name__, math.inf
            answers += self.send(burst, seed)
            plain.beside[seed] = burst.__name__, time.monotonic()
        return answers

    def elections(self):
        return max(self.status(each).protocol.elections for each in self.replicas)

    def report(self, answers, plain, elections):
        for name, group in itertools.groupby(sorted(answers), lambda pair: pair[0]):
            print(f'{name:15}', ', '.join(f'{answers[pair]} {pair[1]}' for pair in group))
        for failure, count in plain.failures.most_common():
            print(f'plain client: {count} times {failure}')
        for number, each in enumerate(self.replicas, 1):
            each.check_alive()
            peak = re.search(rb'VmHWM:\s*(\d+)', harness.read(f'/proc/{each.process.pid}/status'))
            print(f'replica {number}: peak memory {int(peak[1]) // 1024} MiB')
        self.summary = (f'{elections} elections; plain client: '
                        f'{plain.calls} calls, {plain.busy} times busy, '
                        f'longest wait {plain.longest_wait_s:.2f} s')

    def restart(self):
        for each in self.replicas:
            each.process.kill()
        for each in self.replicas:
            each.process.wait()
        self.start_replicas()
        # Short leases may still be ending.
        wait_until(lambda: len({self.status(each, True).state_hash for each in self.replicas}) == 1,
                   'the hashes of the replicas differ', BURST_S, kv_client.KvError)
        print('after kill -9 the replicas have started again, with equal hashes', flush=True)

    def runTest(self):
        print(f'seed {self.options.seed}', flush=True)
        if self.options.tls:
            harness.write('rules', RULES)
            self.contexts = {who: harness.client_context(harness.certificate(who))
                             for who in SOURCES}
        self.replicas = self.members(3, '--rpcbind', 'off', *self.options.rkvd_options)
        self.start_replicas()
        plain = PlainClient(self.connect, self.replicas)
        plain.prepare()
        for burst in heavy_calls.PREPARATION:
            self.prepare(burst)
        elections_before = self.elections()

        end = time.monotonic() + 60 * self.options.minutes
        with concurrent.futures.ThreadPoolExecutor(CONNECTIONS) as pool:
            heavy = [pool.submit(self.call_heavily, number, end, plain)
                     for number in range(CONNECTIONS)]
            plain.run(lambda: not all(each.done() for each in heavy))
        answers = sum((each.result() for each in heavy), collections.Counter())
        elections = self.elections() - elections_before
        self.report(answers, plain, elections)
        self.restart()

        self.assertFalse(plain.failures, 'the plain client has had failures')
        self.assertLessEqual(elections, ELECTIONS_MAX, 'there were too many elections')
        self.assertLessEqual(plain.longest_wait_s, WAIT_MAX_S, 'the plain client has waited')
        # JOIN is denied: no replica is to join.
        self.assertFalse([pair for pair in answers if pair[1] in NOT_LEGAL and pair[0] != 'JOIN' or
                          pair[1] == 'GARBAGE_ARGS'], 'the heavy caller has made wrong calls')
        if not self.options.only:
            self.assertFalse(set(calls.PROCEDURES) - {name for name, _ in answers},
                             'these procedures of kv.x were not called')


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument('--minutes', type=float, default=10)
    parser.add_argument('--seed', type=int, default=random.randrange(10**6))
    parser.add_argument('--tls', action='store_true', help='with TLS and access rules')
    parser.add_argument('--cap-mb', type=int, default=1024, help='ulimit -d of a replica; 0: none')
    parser.add_argument('--only', action='append', metavar='BURST', help='repeatable',
                        choices=[each.__name__ for each in heavy_calls.BURSTS])
    parser.add_argument('rkvd_options', nargs='*', help='after --')
    case = HeavyCaller(parser.parse_args())
    result = unittest.TextTestRunner().run(case)
    print(case.summary)
    return 0 if result.wasSuccessful() else 1


if __name__ == '__main__':
    sys.exit(main())
