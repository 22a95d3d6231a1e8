"""What the calls of a round may show, by "redis: what it promises" in docs/replication.txt.

Each check raises a Violation. load.py describes the keys.
"""

import collections
import json
import subprocess

from load import is_answered
from processes import Violation

TOLD = 'Redis has lost writes that this client has seen'


def text_of(call):
    return json.dumps(call)[:900]


def steps_of(call):
    """Pairs of a step and its result. Without an answer: all steps that may have run, and None."""
    arguments, result = call['arguments'], call.get('result')
    if call['outcome'] == 'refused' or call['operation'] == 'list':
        return []
    if call['operation'] != 'transact':
        return [(arguments | {'operation': call['operation']},
                 result or {} if is_answered(call) else None)]
    if result is None:
        return [(step, None) for step in arguments['then'] + arguments['else']]
    return list(zip(arguments['then' if result['succeeded'] else 'else'], result['steps']))


def values_read(call):
    """The keys that a call has read at one moment, with None for those that were missing."""
    if call['operation'] == 'list':
        return {entry['key']: entry['value'] for entry in call.get('result', {}).get('keys', [])}
    return {step['key']: result.get('value') for step, result in steps_of(call)
            if step['operation'] == 'get' and result is not None}


def only_reads(call):
    arguments = call['arguments']
    steps = arguments.get('then', []) + arguments.get('else', []) or [call]
    return all(step['operation'] in ('get', 'list') for step in steps)


def words_in(value):
    return (value or '').split(',')[:-1]


def check_linearizable(checker, path, calls):
    """Writes the calls to a file, which the checker reads."""
    path.write_text(''.join(json.dumps(call) + '\n' for call in calls))
    ended = subprocess.run([checker, 'check-history', path], stdout=subprocess.PIPE,
                           stderr=subprocess.STDOUT, text=True, check=False)
    if ended.returncode != 0:
        lines = [line[:200] for line in ended.stdout.splitlines()[:25]]
        raise Violation('\n'.join([f'tests check-history {path}', *lines]))


class Written:
    """What the calls may have written, and what must stay.

    All replicas have the writes that were acknowledged before `copied_us`.
    """

    def __init__(self, calls, copied_us):
        self.copied_us = copied_us
        self.possible = collections.defaultdict(set)  # values and words, by key
        self.increments = collections.Counter()
        self.acknowledged = collections.defaultdict(set)  # words, by key
        self.copied_words = collections.defaultdict(set)
        self.copied_number = collections.Counter()
        for call in calls:
            is_copied = is_answered(call) and call['returned_us'] < copied_us
            for step, result in steps_of(call):
                self.add(step, result, is_copied)

    def add(self, step, result, is_copied):
        key = step['key']
        if step['operation'] == 'put':
            self.possible[key].add(step['value'])
        elif step['operation'] == 'incr':
            self.increments[key] += step['amount']
            if is_copied:
                self.copied_number[key] = max(self.copied_number[key], result['number'])
        elif step['operation'] == 'append':
            words = words_in(step['value'])
            self.possible[key].update(words)
            if result is not None:
                self.acknowledged[key].update(words)
            if is_copied:
                self.copied_words[key].update(words)

    def complaint(self, key, values, invoked_us):
        """What is wrong with the value of a key among those that a call has read, or None."""
        value, is_later = values[key], invoked_us > self.copied_us
        if key.endswith(('counter', 'words')):
            if int(value or 0) > self.increments[key]:
                return 'is larger than all its increments together'
            if is_later and int(value or 0) < self.copied_number[key]:
                return 'has lost increments that all replicas had'
        elif key.endswith(('left', 'right')):
            words, group = words_in(value), key[:key.index('}') + 1]
            if len(set(words)) < len(words):
                return 'shows a write that was applied twice'
            if not self.possible[key].issuperset(words):
                return 'shows a write that was refused or never made'
            if is_later and not self.copied_words[key].issubset(words):
                return 'has lost writes that all replicas had'
            if values.get(f'{group}left') != values.get(f'{group}right') or \
                    int(values.get(f'{group}words') or 0) != len(words):
                return 'shows a part of a transaction'
        elif value is not None and value not in self.possible[key]:
            return 'has a value that was refused or never written'
        return None


def check_values(calls, copied_us):
    """What holds in spite of a failover. Returns how many acknowledged transactions are lost."""
    written, last = Written(calls, copied_us), {}
    for call in sorted(calls, key=lambda call: call['invoked_us']):
        values = values_read(call)
        values_or_sums = values | {step['key']: result['number'] for step, result in steps_of(call)
                                   if step['operation'] == 'incr' and result}
        for key in values_or_sums:
            if complaint := written.complaint(key, values_or_sums, call['invoked_us']):
                raise Violation(f'{key} {complaint}\n{text_of(call)}')
        last |= values
    return sum(len(words - set(words_in(last[key])))
               for key, words in written.acknowledged.items() if key.endswith('left'))


def check_nobody_is_told(calls):
    for call in calls:
        if TOLD in call['said']:
            raise Violation(f'a client is told of lost writes without a cause\n{text_of(call)}')


class Gaps:
    """The revisions that a failover of one primary has lost, from the value of rkv:lost."""

    def __init__(self, text):
        numbers = [int(word) for word in text.split()]
        self.pairs = list(zip(numbers[::2], numbers[1::2]))

    def has_seen_loss(self, call):
        return any(before < call.get('slot', 0) < behind for before, behind in self.pairs)

    def check_told(self, calls):
        """A client that has seen a lost write is told before it sees the data that is left."""
        seen = None
        for call in calls:
            if TOLD in call['said']:
                seen = None
            elif self.has_seen_loss(call):
                seen = call
            elif seen and is_answered(call) and call.get('slot'):
                raise Violation('a client has seen a lost write, and goes on without being told\n'
                                f'{text_of(seen)}\n{text_of(call)}')

    def check_told_once(self, calls):
        """A client that has been told may go on, once the new primary has begun its epoch."""
        before_epochs = {before for before, _ in self.pairs}
        told = [call for call in calls
                if TOLD in call['said'] and call.get('slot') not in before_epochs]
        if len(told) > 1:
            raise Violation(f'a client is told {len(told)} times of one loss\n'
                            f'{text_of(told[0])}\n{text_of(told[1])}')

    def what_is_left(self, calls):
        """The calls that must be linearizable. A former primary may have answered the reads."""
        return [call | {'consistency': 'eventual'} if only_reads(call) else call
                for call in calls if not self.has_seen_loss(call)]
