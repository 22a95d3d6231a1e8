"""Undoes random spans beside other writers, and holds the result against a model.

The model has each change that a watch has reported. A revision that no writer of the test has made
is one of the undo. SEEDS in the environment chooses other seeds.
"""

import concurrent.futures
import os
import random
import unittest

import access_calls as calls
from launcher import wait_until
from undo_harness import Case

PREFIXES = 'm/a/', 'm/a/1', 'm/b/', 'm/c/'
KEYS = [f'm/{folder}/{number}' for folder in 'abc' for number in range(40)]
VALUES = '', 'x', 'y', 'x' * 2000, 'y' * 2000
WRITES_MAX = 200  # of a writer beside one undo. By then it has changed each key, or nearly so


def draw_step(dice):
    key, kind = dice.choice(KEYS), dice.random()
    if kind < 0.02:
        return calls.del_range_step(key[:4], key)
    if kind < 0.3:
        return calls.del_step(key)
    return calls.words(2) + calls.opaque(key, dice.choice(VALUES)) + calls.words(False)


def revision_of(answer):
    """Of a transaction."""
    return int.from_bytes(answer.result.data[-12:-4], 'big')


def last_revision(replica):
    """Of the cluster. STATUS may tell less: a read passes writes that wait for the disk."""
    def read():
        answer = replica.ask(calls.txn(then=[calls.get_step('none')]))
        return answer.status == 'OK' and revision_of(answer)
    return wait_until(read, replica.log)


def write_some(replica, dice, goes_on):
    """Returns the revisions."""
    revisions = set()
    with replica.client() as client:
        while goes_on(revisions):
            steps = [draw_step(dice) for _ in range(dice.choice((1, 1, 1, 1, 1, 3, 20)))]
            call = calls.txn(then=steps, operation=calls.new_operation(client))
            while (answer := calls.ask(client, call)).status in ('BUSY', 'UNAVAILABLE', 'UNKNOWN'):
                replica.wait_to_serve()
            if answer.status == 'OK':  # else it has two range deletes
                revisions.add(revision_of(answer))
    return revisions


class Model:
    def __init__(self):
        self.changes = {key: [(0, None)] for key in KEYS}  # revisions, with values or None
        self.next = 1

    def follow(self, replica):
        def value(result):
            entry = result.bool() and (result.string(1 << 20), result.take(24))
            result.take(8)
            return entry[0] if entry else None

        present = last_revision(replica)
        while self.next <= present:
            result = replica.ask(calls.watch('m/', 'm0', start=self.next)).result
            for _ in range(result.uint()):
                revision, key = result.uhyper(), result.string(1024)
                self.changes[key].append((revision, value(result)))
                value(result)
            self.next = result.uhyper()

    def at(self, key, revision):
        """The last change up to it."""
        return next(each for each in reversed(self.changes[key]) if each[0] <= revision)


class RandomSpans(Case):
    def check_key(self, model, key, undo):
        """Returns what has become of the key."""
        first, last, prefixes, began, foreign, verdicts = undo
        later = [each for each in model.changes[key] if each[0] > began]
        own = [each for each in later if each[0] not in foreign]
        (_, wanted), left = model.at(key, first - 1), model.at(key, last)
        if left[0] < first or not key.startswith(prefixes):
            self.assertEqual((own, verdicts.get(key)), ([], None))
            return 'outside'
        if own:
            self.assertEqual([value for _, value in own], [wanted])
            self.assertEqual(model.at(key, began), left)
            # A guard cannot see that a missing key was put and removed again, so undo names it.
            replaced = model.at(key, own[0][0] - 1)
            self.assertTrue(replaced == left or replaced[1] is left[1] is None)
            self.assertEqual(verdicts[key], 'del' if wanted is None else
                             'put' if replaced == left else 'overwritten')
            self.assertNotEqual(replaced[1], wanted)
            return verdicts[key]
        meanwhile = [model.at(key, began), *later]
        if verdicts.get(key) == 'changed':
            self.assertTrue(any(at > last and value != wanted for at, value in meanwhile))
            return 'changed'
        self.assertIn(wanted, [value for _, value in meanwhile])
        return 'done'

    def undo_a_span(self, replicas, model, dice):
        write_some(replicas[0], dice, lambda revisions: len(revisions) < 40)
        model.follow(replicas[0])
        began = model.next - 1
        last = max(began - dice.choice((0, 0, 5, 30)), 1)
        first = max(last - dice.choice((0, 10, 100, 1000)), 1)
        prefixes = tuple(dice.sample(PREFIXES, dice.randrange(4))) or ('m/',)
        if dice.random() < 0.3:
            replicas[0].run([calls.compact(began)])
        with concurrent.futures.ThreadPoolExecutor() as pool:
            undone = pool.submit(self.undo, dice.choice(replicas), f'{first}..{last}',
                                 *(f'--prefix={each}' for each in prefixes))
            writers = [pool.submit(write_some, each, random.Random(dice.random()),
                                   lambda made: len(made) < WRITES_MAX and not undone.done())
                       for each in replicas[:dice.randrange(3)]]
        foreign = set().union(*(each.result() for each in writers))
        model.follow(replicas[0])
        undo = first, last, prefixes, began, foreign, undone.result()[0]
        return {self.check_key(model, key, undo) for key in KEYS}

    def test_each_write_is_guarded_and_none_is_missing(self):
        replicas, model, seen = self.start(self.make(3)), Model(), set()
        for seed in os.environ.get('SEEDS', '1 2 3').split():
            print('seed', seed)
            dice = random.Random(seed)
            for _ in range(30):
                seen |= self.undo_a_span(replicas, model, dice)
            crashed = dice.choice(replicas)
            crashed.kill()
            crashed.launch().wait_to_serve()
        self.assertEqual(seen - {'overwritten'}, {'outside', 'put', 'del', 'changed', 'done'})


if __name__ == '__main__':
    unittest.main(verbosity=2)
