"""Reads of the past, a full history, and the memory of a range delete. Verdicts count bytes."""

import concurrent.futures
import os
import random
import unittest
from unittest import mock

import access_calls as calls
import store_cluster as store
from launcher import DEADLINE_S, wait_until
from store_cluster import names, puts
from undo_harness import Case


def shuffled(keys):
    return random.Random(1).sample(keys, len(keys))


class Past(Case):
    def cost(self, replica, *arguments):
        replica.status(True)
        before = replica.wait_for_rest()
        return self.rkv(replica, *arguments), replica.read_bytes() - before

    def test_one_key_costs_the_history_up_to_its_next_change(self):
        replica = self.single('--compare-s', 0)
        self.rkv(replica, 'put', 'k/0010000/same', 'old')
        revision = self.write(replica, 'put', 'k/0010000/next', 'old')
        self.rkv(replica, 'put', 'k/0010000/next', 'new')
        replica.run(puts(shuffled(names('k/', 40_000)), 8))
        replica.restart()
        for key in 'k/0010000/next', 'k/0010000/same':
            value, cost = self.cost(replica, 'get', '--at', revision, key)
            self.assertEqual(value, 'old')
            self.assertLess(cost, 200_000)

    def test_a_dump_reads_the_state_and_the_history_once(self):
        replica = self.single('--compare-s', 0)
        keys = shuffled(names('k/', 24_000))
        replica.run(puts(keys, 900))
        self.rkv(replica, 'put', '--ttl', 6000, keys[0], 'leased')
        revision, before = replica.status().applied, self.rkv(replica, 'dump')
        replica.run(puts(keys[:20_000] + names('k/0005000/new', 100) + keys[:1000], 10))
        self.rkv(replica, 'del', '--prefix', 'k/00170')  # with more, the dump starts a merge
        replica.restart()  # it would keep the state of the first dump for a while
        dump, cost = self.cost(replica, 'dump', '--at', revision)
        self.assertTrue(dump == before)
        self.assertLess(cost, 2 * 24_000 * 900)

    def test_a_dump_needs_no_temporary_file(self):
        replica = self.single()
        replica.run(puts(names('k/', 200), 100_000))
        before = self.json(replica, 'dump', 'file')
        self.rkv(replica, 'del', '--prefix', 'k/')
        with mock.patch.dict(os.environ, TMPDIR='missing'):
            text = self.ends_with(0, replica, 'dump', '--at', before['revision'], 'file')
        self.assertRegex(text, f'{before["xxh3_128"]}\n.*may be slow')

    def test_the_present_passes_reads_of_the_past(self):
        replica = self.single('--compare-s', 0)
        revision = self.write(replica, 'put', 'k', 'old')
        self.rkv(replica, 'put', 'k', 'new')
        replica.restart(failpoints='history_before_read=delay:1000')
        with replica.client() as client:
            for xid in range(1, 9):
                store.send(client, xid, calls.kept_page('k', 'l', revision))
            store.send(client, 9, calls.page('ballast/', 'ballast0', limit=3))
            xid, answer = store.receive(client)
        self.assertEqual((xid, answer.status), (9, 'OK'))

    def test_reports_go_on_while_a_program_keeps_the_history_full(self):
        replica = self.single('--history-disk-mb', 1)
        replica.restart(failpoints='history_before_read=delay:50')
        unseen = {'log', 'du'}

        def run_away():
            while unseen:
                replica.run(puts(names('runaway/', 500), 400))

        def has_met_gaps():
            for command in 'log', 'du':
                if 'meanwhile' in self.ends_with(0, replica, command, '--since', '1h'):
                    unseen.discard(command)
            return not unseen
        with concurrent.futures.ThreadPoolExecutor() as pool:
            writer = pool.submit(run_away)
            try:
                wait_until(has_met_gaps, 'the history drops nothing', 6 * DEADLINE_S)
            finally:
                unseen.clear()
        writer.result()


class Memory(Case):
    def test_a_range_delete_of_long_keys(self):
        replica, = store.make_cluster(1, os.environ['RKVD'], '--memory-mb', 128)
        self.addCleanup(replica.kill)
        store.start_all([replica])
        replica.run(puts(names('k/', 60_000, 900), 100))
        self.rkv(replica, 'del', '--prefix', 'k/')
        self.assertEqual(replica.status(True).keys, 0)
        self.assertLessEqual(replica.peak_mib(), 128)


if __name__ == '__main__':
    unittest.main(verbosity=2)
