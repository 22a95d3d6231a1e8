"""The case of joining_state_test.sh."""

import json
import os

import tls_harness as tls
from launcher import wait_until
from named_hosts import JOIN_DEADLINE_S, Case

# More than the cache of these options holds, and than the two segments that a log keeps.
SMALL_MEMORY = ['--memory-mb', 128, '--log-keep-mb', 1, '--history-mb', 1]
VALUES, VALUE_BYTES = 800, 60_000


class LargeState(Case):
    def fill(self, hosts):
        with open('values', 'w', encoding='ascii') as file:
            for number in range(VALUES):
                print(f'large/{number}', os.urandom(VALUE_BYTES // 2).hex(), sep='\t', file=file)
        self.rkv(0, hosts, '--timeout', JOIN_DEADLINE_S, 'load', 'values')
        wait_until(lambda: all(each.get('cut') for each in self.hashed_statuses(hosts)),
                   'the logs are not truncated')
        for each in self.json_of(hosts, 'status'):
            self.assertLess(each['counters']['cache_bytes'], VALUES * VALUE_BYTES)

    def hashed_statuses(self, hosts):
        """A hash also has the states saved."""
        return self.json_of(hosts, '--timeout', JOIN_DEADLINE_S, 'status', '--state-hash')

    def test_a_lost_disk_gets_the_whole_state_beside_a_gateway(self):
        hosts = lost, *others = self.hosts()
        for each in hosts:
            each.base += [*SMALL_MEMORY, '--state-mb-per-s', 20]
        self.fill(self.found(hosts))
        gateway, load = self.load_through_gateway(hosts)  # it prefers the host that is lost
        old_id = self.wait_for_voters(hosts)[lost.name]

        lost.lose_disk()
        new_id = self.wait_for_learner(lost.up(), others)
        wait_until(lost.is_ready, 'it does not get ready', JOIN_DEADLINE_S)
        self.assertIn((new_id, True), [(row['id'], row['votes']) for row in self.rows(lost)])
        self.assertRegex(lost.log(), r'the state of replica \d+ is complete')
        self.assertGreater(self.wait_for_voters(hosts)[lost.name], old_id)

        others[0].kill()  # so the gateway needs the new member
        self.expect_writes([lost, others[1]], load)
        load.stop()
        others[0].up()
        self.wait_for_voters(hosts)
        wait_until(lambda: len({each['state_hash'] for each in self.hashed_statuses(hosts)}) == 1,
                   'the states differ', tolerated=KeyError)
        members = json.loads(self.ask(gateway, 'cluster/member/list').text)['members']
        self.assertEqual(len(members), 3, members)


if __name__ == '__main__':
    tls.main()
