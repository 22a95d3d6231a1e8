"""One caller takes nothing from the others. Without access rules, a caller is its address."""

import itertools
import os
import struct
import subprocess

import access_calls as calls
from access_calls import ask
from tls_harness import DEADLINE_S, Case, main, wait_until

GREEDY = '127.0.1.7'
MIB = 1 << 20
CLIENT_NUMBERS = itertools.count(1)


def crc32c(data):
    crc = 0xffffffff
    for byte in data:
        crc ^= byte
        for _ in range(8):
            crc = crc >> 1 ^ 0x82f63b78 * (crc & 1)
    return crc ^ 0xffffffff


def first_sequence(client):
    return struct.unpack('>Q', ask(client, calls.bare('SESSION')).result.take(8))[0]


def long_result(client):
    """A short write of a new client, whose result has 1 MiB."""
    sequence = first_sequence(client)
    return calls.txn(then=[calls.get_step('long'), calls.put_step('seen')],
                     operation=calls.hypers(next(CLIENT_NUMBERS), sequence, sequence))


class Results(Case):
    def fill_at_each_replica(self, *options):
        replicas = self.members(3, *options)
        for each in replicas:
            each.start()
        self.wait_for_cluster(replicas)
        other = replicas[0].client()
        self.assertEqual(ask(other, calls.put('long', bytes(MIB))).status, 'OK')
        for replica in replicas:
            greedy = replica.client(source=GREEDY)
            first = long_result(greedy)
            wait_until(lambda: ask(greedy, first).status == 'OK', replica.log)
            answers = (ask(greedy, long_result(greedy)) for _ in range(100))
            refusal = next(each for each in answers if each.status == 'BUSY')
            self.assertRegex(refusal.reason, f'{GREEDY} has used up its share')
            self.assertNotEqual(ask(greedy, first).status, 'BUSY', 'a retry is refused')
        self.rkv(0, replicas, 'incr', 'counter')
        wait_until(lambda: ask(other, long_result(other)).status == 'OK', replicas[0].log)
        # The replica asks for the epochs that make room, whether it leads or not.
        wait_until(lambda: ask(greedy, long_result(greedy)).status == 'OK', replicas[2].log)

    def test_paxos(self):
        self.fill_at_each_replica('--epoch-s', '60')

    def test_2pc(self):
        self.fill_at_each_replica('--epoch-s', '60', '--replication', '2pc', '--coordinator', '1')

    def test_a_client_that_frees_its_results_is_never_refused(self):
        replica = self.single()
        self.wait_for_cluster([replica])
        client = replica.client()
        ask(client, calls.put('long', bytes(MIB)))
        first = first_sequence(client)
        for sequence in range(first, first + 40):
            call = calls.txn(then=[calls.get_step('long'), calls.put_step('seen')],
                             operation=calls.hypers(1, sequence, sequence))
            self.assertEqual(ask(client, call).status, 'OK')
        self.assertEqual(first_sequence(client), first)


class Listings(Case):
    def setUp(self):
        super().setUp()
        self.replica = self.single()
        self.wait_for_cluster([self.replica])
        self.client, self.greedy = self.replica.client(), self.replica.client(source=GREEDY)
        for key in ('a/1', 'a/2', 'z/1', 'z/2', 'z/3'):
            ask(self.client, calls.put(key))

    def token(self, client, first='', end=''):
        return calls.keys_and_token(ask(client, calls.page(first, end, limit=1)))[1]

    def take_many_revisions(self):
        for _ in range(300):
            ask(self.greedy, calls.health(True))
            self.token(self.greedy, 'z/', 'z0')

    def expect_second_page(self, client, token):
        ask(self.client, calls.put('a/2', 'new'))
        answer = ask(client, calls.page('', '', limit=1, token=token))
        self.assertEqual(answer.status, 'OK', answer.reason)
        self.assertNotIn(b'new', answer.result.data)

    def test_a_made_up_token(self):
        own = self.token(self.greedy, 'z/', 'z0')
        ask(self.client, calls.put('z/3'))
        token = self.token(self.client)
        # Its own range and key, with the position and the number of the other listing.
        body = own[4:24] + token[24:36] + own[36:]
        made_up = calls.words(crc32c(body)) + body
        self.assertEqual(ask(self.greedy, calls.page('z/', 'z0', token=made_up)).status, 'OK')
        self.expect_second_page(self.client, token)

    def test_many_revisions_end_only_the_own_listings(self):
        own = self.token(self.greedy)
        ask(self.client, calls.put('z/3'))
        token = self.token(self.client)
        self.take_many_revisions()
        self.expect_second_page(self.client, token)
        self.assertEqual(ask(self.greedy, calls.page('', '', token=own)).status, 'REVISION_GONE')

    def test_a_listing_goes_on_from_another_address(self):
        self.expect_second_page(self.replica.client(source='127.0.1.8'), self.token(self.client))

    def test_a_backup_goes_on(self):
        for number in range(12):
            ask(self.client, calls.put(f'b/{number}', b'v' * MIB))
        with subprocess.Popen([os.environ['RKV'], '-s', self.replica.address, 'backup', '-'],
                              stdout=subprocess.PIPE) as backup:
            self.addCleanup(backup.kill)
            backup.stdout.read(100_000)  # it has begun, and waits for the pipe
            self.take_many_revisions()
            self.assertGreater(len(backup.stdout.read()), 11 * MIB)
            self.assertEqual(backup.wait(DEADLINE_S), 0)


if __name__ == '__main__':
    main()
