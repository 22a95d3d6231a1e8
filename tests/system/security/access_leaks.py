"""Ways around access rules that other stores have had, and those that rkv's design invites."""

import os

import access_calls as calls
import kv_client
from access_calls import ask
from tls_harness import (Case, as_client, certificate, main, peer_options, tls_options, wait_until,
                         write)

RULES = '''
name ann.test     read,write  a/
name bob.test     read,write  b/
name team.test    read,write  a/
name writer.test  write       a/
name split.test   read,write  a/
name split.test   read,write  a0
name high.test    read        "a\\xff"
name backup.test  read        ""
net  127.0.1.0/24 read,write  a/
name admin.test   admin
'''


class RulesCase(Case):
    def setUp(self):
        super().setUp()
        self.options = ['--access', write('rules', RULES), *tls_options('offer')]
        self.replica = self.single(*self.options)
        self.admin, self.ann = self.named('admin'), self.named('ann')
        self.wait_for_cluster([self.replica], *as_client(certificate('admin')))
        for key in (b'a/1', b'a/2', b'a/3', b'b/1', b'b/2', b'b/3'):
            self.admin.put(key, b'secret')

    def named(self, name):
        return self.replica.client(certificate(name))

    def expect(self, status, client, call):
        answer = ask(client, call)
        self.assertEqual(answer.status, status, f'{call}: {answer.reason}')
        return answer

    def change_rules(self, old, new):
        self.assertIn(old, RULES)
        write('rules', RULES.replace(old, new))
        self.replica.reload()


