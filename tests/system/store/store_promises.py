"""The promises of the store on a large cluster made small. Verdicts count bytes and files."""

import os
import random
import re
import shutil
import subprocess
import time
import unittest

import access_calls as calls
import launcher
import store_cluster as store
from launcher import DEADLINE_S, wait_until
from store_cluster import MIB, names, puts

RKVD = f'{os.environ["BUILD"]}/failpoints/rkvd'
MEMORY_MB = 128
BALLAST = names('ballast/', 2000, 500)  # these keys do not fit into the cache
LEVEL_060 = (1 << 21) - 1


def spawn_small(command, log, env):
    return launcher.spawn(command, log, {'RKVD_THRESHOLD_DIVISOR': '64', **(env or {})})


class Case(unittest.TestCase):
    def make(self, count, *options):
        replicas = store.make_cluster(count, RKVD, '--memory-mb', MEMORY_MB, *options,
                                      starter=spawn_small)
        for each in replicas:
            self.addCleanup(each.kill)
        return replicas

    def start(self, replicas):
        """With the ballast, and after a restart."""
        store.start_all(replicas)
        replicas[0].run(puts(BALLAST, 2000))
        store.equal_hash(replicas)
        for each in replicas:
            each.stop()
        store.start_all(replicas)
        return replicas

    def single(self, *options):
        return self.start(self.make(1, *options))[0]

    def rkv(self, replica, *arguments):
        result = replica.rkv('--timeout', 3 * DEADLINE_S, *arguments)
        self.assertEqual(result.returncode, 0, result.stderr)
        return result.stdout


class Damage(Case):
    def test_each_kind_of_read_leads_to_a_repair(self):
        replicas = self.start(self.make(3, '--compare-s', 0))
        hurt = replicas[2]
        replicas[0].run(puts(names('long/', 200), 5000))
        for pattern, read in (('*.sst', ['get', '--prefix', 'ballast/']),
                              ('*.blob', ['get', *names('long/', 200)[:64]]),
                              ('*.sst', ['status', '--state-hash'])):
            before = store.equal_hash(replicas)
            hurt.restart()
            hurt.wait_for_rest()  # a merge after the start replaces files
            for path, size in hurt.files(pattern).items():
                if size > 100_000:
                    store.flip_byte(path)
            hurt.rkv('--timeout', 1, *read)
            hurt.wait_for_log('the state of replica . is complete')
            hurt.wait_to_serve()
            self.assertEqual(store.equal_hash(replicas), before)
            self.assertEqual(hurt.log().count('gets the state of another one'), 1)

    def test_an_io_error_leaves_no_mark(self):
        replicas = self.start(self.make(3, '--compare-s', 0))
        hurt = replicas[2]
        hurt.restart(failpoints='reader_before_key=fail@20')
        hurt.rkv('--timeout', 1, 'get', *BALLAST[:40])
        self.assertEqual(hurt.process.wait(DEADLINE_S), 1)
        hurt.launch().wait_to_serve()
        self.assertNotIn('damaged', hurt.log())

    def test_a_replica_without_peers_stops_and_keeps_its_state(self):
        replica = self.single()
        replica.wait_for_rest()
        tables = replica.files('*.sst')
        store.flip_byte(max(tables, key=tables.get))
        replica.rkv('--timeout', 1, 'get', '--prefix', 'ballast/')
        self.assertEqual(replica.process.wait(DEADLINE_S), 1)
        self.assertFalse(replica.files('DAMAGED'))

    def test_the_history_outlives_an_io_error_and_its_loss_is_logged(self):
        replica = self.single()
        files = replica.files('history/*')
        replica.restart(failpoints='history_before_read=fail@200')
        watch = calls.watch('quiet/', 'quiet0', start=1)
        while (status := replica.ask(watch).status) == 'OK':
            pass
        self.assertEqual(status, 'REVISION_GONE')
        replica.wait_for_log('cannot read the history')
        self.assertEqual(replica.ask(watch).status, 'OK')
        self.assertEqual(replica.files('history/*'), files)
        store.flip_byte(max(files), 0)
        replica.restart()
        replica.wait_for_log('the history in .* loses its older part')


