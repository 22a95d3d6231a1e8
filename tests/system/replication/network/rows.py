"""The rows of the table: what happens to a cluster, and the most that it may cost rkv."""

import dataclasses
import itertools
import os
import re
import shutil

from hosts import address
from launcher import Violation, wait_until

ROWS = {}
SYNCS = 'fsync,fdatasync'


@dataclasses.dataclass
class Row:
    """Decorates a function that takes a Trial, and `settings` as keywords."""

    name: str
    elections: int
    gap_s: float  # without a successful put, or get, at a watched host
    may_fail: bool = False  # calls, for example after 1.5 s without a leader
    replicas: int = 3
    is_rkv_only: bool = False
    replaces_data: bool = False  # so no history is checked
    is_alone: bool = False  # it needs the processors, so no other trial runs meanwhile
    options: tuple = ()
    settings: dict = dataclasses.field(default_factory=dict)

    def __call__(self, function):
        self.act = lambda trial: function(trial, **self.settings)
        ROWS[self.name] = self
        return function

    def applies_to(self, system):
        return not (self.is_rkv_only and system == 'etcd')

    def allows(self, result):
        return (result['elections'] <= self.elections and result['gap_s'] <= self.gap_s
                and (self.may_fail or result['failures'] == 0))


def expect(condition, otherwise):
    if not condition:
        raise Violation(otherwise)


def far(round_trip_ms, **more):
    return {'round_trip_ms': round_trip_ms, **more}


def set_links(trial, **settings):
    """Their onset may cause one election, which does not count."""
    trial.hosts.all_links(**settings)
    trial.last(3)


def watch_followers(trial):
    """Returns the leader."""
    leader = trial.store.leaders()[-1]
    trial.watch(*set(trial.hosts.ids) - {leader})
    return leader

# ---- the leader fails ----------------------------------------------------------------------------


# Far candidates may both get a majority of promises, one after the other.
@Row('kill -9, round trips of 300 ms', 2, 4, True, settings=far(300))
@Row('kill -9, round trips of 150 ms', 2, 2, settings=far(150))
@Row('kill -9, round trips of 80 ms', 2, 1.5, settings=far(80))
def kill(trial, **settings):
    set_links(trial, **settings)
    trial.store.kill(watch_followers(trial))
    trial.last(10)


@Row('kill -9, syncs of 400 ms', 2, 5, True)
def kill_with_slow_syncs(trial):
    trial.delay_calls(SYNCS, 400)
    trial.store.await_service(trial.hosts.ids)
    trial.store.kill(watch_followers(trial))
    trial.last(15)


@Row('power cut, 1 MiB open at 0.7 Mbit/s', 3, 50, True, settings={'mbit': 0.7, 'seconds': 60})
@Row('power cut, 1 MiB open at 10 Mbit/s', 2, 6, True, settings={'mbit': 10, 'seconds': 15})
def cut_power_with_open_value(trial, mbit, seconds):
    """The leader is gone before its followers have heard that the value is chosen."""
    trial.hosts.link(2, 3, round_trip_ms=10, mbit=mbit)
    for follower in 2, 3:
        trial.hosts.one_way(1, follower, round_trip_ms=120)
    trial.watch(2, 3)
    trial.put_long(1024)
    trial.cut_power(1)
    trial.last(seconds)


@Row('the leader hangs', 1, 1.6)
def hang(trial):
    trial.hang(watch_followers(trial))
    trial.last(12)


@Row("the leader's disk stalls", 1, 1.5)
def stall_disk(trial):
    trial.delay_calls(SYNCS, 20_000, hosts=[1])
    trial.watch(2, 3)
    trial.last(7)
    expect(trial.store.leaders()[-1] != 1, 'it still leads')


@Row('status advises to move a far leader', 2, 3, True, is_rkv_only=True)
def follow_advice(trial):
    trial.hosts.links_of(1, **far(150))
    trial.watch()
    wanted = wait_until(lambda: re.search(r"move-leader ([23])'", trial.store.rkv('status')),
                        'there is no advice', deadline_s=10)[1]
    trial.store.move_leader(wanted)
    expect('move-leader' not in trial.store.rkv('status'), 'the advice stays')


@Row('move-leader, 300 ms, syncs of 400 ms', 4, 12, True)
def move_far_leader(trial):
    trial.delay_calls(SYNCS, 400)
    set_links(trial, **far(300))
    wanted = 2 if trial.store.leaders()[-1] == 1 else 1
    trial.watch()
    trial.store.move_leader(wanted)
    trial.last(5)
    expect(trial.store.leaders()[-1] == wanted, 'another replica leads')