class Leaks(RulesCase):
    def test_each_part_of_a_transaction_counts(self):
        own, foreign = [calls.put_step('a/1')] * 63, [calls.put_step('b/1')]
        for call in (calls.txn(then=own + foreign), calls.txn(then=foreign + own),
                     calls.txn(then=own, otherwise=own + foreign),
                     calls.txn([calls.compare('a/1')] * 63 + [calls.compare('b/1')], own)):
            self.expect('DENIED', self.ann, call)
        self.assertEqual(self.admin.get(b'a/1').value, b'secret')
        self.expect('OK', self.ann, calls.txn([calls.compare('a/1')], own, own))

    def test_a_previous_value_is_a_read(self):
        writer = self.named('writer')
        lease = self.expect('OK', writer, calls.grant()).result.uhyper()
        for step in (calls.put_step('a/1', True), calls.del_step('a/1', True),
                     calls.put_leased_step('a/1', lease, True), calls.incr_step('a/1')):
            answer = self.expect('DENIED', writer, calls.txn(then=[step]))
            self.assertRegex(answer.reason, 'read')
        answer = self.expect('OK', writer, calls.txn(then=[calls.put_step('a/1')]))
        self.assertNotIn(b'secret', answer.result.data)

    def test_one_line_must_cover_a_range(self):
        def all_kinds(first, end):
            return (calls.page(first, end), calls.page(first, end, reverse=True, limit=1),
                    calls.page(first, end, what=2), calls.watch(first, end),
                    calls.txn(then=[calls.del_range_step(first, end)]))

        for bounds in (('a/', ''), ('a/2', ''), ('', 'a0'), ('a', 'a0'), ('a/', 'a0\0'),
                       ('a.\xff', 'a/2'), ('a/2', 'b/2')):
            for call in all_kinds(*bounds):
                self.expect('DENIED', self.ann, call)
        for call in all_kinds('a/', 'a1'):
            self.expect('DENIED', self.named('split'), call)
        for call in all_kinds('a/', 'a0') + all_kinds('a/1', 'a/2'):
            self.expect('OK', self.ann, call)
        high = self.named('high')
        self.expect('OK', high, calls.page('a\xff', 'b'))
        self.expect('DENIED', high, calls.page('a\xff', 'b\0'))

    def test_a_procedure_that_is_not_there_is_not_run(self):
        with self.assertRaisesRegex(kv_client.RpcError, 'PROC_UNAVAIL'):
            self.replica.client().call(max(calls.PROCEDURES.values()) + 1, calls.END)

    def test_an_answer_to_one_caller_is_not_served_to_another(self):
        bob = self.named('bob')
        for call in (calls.get('a/1'), calls.page('a/', 'a0'), calls.watch('a/', 'a0', start=1)):
            bob.xid = self.ann.xid
            self.expect('OK', self.ann, call)
            self.expect('DENIED', bob, call)

    def test_a_page_token_is_no_permission(self):
        bob = self.named('bob')
        for reverse in (False, True):
            for owner, thief, own, other in ((self.ann, bob, ('a/', 'a0'), ('b/', 'b0')),
                                             (bob, self.ann, ('b/', 'b0'), ('a/', 'a0'))):
                first = self.expect('OK', owner, calls.page(*own, reverse=reverse, limit=1))
                token = calls.keys_and_token(first)[1]
                self.expect('OK', owner, calls.page(*own, reverse=reverse, token=token))
                self.expect('DENIED', thief, calls.page(*own, reverse=reverse, token=token))
                answer = ask(thief, calls.page(*other, reverse=reverse, token=token))
                keys = calls.keys_and_token(answer)[0] if answer.status == 'OK' else []
                self.assertEqual([key for key in keys if not key.startswith(other[0])], [])

    def test_each_page_is_checked(self):
        first = self.expect('OK', self.ann, calls.page('a/', 'a0', limit=1))
        _, token = calls.keys_and_token(first)
        self.change_rules('ann.test     read,write', 'ann.test write')
        self.expect('DENIED', self.ann, calls.page('a/', 'a0', token=token))

    def test_a_retry_is_checked_before_its_answer_is_looked_up(self):
        call = calls.txn(then=[calls.put_step('a/1', True)],
                         operation=calls.new_operation(self.ann))
        for _ in range(2):
            self.assertIn(b'secret', self.expect('OK', self.ann, call).result.data)
        self.expect('DENIED', self.named('bob'), call)
        self.change_rules('ann.test     read,write', 'ann.test write')
        self.assertNotIn(b'secret', self.expect('DENIED', self.ann, call).result.data)
        self.change_rules('', '')
        self.assertIn(b'secret', self.expect('OK', self.ann, call).result.data)
        self.assertEqual(self.admin.get(b'a/1').key_version, 2)

    def begin_watch(self, client):
        """Returns when the replica holds the call."""
        name, arguments = calls.watch('a/', 'a0', start=self.admin.status().applied + 1,
                                      wait_ms=20000)
        client.transport.send(kv_client.encode_call(0, kv_client.KV_PROG, 1,
                                                    calls.PROCEDURES[name], arguments))
        client.null()

    def test_a_waiting_watcher_loses_its_right(self):
        team = self.named('team')
        self.begin_watch(self.ann)
        self.begin_watch(team)
        self.change_rules('ann.test     read,write', 'ann.test write')
        position = self.admin.put(b'a/1', b'later').position
        self.assertNotIn(b'later', self.ann.transport.receive())
        self.expect('DENIED', self.ann, calls.watch('a/', 'a0', start=position))
        # A watcher that keeps its right calls again, and misses nothing.
        answer = calls.answer_of(kv_client.decode_reply(team.transport.receive())[1])
        self.assertEqual(answer.status, 'UNAVAILABLE', answer.reason)
        answer = self.expect('OK', team, calls.watch('a/', 'a0', start=position))
        self.assertIn(b'later', answer.result.data)

    def test_rkv_watch_ends_when_it_loses_its_right(self):
        watcher = self.spawn([os.environ['RKV'], '-s', self.replica.address,
                              *as_client(certificate('ann')), 'watch', '--prefix', 'a/'], 'events')
        wait_until(lambda: self.admin.put(b'a/1', b'before') and os.path.getsize('events'), 'event')
        self.change_rules('ann.test     read,write', 'ann.test write')
        self.admin.put(b'a/1', b'later')
        wait_until(lambda: watcher.poll() is not None, 'rkv watch ends')
        with open('events', encoding='utf-8') as events:
            said = events.read()
        self.assertEqual(watcher.returncode, 5, said)
        self.assertNotIn('later', said)

    def test_a_refusal_does_not_tell_whether_a_key_exists(self):
        tried = (calls.get('b/1'), calls.get('b/1', calls.words(2)), calls.delete('b/1'),
                 calls.put('b/1'), calls.page('b/1', 'b/2'), calls.txn([calls.compare('b/1')]),
                 calls.txn(then=[calls.incr_step('b/1')]))

        def refusals():
            return [self.expect('DENIED', self.ann, call).result.data[4:] for call in tried]

        with_key = refusals()
        self.admin.delete(b'b/1')
        self.assertEqual(refusals(), with_key)


