"""A restore that is refused says why, and leaves the cluster and its directories as they were."""

import glob
import gzip
import os
import re
import shutil
import signal
import subprocess

from live_restore_calls import Step
from live_restore_harness import BACKUP, Cluster, kill, take_step
from tls_harness import DEADLINE_S, Case, Replica, main, read, wait_until, write


def empty_disk(replica):
    kill(replica)
    shutil.rmtree(replica.data)
    replica.start().wait_for_log('this replica does not serve')


class Files(Case):
    def test_bad_files(self):
        cluster = Cluster.with_backup(self)
        whole = read(BACKUP)
        for content, reason in (
                (b'', 'it is empty'),
                (b'key\tvalue\n', 'no dump and no snapshot'),
                (whole[:whole.rindex(b'{')], 'no end'),
                (whole[:whole.index(b'key/100')], 'line 102'),
                (whole.replace(b'saved', b'other', 1), 'hash'),
                (whole + whole, 'line 303'),
                (gzip.compress(whole)[:-4], 'cut')):
            cluster.expect_refusal(2, f'bad: .*{reason}', file=write('bad', content))
        cluster.expect_refusal(2, 'No such file', file='missing')
        cluster.expect_refusal(2, 'Is a directory', file='.')
        for option in '--prefix', '--from':
            cluster.rkv('dump', option, 'key/1', 'range.dump')
            cluster.expect_refusal(2, 'the dump of a range', file='range.dump')
        cluster.expect_refusal(2, 'TCP only', '-t', 'udp')
        self.assertEqual(glob.glob('*rkv-before*'), [])

        cluster.rkv('dump', 'other.dump')
        with cluster.restore_stopped_at(Step.PLAN) as run:
            shutil.copyfile('other.dump', BACKUP)
        run.expect_end(2, 'the file has changed')
        cluster.expect_old()

    def test_data_that_2pc_cannot_hold(self):
        source = Cluster.with_backup(self, count=1)
        cluster = Cluster.with_backup(self, '2pc', '--memory-mb', '128')
        for arguments, reason in ((('--ttl', '600', 'x'), 'leases'), (('x' * 2000,), 'long keys')):
            source.rkv('put', *arguments, 'value')
            source.rkv('backup', BACKUP)
            source.rkv('del', '--prefix', 'x')
            cluster.expect_refusal(2, f'{reason}.* need replication paxos')
        source.load((number, 'v' * 100_000) for number in range(800))
        source.rkv('backup', BACKUP)
        cluster.expect_refusal(6, 'of memory, and replica 1 has .*--memory-mb')
        cluster.expect_old()


class Circumstances(Case):
    def test_limit_of_size(self):
        cluster = Cluster.with_backup(self)
        with cluster.restore_stopped_at(Step.END) as run:
            cluster.rkv('limit', '20K')
        run.expect_end(3, 'limit of size have changed')
        cluster.expect_refusal(6, "the limit of size is 20.0 KiB.*'rkv limit'")
        cluster.expect_old()

    def test_member_down(self):
        cluster = Cluster.with_backup(self)
        kill(cluster.replicas[2])
        cluster.expect_refusal(3, 'all members must take part, but replica 3')
        cluster.replicas[2].launch()
        cluster.expect_old()

    def test_too_many_members_down(self):
        for replication, count in ('paxos', 3), ('paxos', 2), ('2pc', 3), ('forward', 3):
            with self.subTest(f'{count} of {replication}'):
                cluster = Cluster.with_backup(self, replication, count=count)
                left, *lost = cluster.replicas
                for each in lost:
                    kill(each)
                del cluster.replicas[1:]
                removal = ['member', 'remove', '2'] + ['--lost'] * (replication != 'paxos')
                for command in ['restore', '--yes', BACKUP], removal, ['status']:
                    [advice] = wait_until(lambda: re.findall(
                        'rkvd (--recover-alone --data-dir) DIR',
                        self.try_rkv(left, '--timeout', '1', *command).stderr)[:1], left.log)
                left.stop()
                subprocess.run([left.program, *advice.split(), left.data, '--yes'], check=True,
                               stdout=subprocess.DEVNULL)
                self.wait_for_writes(left.start())
                self.assertEqual(cluster.data(), cluster.old.data)
                cluster.restore()

    def test_too_many_empty_disks(self):
        for replication in 'paxos', '2pc':
            with self.subTest(replication):
                cluster = Cluster.with_backup(self, replication)
                first, second = cluster.replicas[:2]
                empty_disk(first)
                said = self.rkv(3, first, 'restore', '--yes', BACKUP)
                self.assertIn('rkv member replace 1', said)
                self.assertNotIn('--recover-alone', said)
                empty_disk(second)
                for command in ['status'], ['restore', '--yes', BACKUP]:
                    wait_until(lambda: re.search(
                        '2 of 3 members are down.*--recover-alone',
                        self.try_rkv(cluster.replicas, *command).stderr), str(command))

    def test_unfinished_change_of_members(self):
        cluster = Cluster.with_backup(self)
        with cluster.restore_stopped_at(Step.END) as run:
            cluster.name_member()
        run.expect_end(3, 'its members .* have changed')
        cluster.expect_refusal(3, 'change of members is not finished')
        cluster.rkv('member', 'remove', '4')
        cluster.expect_old()
        cluster.restore()

    def test_signals(self):
        cluster = Cluster.with_backup(self)
        for call, number in ((Step.PLAN, signal.SIGINT), (Step.PART, signal.SIGTERM),
                             (Step.END, signal.SIGHUP), ('RANGE', signal.SIGINT)):
            with cluster.restore_stopped_at(call) as run:
                run.process.send_signal(number)
            run.expect_end(3, 'interrupted.*\n.*nothing was changed')
            cluster.expect_old()
        self.assertEqual(glob.glob('*.part*'), [])

    def test_second_restore_and_writes_while_staging(self):
        cluster = Cluster.with_backup(self)
        with cluster.restore_stopped_at(Step.END) as run:
            cluster.begin_restore().expect_end(3, f'another restore under way, from .*{BACKUP}')
            cluster.change()
        run.expect_end(0, 'Restored')
        written_meanwhile = cluster.old.data
        cluster.expect_new()
        cluster.saved = written_meanwhile
        cluster.restore(file=glob.glob('rkv-before*')[0])

    def test_member_hangs_at_the_vote(self):
        cluster = Cluster.with_backup(self)
        with cluster.restore_stopped_at(Step.COMMIT) as run:
            cluster.replicas[1].pause()
        run.expect_end(3, 'replica 2.*\n.*nothing was changed')
        self.assertEqual(cluster.data(), cluster.old.data)
        cluster.replicas[1].resume()
        cluster.expect_old()

    def test_output_is_lost(self):
        cluster = Cluster.with_backup(self, count=1)
        for form in (), ('-w', 'json'):
            with open('/dev/full', 'wb') as full:
                status = subprocess.call(
                    [os.environ['RKV'], '-s', cluster.replicas[0].address, *form, 'restore',
                     '--yes', BACKUP], stdout=full, timeout=3 * DEADLINE_S)
            if status in (0, 4):
                cluster.expect_new()
            else:
                cluster.expect_old()

    def test_staging_fails(self):
        cluster = Cluster.with_backup(self)
        cluster.arm(cluster.replicas[1], 'restore_before_part=fail@1')
        cluster.begin_restore().expect_end(3, 'replica 2: a failpoint')
        cluster.expect_old()
        cluster.restore()


