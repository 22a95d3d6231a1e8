"""The faults. Each takes a set-up that is whole and a source of chance, and undoes its damage.

A sleep in this file is the length of a fault.
"""

import subprocess
import time
from typing import Callable, NamedTuple

from load import LOADED_SLOTS
from processes import DEADLINE, LOCAL, Redis, Violation, wait_until
from setups import REQUEST_TIMEOUT_MS, SLOTS

KEYS_AT_ONCE = 10  # as in redis-cli
KEYS_IN_SLOT_MIN = 100

# ---- without a failover --------------------------------------------------------------------------


def pause(process, chance):
    """The pause is longer than a gateway waits, and shorter than Sentinels or a cluster wait."""
    process.pause()
    time.sleep(chance.uniform(1.2, 1.6) * REQUEST_TIMEOUT_MS / 1000)
    process.resume()


def pause_gateway(setup, chance):
    pause(chance.choice(setup.gateways), chance)


def pause_primary(setup, chance):
    pause(setup.primary(), chance)


def pause_replica(setup, chance):
    pause(chance.choice(setup.replicas_of(setup.primary())), chance)


def kill_gateway(setup, chance):
    gateway = chance.choice(setup.gateways)
    # A call that waits for the primary is applied after the kill, and its client retries it.
    primary = setup.primary()
    primary.pause()
    time.sleep(0.1)
    gateway.kill()
    primary.resume()
    time.sleep(chance.uniform(0.1, 0.6))
    gateway.launch()


def kill_primary(setup, chance):
    primary = setup.primary()
    primary.kill()
    time.sleep(chance.uniform(0, 0.5))
    setup.restart(primary)


def kill_replica(setup, chance):
    primary = setup.primary()
    replica = chance.choice(setup.replicas_of(primary))
    replica.kill()
    time.sleep(chance.uniform(0, 0.5))
    setup.restart(replica, primary)


# ---- slots that move -----------------------------------------------------------------------------


def another_primary(setup, source, chance):
    return chance.choice([server for server in setup.servers
                          if server.is_primary() and server is not source])


def check_filled(source, slot):
    if (count := source.call('CLUSTER', 'COUNTKEYSINSLOT', slot)) < KEYS_IN_SLOT_MIN:
        raise Violation(f'slot {slot} has only {count} keys')


def move_slot(setup, slot, target, seconds_between):
    """The steps of redis-cli --cluster reshard, with a pause behind each batch of keys."""
    source = setup.owner(slot)
    check_filled(source, slot)
    source_id, target_id = source.call('CLUSTER', 'MYID'), target.call('CLUSTER', 'MYID')
    target.call('CLUSTER', 'SETSLOT', slot, 'IMPORTING', source_id)
    source.call('CLUSTER', 'SETSLOT', slot, 'MIGRATING', target_id)
    while keys := source.call('CLUSTER', 'GETKEYSINSLOT', slot, KEYS_AT_ONCE):
        source.call('MIGRATE', LOCAL, target.port, '', 0, DEADLINE * 1000, 'KEYS', *keys)
        time.sleep(seconds_between)
    others = [member for member in setup.members()
              if member.is_primary() and member not in (source, target)]
    for member in (target, source, *others):
        member.call('CLUSTER', 'SETSLOT', slot, 'NODE', target_id)
    wait_until(setup.agrees, f'the servers disagree after slot {slot} has moved')


def reshard_slowly(setup, chance):
    """Slots stay half moved for so long that many calls meet them.

    A slot moves twice, because a move can reverse the order in which Redis names its keys.
    """
    for slot in 2 * chance.sample(LOADED_SLOTS, 2):
        target = another_primary(setup, setup.owner(slot), chance)
        move_slot(setup, slot, target, chance.uniform(0.01, 0.05))


def reshard(setup, chance):
    """redis-cli moves the lowest slots of a server, and those are the slots of the load."""
    for _ in range(3):
        slot = chance.choice(LOADED_SLOTS)
        source = setup.owner(slot)
        check_filled(source, slot)
        count = sum(setup.owner(each) is source for each in LOADED_SLOTS)
        target = another_primary(setup, source, chance)
        ended = subprocess.run(
            [setup.programs.redis_cli, '--cluster', 'reshard', source.address, '--cluster-yes',
             '--cluster-from', source.call('CLUSTER', 'MYID'), '--cluster-slots', str(count),
             '--cluster-to', target.call('CLUSTER', 'MYID')],
            stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True,
            timeout=DEADLINE, check=False)
        if ended.returncode != 0:
            raise Violation('\n'.join(['the reshard has failed', *ended.stdout.splitlines()[-6:]]))
        wait_until(lambda: setup.agrees() and setup.owner(slot) is target,
                   f'slot {slot} has not arrived')


def join_and_leave(setup, chance):
    """The guest joins, serves a slot, leaves, and becomes a cluster of its own."""
    guest, slot = setup.guest, chance.choice(LOADED_SLOTS)
    guest.call('CLUSTER', 'RESET', 'HARD')
    for server in setup.servers:
        setup.meet(guest, server)
    setup.has_guest = True
    wait_until(setup.agrees, 'the guest does not join')
    home = setup.owner(slot)
    move_slot(setup, slot, guest, 0)
    time.sleep(0.5)
    move_slot(setup, slot, home, 0)
    guest_id = guest.call('CLUSTER', 'MYID')
    for server in setup.servers:
        server.call('CLUSTER', 'FORGET', guest_id)
    setup.has_guest = False
    setup.check_strays()
    guest.call('CLUSTER', 'RESET', 'HARD')
    guest.call('CLUSTER', 'ADDSLOTSRANGE', 0, SLOTS - 1)
    wait_until(lambda: guest.info('CLUSTER', 'INFO')['cluster_state'] == 'ok',
               'the guest does not become a cluster')
    time.sleep(1.5)