class Leases(RulesCase):
    def uses(self, lease):
        return (calls.renew(lease), calls.read_lease(lease),
                calls.txn(then=[calls.put_leased_step('a/leased', lease)]), calls.revoke(lease))

    def grant(self, client):
        return self.expect('OK', client, calls.grant()).result.uhyper()

    def expect_owner(self, lease, owner, others):
        """Ends the lease."""
        self.expect('OK', owner, calls.txn(then=[calls.put_leased_step('a/held', lease)]))
        for other in others:
            for call in self.uses(lease):
                self.assertNotIn(b'a/held', self.expect('DENIED', other, call).result.data)
        self.expect('NOT_FOUND', self.admin, calls.get('a/leased'))
        self.expect('OK', self.admin, calls.get('a/held'))
        for call in self.uses(lease):
            self.expect('OK', owner, call)
        self.expect('NOT_FOUND', self.admin, calls.get('a/held'))

    def test_the_owner_is_a_name_or_else_an_address(self):
        here, there = (self.replica.client(source=f'127.0.1.{host}') for host in (1, 2))
        team = self.named('team')
        ann_elsewhere = self.replica.client(certificate('ann-2', 'DNS:ann.test'),
                                            source='127.0.1.1')
        self.expect_owner(self.grant(self.ann), ann_elsewhere, [team, here])
        self.expect_owner(self.grant(here), self.replica.client(source='127.0.1.1'), [there, team])
        self.expect_owner(self.grant(self.ann), self.admin, [team])
        self.expect_owner(self.grant(self.admin), self.admin, [self.ann])

    def test_an_own_lease_does_not_renew_a_foreign_one(self):
        team = self.named('team')
        foreign = self.grant(self.ann)
        answer = ask(team, calls.renew(self.grant(team), foreign))
        self.assertEqual(answer.status, 'DENIED')

    def test_a_lease_is_not_taken_over_by_its_number(self):
        lease, team = self.grant(self.ann), self.named('team')
        self.assertNotEqual(ask(team, calls.grant(lease)).status, 'OK')
        self.expect_owner(lease, self.ann, [team])

    def test_a_reader_of_all_keys_learns_only_the_ttl_of_a_foreign_lease(self):
        lease, backup = self.grant(self.ann), self.named('backup')
        self.expect('OK', self.ann, calls.txn(then=[calls.put_leased_step('a/held', lease)]))
        self.expect('DENIED', backup, calls.read_lease(lease))
        only_ttl = calls.array([calls.hypers(lease, 3600_000, 0) + calls.words(0)])
        result = self.expect('OK', backup, calls.read_ttl(lease)).result
        self.assertEqual(result.take(len(only_ttl)), only_ttl)
        self.assertEqual(result.take(8), calls.array([]) + calls.words(False))
        result = self.expect('OK', backup, calls.read_ttls(12345, lease)).result
        self.assertEqual(result.take(len(only_ttl)), only_ttl)
        self.expect('NOT_FOUND', backup, calls.read_ttl(12345))
        self.expect('DENIED', self.named('team'), calls.read_ttl(lease))
        self.expect('INVALID', backup, calls.read_ttl(lease, wants_keys=True))
        self.expect('INVALID', self.admin, calls.read_ttl(0, wants_all=True))

    def test_owners_outlast_restarts(self):
        leases = [self.grant(self.ann) for _ in range(2)]
        for lease, end in zip(leases, (self.crash, self.replica.stop)):
            end()
            self.restart(*self.options)
            self.expect_owner(lease, self.named('ann'), [self.named('team')])

    def test_a_lease_from_before_the_rules_has_no_owner(self):
        self.replica.stop()
        self.restart(*tls_options('offer'))
        lease = self.grant(self.named('ann'))
        self.replica.stop()
        self.restart(*self.options)
        self.expect_owner(lease, self.named('team'), [])

    def expect_out_of_reach(self, lease, key, client):
        for call in (calls.read_lease(lease), calls.revoke(lease)):
            self.assertNotIn(key, self.expect('DENIED', client, call).result.data)
        self.expect('OK', self.admin, calls.get(key))

    def test_a_lease_without_an_owner_gives_no_right_on_its_keys(self):
        self.replica.stop()
        self.restart(*tls_options('offer'))
        lease = self.grant(self.admin)
        for key in ('a/held', 'b/held'):
            self.expect('OK', self.admin, calls.txn(then=[calls.put_leased_step(key, lease)]))
        self.replica.stop()
        self.restart(*self.options)
        self.expect_out_of_reach(lease, b'b/held', self.named('ann'))
        self.admin.delete(b'b/held')
        self.expect('DENIED', self.named('writer'), calls.read_lease(lease))
        self.expect('OK', self.named('writer'), calls.revoke(lease))

    def test_an_own_lease_does_not_outlast_the_right_on_its_keys(self):
        lease = self.grant(self.ann)
        self.expect('OK', self.ann, calls.txn(then=[calls.put_leased_step('a/held', lease)]))
        self.change_rules('ann.test     read,write  a/', 'ann.test     read,write  c/')
        self.expect_out_of_reach(lease, b'a/held', self.ann)

    def crash(self):
        self.replica.process.kill()
        self.replica.process.wait()

    def restart(self, *options):
        self.replica.start(*options)
        self.wait_for_cluster([self.replica], *as_client(certificate('admin')))
        self.admin = self.named('admin')


