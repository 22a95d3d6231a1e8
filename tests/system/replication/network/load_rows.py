"""Further rows: clients on slow links, and more load than links or processors take."""

import contextlib
import json
import os
import pathlib
import subprocess
import time

from hosts import address
from launcher import wait_until
from rows import SYNCS, Row, expect

RKV = {'is_rkv_only': True}
TWO_PC = ('--replication', '2pc')
LOAD_S = 20
# The part of the capacity that must be acknowledged. A refusal costs processor time, but no link.
SHARE_MIN = 0.6
PROCESSOR_SHARE_MIN = 0.35


@contextlib.contextmanager
def holding_lock(trial):
    """With the default TTL of 10 s. 2pc has no locks."""
    if trial.store.options == TWO_PC:
        yield
        return
    holder = trial.store.spawn_rkv('lock', 'lock', 'job', '--', 'sh', '-c',
                                   'touch held; while test -e held; do sleep 0.2; done')
    wait_until(pathlib.Path('held').exists, 'the lock is not taken')
    try:
        yield
    finally:
        os.remove('held')
    expect(holder.wait() == 0, trial.store.log('lock'))


def start_gateway(trial, host):
    """Returns a function that runs etcdctl against it."""
    endpoint = f'{address(host)}:2379'
    trial.hosts.spawn(host, [trial.store.build / 'rkv-etcd', '-f', 'replicas.conf', '--listen',
                             endpoint, '--spool-dir', '.'], 'gateway.log')

    def etcdctl(*arguments, data=b''):
        return subprocess.run(['etcdctl', '--endpoints', endpoint, '--command-timeout', '60s',
                               *arguments], input=data, capture_output=True)

    wait_until(lambda: etcdctl('get', 'key').returncode == 0, 'the gateway does not serve')
    return etcdctl


def bench(trial, *options, clients=1, meanwhile=lambda: time.sleep(0.1)):
    """Returns the puts that are acknowledged in a second."""
    names = [f'bench{time.monotonic_ns()}' for _ in range(clients)]
    running = [trial.store.spawn_rkv(name, '-w', 'json', 'bench', 'put', '--connections', 6,
                                     *options) for name in names]
    for each in running:  # real clients have processors of their own
        os.setpriority(os.PRIO_PROCESS, each.pid, 19)
    while any(each.poll() is None for each in running):
        meanwhile()
    logs = [trial.store.log(name) for name in names]
    expect(all('{' in each for each in logs), ''.join(logs))
    results = [json.JSONDecoder().raw_decode(each, each.index('{'))[0] for each in logs]
    return sum(each['operations'] for each in results) / max(each['seconds'] for each in results)


def expect_share(trial, share, least=SHARE_MIN):
    trial.note = f'{share:.2f} of the capacity'
    expect(share >= least, f'only {trial.note} is acknowledged')


def watch_calm(trial):
    """Puts and gets count from 5 s after the load, and elections from the start."""
    trial.last(5)
    trial.watch()
    trial.leaders_before = trial.leaders_at_start
    trial.last(3)

# ---- a client on a slow link ---------------------------------------------------------------------


def fill_and_move_away(trial):
    """Returns a value of 1 MiB."""
    trial.put_long(100, 30)
    trial.hosts.links_of(0, round_trip_ms=150, mbit=3)
    return os.urandom(1 << 19).hex().encode()


@Row('backup, restore: 3 Mbit/s, 150 ms', 0, 1, replaces_data=True, **RKV)
def backup_and_restore(trial):
    rkv, value = trial.store.rkv, fill_and_move_away(trial)
    rkv('put', 'longest', '-', data=value, timeout_s=10)
    rkv('backup', 'all.dump', timeout_s=10)
    rkv('del', 'longest')
    rkv('restore', '--yes', 'all.dump', timeout_s=10)
    expect(rkv('get', 'longest', timeout_s=10).encode() == value, 'the value is not back')
    rkv('load', 'all.dump', timeout_s=10)
    trial.watch()
    trial.last(2)


