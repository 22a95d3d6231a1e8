"""The case of joining_ready_test.sh."""

import tls_harness as tls
from launcher import DEADLINE_S, wait_until
from named_hosts import Case

WAIT_FOR_DOWN_S = 60  # Readiness::kWaitForDown


class Readiness(Case):
    def cluster(self, name):
        """Its leader is the first."""
        hosts = [self.host(f'{number}.{name}') for number in range(3)]
        self.found(self.with_one_name(hosts, name))
        return sorted(hosts, key=lambda each: self.status_of(each)['role'] != 'leader')

    def restart_at_new_address(self, host):
        """Returns when it serves. It is not ready then."""
        host.stop()
        host.machine.unplug()
        host.plug_in().publish().up()
        wait_until(lambda: self.try_rkv(host, 'health').returncode == 0, 'it does not serve')
        host.wait_until_it_says('has not reached it')

    def test_a_restarted_host_waits_for_all_that_serve(self):
        """Else a rollout stops the next host while a cache still hides this one from the third."""
        leader, hidden, third = self.cluster('stale.test')
        _, beside_down, down = self.cluster('down.test')
        self.dns.stuck[third.host, hidden.name] = [hidden.host]
        self.restart_at_new_address(hidden)
        down.kill()
        self.restart_at_new_address(beside_down)

        # The later start ends its wait for a member that is down. The earlier one goes on.
        wait_until(lambda: self.assertFalse(hidden.is_ready()) or beside_down.is_ready(),
                   'it waits for a member that is down', WAIT_FOR_DOWN_S + DEADLINE_S)
        hidden.wait_until_it_says('has not reached it')

        self.dns.stuck.clear()
        wait_until(hidden.is_ready, 'it does not get ready')
        leader.stop()
        self.rkv(0, [hidden, third], '--timeout', DEADLINE_S, 'put', 'during', 'the rollout')


if __name__ == '__main__':
    tls.main()
