"""Seeded deletes of many rounds beside writers, and their undos. The history is full, rkv is
killed, and clocks are wrong or jump.

The rule: after the printed command, each key has its last acknowledged value, or is named. SEEDS
in the environment chooses other seeds.
"""

import collections
import concurrent.futures
import contextlib
import json
import os
import pathlib
import random
import signal
import subprocess
import threading
import unittest

import access_calls as calls
import store_cluster as store
from launcher import DEADLINE_S, wait_until
from shifted_clock import give_clock, set_clock
from undo_harness import Case, Terminal, advice_in, quiet_second

KEYS = store.names('app/user', 32_000)
HISTORY_MB = 6  # holds a delete of all keys, but not its undo too
WRITES_MAX = 2000  # of one writer
TIMEOUT = f'--timeout={3 * DEADLINE_S}'


class Accidents(Case):
    def setUp(self):
        os.environ['TMPDIR'] = os.getcwd()  # for the plans
        made = self.make(3, '--history-disk-mb', HISTORY_MB, '--compare-s', 0)
        self.replicas = self.start([give_clock(each) for each in made])
        self.acknowledged = {key: random.Random(key).randbytes(50).hex() for key in KEYS}
        self.replicas[0].run(store.in_transactions(
            calls.words(2) + calls.opaque(*each) + calls.words(False)
            for each in self.acknowledged.items()))
        self.seen = collections.Counter()

    def acknowledge(self, client, key, value):
        call = calls.put(key, value, calls.new_operation(client))
        wait_until(lambda: calls.ask(client, call).status == 'OK', 'a put fails')
        self.acknowledged[key] = value

    @contextlib.contextmanager
    def writers(self, dice):
        """Each updates its own half of the keys, and adds keys on both sides of them."""
        stops = threading.Event()

        def write(number, dice):
            with self.replicas[number].client() as client:
                for _ in range(WRITES_MAX):
                    if stops.is_set():
                        return
                    new = f'app/{dice.choice("az")}{number}-{dice.randrange(300)}'
                    old = KEYS[dice.randrange(number, len(KEYS), 2)]
                    self.acknowledge(client, dice.choice((new, old)), dice.randbytes(50).hex())
        with concurrent.futures.ThreadPoolExecutor() as pool:
            running = [pool.submit(write, each, random.Random(dice.random())) for each in (0, 1)]
            try:
                yield
            finally:
                stops.set()
        for each in running:
            each.result()

    def shift_clocks(self, dice):
        """No majority is wrong in the same way."""
        for replica, step_s in zip(self.replicas, (600, 7000)):
            set_clock(replica, dice.choice((0, 0, step_s, -step_s)))
            replica.wait_to_serve()

    def count_keys(self):
        return self.replicas[2].status().keys

    def delete(self, dice):
        """Returns what del has printed."""
        keys = self.count_keys()
        terminal = Terminal(dice.choice(self.replicas), TIMEOUT, 'del', '--yes', '--prefix', 'app/')
        if dice.random() < 0.25:
            wait_until(lambda: self.count_keys() < keys - 5000, 'it removes nothing')
            os.kill(terminal.pid, signal.SIGINT)
        self.assertIn(terminal.finish(), (0, -signal.SIGINT), terminal.text)
        self.seen['stopped deletes'] += 'a signal' in terminal.text
        return terminal.text

    def choose_command(self, dice, printed, moment):
        """The printed one, or one by the time unless that is refused."""
        replica, command = dice.choice(self.replicas), advice_in(printed, 'it back')
        listed, = self.json_lines(replica, 'undo', '--limit=1', '--prefix=app/user')
        self.assertIn(f'--deleted {command[-3]} ', listed['command'])
        by_time = ['undo', TIMEOUT, '--deleted', '--since', moment, '--prefix=app/']
        result = replica.rkv(*by_time, '--dry-run')
        if result.returncode == 3:
            self.assertIn('name a revision', result.stderr)
            self.seen['refused times'] += 1
            return command
        self.assertNotIn('app/obsolete', result.stdout)
        self.seen['accepted times'] += 1
        return dice.choice((command, [command[0], '-s', replica.address, *by_time]))

    def run_once(self, command, dice, kills_at):
        """Returns the verdicts, and the command that goes on, if there is need for one."""
        with open('out', 'w+') as output, self.writers(dice), subprocess.Popen(
                [*command, '-wjson'], stdout=output, stderr=subprocess.PIPE, text=True) as process:
            wait_until(lambda: process.poll() is not None or self.count_keys() >= kills_at,
                       'the undo does not end', 12 * DEADLINE_S)
            process.send_signal(dice.choice((signal.SIGKILL, signal.SIGKILL, signal.SIGINT)))
            said = process.communicate()[1]
        self.assertLessEqual(process.returncode, 1, said)
        lines = [*map(json.loads, pathlib.Path('out').read_text().split('\n')[:-1])]
        verdicts = {each['key']: each['verdict'] for each in lines if 'key' in each}
        if lines and 'puts' in lines[-1] and not [*pathlib.Path().glob('rkv-undo-*')]:
            return verdicts, None
        self.assertLess(process.returncode, 0, said)
        self.seen['kills'] += 1
        return verdicts, advice_in(said, 'to go on') if 'to go on' in said else command

    def remove_some(self, dice):
        """They must stay removed."""
        for key in dice.sample(KEYS, 10):
            if self.replicas[0].rkv(TIMEOUT, 'del', key).returncode == 0:
                del self.acknowledged[key]

    def have_accident(self, dice):
        replica = self.replicas[0]
        self.shift_clocks(dice)
        self.rkv(replica, 'put', '--ttl', 6000, 'app/leased', 'old')
        self.acknowledged['app/leased'] = 'old'
        self.rkv(replica, 'put', 'app/obsolete', 'old')
        first = self.write(replica, 'del', 'app/obsolete')
        moment, keys = quiet_second(), self.count_keys()
        with self.writers(dice):
            printed = self.delete(dice)
        self.shift_clocks(dice)
        command, verdicts = [*self.choose_command(dice, printed, moment), '--yes'], {}
        kills_at = [keys - dice.randrange(2000, 6000), keys - dice.randrange(6000, 30_000)]
        while command:
            named, command = self.run_once(command, dice, kills_at.pop() if kills_at else 2 * keys)
            verdicts |= named
            if command and '--plan' in command:
                self.remove_some(dice)
                oldest = min(each.status(True).counters['history_oldest'] for each in self.replicas)
                self.seen['plans without a history'] += oldest > first + 1
        found = self.values(replica, 'app/')
        wrong = {key for key, _ in found.items() ^ self.acknowledged.items()}
        self.assertEqual({key: verdicts.get(key) for key in wrong}, {'app/leased': 'on_lease'})

    def test_each_key_has_its_last_acknowledged_value_or_is_named(self):
        for seed in os.environ.get('SEEDS', '1 2 3 4').split():
            print('seed', seed, flush=True)
            self.have_accident(random.Random(seed))
        print(dict(self.seen))
        self.assertTrue(self.seen['plans without a history'])


if __name__ == '__main__':
    unittest.main(verbosity=2)
