"""The case of joining_pods_test.sh."""

import itertools

import tls_harness as tls
from launcher import wait_until
from named_hosts import PEER_PORT, UNAVAILABLE, UNKNOWN, Case, Host, step

SERVICE = 'rkv.test'  # headless: it has the addresses of all pods, ready or not
CACHE_LAGS_S = itertools.cycle((0.5, 2.5, 1.5, 1))


class Pod(Host):
    """Each start has a new address. Its volume stays, and is the root of a file system."""

    def __init__(self, case, ordinal):
        super().__init__(case, f'rkv-{ordinal}.{SERVICE}', SERVICE)
        self.data.mkdir()
        self.empty()

    def empty(self):
        super().empty()
        (self.data / 'lost+found').mkdir(mode=0o700)

    def publish(self):
        running = [each.host for each in self.case.all_hosts if each.machine]
        self.case.dns.publish({self.name: [self.host] if self.machine else [], SERVICE: running})

    def create(self, blocked=()):
        self.plug_in(self.name)
        self.machine.block(*blocked)
        self.case.dns.lag_s[self.host] = next(CACHE_LAGS_S)
        self.publish()
        return self.up()

    def delete(self, is_lost=False):
        if is_lost:
            self.lose_disk()
        else:
            self.stop()
        self.machine.unplug()
        self.machine = None
        self.publish()


class Pods(Case):
    def restart(self, pods, lost=()):
        """All of them are gone before the first comes back."""
        for each in pods:
            each.delete(each in lost)
        for each in pods:
            each.create()

    def create_cluster(self):
        pods = [Pod(self, ordinal).create() for ordinal in range(3)]
        for each in pods:
            each.wait_until_it_says('--init')
        wait_until(self.dns.is_current, 'the names are late')
        pods[0].run(0, '--init')
        self.assertEqual([row['votes'] for row in self.rows(pods)], [True] * 3)
        return pods

    def expect_cluster(self, pods, new=()):
        """The pods are the voters of the same cluster as before. Only `new` have new ids."""
        ids = self.wait_for_voters(pods)
        for each in pods:
            if each in new:
                self.assertGreater(ids[each.name], max(self.ids.values(), default=0), ids)
            else:
                self.assertEqual(ids[each.name], self.ids[each.name], ids)
        self.ids.update(ids)
        self.assertEqual({each['cluster'] for each in self.json_of(pods, 'status')}, {self.cluster})
        self.expect_writes(pods, self.load)

    def test_the_life_of_a_stateful_set(self):
        step('1. create')
        pods = self.create_cluster()
        self.ids, self.cluster = {}, self.status_of(pods[0])['cluster']
        self.load = self.start_load(SERVICE)
        self.expect_cluster(pods, new=pods)
        self.lose_and_restart(pods)
        self.scale(pods)
        self.lose_too_many(pods)
        self.assertGreater(self.dns.late_answers, 0)
        self.assertGreater(self.dns.stale_answers, 0)

    def lose_and_restart(self, pods):
        step('2. the founder is lost')
        self.restart(pods[:1], lost=pods[:1])
        self.expect_cluster(pods, new=pods[:1])

        step('3. all restart')
        self.restart(pods)
        self.expect_cluster(pods)

        step('4. all restart, and one is lost')
        self.restart(pods, lost=pods[1:2])
        self.expect_cluster(pods, new=pods[1:2])

        step('5. it is lost again while it joins')
        pods[1].delete(is_lost=True)
        pods[1].create(blocked=PEER_PORT)
        self.ids['the learner'] = self.wait_for_learner(pods[1], pods[0])
        self.restart(pods[1:2], lost=pods[1:2])
        self.expect_cluster(pods, new=pods[1:2])

        step('6. all restart, and the last of the first disks is lost')
        self.restart(pods, lost=pods[2:])
        self.expect_cluster(pods, new=pods[2:])

    def scale(self, pods):
        step('7. from 3 to 5')
        more = [Pod(self, ordinal).create() for ordinal in (3, 4)]
        self.expect_cluster(pods + more, new=more)

        step('8. two of five are lost')
        lost = [pods[0], more[0]]
        self.restart(lost, lost)
        self.expect_cluster(pods + more, new=lost)

        step('9. from 5 to 3')
        for each in reversed(more):
            self.rkv(0, pods, 'member', 'remove', self.ids[each.name])
            each.delete(is_lost=True)
        self.expect_cluster(pods)

    def lose_too_many(self, pods):
        step('10. two of three are lost: no write works, and the third keeps the data')
        self.load.stop()
        self.expect_keys(pods, self.load.acknowledged)
        self.restart(pods[:2], lost=pods[:2])
        wait_until(self.dns.is_current, 'the names are late')
        self.expect_empty(*pods[:2])
        put = self.try_rkv(SERVICE, '--timeout', 2, 'put', 'without', 'majority')
        self.assertIn(put.returncode, (UNAVAILABLE, UNKNOWN))
        self.assertFalse(pods[2].is_ready())
        self.expect_keys(pods[2:], self.load.acknowledged)
        self.assertIn('has a replica of cluster', pods[0].run(1, '--init'))

        step('11. all are lost: there is no new cluster')
        self.restart(pods, lost=pods)
        wait_until(self.dns.is_current, 'the names are late')
        self.expect_empty(*pods)
        for each in pods:
            each.wait_until_it_says('--init')
        self.rkv(UNAVAILABLE, SERVICE, '--timeout', 1, 'put', 'without', 'cluster')


if __name__ == '__main__':
    tls.main()
