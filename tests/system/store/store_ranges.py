"""Counts and range deletes on a large cluster made small. Verdicts count the bytes read."""

import http.client
import os
import unittest

import access_calls as calls
import launcher
import store_cluster as store
from launcher import DEADLINE_S, wait_until
from store_cluster import MIB, names, puts
from store_promises import Case

COUNT = 2  # of kv_range_what


def count_call(prefix, revision=0, what=COUNT, reverse=False):
    return calls.page(prefix, prefix[:-1] + chr(ord(prefix[-1]) + 1), what, reverse,
                      extension=calls.words(3) + calls.hypers(revision))


def tally(replica, prefix, revision=0):
    """The keys and their bytes. None if one call does not count them all."""
    answer = replica.ask(count_call(prefix, revision))
    assert answer.status == 'OK', answer
    keys = int.from_bytes(answer.result.take(20)[4:12], 'big')
    if answer.result.opaque(1280):
        return None
    return keys, int.from_bytes(answer.result.take(20)[12:], 'big')


class RangeCase(Case):
    def filled(self, keys, size, *options):
        replica = self.single('--compare-s', 0, *options)
        replica.run(puts(keys, size))
        self.restart_at_rest(replica)
        return replica

    @staticmethod
    def restart_at_rest(replica):
        """The put makes it save the last splits of its counts."""
        replica.wait_for_rest()
        replica.run(puts(['mark'], 1))
        replica.restart()

    @staticmethod
    def read_by(replica, work):
        before = replica.wait_for_rest()
        work()
        return replica.read_bytes() - before


class Counts(RangeCase):
    def test_one_call_counts_a_range_by_its_edges_also_at_a_revision(self):
        replica = self.filled(names('pods/', 12_000), 2000)
        revision = replica.status().applied
        self.rkv(replica, 'del', '--prefix', 'pods/00050')
        replica.run(puts(names('pods/new/', 5), 10))
        self.restart_at_rest(replica)
        self.assertEqual(tally(replica, 'pods/'), (11_905, 11_900 * 2012 + 5 * 26))
        self.assertEqual(tally(replica, 'pods/', revision), (12_000, 12_000 * 2012))
        for at in [], ['--at', revision]:
            count = ['get', '--count-only', '--prefix', 'pods/', *at]
            self.assertLess(self.read_by(replica, lambda: self.rkv(replica, *count)), MIB)
        self.assertEqual(replica.ask(count_call('pods/', what=0)).status, 'INVALID')
        self.assertEqual(replica.ask(count_call('pods/', reverse=True)).status, 'INVALID')

    def test_lost_or_damaged_counts_are_built_while_it_serves(self):
        replica = self.filled(names('pods/', 2000), 2000)
        for harm in os.remove, lambda path: store.flip_byte(path, 0):
            replica.restart(failpoints='reader_before_page=delay:1000')
            self.assertEqual(tally(replica, 'pods/'), (2000, 2000 * 2012))
            replica.stop()
            for path in replica.files('counts/*'):
                harm(path)
            replica.launch(env={'RKVD_FAILPOINTS': 'reader_before_page=delay:1000'}).wait_to_serve()
            self.assertIsNone(tally(replica, 'pods/'))
            replica.restart()
            self.assertEqual(self.rkv(replica, 'ls', '--count-only', 'pods/'), '2000\n')
            wait_until(lambda: tally(replica, 'pods/'), 'the counts are not built')
            self.restart_at_rest(replica)

    def test_a_snapshot_that_cannot_fit_reads_nothing_and_names_its_memory(self):
        replica = self.filled(names('pods/', 180_000), 1)
        gateway = launcher.Server('gateway', f'{os.environ["BUILD"]}/rkv-etcd')
        gateway.start('-s', replica.address, '--listen', gateway.address, '--memory-mb', 16,
                      '--spool-dir', '.')
        self.addCleanup(gateway.stop)

        def save():
            client = http.client.HTTPConnection(gateway.address)
            self.addCleanup(client.close)
            client.request('POST', '/v3/maintenance/snapshot', '{}')
            return b'of 182001 keys needs rkv-etcd --memory-mb 17 ' in client.getresponse().read()
        self.assertLess(self.read_by(replica, lambda: wait_until(save, gateway.log)), MIB / 10)


class Deletes(RangeCase):
    def first_key(self, replica, prefix):
        return self.rkv(replica, 'ls', '--limit', 1, prefix).strip()

    def test_a_range_delete_reads_a_value_twice_and_leaves_a_cheap_range(self):
        def delete():
            self.rkv(replica, 'del', '--prefix', 'gone/')
            replica.wait_for_save()
        replica = self.filled(names('gone/', 8000), 5000)
        self.assertLess(self.read_by(replica, delete), 8000 * 5000 * 2.7)  # a merge may read too
        self.assertLess(self.read_by(replica, lambda: self.first_key(replica, 'gone/')), 50_000)

    def test_a_later_command_does_not_pass_the_keys_of_the_earlier_ones(self):
        replica = self.filled(names('gone/', 30_010), 200)
        replica.run(puts(names('stays/', 2000), 20_000))  # so no pass frees the space
        command = [calls.txn(then=[calls.del_range_step('gone/', 'gone0')])]
        replica.run(command * 3, 1)
        self.assertLess(self.read_by(replica, lambda: replica.run(command)), MIB / 2)
        self.assertEqual(tally(replica, 'gone/'), (0, 0))

    def test_the_head_of_a_queue_becomes_cheap_and_stays_so_after_a_restart(self):
        jobs = names('jobs/', 3000)
        replica = self.filled(jobs, 2000)
        replica.run(puts(names('stays/', 2000), 20_000))
        replica.run(store.in_transactions(map(calls.del_step, jobs[:-1])))
        replica.restart()

        def look():
            self.assertEqual(self.first_key(replica, 'jobs/'), jobs[-1])

        def is_cheap_after_restart():
            """A restart may cut the merges short. Fewer than 781 tombstones then begin no further
            one (Thresholds::merged_tombstones), and cost 1.6 MB. All of them cost 6 MB."""
            replica.wait_for_rest()
            replica.restart()
            return self.read_by(replica, look) < 2 * MIB
        look()
        self.assertLess(self.read_by(replica, look), MIB / 2)
        wait_until(is_cheap_after_restart, 'the tombstones stay', 3 * DEADLINE_S)


if __name__ == '__main__':
    unittest.main(verbosity=2)
