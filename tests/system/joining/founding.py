"""The cases of joining_founding_test.sh."""

import os

import tls_harness as tls
from launcher import wait_until
from named_hosts import CALLS_TO_CLIENT_PORTS, PEER_PORT, UNAVAILABLE, Case, names_of


class Founding(Case):
    def begin_init_at_paused(self, host):
        """Returns when --init has left its mark, which the paused rkvd cannot take."""
        host.pause()
        before = set(os.listdir(host.data))
        init = host.begin('--init')
        wait_until(lambda: set(os.listdir(host.data)) - before, '--init leaves no mark')
        return init

    def test_empty_hosts_wait_for_init(self):
        hosts = self.start_empty(self.hosts())
        self.expect_empty(*hosts)
        for each in hosts:
            each.wait_for_log('--init')
        for command in ('put', 'a', '1'), ('get', 'a'), ('status',), ('member', 'list'):
            self.assertIn('--init', self.rkv(UNAVAILABLE, hosts[0], '--timeout', 0.5, *command))
        hosts[2].stop()
        self.start_empty(hosts[2:])

        hosts[1].run(0, '--init')
        self.assertEqual([row['votes'] for row in self.rows(hosts[1])], [True] * 3)
        ids = self.wait_for_voters(hosts)
        for each in hosts[0], hosts[2]:
            self.wait_for_event(hosts, f'{each.name} has joined as replica {ids[each.name]}')

    def test_a_client_passes_an_empty_first_server(self):
        hosts = self.found(self.hosts())
        empty, = self.start_empty([self.host('other.test', 'other.test')])
        servers = names_of([empty, *hosts])
        self.rkv(0, servers, 'put', 'a', '1')
        self.assertEqual(self.rkv(0, servers, 'get', 'a').strip(), '1')
        for command in ('ls',), ('health',), ('status',), ('member', 'list'), ('backup', 'dump'):
            self.rkv(0, servers, *command)

    def test_init_needs_an_answer_of_every_host(self):
        hosts = first, second, third = self.hosts()
        self.dns.publish({third.name: []})
        self.start_empty(hosts[:2])
        self.assertIn(third.name, first.run(1, '--init'))
        third.publish()
        self.assertRegex(first.run(1, '--init'), f'{third.name}.*refused')

        self.start_empty([third])
        second.pause()
        self.assertIn(second.name, first.run(1, '--init'))
        second.resume()

        self.expect_empty(*hosts)  # a failed --init does not take effect later
        first.run(0, '--init')

    def test_init_takes_no_earlier_answer_for_a_failed_look_up(self):
        """A name for all hosts may have had only the founder then."""
        host, = self.start_empty(self.with_one_name(self.hosts(1), 'all.test'))
        host.wait_for_rounds()
        self.dns.publish({host.join: []})
        self.assertIn(host.join, host.run(1, '--init'))
        self.expect_empty(host)

    def test_init_needs_the_founder_among_the_names(self):
        hosts = self.start_empty(self.hosts(2))
        outsider, = self.start_empty([self.host('other.test', names_of(hosts))])
        self.assertIn('--join', outsider.run(1, '--init'))
        self.expect_empty(outsider, *hosts)

    def test_init_needs_a_waiting_rkvd(self):
        never_started, killed = self.hosts(2)
        never_started.data.mkdir()
        self.start_empty([killed])
        killed.kill()
        for init in [each.begin('--init') for each in (never_started, killed)]:
            self.assertRegex(self.outcome(init, 1), 'no rkvd')
        self.assertEqual(never_started.files(), {})
        self.expect_empty(*self.start_empty([never_started, killed]))

    def test_a_mark_from_before_a_start_is_void(self):
        hosts = self.start_empty(self.hosts(2))
        init = self.begin_init_at_paused(hosts[0])
        init.kill()
        init.wait()
        hosts[0].kill()
        self.start_empty(hosts[:1])
        self.expect_empty(*hosts)
        hosts[0].run(0, '--init')

    def test_init_changes_nothing_in_a_cluster(self):
        hosts = first, second, third = self.found(self.hosts())
        ids = self.wait_for_voters(hosts)
        self.assertIn('has a replica', first.run(1, '--init'))
        second.stop()
        before = second.files()
        self.assertIn('has a replica', second.run(1, '--init'))
        self.assertEqual(second.files(), before)
        second.up()

        outsider = self.host('other.test', f'{names_of(hosts)},other.test').up()
        outsider.wait_until_it_says('member add')
        self.assertIn('has a replica of cluster', outsider.run(1, '--init'))
        self.expect_empty(outsider)
        self.assertEqual(self.wait_for_voters(hosts), ids)
        self.expect_keys([third])

    def test_two_inits_at_once_found_one_cluster_at_most(self):
        hosts = self.hosts()
        for _ in range(3):
            self.start_empty(hosts)
            inits = [self.begin_init_at_paused(each) for each in hosts[:2]]
            for each in hosts[:2]:
                each.resume()
            said = [each.communicate() for each in inits]
            statuses = sorted(each.returncode for each in inits)
            self.assertIn(statuses, ([0, 1], [1, 1]), said)
            if statuses == [1, 1]:
                self.assertFalse(any(each.has_replica() for each in hosts), said)
                hosts[1].run(0, '--init')
            self.wait_for_voters(hosts)
            self.assertEqual(len({self.status_of(each)['cluster'] for each in hosts}), 1)
            for each in hosts:
                each.lose_disk()

    def test_init_outlasts_crashes_of_the_founder(self):
        hosts = founder, *others = self.start_empty(self.hosts())
        for each in others:
            each.machine.block(CALLS_TO_CLIENT_PORTS, *PEER_PORT)
        init = founder.begin('--init')
        cluster = self.status_of(founder)['cluster']
        founder.kill()  # before anybody has joined
        founder.up()

        for each in others:
            each.machine.unblock(CALLS_TO_CLIENT_PORTS)
        self.wait_for_learner(others[0], founder)
        founder.kill()  # before anybody else votes
        self.assertIsNone(init.poll())
        for each in others:
            each.machine.unblock(*PEER_PORT)
        founder.up()
        self.outcome(init, 0)
        self.assertEqual([row['votes'] for row in self.rows(founder)], [True] * 3)
        self.assertEqual({self.status_of(each)['cluster'] for each in hosts}, {cluster})

    def test_a_host_joins_neither_of_two_clusters(self):
        hosts = first, second, third = self.hosts()
        for each in first, second:
            each.join = each.name
            self.found([each])
            each.stop()
            each.join = names_of([each, third])  # so each would take the third
            self.wait_for_voters([each.up()])
        third.up().wait_until_it_says('two clusters')
        third.wait_for_log('two clusters')
        self.expect_empty(third)
        self.assertEqual([len(self.rows(each)) for each in hosts[:2]], [1, 1])

        second.stop()
        self.wait_for_voters([first, third])


