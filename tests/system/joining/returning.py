"""The cases of joining_members_test.sh."""

import shutil

import tls_harness as tls
from launcher import wait_until
from named_hosts import PEER_PORT, UNAVAILABLE, Case, Host, names_of


class Newcomers(Case):
    def test_a_lost_disk_is_replaced_and_the_events_say_so(self):
        hosts = self.found(self.hosts())
        old, new = self.replace_disk(hosts[2], hosts)
        self.expect_keys(hosts)
        self.wait_for_event(hosts, f'replica {new} at kv3.test has replaced replica {old}')

    def test_the_own_name_may_lead_to_loopback_as_on_debian(self):
        hosts = self.hosts()
        for each in hosts:
            each.plug_in(each.name, '127.0.1.1').publish()
        self.replace_disk(self.found(hosts)[0], hosts)
        self.expect_keys(hosts)

    def test_a_member_without_a_vote_is_not_ready_and_keeps_its_id(self):
        hosts = first, _, third = self.found(self.hosts())
        third.lose_disk()
        third.machine.block(*PEER_PORT)
        learner = self.wait_for_learner(third.up(), first)
        third.wait_until_it_says('no leader')
        third.kill()
        third.up().wait_until_it_says('no leader')
        third.machine.unblock(*PEER_PORT)
        wait_until(third.is_ready, 'it does not get ready')
        self.assertIn((learner, True), [(row['id'], row['votes']) for row in self.rows(third)])
        self.assertEqual(self.wait_for_voters(hosts)[third.name], learner)

    def test_a_second_host_cannot_take_the_name_of_a_running_member(self):
        hosts = *others, third = self.found(self.hosts())
        ids = self.wait_for_voters(hosts)
        twin = Host(self, third.name, third.join, folder='twin').plug_in()
        self.dns.publish({third.name: [third.host, twin.host]})
        twin.up().wait_until_it_says(f'replica {ids[third.name]}', 'is up')
        self.expect_empty(twin)
        self.assertEqual(self.wait_for_voters(hosts), ids)

        third.kill()  # no refusal is final
        twin.publish()
        self.assertGreater(self.wait_for_voters([*others, twin])[twin.name], max(ids.values()))
        self.expect_keys([twin])

    def test_the_name_must_lead_to_the_caller(self):
        hosts = first, _, third = self.with_one_name(self.hosts(), 'all.test')
        rows = self.rows(self.found(hosts))
        third.kill()
        caller = Host(self, third.name, folder='caller').plug_in()
        self.with_one_name([*hosts, caller], 'all.test')
        caller.up().wait_until_it_says(f'{third.name} does not lead to the caller')
        self.expect_empty(caller)
        self.assertEqual(self.rows(first), rows)

    def test_a_host_outside_of_join_needs_member_add(self):
        hosts = self.found(self.hosts())
        ids = self.wait_for_voters(hosts)
        outsider = self.host('other.test', f'{names_of(hosts)},other.test').up()
        outsider.wait_until_it_says('--join', 'member add')
        self.expect_empty(outsider)
        self.assertEqual(self.wait_for_voters(hosts), ids)

        self.rkv(0, hosts, 'member', 'add', outsider.name)
        self.wait_for_voters([*hosts, outsider])
        self.expect_keys([outsider])

    def test_a_join_without_id_or_name_takes_no_row_of_another_host(self):
        added, other, stranger = (self.host(f'{each}.test') for each in ('added', 'other', 'far'))
        self.trusted.append(other.host)
        hosts = self.found(self.hosts(2))
        self.rkv(0, hosts, 'member', 'add', added.name, '--no-wait')
        stranger.launch('--join', names_of(hosts), '--id', 3).wait_for_log('only for its host')
        other.launch('--join', names_of(hosts)).wait_for_log(r'added\.test.*--id')
        self.assertFalse(other.has_replica())
        self.assertFalse(self.rows(hosts)[-1]['joined'])
        self.wait_for_voters([*hosts, added.launch('--join', names_of(hosts))])


class Directories(Case):
    def test_a_name_that_differs_from_its_row_needs_a_move(self):
        hosts = *_, third = self.found(self.hosts())
        ids = self.wait_for_voters(hosts)
        third.stop()
        old_name, third.name = third.name, 'new.test'
        said = third.publish().run(2, '--name', third.name, '--join', third.join)
        self.assertIn(old_name, said)
        self.assertIn(f'member move {ids[old_name]} new.test', said)

        self.rkv(0, hosts[:2], 'member', 'move', ids[old_name], third.name)
        third.up()
        self.assertEqual(self.wait_for_voters(hosts)[third.name], ids[old_name])

    def expect_kept_until_emptied(self, host, hosts, reason):
        """It stays out with the data that it has, and its log names the way back."""
        rows = self.rows(hosts[0])
        identity = (host.data / 'store/IDENTITY').read_bytes()  # RocksDB draws it for a new state
        host.up().wait_until_it_says(reason)
        host.wait_for_log(f'empty {host.data}')
        self.rkv(UNAVAILABLE, host, '--timeout', 0.5, 'health')
        host.stop()
        self.assertEqual((host.data / 'store/IDENTITY').read_bytes(), identity)
        self.assertEqual(self.rows(hosts[0]), rows)

        host.empty()
        host.up()
        self.assertGreater(self.wait_for_voters(hosts)[host.name], max(row['id'] for row in rows))
        self.expect_keys([host])

    def test_an_old_copy_is_kept(self):
        hosts = *_, third = self.found(self.hosts())
        third.stop()
        shutil.copytree(third.data, 'copy')
        for number in range(2):
            third.up()
            self.wait_for_voters(hosts)
            self.rkv(0, third, 'put', 'later', number)
            third.stop()
        shutil.rmtree(third.data)
        shutil.move('copy', third.data)
        self.expect_kept_until_emptied(third, hosts, 'old copy')

    def test_the_directory_of_a_removed_member_is_kept(self):
        hosts = *others, third = self.found(self.hosts())
        said = self.rkv(0, others, 'member', 'remove', self.wait_for_voters(hosts)[third.name])
        third.wait_until_it_says('removed')
        third.stop()
        self.wait_for_voters(others)
        self.expect_kept_until_emptied(third, hosts, 'removed')
        self.assertIn('--join', said)  # how to shut the host out

    def test_empty_hosts_join_a_replica_that_has_recovered_alone(self):
        hosts = *lost, survivor = self.found(self.hosts())
        self.expect_keys([survivor])
        before = self.status_of(survivor)['cluster']
        for each in lost:
            each.lose_disk()
        for each in lost:
            each.up()
        for each in lost:
            each.wait_for_log('--recover-alone')
        self.expect_empty(*lost)

        survivor.stop()
        survivor.run(0, '--recover-alone', '--yes')
        survivor.up()
        self.wait_for_voters(hosts)
        self.expect_keys(hosts)
        self.assertNotEqual(self.status_of(survivor)['cluster'], before)


if __name__ == '__main__':
    tls.main()