class Disks(Case):
    def mount(self, folder, size):
        os.mkdir(folder)
        subprocess.run(['mount', '-t', 'tmpfs', '-o', f'size={size}', 'disk', folder], check=True)

    def fill(self, folder, free_bytes):
        with open(f'{folder}/.filler', 'wb') as file:
            os.posix_fallocate(file.fileno(), 0, shutil.disk_usage(folder).free - free_bytes)

    def take_room(self, replica):
        self.fill(replica.data, 50 << 20)
        self.assertEqual(take_step(replica).disk_room, 0)

    def give_room(self, replica):
        os.remove(f'{replica.data}/.filler')
        wait_until(lambda: take_step(replica).disk_room > 64 << 20, replica.log)

    def refusal_when_full(self, replica, keys):
        """Adds keys until the disk is full. Returns the refusal of a restore.

        Returns None if a save has meanwhile given back the room that was held for it.
        """
        while True:
            key = f'junk/{len(keys)}'
            ended = self.try_rkv(replica, 'put', key, '@' + write('junk', os.urandom(900000)))
            if ended.returncode != 0:
                self.assertRegex(ended.stderr, 'nearly full')
                return self.refusal_for_room(replica, '--dry-run')
            keys.append(key)

    def refusal_for_room(self, replica, *options):
        ended = self.try_rkv(replica, 'restore', *options, BACKUP)
        self.assertIn(ended.returncode, (0, 6), ended.stderr)
        return ended.stderr if ended.returncode == 6 else None

    def test_no_room_at_a_member(self):
        replicas = self.members(3)
        disk = replicas[1].data
        self.mount(disk, '250M')
        cluster = Cluster(self, replicas)
        cluster.load([('key', 'saved')])
        cluster.save()
        self.take_room(replicas[1])
        cluster.expect_refusal(6, 'the disk of replica 2 has room for')
        self.give_room(replicas[1])
        cluster.expect_old()

        with cluster.restore_stopped_at(Step.PART) as run:
            wait_until(lambda: os.path.exists(f'{disk}/restore/store/CURRENT'), replicas[1].log)
            self.take_room(replicas[1])
        run.expect_end(6, 'replica 2: its disk has no more room')
        self.give_room(replicas[1])
        cluster.expect_old()

        with cluster.restore_stopped_at(Step.COMMIT) as run:
            self.take_room(replicas[1])
        run.expect_end(3, 'disk of replica 2.*\n.*nothing was changed')
        self.give_room(replicas[1])
        cluster.expect_old()
        cluster.restore()

    def test_a_disk_that_a_writer_has_filled(self):
        for replication in 'paxos', '2pc', 'forward':
            with self.subTest(replication):
                replica = Replica(self)
                replica.base += ['--replication', replication]
                self.mount(replica.data, '250M')
                cluster = Cluster(self, [replica])
                cluster.load([('key', 'saved')])
                cluster.save()
                junk = []
                said = wait_until(lambda: self.refusal_when_full(replica, junk), replica.log)
                words = {'P': ['junk/'], 'KEY...': junk}
                advice = re.search(r"'rkv (del [^']*)'", said)[1].split()
                cluster.rkv(*(each for word in advice for each in words.get(word, [word])))
                wait_until(lambda: not self.refusal_for_room(replica, '--yes', '--no-backup'),
                           replica.log)
                cluster.expect_new()
                replica.stop()
                subprocess.run(['umount', replica.data], check=True)

    def test_no_room_for_the_saved_copy(self):
        cluster = Cluster.with_backup(self)
        self.mount('full', '4K')
        self.fill('full', 0)
        os.chdir('full')
        said = cluster.rkv('restore', '--yes', f'../{BACKUP}', status=3)
        os.chdir('..')
        self.assertRegex(said, 'cannot be saved.*--no-backup.*No space')
        self.assertEqual(os.listdir('full'), ['.filler'])
        cluster.expect_old()


if __name__ == '__main__':
    main()