class Options(Case):
    def test_name_needs_join_and_paxos(self):
        host, = self.hosts(1)
        self.assertIn('--join', host.run(2, '--name', host.name))
        for replication in '2pc', 'forward':
            self.assertIn('paxos', host.run(2, '--name', host.name, '--join', host.name,
                                            '--replication', replication))
        self.assertFalse(host.data.exists())

    def test_create_and_id_found_nothing_beside_name(self):
        host, = self.hosts(1)
        host.base += ['--id', 7, '--create', '--cluster-id', tls.CLUSTER_ID]
        self.expect_empty(*self.start_empty([host]))
        host.run(0, '--init')
        self.assertNotEqual(self.status_of(host)['cluster'], tls.CLUSTER_ID)

    def refused_single_replica(self):
        """Two hosts. The first has a single replica with a key, as a fresh package makes it."""
        hosts = first, _ = self.hosts(2)
        wait_until(first.launch('--listen', 7411).is_ready, 'it does not serve')
        self.rkv(0, first, 'put', 'first', 'one')
        first.stop()
        said = first.run(2, '--name', first.name, '--join', first.join)
        self.assertIn('empty', said)
        self.assertIn(f'member move 1 {first.name}', said)
        return hosts

    def test_a_single_replica_may_be_emptied(self):
        hosts = self.refused_single_replica()
        hosts[0].empty()
        self.start_empty(hosts)[0].run(0, '--init')
        self.rkv(1, hosts, 'get', 'first')

    def test_a_single_replica_keeps_its_keys_after_a_move(self):
        hosts = first, second = self.refused_single_replica()
        wait_until(first.launch('--listen', 7411).is_ready, 'it does not serve')
        self.rkv(0, first, 'member', 'move', 1, first.name)
        first.stop()
        self.wait_for_voters([first.up(), second.up()])
        self.expect_keys(hosts)


if __name__ == '__main__':
    tls.main()
