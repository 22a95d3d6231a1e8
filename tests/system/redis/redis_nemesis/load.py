"""The load: shells of rkv that record their calls (docs/developing.txt).

The keys of a round are in groups, one for each loaded slot of a Redis Cluster. A group has:

    value         puts, conditional puts and deletes; no value is written twice
    counter       incr
    left, right   a transaction appends the same new word to both,
    words         and adds 1 to this key

The resting keys are written once, fill those slots, and are only listed afterwards.
"""

import json
import random
import subprocess
import threading
import time

from processes import DEADLINE, FACTOR, Violation, wait_until
from setups import tag_of

LOADED_SLOTS = (0, 1, 2)
TAGS = [tag_of(slot) for slot in LOADED_SLOTS]
RESTING = {f'resting/{tag}{number}': f'rests-{number}' for tag in TAGS for number in range(110)}
# A whole listing of a cluster asks 16,384 slots. One with a limit can end at this key.
RESTING[f'resting/{tag_of(len(LOADED_SLOTS))}'] = 'rests'
WRITERS = 4
PACE = 0.025  # seconds between the calls of a writer, on average
LISTING_PACE = 0.3
# Each write of unknown outcome multiplies the work of the checker, so there must be few.
PAUSE_AFTER_FAILURE = 0.4


def now_us():
    """The clock of the histories."""
    return time.monotonic_ns() // 1000


def is_answered(call):
    return call['outcome'] in ('ok', 'not_found')


class Shell:
    """One client. Its calls are the lines of its history, with what it has printed as "said"."""

    def __init__(self, setup, gateways, path):
        path.touch()
        self.name = path.name
        self.history = path.open()
        self.log = path.with_name(f'{path.name}.log').open('w', buffering=1)
        self.calls = []
        self.child = subprocess.Popen(
            [setup.programs.rkv, '-s', ','.join(gateway.address for gateway in gateways),
             '--timeout', str(5 * FACTOR), '--history', path, 'shell'], stdin=subprocess.PIPE,
            stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, errors='replace')

    def __enter__(self):
        return self

    def __exit__(self, *_):
        self.close()

    def close(self):
        self.child.kill()
        self.child.wait()
        self.history.close()
        self.log.close()

    def run(self, command):
        """Returns the calls of a command. The output of `version` shows that it has ended."""
        self.child.stdin.write(f'{command}\nversion\n')
        self.child.stdin.flush()
        said = ''
        for line in self.child.stdout:
            if line.startswith('rkv: '):
                said += line
            elif 'rkv ' in line:  # a value before it has no newline
                break
        else:
            raise Violation(f'the client {self.name} has ended: {said}')
        if said:
            self.log.write(f'{now_us()} {command!r}: {said}')
        calls = [json.loads(line) | {'said': said} for line in self.history.readlines()]
        if not calls:
            raise Violation(f'the client {self.name} has recorded no call for {command}: {said}')
        self.calls += calls
        return calls

    def insist(self, command):
        """Repeats a command until it succeeds, and returns the calls of that attempt."""
        def attempt():
            calls = self.run(command)
            return all(map(is_answered, calls)) and calls

        try:
            return wait_until(attempt, f'"{command[:60]}" does not work')
        except Violation as violation:
            raise Violation(f'{violation}\n{self.calls[-1]["said"] if self.calls else ""}')


def write_resting_keys(setup):
    with Shell(setup, setup.gateways, setup.folder / 'resting.history') as shell:
        for key, value in RESTING.items():
            shell.insist(f'put {key} {value}')


def check_writes_work(setup, folder):
    """Returns when each gateway has had a write confirmed in each loaded slot."""
    for gateway in setup.gateways:
        with Shell(setup, [gateway], folder / f'probe.{gateway.port}.{now_us()}') as shell:
            for tag in TAGS:
                shell.insist(f'put probe/{tag} probe')


def listing_command(setup, is_whole):
    return ('get --prefix resting/' + ' --consistency eventual' * setup.is_cluster +
            (f' --timeout {DEADLINE}' if is_whole else f' --limit {len(RESTING) - 1}'))