# ---- failovers -----------------------------------------------------------------------------------


def follow(servers, primary):
    for server in servers:
        if server is not primary:
            server.call('REPLICAOF', LOCAL, primary.port)


def promote(setup, chance):
    """Makes a replica a second primary. What the first one writes from now on will be lost."""
    former = setup.primary()
    replicas = setup.replicas_of(former)
    successor = chance.choice(replicas)
    successor.call('REPLICAOF', 'NO', 'ONE')
    time.sleep(chance.uniform(0.2, 0.5))
    return former, successor, replicas


def by_hand_after_kill(setup, chance):
    former, successor, replicas = promote(setup, chance)
    former.kill()
    follow(replicas, successor)
    time.sleep(chance.uniform(0.2, 1))
    setup.restart(former, successor)


def by_hand_in_pause(setup, chance):
    former, successor, replicas = promote(setup, chance)
    former.pause()
    follow(replicas, successor)
    time.sleep(2.5 * REQUEST_TIMEOUT_MS / 1000)
    former.resume()
    time.sleep(chance.uniform(0, 0.5))
    follow([former], successor)


def by_hand_on_command(setup, chance):
    former = setup.primary()
    successor = chance.choice(setup.replicas_of(former))
    former.call('FAILOVER', 'TO', LOCAL, successor.port)
    wait_until(lambda: successor.is_primary() and
               former.info()['master_failover_state'] == 'no-failover', 'FAILOVER does not end')
    follow(setup.servers, successor)


def wait_for_successor(setup, former, replicas):
    """The replica that Sentinels or the cluster have made the primary."""
    def successor():
        if setup.is_cluster:
            return next(filter(Redis.is_primary, replicas), None)
        return setup.chosen() is not former and setup.chosen()

    return wait_until(successor, f'no replica takes over from {former.name}')


def demote(setup, former, successor, chance):
    """Sentinels would do this too, but only after ten seconds or more."""
    if not setup.is_cluster:
        time.sleep(chance.uniform(0, 0.5))
        follow([former], successor)


def after_kill(setup, chance):
    former = setup.primary()
    replicas = setup.replicas_of(former)
    former.kill()
    successor = wait_for_successor(setup, former, replicas)
    setup.restart(former)
    demote(setup, former, successor, chance)


def in_pause(setup, chance):
    former = setup.primary()
    replicas = setup.replicas_of(former)
    former.pause()
    successor = wait_for_successor(setup, former, replicas)
    former.resume()
    demote(setup, former, successor, chance)


def by_sentinel_on_command(setup, chance):
    former = setup.primary()
    replicas = setup.replicas_of(former)
    sentinel = chance.choice(setup.sentinels)
    wait_until(lambda: sentinel.call('SENTINEL', 'FAILOVER', setup.SERVICE),
               'the Sentinel begins no failover')
    demote(setup, former, wait_for_successor(setup, former, replicas), chance)


def in_cluster_on_command(setup, _, *options):
    replica = setup.replicas_of(setup.primary())[0]

    def takes_over():
        # Redis gives up after five seconds, so a busy machine may need another attempt.
        replica.call('CLUSTER', 'FAILOVER', *options)
        end = time.monotonic() + 6
        wait_until(lambda: replica.is_primary() or time.monotonic() > end, 'no answer to ROLE')
        return replica.is_primary()

    wait_until(lambda: replica.is_primary() or takes_over(), f'{replica.name} does not take over')


def takeover(setup, chance):
    """The replica does not wait for the last writes of its primary."""
    in_cluster_on_command(setup, chance, 'TAKEOVER')


class Fault(NamedTuple):
    cause: Callable
    is_failover: bool = False
    is_sharp: bool = False  # no gateway uses the former primary once one has used its successor


EVERYWHERE = {
    'kill-gateway': Fault(kill_gateway),
    'kill-primary': Fault(kill_primary),
    'kill-replica': Fault(kill_replica),
    'pause-gateway': Fault(pause_gateway),
    'pause-primary': Fault(pause_primary),
    'pause-replica': Fault(pause_replica),
}
FAULTS = {
    'hand': EVERYWHERE | {
        'failover-kill': Fault(by_hand_after_kill, True, is_sharp=True),
        'failover-pause': Fault(by_hand_in_pause, True),
        'failover-command': Fault(by_hand_on_command, True),
    },
    'sentinels': EVERYWHERE | {
        'failover-kill': Fault(after_kill, True, is_sharp=True),
        'failover-pause': Fault(in_pause, True),
        'failover-command': Fault(by_sentinel_on_command, True),
    },
    'cluster': EVERYWHERE | {
        'reshard': Fault(reshard),
        'reshard-slowly': Fault(reshard_slowly),
        'leave': Fault(join_and_leave),
        'failover-kill': Fault(after_kill, True, is_sharp=True),
        'failover-pause': Fault(in_pause, True),
        'failover-command': Fault(in_cluster_on_command, True),
        'failover-takeover': Fault(takeover, True),
    },
}