# ---- nothing fails -------------------------------------------------------------------------------


TWO_PC = {'is_rkv_only': True, 'options': ('--replication', '2pc')}


# With 5 % loss, TCP may need four retransmissions of a segment. They take 3.5 s at 30 ms.
@Row('2pc, round trips of 300 ms', 0, 1.5, settings=far(300), **TWO_PC)
@Row('2pc, round trips of 150 ms', 0, 1, settings=far(150), **TWO_PC)
@Row('150 ms and 5 % loss', 0, 5, settings=far(150, loss_percent=5))
@Row('30 ms and 5 % loss', 0, 4, settings=far(30, loss_percent=5))
@Row('30 ms and 1 % loss', 0, 1.5, settings=far(30, loss_percent=1))
@Row('round trips of 300 ms', 0, 1.5, settings=far(300))
@Row('round trips of 240 ms', 0, 1.5, settings=far(240))
@Row('round trips of 200 ms', 0, 1, settings=far(200))
@Row('round trips of 150 ms', 0, 1, settings=far(150))
@Row('round trips of 80 ms', 0, 0.7, settings=far(80))
@Row('round trips of 30 ms', 0, 0.5, settings=far(30))
def steady(trial, **settings):
    set_links(trial, **settings)
    trial.watch()
    trial.last(20)


@Row('280 ms, one replica down', 0, 1.5, settings=far(280))
@Row('80 ms and 5 % loss, one down', 0, 4, settings=far(80, loss_percent=5))
@Row('80 ms and 1 % loss, one down', 0, 2, settings=far(80, loss_percent=1))
def steady_with_two(trial, **settings):
    trial.store.kill(3)
    set_links(trial, **settings)
    trial.watch(1, 2)
    trial.last(20)


@Row('three continents', 0, 1.5)
def three_continents(trial):
    for one, other, round_trip_ms in (1, 2, 90), (2, 3, 200), (1, 3, 280):
        trial.hosts.link(one, other, **far(round_trip_ms))
    trial.watch()
    trial.last(15)


@Row('a value of 1 MiB at 0.7 Mbit/s', 1, 20, True)
def slowest_value(trial):
    """Its Accept takes longer than every timer of a replica. Two copies would take 25 s."""
    set_links(trial, round_trip_ms=10, mbit=0.7)
    trial.watch()
    trial.put_long(1024)
    trial.last(28)


@Row('values of 1 MiB at 10 Mbit/s', 1, 4, settings={'mbit': 10, 'kib': 1024, 'count': 10})
@Row('values of 1 MiB at 100 Mbit/s', 1, 1.5, settings={'mbit': 100, 'kib': 1024, 'count': 50})
@Row('values of 100 KiB at 10 Mbit/s', 0, 1.5, settings={'mbit': 10, 'kib': 100, 'count': 100})
def long_values(trial, mbit, kib, count):
    trial.hosts.all_links(round_trip_ms=10, mbit=mbit)
    trial.watch()
    trial.put_long(kib, count)


@Row('values of 3 MiB at 100 Mbit/s', 1, 2.5, is_rkv_only=True)
def longest_values(trial):
    trial.hosts.all_links(round_trip_ms=10, mbit=100)
    trial.watch()
    for _ in range(10):
        trial.store.rkv('put', 'longest', '-', data=os.urandom(3 << 20))


@Row('the leader is behind 2 Mbit/s', 1, 3)
def narrow_leader(trial):
    trial.hosts.links_of(1, round_trip_ms=10, mbit=2)
    trial.watch()
    trial.put_long(100, 20)


@Row('a state of 10 MiB at 10 Mbit/s', 0, 1.5, is_rkv_only=True, settings={'loses_state': True})
@Row('a catch-up of 15 MiB at 10 Mbit/s', 0, 1.5)
def catch_up(trial, loses_state=False):
    trial.store.kill(3)
    trial.put_long(256, 40 if loses_state else 60)
    if loses_state:
        shutil.rmtree('3/store')
        os.mkdir('3/store')
    trial.hosts.all_links(round_trip_ms=10, mbit=10)
    trial.watch(1, 2)
    trial.store.start(3)
    trial.store.await_service([3], deadline_s=60)


