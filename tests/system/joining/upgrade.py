"""The cases of joining_upgrade_test.sh. $RELEASED_BUILD has the programs of 0.5.0."""

import os
import subprocess

import tls_harness as tls
from launcher import DEADLINE_S, wait_until
from named_hosts import Case, names_of

OLD_RKVD, OLD_RKV = (f'{os.environ["RELEASED_BUILD"]}/{name}' for name in ('rkvd', 'rkv'))
FILE_MAY_GO = '--replicas .*may go'


class Upgrade(Case):
    def old_rkv(self, servers, *arguments):
        """It must succeed. Returns its stdout."""
        ended = subprocess.run([OLD_RKV, '-s', names_of(servers), *arguments], text=True,
                               capture_output=True, check=False, timeout=3 * DEADLINE_S)
        self.assertEqual(ended.returncode, 0, (arguments, ended.stderr))
        return ended.stdout

    def roll(self, hosts, load, start):
        """Restarts each host in turn by start(host). The members stay, and no write fails."""
        ids = self.wait_for_voters(hosts)
        for each in hosts:
            each.stop()
            start(each)
            self.assertEqual(self.wait_for_voters(hosts), ids)
            self.expect_writes(hosts, load)
        self.assertEqual(load.failures, [])

    def status_text(self, hosts):
        return self.rkv(0, hosts, 'status')

    def start_old_cluster(self, hosts):
        """Returns its replicas file, and the options of each host."""
        file = tls.write('replicas', ''.join(f'{number} {each.name}\n'
                                             for number, each in enumerate(hosts, 1)))
        old_options = {each: ['--replicas', file, '--id', number, '--create',
                              '--cluster-id', tls.CLUSTER_ID]
                       for number, each in enumerate(hosts, 1)}
        for each in hosts:
            each.launch(*old_options[each], program=OLD_RKVD)
        self.wait_for_voters(hosts)
        return file, old_options

    def test_a_cluster_of_a_replicas_file(self):
        hosts = self.hosts()
        file, old_options = self.start_old_cluster(hosts)
        load = self.start_load(hosts, DEADLINE_S)
        self.assertNotRegex(self.status_text(hosts), FILE_MAY_GO)

        self.roll(hosts, load, lambda host: host.up(*old_options[host]))
        wait_until(lambda: not self.assertRegex(self.status_text(hosts), FILE_MAY_GO),
                   'status does not say that the file may go', tolerated=AssertionError)
        os.remove(file)
        self.roll(hosts, load, lambda host: host.up())
        self.assertNotRegex(self.status_text(hosts), FILE_MAY_GO)

        self.replace_disk(hosts[0], hosts)
        self.expect_writes(hosts, load)
        self.assertEqual(self.status_of(hosts[0])['cluster'], tls.CLUSTER_ID)

    def test_a_cluster_of_member_add(self):
        # rkvd-join makes such a cluster, and leaves --id and --join in the options.
        hosts = first, *others = self.hosts()
        wait_until(first.launch('--listen', 7411, program=OLD_RKVD).is_ready, 'it does not serve')
        self.old_rkv([first], 'member', 'move', '1', first.name)
        first.stop()
        wait_until(first.launch(program=OLD_RKVD).is_ready, 'it does not serve')
        for number, each in enumerate(others, 2):
            self.old_rkv([first], 'member', 'add', each.name, '--no-wait')
            each.base += ['--id', number]
            each.launch('--join', first.name, program=OLD_RKVD)
            self.wait_for_voters(hosts[:number])
        load = self.start_load(hosts, DEADLINE_S)

        self.roll(hosts, load, lambda host: host.up())
        for each in hosts[2], first:
            self.replace_disk(each, hosts)
            self.expect_writes(hosts, load)

    def test_an_old_client_passes_an_empty_first_server(self):
        hosts = self.found(self.hosts(2))
        servers = self.start_empty([self.host('other.test', 'other.test')]) + hosts
        self.old_rkv(servers, 'put', 'a', '1')
        self.assertEqual(self.old_rkv(servers, 'get', 'a').strip(), '1')
        self.assertIn('first', self.old_rkv(servers, 'ls'))
        self.assertIn(hosts[1].name, self.old_rkv(servers, 'member', 'list'))


if __name__ == '__main__':
    tls.main()
