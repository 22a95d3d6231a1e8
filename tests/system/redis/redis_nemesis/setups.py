"""The set-ups of Redis, each with two gateways: how they start, and when they are whole."""

import binascii
import itertools
import re

from processes import FACTOR, LOCAL, Process, Redis, Violation, free_port, wait_until

# After this time a gateway takes a server as down.
REQUEST_TIMEOUT_MS = 1000 * FACTOR
# After this time Sentinels or a cluster begin a failover. Pauses without one are shorter.
FAILOVER_TIMEOUT_MS = 3000 * FACTOR
PROMOTION = re.compile('(?:MASTER|PRIMARY) MODE enabled|Failover election won|Taking over the')
SLOTS = 16384


def tag_of(slot):
    """A part of a key that puts the key into this slot of a Redis Cluster."""
    return next(f'{{{number}}}' for number in itertools.count()
                if binascii.crc_hqx(b'%d' % number, 0) % SLOTS == slot)


class Setup:
    """What all set-ups have."""

    name = ''
    is_cluster = False

    def __init__(self, programs, folder):
        self.programs = programs
        self.folder = folder
        self.processes = []
        self.servers = []  # those that keep the data
        self.gateways = []

    def add_redis(self, *options):
        # Redis writes to its file before it answers, and the page cache outlives kill -9. With
        # "everysec" it may put off that write while a sync is under way.
        server = Redis('redis', self.programs.redis, self.folder)
        server.base = ['--port', server.port, '--bind', LOCAL, '--save', '', '--appendonly', 'yes',
                       '--appendfsync', 'no', '--repl-diskless-sync-delay', 0, *options]
        self.processes.append(server)
        return server

    def start_gateways(self, option, servers, *options):
        for _ in range(2):
            gateway = Process('gateway', self.programs.rkvd, self.folder)
            gateway.base = [
                '--replication', 'redis', '--listen', gateway.address,
                '--rpcbind', 'off', '--request-timeout-ms', REQUEST_TIMEOUT_MS,
                '--answer-timeout-ms', REQUEST_TIMEOUT_MS // 2,
                option, ','.join(server.address for server in servers), *options]
            self.processes.append(gateway)
            self.gateways.append(gateway)
            gateway.launch()

    def close(self):
        for process in self.processes:
            process.kill()

    def check_alive(self):
        for process in self.processes:
            process.check_alive()

    def check_strays(self):
        """Raises a Violation if a gateway has written to a server that is not its own."""

    def promotions(self):
        """How often a replica has become a primary. The logs also show one that did not last."""
        return sum(len(PROMOTION.findall(server.log_file.read_text(errors='replace')))
                   for server in self.servers)

    def primary(self):
        """The primary that has the first keys of the load."""
        return next(server for server in self.servers if server.is_primary())

    def replicas_of(self, primary):
        return [server for server in self.servers
                if server.call('ROLE')[:3] == ['slave', LOCAL, primary.port]]

    def restart(self, server, primary=None):
        """Starts a killed server, as a replica if a primary is given."""
        server.start(*['--replicaof', LOCAL, primary.port] if primary else [])

    def is_whole(self):
        """Whether each replica follows a primary, and each server has its data in its file."""
        self.check_alive()
        infos = {server.port: server.info() for server in self.servers}
        primaries = [info for info in infos.values() if info['role'] == 'master']
        for info in infos.values():
            if info['aof_rewrite_in_progress'] != '0' or info['aof_rewrite_scheduled'] != '0':
                return False
            if info['role'] == 'slave' and (
                    info['master_link_status'] != 'up' or
                    info['master_replid'] != infos[int(info['master_port'])]['master_replid']):
                return False
        online = sum('state=online' in value for info in primaries for value in info.values())
        return len(primaries) == (3 if self.is_cluster else 1) and \
            online == len(infos) - len(primaries)

    def settle(self):
        wait_until(self.is_whole, 'the Redis servers are not whole')

    def wait_for_copies(self):
        """Returns when every replica has all that its primary has now."""
        def offset(server):
            return int(server.info('INFO', 'replication')['master_repl_offset'])

        for primary in filter(Redis.is_primary, self.servers):
            wanted = offset(primary)
            for replica in self.replicas_of(primary):
                wait_until(lambda: offset(replica) >= wanted, f'{replica.name} lags behind')


class ByHand(Setup):
    """A primary and two replicas. An operator chooses the next primary."""

    name = 'hand'

    def start_servers(self):
        self.servers = [self.add_redis() for _ in range(3)]
        self.servers[0].start()
        for replica in self.servers[1:]:
            self.restart(replica, self.servers[0])
        wait_until(lambda: Setup.is_whole(self), 'the replicas get no state')

    def start(self):
        self.start_servers()
        self.start_gateways('--redis', self.servers)