@Row('reads of the disks take 200 ms', 0, 3, is_rkv_only=True, options=('--memory-mb', '256'))
def slow_reads(trial):
    """The data is larger than the cache."""
    trial.put_long(512, 300)
    trial.delay_calls('pread64', 200)
    trial.watch()
    for number in range(0, 300, 15):
        trial.store.rkv('-w', 'json', 'get', f'long{number}')
    expect(' from disk' in trial.store.rkv('status'), 'no get has read the disk')

# ---- pauses --------------------------------------------------------------------------------------


@Row('a follower stops for 900 of 1000 ms', 0, 0.5, settings={'hosts': [3], 'ms': (900, 100)})
@Row('the leader stops for 95 of 100 ms', 0, 1.5, settings={'hosts': [1], 'ms': (95, 5)})
@Row('all stop for 90 of 100 ms', 0, 1.5, settings={'hosts': [1, 2, 3], 'ms': (90, 10)})
def throttle(trial, hosts, ms):
    trial.watch(1, 2)
    for _ in range(15_000 // sum(ms)):
        trial.pause(hosts, ms[0] / 1000, ms[1] / 1000)


@Row('each pauses for 0.4 s in 2 s', 2, 1.5)
def pause_in_turn(trial):
    trial.watch()
    for host in trial.hosts.ids * 10:
        trial.pause([host], 0.4, 0.27)


@Row('a lease ends during such pauses', 2, 1.5, is_rkv_only=True)
def end_lease_in_pauses(trial):
    trial.store.rkv('put', '--ttl', 3, 'leased', 'v')
    pause_in_turn(trial)
    expect(not trial.store.rkv('get', '--prefix', 'leased'), 'the key is still there')

# ---- partitions ----------------------------------------------------------------------------------


@Row('only a lagging follower has a quorum', 1, 2.5, True, 5, settings={'lags': True})
@Row('only a follower has a quorum', 1, 2.5, True, 5)
def star(trial, lags=False):
    """The quorum loss and the constrained election of the Omni-Paxos paper."""
    if lags:
        trial.hosts.link(1, 2, loss_percent=100)
        trial.last(2)
    trial.watch(2)
    for one, other in itertools.combinations([1, 3, 4, 5], 2):
        trial.hosts.link(one, other, loss_percent=100)
    trial.last(12)


@Row('the leader only receives', 1, 2, settings={'cut': [(1, 2), (1, 3)], 'served': [2, 3]})
@Row('the leader only sends', 1, 2, settings={'cut': [(2, 1), (3, 1)], 'served': [2, 3]})
@Row('one link of the leader is cut', 0, 0.5, settings={'cut': [(1, 2), (2, 1)], 'served': [1, 3]})
def cut_links(trial, cut, served):
    trial.watch(*served)
    for source, target in cut:
        trial.hosts.one_way(source, target, loss_percent=100)
    trial.last(12)


@Row("the leader's connections die", 1, 5, True, is_rkv_only=True, settings={'stall_s': 8})
@Row("the leader's connections stall", 0, 2.5, is_rkv_only=True, settings={'stall_s': 1.3})
def stall_connections(trial, stall_s):
    """A full link may drop several retransmissions of one connection, while others work."""
    trial.watch(2, 3)
    for action, seconds in ('add', stall_s), ('delete', 4):
        for follower in 2, 3:
            rule = f'ip rule {action} to {address(1)} sport {trial.store.PORT + 1} blackhole'
            expect(trial.hosts.spawn(follower, rule.split(), 'ip.log').wait() == 0, 'ip fails')
        trial.last(seconds)


@Row("the leader's links flap", 2, 2)
def flap(trial):
    trial.watch(2, 3)
    for loss_percent in [100, 0] * 5:
        trial.hosts.links_of(1, loss_percent=loss_percent)
        trial.last(1.5)


@Row('an old copy, its witness 300 ms away', 2, 6, True, is_rkv_only=True)
def old_copy(trial):
    """Only host 1 knows that the directory of host 3 is an old copy."""
    store = trial.store
    store.kill(2)
    store.kill(3)
    shutil.copytree('3', 'copy')
    store.start(3)
    store.await_service([1, 3])
    store.kill(3)
    shutil.rmtree('3')
    os.rename('copy', '3')
    trial.hosts.links_of(1, **far(300))
    known = len(store.log(3))
    trial.watch(2)
    store.start(2)
    store.start(3)
    wait_until(lambda: 'is an old copy' in store.log(3), 'the copy is not noticed')
    expect(' is up' not in store.log(3)[known:], 'the copy has taken part')
    store.await_service([2])
