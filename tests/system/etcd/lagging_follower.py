"""The case of etcd_lagging_follower_test.sh."""

import os

import launcher
import tls_harness as harness
from json_client import Client, revision_of

BUILD = os.environ['BUILD']
WARNING = 'one more failure would stop writes until replica 3 has caught up'


class LaggingFollower(harness.Case):
    def test_reads_pass_the_commands_for_other_keys(self):
        first, second, follower = replicas = self.members(3, '--memory-mb', '1024')
        first.start()
        second.start()
        follower.start(program=f'{BUILD}/failpoints/rkvd',
                       env={'RKVD_FAILPOINTS': 'store_before_write=delay:60000'})
        self.wait_for_cluster(replicas)
        self.rkv(0, first, 'member', 'move-leader', '1')
        gateway = launcher.Server('gateway', f'{BUILD}/rkv-etcd', starter=self.spawn)
        gateway.start('-s', follower.address, '--listen', gateway.address)
        etcd, writer = Client(gateway.address), first.client()
        self.addCleanup(etcd.close)
        for key in b'calm', b'changed':
            etcd.put(key, b'old')
        self.assertNotIn(WARNING, self.rkv(0, first, 'status'))

        for number in range(300):
            writer.put(b'ballast/%d' % (number % 8), bytes(1 << 20))
            if number % 8 == 0 and WARNING in self.rkv(0, first, 'status'):
                break
        revision = etcd.put(b'changed', b'new')  # at the leader
        self.assertIn(WARNING, self.rkv(0, first, 'status'))

        for _ in range(3):
            reply = etcd.call('kv/range', key=b'calm')
            self.assertEqual(reply['kvs'][0]['value'], b'old')
            self.assertGreaterEqual(revision_of(reply), revision)
        self.assertEqual(self.rkv(0, follower, 'get', 'calm').strip(), 'old')
        self.rkv(3, follower, '--timeout', '1', 'get', 'changed')
        self.assertEqual(etcd.call('kv/range', key=b'changed')['kvs'][0]['value'], b'new')
        self.assertLess(follower.client().status().applied, revision)
        self.assertNotIn('another cluster', gateway.log())


if __name__ == '__main__':
    harness.main()