class WithSentinels(ByHand):
    """A primary, two replicas and three Sentinels."""

    name = 'sentinels'
    SERVICE = 'rkv'

    def start(self):
        self.start_servers()
        self.sentinels = [self.start_sentinel() for _ in range(3)]
        self.start_gateways('--redis', self.sentinels, '--redis-sentinel', self.SERVICE)

    def start_sentinel(self):
        sentinel = Redis('sentinel', self.programs.redis, self.folder)
        sentinel.base = ['sentinel.conf', '--sentinel']
        (sentinel.folder / 'sentinel.conf').write_text(
            f'port {sentinel.port}\nbind {LOCAL}\n'
            f'sentinel monitor {self.SERVICE} {LOCAL} {self.servers[0].port} 2\n'
            f'sentinel down-after-milliseconds {self.SERVICE} {FAILOVER_TIMEOUT_MS}\n'
            f'sentinel failover-timeout {self.SERVICE} {2 * FAILOVER_TIMEOUT_MS}\n'
            f'sentinel parallel-syncs {self.SERVICE} 2\n')
        self.processes.append(sentinel)
        sentinel.start()
        return sentinel

    def chosen(self):
        """The primary that all Sentinels name, or None."""
        ports = {int(sentinel.call('SENTINEL', 'GET-MASTER-ADDR-BY-NAME', self.SERVICE)[1])
                 for sentinel in self.sentinels}
        return next((server for server in self.servers if ports == {server.port}), None)

    def is_whole(self):
        if not super().is_whole() or self.chosen() is not self.primary():
            return False
        for sentinel in self.sentinels:
            words = sentinel.call('SENTINEL', 'MASTER', self.SERVICE)
            view = dict(zip(words[::2], words[1::2]))
            if (view['flags'], view['num-slaves'], view['num-other-sentinels']) != \
                    ('master', '2', '2'):
                return False
        return True


class Cluster(Setup):
    """Three primaries with a replica each, and a guest: a server that joins and leaves."""

    name = 'cluster'
    is_cluster = True

    def start(self):
        self.bus_ports = {}
        self.servers = [self.start_node() for _ in range(6)]
        self.guest = self.start_node()
        self.has_guest = False
        for number, server in enumerate(self.servers):
            server.call('CLUSTER', 'SET-CONFIG-EPOCH', number + 1)
        for number, server in enumerate(self.servers[:3]):
            server.call('CLUSTER', 'ADDSLOTSRANGE', SLOTS * number // 3,
                        SLOTS * (number + 1) // 3 - 1)
        for one, other in itertools.combinations(self.servers, 2):
            self.meet(one, other)
        wait_until(self.agrees, 'the servers do not find one another')
        for primary, replica in zip(self.servers[:3], self.servers[3:]):
            replica.call('CLUSTER', 'REPLICATE', primary.call('CLUSTER', 'MYID'))
        self.start_gateways('--redis-cluster', self.servers[:3])

    def start_node(self):
        bus_port = free_port()
        server = self.add_redis(
            '--cluster-enabled', 'yes', '--cluster-port', bus_port,
            '--cluster-node-timeout', FAILOVER_TIMEOUT_MS, '--cluster-replica-validity-factor', 0,
            '--cluster-allow-replica-migration', 'no')
        self.bus_ports[server] = bus_port
        server.start()
        return server

    def meet(self, one, other):
        one.call('CLUSTER', 'MEET', LOCAL, other.port, self.bus_ports[other])

    def members(self):
        return self.servers + [self.guest] * self.has_guest

    def agrees(self):
        """Whether all members see the same members, roles, slots and epoch, and no failure."""
        views = set()
        for member in self.members():
            state = member.info('CLUSTER', 'INFO')
            nodes = [line.split() for line in member.call('CLUSTER', 'NODES').splitlines()]
            if state['cluster_state'] != 'ok' or len(nodes) != len(self.members()) or any(
                    node[2].removeprefix('myself,') not in ('master', 'slave') for node in nodes):
                return False
            views.add((state['cluster_current_epoch'],
                       frozenset((node[0], node[3], *node[8:]) for node in nodes)))
        return len(views) == 1

    def is_whole(self):
        return super().is_whole() and self.agrees()

    def owner(self, slot):
        ranges = self.servers[0].call('CLUSTER', 'SLOTS')
        port = next(owner[1] for first, last, owner, *_ in ranges if first <= slot <= last)
        return next(member for member in self.members() if member.port == port)

    def primary(self):
        return self.owner(0)

    def restart(self, server, primary=None):
        server.start()  # the cluster tells it its role

    def check_strays(self):
        if not self.has_guest and (keys := self.guest.call('KEYS', '*')):
            raise Violation(f'{self.guest.name} is not in the cluster, and has {len(keys)} keys, '
                            f'such as {min(keys)}')


SETUPS = {setup.name: setup for setup in (ByHand, WithSentinels, Cluster)}
