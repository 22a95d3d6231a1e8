"""The first revision of a cluster that --init founds; see joining_revision_test.sh."""

import os

import http_harness
import launcher
import tls_harness as tls
from launcher import LOCAL, wait_until
from named_hosts import Case, names_of


class FirstRevision(Case):
    def start_gateway(self, hosts):
        gateway = launcher.Server('gateway', f'{os.environ["BUILD"]}/rkv-etcd', starter=self.spawn)
        return gateway.start('-s', names_of(hosts), '--listen', gateway.address)

    def test_gateways_make_no_write(self):
        """The changes of the member list take revisions, so the store does not stay at 1."""
        hosts = self.start_empty(self.hosts())
        gateways = [self.start_gateway(hosts[number:] + hosts[:number]) for number in range(3)]
        hosts[0].run(0, '--init')
        self.wait_for_voters(hosts)
        for each in *gateways, self.start_gateway(hosts):
            wait_until(lambda: http_harness.fetch(LOCAL, each.port, '/health').status == 200,
                       each.log)
        for each in hosts:
            self.assertIn('\nrkv_writes_worked_total 0\n', each.page('/metrics').text)


tls.main()
