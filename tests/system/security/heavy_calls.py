"""Bursts of legal calls with the largest effects, for heavy_caller.py.

A burst is a function of a Scene that returns calls, which are sent without waiting for answers. All
keys begin with h/. They hold 40 MB at most.
"""

import random
from typing import NamedTuple

import access_calls as calls
from access_calls import END, NO_OPERATION, hypers, opaque, words
from live_restore_calls import Step, restore

LONG_VALUE = random.Random(0).randbytes(1_000_000)  # leaves room for appends
LONG_KEYS = [f'h/long/{number}' for number in range(16)]  # as many as a transaction may read
DOOMED_KEYS = [f'h/doomed/{number}' for number in range(16)]
MANY_KEYS = [f'h/many/{number:04}'.ljust(200, '.') for number in range(10_000)]
LEASES = range(1, 1025)  # they stay; the first one has MANY_KEYS
STEPS_MAX = 64


class Scene(NamedTuple):
    random: random.Random
    revision: int  # a recent one
    sequence: int  # the first one of the present epoch
    replicas: list

    def times(self, most):
        return self.random.choice((most // 16, most // 4, most))

    def past(self):
        return max(1, self.revision - self.random.choice((0, 3, 30, 1000)))


def range_of(prefix):
    return f'h/{prefix}/', f'h/{prefix}0'


def in_transactions(steps):
    return [calls.txn(then=steps[at:at + STEPS_MAX]) for at in range(0, len(steps), STEPS_MAX)]


def compares_of_long_values():
    return [calls.compare(key, 'VALUE') for key in LONG_KEYS]


def watch(prefix, start, wait_ms):
    """With previous values."""
    return 'WATCH', (opaque(*range_of(prefix)) + words(False) + hypers(start) +
                     words(0, wait_ms, 0, True, False, False) + END)


def long_values(_):
    return [calls.put(key, LONG_VALUE) for key in LONG_KEYS]


def many_keys(_):
    return in_transactions([calls.put_leased_step(key, LEASES[0]) for key in MANY_KEYS])


# The bursts that make the data, in their order.
PREPARATION = (lambda _: [calls.grant(lease) for lease in LEASES], long_values, many_keys)


def appends(scene):
    keys = LONG_KEYS[:scene.random.choice((1, 16))]
    steps = [calls.append_step(keys[step % len(keys)]) for step in range(STEPS_MAX)]
    return [calls.txn(then=steps[:scene.random.choice((1, 16, STEPS_MAX))])] * scene.times(1024)


def appends_to_a_new_value(scene):
    """The value is not there yet when the appends arrive."""
    value = LONG_VALUE[:scene.random.choice((50_000, 1_000_000))]
    return ([calls.put('h/new', value)] +
            [calls.txn(then=[calls.append_step('h/new')])] * scene.times(4000) +
            [calls.delete('h/new')])


def compares_that_write(scene):
    step = calls.put_step('h/short')
    return [calls.txn(compares_of_long_values(), [step], [step])] * scene.times(1024)


def compares_that_read(scene):
    return [calls.txn(compares_of_long_values(), [calls.get_step('h/short')])] * scene.times(2048)


def long_results(scene):
    steps = [calls.get_step(LONG_KEYS[0]), calls.put_step('h/short')]
    return [calls.txn(then=steps, operation=hypers(scene.random.getrandbits(63) | 1,
                                                   scene.sequence, scene.sequence))
            for _ in range(scene.times(64))]


def long_reads(scene):
    return [calls.get(scene.random.choice(LONG_KEYS)) for _ in range(scene.times(256))]


def listings(scene):
    """None is read to its end, and a write comes between any two."""
    first = calls.page(*range_of(scene.random.choice(('long', 'many'))),
                       reverse=scene.random.getrandbits(1), limit=scene.random.choice((0, 1)))
    return [first, calls.health(True)] * scene.times(128)


def reads_at_revisions(scene):
    return [calls.page('h/', 'h0', scene.random.randrange(3),
                       extension=words(2) + hypers(scene.past())) for _ in range(scene.times(128))]


def watches_of_the_past(scene):
    return [watch(scene.random.choice(('long', 'many', 'doomed')), scene.past(), 100)
            for _ in range(scene.times(256))]


def times_of_revisions(scene):
    return [calls.times()] * scene.times(512)


def watches_of_one_write(scene):
    return [watch('long', scene.revision + 1, 500)] * scene.times(256) + long_values(scene)[:1]


def range_delete_of_many_keys(scene):
    """The watches wait for a revision that does not come."""
    return ([watch('many', scene.revision + 10**9, 1000)] * scene.times(4000) +
            [calls.txn(then=[calls.del_range_step(*range_of('many'))])] + many_keys(scene))


def range_deletes_not_taken(scene):
    step = calls.del_range_step(*range_of('many'))
    return [calls.txn([calls.compare('h/absent')], [step])] * scene.times(1024)


def range_delete_of_long_values(_):
    return ([calls.put(key, LONG_VALUE) for key in DOOMED_KEYS] + [calls.delete(DOOMED_KEYS[0])] +
            [calls.txn(then=[calls.del_range_step(*range_of('doomed'))])])


def end_of_a_full_lease(scene):
    lease = scene.random.getrandbits(62) | 1 << 62
    steps = [calls.put_leased_step(key, lease) for key in MANY_KEYS]
    return [calls.grant(lease), *in_transactions(steps), calls.revoke(lease), *many_keys(scene)]


def short_leases(scene):
    return [('LEASE_GRANT', NO_OPERATION + hypers(0, 1000) + END)] * scene.times(2048)


def renewals(scene):
    return [calls.renew(*LEASES)] * scene.times(1024)


def reads_of_a_lease(scene):
    return [calls.read_lease(LEASES[0])] * scene.times(256)


def small_questions(scene):
    names = 'REPLICAS', 'SESSION', 'MEMBERS', 'WHOAMI', 'LINEAGE'
    return [*map(calls.bare, names), calls.status(), calls.health(True), calls.recent(),
            calls.greet(), calls.notes(), calls.notes(2, scene.random.randrange(1, 65536)),
            calls.recent(scene.random.randrange(1, 65536)), calls.cancel(1)] * scene.times(512)


def hashes(scene):
    return [calls.status(True), calls.health(True)] * scene.times(256)


def traces(scene):
    return [calls.trace(1000), calls.health(True)] * scene.times(256)


def lists_of_leases(scene):
    return [calls.read_lease(0, wants_all=True)] * scene.times(1024)


def compactions(scene):
    return [calls.compact(scene.past())] * scene.times(256)


def defragmentations(scene):
    return [calls.purge(2, scene.revision)] * scene.times(256)


def limits_of_size(scene):
    return [calls.limit(True), calls.limit(False)] * scene.times(128)


def news_of_backups(scene):
    return [calls.notes(1)] * scene.times(512)


def parts_of_no_restore(scene):
    return [restore(), restore(Step.PART, records=LONG_VALUE)] * scene.times(32)


def same_members(scene):
    """A move to the present address, and a join without a disk."""
    number, replica = scene.random.choice(list(enumerate(scene.replicas, 1)))
    move = words(3, number) + opaque(replica.host) + words(replica.port, replica.peer_port) + END
    return [('CHANGE_MEMBERS', move), ('JOIN', words(number) + bytes(16) + END)] * scene.times(64)


OF_ADMINS = (hashes, traces, lists_of_leases, compactions, limits_of_size, news_of_backups,
             parts_of_no_restore, same_members, defragmentations)
BURSTS = (long_values, appends, appends_to_a_new_value, compares_that_write, compares_that_read,
          long_results, long_reads, listings, reads_at_revisions, watches_of_the_past,
          times_of_revisions, watches_of_one_write, range_delete_of_many_keys,
          range_deletes_not_taken, range_delete_of_long_values, end_of_a_full_lease, short_leases,
          renewals, reads_of_a_lease, small_questions, *OF_ADMINS)