class Clusters(Case):
    def test_each_replica_knows_the_owner_of_a_lease(self):
        replicas = self.secure_cluster(3, '--access', write('rules', RULES))
        ann, team = as_client(certificate('ann')), as_client(certificate('team'))
        lease = self.rkv(0, replicas[0], *ann, 'lease', 'grant', '600').strip()
        for each in replicas:
            for command in (['lease', 'renew', lease], ['lease', 'show', lease],
                            ['put', '--lease', lease, 'a/k', 'v']):
                self.rkv(5, each, *team, *command)
                self.rkv(0, each, *ann, *command)
            self.rkv(5, each, *team, 'lease', 'revoke', lease)
        self.rkv(0, replicas[2], *ann, 'lease', 'revoke', lease)

    def test_only_an_admin_sees_the_keys_in_doubt(self):
        first, second = self.members(2, '--replication', '2pc', '--access', write('rules', RULES))
        first.start(*tls_options(), *peer_options(),
                    program=f'{os.environ["BUILD"]}/failpoints/rkvd',
                    env={'RKVD_FAILPOINTS': 'twopc_before_decision=kill'})
        second.start(*tls_options(host=second.host), *peer_options(host=second.host))
        admin, bob = second.client(certificate('admin')), second.client(certificate('bob'))
        self.spawn([os.environ['RKV'], '-s', first.address, *as_client(certificate('ann')),
                    'put', 'a/hidden', 'v'], 'put')
        doubts = wait_until(lambda: admin.status().protocol.in_doubt, second.log)
        self.assertEqual([doubt.key for doubt in doubts], [b'a/hidden'])
        self.assertEqual([doubt.key for doubt in bob.status().protocol.in_doubt], [b''])
        for call in (calls.status(), calls.health(False), calls.health(True)):
            self.assertNotIn(b'hidden', ask(bob, call).result.data)
        said = self.try_rkv(second, *as_client(certificate('bob')), '--timeout', '1', 'status')
        self.assertIn('a key is in doubt', said.stdout)
        self.assertNotIn('hidden', said.stdout + said.stderr)


if __name__ == '__main__':
    main()