def check_listing(pages, is_whole):
    """A listing that succeeds has each resting key once; one with a limit has all but one."""
    listed = [(entry['key'], entry['value']) for page in pages for entry in page['result']['keys']]
    if wrong := set(listed) - RESTING.items():
        raise Violation(f'a listing has what nobody has written: {min(wrong)}')
    wanted = len(RESTING) - (not is_whole)
    if len(listed) != wanted or len(set(listed)) != wanted:
        raise Violation(f'a listing has {len(listed)} keys, and {len(set(listed))} different ones, '
                        f'instead of {wanted} that nobody touches')


class Load:
    """Writers and a lister, each in a thread. `prefix` names the keys that the writers use now."""

    def __init__(self, setup, folder, prefix, chance):
        self.setup = setup
        self.prefix = prefix
        self.ending = threading.Event()
        self.failures = []
        self.listings = 0
        # Half of the writers begin at each gateway.
        self.writers = [Shell(setup, setup.gateways[::1 if number % 2 else -1],
                              folder / f'writer.{number}') for number in range(WRITERS)]
        self.lister = Shell(setup, chance.sample(setup.gateways, 2), folder / 'lister')
        tasks = [(self.write, number, random.Random(chance.random())) for number in range(WRITERS)]
        self.threads = [threading.Thread(target=self.guard, args=task, daemon=True)
                        for task in (*tasks, (self.list_resting_keys,))]
        for thread in self.threads:
            thread.start()

    def __enter__(self):
        return self

    def __exit__(self, *_):
        self.ending.set()
        for shell in (*self.writers, self.lister):
            shell.close()

    def guard(self, task, *arguments):
        try:
            task(*arguments)
        except Exception as failure:  # the main thread raises it
            self.failures.append(failure)

    def check(self):
        self.setup.check_alive()
        if self.failures:
            raise self.failures[0]

    def write(self, number, chance):
        shell, count = self.writers[number], 0
        # Only a client that has written is told of lost writes by all its calls.
        shell.insist(f'put {self.prefix}{TAGS[0]}writer{number} here')
        while not self.ending.is_set():
            count += 1
            calls = shell.run(self.command(f'{number}-{count}', chance))
            self.ending.wait(chance.uniform(0, 2 * PACE) if is_answered(calls[-1])
                             else PAUSE_AFTER_FAILURE)

    def command(self, word, chance):
        prefix = self.prefix
        group = prefix + chance.choice(TAGS)
        record = (f'append {group}left {word},\nappend {group}right {word},\n'
                  f'incr {group}words\n')
        weights = {
            f'incr {group}counter': 4,
            f'get {group}counter': 2,
            f'put {group}value {word}': 1,
            f'put {group}value {word} --if-absent': 2,
            f'del {group}value': 1,
            f'get {group}value': 2,
            f'txn\nif version {group}value = {chance.randrange(3)}\nthen\n'
            f'put {group}value {word}\nelse\nget {group}value\nend': 2,
            f'txn\n{record}end': 4,
            f'get {group}left {group}right {group}words': 2,
        }
        if not self.setup.is_cluster:
            weights[f'get {group}value --consistency sequential'] = 2
            weights[f'get --prefix {group}'] = 1
        return chance.choices(list(weights), list(weights.values()))[0]

    def list_resting_keys(self):
        while not self.ending.wait(LISTING_PACE):
            pages = self.lister.run(listing_command(self.setup, False))
            if all(map(is_answered, pages)):
                check_listing(pages, False)
                self.listings += 1

    def wait_for_answers(self, count):
        """Returns when each writer has had so many more answers."""
        begins = [(shell, len(shell.calls)) for shell in self.writers]
        wait_until(lambda: self.check() or all(
            sum(map(is_answered, shell.calls[begin:])) >= count for shell, begin in begins),
            'the clients do not get on')

    def finish(self, prefixes):
        """Ends the load. Reads what has become of the keys, and lists all resting ones."""
        self.ending.set()
        wait_until(lambda: not any(thread.is_alive() for thread in self.threads),
                   'a client does not end its call')
        self.check()
        for group in (prefix + tag for prefix in prefixes for tag in TAGS):
            self.writers[0].insist(
                f'get {group}left {group}right {group}words {group}counter {group}value')
        check_listing(self.lister.insist(listing_command(self.setup, True)), True)
        self.listings += 1
