"""The cases of joining_defaults_test.sh. $RELEASED_BUILD has the programs of 0.5.0."""

import os
import subprocess

import tls_harness as tls
from launcher import DEADLINE_S, wait_until
from named_hosts import DENIED, RKV, Case, Load, names_of

OLD_RKVD, OLD_RKV = (f'{os.environ["RELEASED_BUILD"]}/{name}' for name in ('rkvd', 'rkv'))


def run(*command):
    return subprocess.run([*map(str, command)], text=True, capture_output=True, check=False,
                          stdin=subprocess.DEVNULL, timeout=3 * DEADLINE_S)


class Defaults(Case):
    def old_cluster(self):
        self.trusted = []
        hosts = self.hosts()
        for each in hosts:
            each.up(program=OLD_RKVD)
        for each in hosts:
            each.wait_until_it_says('--init')
        self.assertEqual(run(*hosts[0].machine.prefix, OLD_RKVD, '--data-dir', hosts[0].data,
                             '--init').returncode, 0)
        self.wait_for_voters(hosts)
        return hosts

    def load_of_old_client(self, hosts, transport):
        def put(key, value):
            client = OLD_RKV, '-s', names_of(hosts), '-t', transport, '--timeout', DEADLINE_S
            written, read = run(*client, 'put', key, value), run(*client, 'get', key)
            return read.stdout.strip() != value and written.stderr + read.stderr
        load = Load(put)
        self.addCleanup(load.stop)
        return load

    def restart(self, host, hosts, **how):
        host.stop()
        host.up(**how)
        self.wait_for_voters(hosts)

    def test_no_call_fails(self):
        hosts = self.old_cluster()
        loads = [self.load_of_old_client(hosts, each) for each in ('tcp', 'udp')]
        loads.append(self.load_through_gateway(hosts)[1])
        old = {'program': OLD_RKVD}
        for restarted, how in (hosts[:2], {}), (hosts[:2], old), (hosts, {}):
            for each in restarted:
                self.restart(each, hosts, **how)
                for load in loads:
                    self.expect_writes(hosts, load)
            if how:
                self.rkv(0, hosts, 'lease', 'list')
        self.assertEqual({each['version'] for each in self.json_of(hosts, 'status')}, {'0.6.0'})
        self.rkv(DENIED, hosts, 'lease', 'list')
        self.assertEqual([load.failures for load in loads], [[], [], []])

    def test_a_restore_keeps_versions_once_all_are_upgraded(self):
        hosts = self.old_cluster()
        for value in 'one', 'two':
            self.rkv(0, hosts, 'put', 'k', value)
        self.rkv(0, hosts, 'backup', 'all.dump')
        self.assertEqual(run(OLD_RKV, 'load', '--dry-run', 'all.dump').returncode, 0)
        for upgraded, version in (hosts[:2], 1), (hosts[2:], 2):
            for each in upgraded:
                self.restart(each, hosts)
            ended = run(*hosts[0].machine.prefix, RKV, '-s', names_of(hosts), 'restore', '--yes',
                        '--no-backup', 'all.dump')
            self.assertEqual((ended.returncode, 'version 1' in ended.stderr), (0, version == 1),
                             ended.stderr)
            for each in hosts:
                entry = wait_until(lambda: self.json_of(each, 'get', 'k'), each.log)
                self.assertEqual(entry['version'], version)


if __name__ == '__main__':
    tls.main()
