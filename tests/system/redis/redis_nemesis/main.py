#!/usr/bin/env python3
"""A nemesis for --replication redis: real Redis servers and gateways, under load and faults.

Each round has one fault. The set-ups take turns: "hand" is a primary with replicas and an operator,
"sentinels" is the same with Sentinels, and "cluster" is a Redis Cluster. A turn has new servers,
and all faults of its set-up in an order that the seed chooses. The seed does not fix the timing.

Without a failover, the calls must be linearizable. With one, they may show only the losses that
docs/replication.txt names. No gateway may end, listings must be whole, and writes must work
afterwards.

A round prints how many operations it had, and how many of them failed. "lost" counts acknowledged
transactions that a failover has lost, and "told" the calls that were told of a loss. A busy machine
can cause a failover; it counts as "unplanned".

BUILD names the folder of rkv, rkvd and tests. TIMEOUT_FACTOR multiplies all timeouts.
Exit status: 0 all is well; 1 a violation, whose files are kept; 2 wrong usage.
"""

import argparse
import collections
import itertools
import os
import pathlib
import random
import shutil
import signal
import subprocess
import sys
import tempfile
import time
from typing import NamedTuple

from faults import FAULTS
from load import write_resting_keys
from processes import RedisError, Violation
from rounds import Overtaken, Round
from setups import SETUPS

COUNTS = ('operations', 'failed', 'listings', 'failovers', 'unplanned', 'lost', 'told')


class Programs(NamedTuple):
    rkv: str
    rkvd: str
    checker: str
    redis: str
    redis_cli: str


def find_programs(parser, redis):
    def find(*names):
        found = next(filter(None, map(shutil.which, names)), None)
        return os.path.abspath(found or parser.error(f'there is no program {names[0]}'))

    build = os.environ.get('BUILD') or pathlib.Path(__file__).resolve().parents[4] / 'build'
    return Programs(find(f'{build}/rkv'), find(f'{build}/rkvd'), find(f'{build}/tests'),
                    find(redis), find(redis.removesuffix('server') + 'cli', 'redis-cli'))


def named_turns(parser, names):
    """Pairs of a set-up and its faults. Neighbours of one set-up share its servers."""
    pairs = [name.partition(':')[::2] for name in names]
    for setup, fault in pairs:
        if fault not in FAULTS.get(setup, ()):
            parser.error(f'there is no round {setup}:{fault}')
    return [(setup, [fault for _, fault in group])
            for setup, group in itertools.groupby(pairs, lambda pair: pair[0])]


def endless_turns(chance):
    for setup in itertools.cycle(chance.sample(list(FAULTS), len(FAULTS))):
        yield setup, chance.sample(list(FAULTS[setup]), len(FAULTS[setup]))


def text_of(counts):
    return ', '.join(f'{counts[name]} {name}' for name in COUNTS)


class Run:
    """The rounds of one run, and their counts."""

    def __init__(self, programs, seed, seconds):
        self.programs = programs
        self.seed = seed
        self.began = time.monotonic()
        self.end = self.began + seconds
        self.folder = pathlib.Path(tempfile.mkdtemp(prefix='rkv-redis-nemesis.'))
        self.rounds = 0
        self.place = ''  # what is under way
        self.counts = collections.Counter()
        self.faults = collections.defaultdict(collections.Counter)

    def play(self, turns):
        for name, faults in turns:
            while faults:
                if time.monotonic() > self.end:
                    return
                self.play_turn(name, faults)

    def play_turn(self, name, faults):
        """Starts a set-up, and takes faults from the list for as long as the set-up is of use."""
        folder = self.folder / f'{self.rounds + 1}.{name}'
        folder.mkdir()
        self.place = f'the start of {name}'
        setup = SETUPS[name](self.programs, folder)
        try:
            setup.start()
            setup.settle()
            write_resting_keys(setup)
            while faults and time.monotonic() <= self.end:
                self.play_round(setup, faults.pop(0))
        except Overtaken:
            self.counts.update(failovers=1, unplanned=1)
            print(f'{self.place}: not judged, an unplanned failover has broken it off', flush=True)
        finally:
            setup.close()
        shutil.rmtree(folder)

    def play_round(self, setup, fault):
        self.rounds += 1
        self.place = f'round {self.rounds} {setup.name}:{fault}'
        began = time.monotonic()
        chance = random.Random(f'{self.seed} {self.rounds}')
        counts = Round(setup, self.rounds, fault, chance).play()
        self.counts.update(counts)
        self.faults[setup.name][fault] += 1
        verdict = 'allowed' if counts['failovers'] else 'linearizable'
        print(f'{self.place}: {verdict}; {time.monotonic() - began:.0f} s, {text_of(counts)}',
              flush=True)

    def print_summary(self):
        for name, faults in self.faults.items():
            print(f'{name}:', ', '.join(f'{faults[fault]} {fault}' for fault in sorted(faults)))
        judged = sum(faults.total() for faults in self.faults.values())
        seconds = time.monotonic() - self.began
        print(f'{judged} of {self.rounds} rounds passed in {seconds:.0f} s, with '
              f'{sum(os.times()[:4]) / seconds:.0%} of a core: {text_of(self.counts)}')


def main():
    """Returns the exit status."""
    parser = argparse.ArgumentParser(
        description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter,
        epilog='\n'.join(f'{setup}: {" ".join(faults)}' for setup, faults in FAULTS.items()))
    parser.add_argument('--minutes', type=float, default=5,
                        help='no round begins after this time (5), unless rounds are named')
    parser.add_argument('--redis', default='redis-server', help='the server program')
    parser.add_argument('--seed', type=int, default=random.randrange(1_000_000))
    parser.add_argument('rounds', nargs='*', metavar='SETUP:FAULT', help='these rounds, once each')
    arguments = parser.parse_args()
    programs = find_programs(parser, arguments.redis)
    turns = named_turns(parser, arguments.rounds) or endless_turns(random.Random(arguments.seed))
    for name in [name for name in os.environ if name.startswith(('RKV_', 'RKVD_'))]:
        del os.environ[name]
    for number in (signal.SIGINT, signal.SIGTERM, signal.SIGHUP):
        signal.signal(number, signal.default_int_handler)
    version = subprocess.check_output([programs.redis, '--version'], text=True).split(' sha=')[0]
    print(f'seed {arguments.seed}, {version}', flush=True)
    run = Run(programs, arguments.seed,
              float('inf') if arguments.rounds else 60 * arguments.minutes)
    try:
        run.play(turns)
    except (Violation, RedisError, subprocess.TimeoutExpired) as violation:
        print(f'{run.place}: FAILED: {violation}\nits files: {run.folder}')
        return 1
    except KeyboardInterrupt:
        print(f'{run.place}: interrupted\nits files: {run.folder}')
        return 1
    finally:
        run.print_summary()
    run.folder.rmdir()
    return 0


if __name__ == '__main__':
    sys.exit(main())
