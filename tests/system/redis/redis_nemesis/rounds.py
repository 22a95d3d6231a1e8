"""One round: load, a fault, repair, more load, and the verdict."""

import collections
import json

import verdicts
from faults import FAULTS
from load import Load, check_writes_work, is_answered, now_us
from processes import RedisError, Violation

# Answers for each writer before the fault, and after the repair.
ANSWERS = 25


class Overtaken(Exception):
    """A failover that nobody has planned has broken off a fault. The set-up is of no more use."""


class Round:
    """The load has new keys in each round, and again when the set-up is whole after the fault."""

    def __init__(self, setup, number, fault_name, chance):
        self.setup = setup
        self.fault = FAULTS[setup.name][fault_name]
        self.chance = chance
        self.folder = setup.folder / f'round.{number}'
        self.folder.mkdir()
        self.during, self.after = f'{number}/during/', f'{number}/after/'
        self.promotions_before = setup.promotions()

    def failovers(self):
        return self.setup.promotions() - self.promotions_before

    def unplanned_failovers(self):
        return max(0, self.failovers() - self.fault.is_failover)

    def play(self):
        """Returns its counts, or raises a Violation."""
        with Load(self.setup, self.folder, self.during, self.chance) as load:
            load.wait_for_answers(ANSWERS)
            self.copied_us = now_us()
            self.setup.wait_for_copies()
            self.cause_fault(load)
            check_writes_work(self.setup, self.folder)
            self.failovers_until_whole = self.failovers()
            load.prefix = self.after
            load.wait_for_answers(ANSWERS)
            load.finish([self.during, self.after])
        self.setup.settle()
        self.setup.check_strays()
        return self.judge(load)

    def cause_fault(self, load):
        try:
            self.fault.cause(self.setup, self.chance)
        except (Violation, RedisError, IndexError, StopIteration):
            # The last two mean that a server is no longer in the role that the fault needs.
            load.check()
            if self.unplanned_failovers():
                raise Overtaken from None
            raise
        self.setup.settle()
        self.setup.check_strays()
        if self.fault.is_failover and not self.failovers():
            raise Violation('the logs of Redis show no failover')

    def check_linearizable(self, name, calls):
        verdicts.check_linearizable(self.setup.programs.checker, self.folder / name, calls)

    def judge(self, load):
        calls = [call for writer in load.writers for call in writer.calls]
        lost = verdicts.check_values(calls, self.copied_us)
        if not self.failovers():
            verdicts.check_nobody_is_told(calls)
            self.check_linearizable('all', calls)
        elif self.failovers() == self.failovers_until_whole:
            self.check_linearizable(
                'after', [call for call in calls if self.after in json.dumps(call['arguments'])])
        # After an unplanned failover, rkv:lost may not know the epochs of the former primary.
        if self.failovers() and not self.unplanned_failovers() and not self.setup.is_cluster:
            gaps = verdicts.Gaps(self.setup.primary().call('GET', 'rkv:lost'))
            for writer in load.writers:
                gaps.check_told(writer.calls)
                if self.fault.is_sharp:
                    gaps.check_told_once(writer.calls)
            self.check_linearizable('left', gaps.what_is_left(calls))
        return collections.Counter({
            'operations': len(calls),
            'failed': sum(not is_answered(call) for call in calls),
            'listings': load.listings,
            'failovers': self.failovers(),
            'unplanned': self.unplanned_failovers(),
            'lost': lost,
            'told': sum(verdicts.TOLD in call['said'] for call in calls),
        })