class Space(Case):
    def test_deletes_end_a_full_disk(self):
        for size in (2000, 16_000):
            replicas = self.make(1)
            self.mount_disk(replicas[0], 500)
            replica, = self.start(replicas)
            count = 10 * MIB // size
            replica.run(puts(names('gone/', count) + names('stays/', 4 * count), size))
            replica.status(True)
            replica.wait_for_rest()
            # The reserve is 64 MiB for each 20 MiB of files.
            replica.leave_free(replica.state_bytes() * 64 // 20 - 10 * MIB)
            self.wait_for_put(replica, 'UNAVAILABLE')
            self.rkv(replica, 'del', '--prefix', 'gone/')
            self.wait_for_put(replica, 'OK')
            replica.stop()

    def overflow_a_follower(self):
        """Its disk is too small for the puts that the others take. Then those are deleted."""
        first, _, full = replicas = self.make(3)
        self.mount_disk(full, 130)
        self.start(replicas)
        # The puts go to the leader. A follower that lags would restart with another's state.
        wait_until(lambda: first.rkv('member', 'move-leader', 1).returncode == 0,
                   'replica 1 does not take the lead')
        first.run(puts(names('gone/', 1600), 100_000))
        # By now the others may have dropped the writes that it lacks.
        no_room = re.compile('no room to catch up|cannot fetch the state.*its disk has room for')
        wait_until(lambda: full.check_alive() or no_room.search(full.status().trouble),
                   lambda: full.status().trouble, 3 * DEADLINE_S)
        self.rkv(first, 'del', '--prefix', 'gone/')
        return replicas, full

    def test_an_overflowed_follower_catches_up_when_it_has_room(self):
        replicas, full = self.overflow_a_follower()
        subprocess.run(['mount', '-o', 'remount,size=600M', full.data], check=True)
        full.wait_to_serve(9 * DEADLINE_S)
        store.equal_hash(replicas)

    def test_an_overflowed_follower_may_fetch_the_smaller_state(self):
        replicas, full = self.overflow_a_follower()
        full.stop()
        shutil.rmtree(full.store)
        full.store.mkdir()
        full.launch().wait_to_serve(9 * DEADLINE_S)
        store.equal_hash(replicas)

    @staticmethod
    def mount_disk(replica, size_mib):
        subprocess.run(['mount', '-t', 'tmpfs', '-o', f'size={size_mib}M', 'disk', replica.data],
                       check=True)

    @staticmethod
    def wait_for_put(replica, status):
        wait_until(lambda: replica.ask(calls.put('key')).status == status,
                   f'a put does not end as {status}', 3 * DEADLINE_S)

    def test_deleted_space_comes_back_without_further_writes(self):
        for size, restarts in ((2000, False), (5000, False), (5000, True)):
            replica = self.single()
            keys = names('key/', 20 * MIB // size)
            random.Random(1).shuffle(keys)
            replica.run(puts(keys, size))
            replica.status(True)
            gone = [key for key in keys if not key.endswith('0')]
            replica.run(store.in_transactions(map(calls.del_step, gone)))
            if restarts:
                replica.restart()
            before = replica.status(True).state_hash
            wait_until(lambda: not replica.is_reclaiming(), 'it goes on merging', 3 * DEADLINE_S)
            self.assertLess(replica.state_bytes(), 10 * MIB)  # for 7 MiB of data
            self.assertEqual(replica.status(True).state_hash, before)
            replica.stop()

    def test_the_number_of_files_follows_the_size(self):
        replica, = replicas = self.make(1)
        store.start_all(replicas)
        for key in names('key/', 250):
            replica.run(puts([key], 5000))
            before = replica.status(True).state_hash
        wait_until(lambda: len(replica.files('*.blob')) < 110, 'the files are not merged')
        self.assertEqual(replica.status(True).state_hash, before)


class Work(Case):
    def test_a_slow_follower_lags_within_its_memory(self):
        replicas = self.start(self.make(3, '--history-mb', 0))
        leader, slow, _ = store.leader_first(replicas)
        slow.restart(failpoints='reader_before_key=delay:1000')
        leader.run(puts(BALLAST, 1))
        leader.run([calls.put('long', bytes(MIB))] * MEMORY_MB, 2)
        self.assertLess(slow.status().applied, leader.status().applied)
        if not os.environ.get('SANITIZED'):
            self.assertLess(slow.peak_mib(), MEMORY_MB)
        slow.kill()
        slow.launch().wait_to_serve(3 * DEADLINE_S)
        store.equal_hash(replicas)

    def read_for_a_caller_that_leaves(self, replica, all_calls):
        """The bytes that the replica reads. It sees the calls only when their client has left."""
        before = replica.wait_for_rest()
        with replica.client() as client:
            client.null()
            replica.pause()
            for xid, call in enumerate(all_calls):
                store.send(client, xid, call)
        replica.resume()
        return replica.wait_for_rest() - before

    def test_watches_end_with_their_caller(self):
        replica = self.single()
        watches = [calls.watch(f'{number}/', f'{number}0', start=1) for number in range(500)]
        self.assertLess(self.read_for_a_caller_that_leaves(replica, watches), 10 * MIB)

    def test_reads_end_with_their_caller(self):
        replica = self.single()
        keys = names('long/', 400)
        replica.run(puts(keys, 50_000))
        replica.status(True)
        replica.restart(failpoints='reader_before_key=delay:10')
        for reads in (map(calls.get, keys), store.in_transactions(map(calls.get_step, keys), 2)):
            self.assertLess(self.read_for_a_caller_that_leaves(replica, reads), 5 * MIB)

    def test_a_long_hash_is_no_outage_and_ends_with_its_caller(self):
        replica = self.single()
        replica.restart(failpoints='reader_before_hash=delay:25')
        before = replica.wait_for_rest()
        result = replica.rkv('--timeout', 3, 'status', '--state-hash')
        self.assertEqual(result.returncode, 3)
        self.assertIn('replica 1 is up, but was still hashing', result.stderr)
        self.assertNotIn('unreachable', result.stdout)
        self.assertLess(replica.wait_for_rest() - before, replica.state_bytes() / 2)

    def test_a_clean_stop_saves_and_a_start_with_a_lease_reads_little(self):
        replica = self.single()
        replica.run(puts(names('key/', 4000), 10_000))
        replica.run([calls.grant(7)])
        replica.run(puts(['leased'], 10, 7))
        replica.wait_for_rest()
        applied = replica.status().applied
        replica.restart()
        self.assertLess(replica.read_bytes(), replica.state_bytes() / 2)
        self.assertGreaterEqual(replica.status().durable, applied)

    def test_a_clean_stop_during_a_sync_of_the_log_saves(self):
        replica = self.single()
        replica.restart(failpoints='disk_before_sync=delay:200')
        replica.run(puts(['key'], 10))
        applied = replica.status().applied

        def written_at():
            return max(each.stat().st_mtime_ns for each in replica.store.glob('../log/*.log'))
        # A second after the last vote, the replica logs what is chosen.
        before, due = written_at(), time.monotonic() + 2
        wait_until(lambda: written_at() != before or time.monotonic() > due, replica.log)
        replica.restart()
        self.assertGreaterEqual(replica.status().durable, applied)

    def test_the_status_names_a_cache_that_is_full_of_leases(self):
        replica = self.single()
        while replica.ask(calls.grant()).status == 'OK':
            pass
        self.assertIn('leases take half of the cache', replica.rkv('status').stdout)


class History(Case):
    def test_a_large_delete_keeps_its_values_and_their_listing_reads_them_once(self):
        replica = self.single('--compare-s', 0)
        replica.run(puts(names('app/', 1500), 8000))
        listed = self.rkv(replica, 'get', '--prefix', 'app/')
        revision = replica.status(True).applied
        self.rkv(replica, 'del', '--prefix', 'app/')
        replica.run(puts(names('other/', 1000), 8000))
        replica.restart()
        before = replica.wait_for_rest()
        self.assertTrue(self.rkv(replica, 'get', '--at', revision, '--prefix', 'app/') == listed)
        self.assertLess(replica.read_bytes() - before, 1500 * 8000 * 1.5)

    def test_a_quiet_watch_reads_little_of_the_history(self):
        replica = self.single('--compare-s', 0)
        replica.run(puts(names('nodes/', 100) * 20, 8000))
        replica.run(puts(names('quiet/', 1), 10))
        replica.restart()
        before = replica.wait_for_rest()
        self.rkv(replica, 'watch', '--prefix', 'quiet/', '--from-revision', 1, '--count', 1)
        history_bytes = sum(replica.files('history/*').values())
        self.assertLess(replica.read_bytes() - before, history_bytes / 20)

    def test_its_age_outlives_a_restart(self):
        def age_ms():
            return replica.status().counters['history_age_ms']
        replica = self.single()
        wait_until(lambda: age_ms() >= 4000, 'the history does not age')
        began = time.monotonic()
        replica.restart()
        wait_until(lambda: age_ms() > 1000 * (time.monotonic() - began + 1), 'its age is lost')


class NewCluster(Case):
    def test_its_first_lock_works_with_a_replica_down(self):
        replicas = self.make(3)
        store.start_all(replicas)
        wait_until(lambda: replicas[0].status().applied > 0, 'it does not raise its level')
        replicas[2].kill()
        self.rkv(replicas[0], 'lock', 'name', '--', 'true')
        self.assertEqual(replicas[0].status().counters['level'], LEVEL_060)

    def test_a_restored_one_raises_its_level(self):
        source, = replicas = self.make(1, '--replication', '2pc')
        store.start_all(replicas)
        self.rkv(source, 'put', 'key', 'value')
        self.rkv(source, '--consistency', 'eventual', 'dump', 'plain.dump')
        replicas = self.make(3, '--restore', 'plain.dump')
        store.start_all(replicas)
        wait_until(lambda: all(each.status().counters['level'] == LEVEL_060
                               for each in replicas), 'it does not raise its level')


if __name__ == '__main__':
    unittest.main(verbosity=2)