@Row('the gateway: 3 Mbit/s, 150 ms', 0, 3, settings={'gateway_host': 0}, **RKV)
@Row('etcdctl: 3 Mbit/s, 150 ms', 0, 3, settings={'gateway_host': 1}, **RKV)
def far_etcdctl(trial, gateway_host):
    value = fill_and_move_away(trial)
    etcdctl = start_gateway(trial, gateway_host)
    trial.watch()
    for command in 'put longest', 'snapshot save all.db', 'get long --prefix':
        done = etcdctl(*command.split(), data=value)
        expect(done.returncode == 0, done.stderr.decode())
    expect(value in done.stdout, 'the value is missing')


@Row('a lock, syncs of 1.2 s', 1, 5, True, is_rkv_only=True)
def lock_with_slow_syncs(trial):
    """The callers keep the disks busy, so a write takes two syncs."""
    with holding_lock(trial):
        trial.delay_calls(SYNCS, 1200)
        trial.watch()
        trial.last(25)

# ---- overload ------------------------------------------------------------------------------------


@Row('2pc, 10 x a link, values of 100 KiB', 0, 0.7, options=TWO_PC, settings={'kib': 100},
     is_alone=True, is_rkv_only=True)
@Row('10 x a link, values of 1 MiB', 1, 0.7, settings={'kib': 1024}, is_rkv_only=True)
@Row('10 x a link, values of 200 KiB', 1, 0.7, settings={'kib': 200}, is_rkv_only=True)
@Row('10 x a link, values of 8 KiB', 1, 0.7, settings={'kib': 8}, is_rkv_only=True)
def overload_links(trial, kib):
    """Under 2pc each replica coordinates, over links of its own."""
    trial.hosts.all_links(round_trip_ms=10, mbit=10)
    capacity = 10e6 / 8 / (kib << 10) * (3 if trial.store.options == TWO_PC else 1)
    with holding_lock(trial):
        rate = bench(trial, '--value-size', kib << 10, '--keys', int(5 * capacity), '--duration',
                     LOAD_S, '--rate', int(10 * capacity),
                     '--in-flight', min(16384, 250_000 // kib))
        watch_calm(trial)
    expect_share(trial, rate / capacity)


@Row('short puts pass long ones: gateway', 1, 3, is_rkv_only=True)
def overload_through_gateway(trial):
    etcdctl = start_gateway(trial, 0)
    trial.hosts.all_links(round_trip_ms=10, mbit=10)
    trial.watch()
    pathlib.Path('value').write_text('v' * 200_000)
    writers = [trial.hosts.spawn(0, [
        'sh', '-c', f'while test -e value; do etcdctl --endpoints {address(0)}:2379 '
        f'put long{number} <value || sleep 1; done'], 'writers.log') for number in range(30)]
    ends = []
    for _ in range(20):
        ends.append(etcdctl('--command-timeout', '3s', 'put', 'short', 'v'))
        trial.last(0.3)
    os.remove('value')
    for writer in writers:
        writer.wait()
    expect(all(each.returncode == 0 for each in ends), 'a short put has waited for over 3 s')


@Row('10 x the processors, short puts', 1, 0.7, is_alone=True, is_rkv_only=True)
def overload_processors(trial):
    """The replicas run for a tenth of the time, so that the clients can outdo them."""
    def throttle():
        trial.pause(trial.hosts.ids, 0.09, 0.01)

    options = '--keys', 100, '--value-size', 16
    capacity = bench(trial, *options, '--in-flight', 4096, meanwhile=throttle)
    with holding_lock(trial):
        rate = bench(trial, *options, '--duration', LOAD_S, '--rate', int(capacity), '--in-flight',
                     16384, clients=10, meanwhile=throttle)
        watch_calm(trial)
    expect_share(trial, rate / capacity, PROCESSOR_SHARE_MIN)


@Row('one voter is behind 20 Mbit/s', 1, 1.5, is_alone=True, is_rkv_only=True)
def slow_voter(trial):
    """The load is five times what its links carry, and goes to the others."""
    trial.hosts.links_of(3, round_trip_ms=2, mbit=20)
    trial.watch(1, 2)
    rate = bench(trial, '-s', address(1), '--value-size', 100_000, '--keys', 100, '--rate', 125,
                 '--duration', LOAD_S)
    expect_share(trial, rate / 125)
    expect('until replica 3 has caught up' in trial.store.rkv('status'), 'status does not warn')
