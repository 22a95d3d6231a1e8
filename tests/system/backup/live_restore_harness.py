"""What the tests of `rkv restore` share: a cluster with a backup, and a gate that stops rkv."""

import contextlib
import itertools
import json
import os
import re
import signal
import socket
import struct
import threading
from typing import NamedTuple

from access_calls import PROCEDURES, ask
from kv_client import LAST_FRAGMENT
from launcher import DEADLINE_S, LOCAL, free_port, wait_until
from live_restore_calls import Report, restore
from tls_harness import Replica, connect, read, write

BACKUP = 'saved.dump'
SAVED_KEYS = 300
MOVES_MAX = 10
FAILPOINT_RKVD = f'{os.environ["BUILD"]}/failpoints/rkvd'


class State(NamedTuple):
    cluster: str
    data: str  # all keys and values


def try_step(replica, *arguments, **named):
    with connect(replica.host, replica.port) as client:
        return ask(client, restore(*arguments, **named))


def take_step(replica, *arguments, **named):
    """Without a step, it only gets the report."""
    answer = try_step(replica, *arguments, **named)
    assert answer.status == 'OK', answer
    return Report(answer.result)


def restore_folders(replica):
    return [name for name in os.listdir(replica.data) if name.startswith('restore')]


def kill(replica):
    replica.check_alive()
    replica.process.kill()
    replica.process.wait()


def launch_with_failpoint(replica, failpoint):
    replica.launch(program=FAILPOINT_RKVD, env={'RKVD_FAILPOINTS': failpoint})


def await_failpoint(replica):
    replica.wait_for_log('killed at failpoint')
    assert replica.process.wait(DEADLINE_S) == -signal.SIGKILL, replica.log()


def kill_at_each_move(replica):
    """For a replica that is about to die at a failpoint after the decision. It then dies after each
    further move of the swap. Yields whenever it is down and the swap is not finished."""
    for _ in range(MOVES_MAX):
        await_failpoint(replica)
        if not os.path.exists(f'{replica.data}/restore.decided/store'):
            return
        yield
        launch_with_failpoint(replica, 'restore_after_move=kill')
    raise AssertionError(f'the swap does not end: {replica.log()}')


class Run:
    """An rkv in the background."""

    def __init__(self, case, servers, *arguments):
        self.case, self.log = case, f'rkv-{free_port()}.log'
        self.process = case.spawn([os.environ['RKV'], '-s', servers, *arguments], self.log)

    def said(self):
        return read(self.log).decode()

    def expect_end(self, status, pattern):
        wait_until(lambda: self.process.poll() is not None, self.said, 3 * DEADLINE_S)
        self.case.assertEqual(self.process.poll(), status, self.said())
        self.case.assertRegex(self.said(), pattern)


class Cluster:
    """Running replicas. Every start of one has the options of its first start.

    `saved` is the data of BACKUP, and `old` the state that a restore is to replace.
    """

    def __init__(self, case, replicas):
        self.case, self.replicas = case, replicas
        self.saved = self.old = None
        self.changes = 0
        for each in replicas:
            each.base, each.first = each.base + each.first, []
            each.launch()
        self.settle()
        is_paxos = self.json('status')[0]['replication'] == 'paxos'
        self.listing = [] if is_paxos else ['--consistency', 'eventual']

    @classmethod
    def with_backup(cls, case, replication='paxos', *options, count=3):
        replicas = case.members(count) if count > 1 else [Replica(case)]
        for each in replicas:
            each.base += ['--replication', replication, *options]
        cluster = cls(case, replicas)
        cluster.load((f'key/{number:03}', 'saved') for number in range(SAVED_KEYS))
        cluster.save()
        return cluster

    def rkv(self, *arguments, status=0):
        return self.case.rkv(status, self.replicas, *arguments)

    def json(self, *arguments):
        ended = self.case.try_rkv(self.replicas, '-w', 'json', *arguments)
        self.case.assertEqual(ended.returncode, 0, ended.stderr)
        return json.loads(ended.stdout)

    def load(self, pairs):
        self.rkv('load', write('keys.tsv', ''.join(f'{key}\t{value}\n' for key, value in pairs)))

    def data(self):
        return self.rkv('get', '--prefix', '', *self.listing)

    def save(self):
        self.rkv('backup', BACKUP, *self.listing)
        self.saved = self.data()
        self.change()

    def change(self):
        """Makes the data differ from the backup, and from all earlier data."""
        self.changes += 1
        self.load((key, self.changes) for key in ('key/001', 'later'))
        self.old = State(self.json('status')[0]['cluster'], self.data())

    def settle(self):
        """Waits until all serve the same data, and none has files of a restore. Returns the id."""
        def agreed_cluster():
            for each in self.replicas:
                self.case.rkv(0, each, '--timeout', '2', 'health', '--write')
                assert not restore_folders(each), f'{each.name} has {restore_folders(each)}'
            rows = self.json('status', '--state-hash')
            assert all(peer['up'] for row in rows for peer in row['peers']), rows
            assert len({(row['cluster'], row['state_hash']) for row in rows}) == 1, rows
            return rows[0]['cluster']

        def logs():
            return ''.join(f'\n{each.name}:\n{each.log()[-1500:]}' for each in self.replicas)

        return wait_until(agreed_cluster, logs, tolerated=AssertionError)

    def expect_old(self):
        self.case.assertEqual(State(self.settle(), self.data()), self.old)

    def expect_new(self):
        """Also changes the data, for the next restore."""
        self.case.assertNotEqual(self.settle(), self.old.cluster)
        self.case.assertEqual(self.data(), self.saved)
        self.change()

    def restore(self, *options, file=BACKUP):
        result = self.json('restore', '--yes', '--no-backup', *options, file)
        self.expect_new()
        self.case.assertEqual(result['cluster'], self.old.cluster)
        return result

    def expect_refusal(self, status, pattern, *options, file=BACKUP):
        for mode in '--dry-run', '--yes':
            self.case.assertRegex(self.rkv('restore', mode, *options, file, status=status), pattern)

    def begin_restore(self, *options):
        servers = ','.join(each.address for each in self.replicas)
        return Run(self.case, servers, 'restore', '--yes', '--no-backup', *options, BACKUP)

    @contextlib.contextmanager
    def restore_stopped_at(self, *calls):
        """Yields a Run, which waits at a Gate before the driver until the block ends."""
        gate = Gate(self.case, self.replicas[0], *calls)
        run = Run(self.case, gate.address, 'restore', '--yes', BACKUP)
        wait_until(gate.reached.is_set, run.said)
        yield run
        gate.open(passes_call=run.process.poll() is None)

    def arm(self, replica, failpoint):
        kill(replica)
        launch_with_failpoint(replica, failpoint)
        self.settle()

    def restart(self, program=None):
        for each in self.replicas:
            kill(each)
        for each in self.replicas:
            each.launch(program=program)
        self.expect_old()

    def name_member(self):
        """Returns the new member, not yet started, and the command that waits until it votes."""
        new = Replica(self.case)
        command = 'member', 'add', f'{new.address}:{new.peer_port}'
        number = re.search(r'--id (\d+)', self.rkv(*command, '--no-wait'))[1]
        new.base = ['--data-dir', new.data, '--id', number,
                    '--join', ','.join(each.address for each in self.replicas)]
        return new, command

    def add_member(self, *options):
        new, command = self.name_member()
        new.base += options
        self.replicas.append(new.start())
        self.rkv(*command)
        self.settle()
        return new

    def remove_member(self, number, replica):
        self.rkv('member', 'remove', str(number))
        self.replicas.remove(replica)
        kill(replica)


class Gate:
    """A relay to a replica. It waits for these calls in turn, and holds back the last one.

    A call is the name of a procedure, or a step of RESTORE. Later calls wait too, until open().
    """

    def __init__(self, case, replica, *calls):
        self.replica, self.awaited = replica, list(calls)
        self.reached, self.opened, self.passes_call = threading.Event(), threading.Event(), True
        self.listener = socket.create_server((LOCAL, 0))
        self.address = f'{LOCAL}:{self.listener.getsockname()[1]}'
        case.addCleanup(self.listener.shutdown, socket.SHUT_RDWR)
        threading.Thread(target=self.accept, daemon=True).start()

    def open(self, passes_call):
        self.passes_call = passes_call
        self.opened.set()

    def accept(self):
        with contextlib.suppress(OSError), self.listener:
            while True:
                threading.Thread(target=self.relay, args=self.listener.accept()[:1],
                                 daemon=True).start()

    def relay(self, client):
        replica = self.next_replica()
        with contextlib.suppress(OSError), client, client.makefile('rb') as stream, \
                socket.create_connection((replica.host, replica.port)) as server:
            threading.Thread(target=self.relay_answers, args=(server, client), daemon=True).start()
            begins_call = True
            while mark := stream.read(4):
                size = int.from_bytes(mark, 'big')
                fragment = stream.read(size & ~LAST_FRAGMENT)
                if begins_call and not self.lets_pass(fragment):
                    break
                server.sendall(mark + fragment)
                begins_call = size & LAST_FRAGMENT
            server.shutdown(socket.SHUT_RDWR)

    @staticmethod
    def relay_answers(server, client):
        with contextlib.suppress(OSError):
            while data := server.recv(65536):
                client.sendall(data)
        with contextlib.suppress(OSError):
            client.shutdown(socket.SHUT_RDWR)

    def next_replica(self):
        return self.replica

    def lets_pass(self, call):
        procedure, step = struct.unpack('>20xI16xI', call[:44].ljust(44))
        if self.awaited and (step == self.awaited[0] if procedure == PROCEDURES['RESTORE']
                             else procedure == PROCEDURES.get(self.awaited[0])):
            del self.awaited[0]
        if self.awaited or self.opened.is_set():
            return True
        self.reached.set()
        self.opened.wait()
        return self.passes_call


class Balancer(Gate):
    """A relay that gives each new connection to the next replica."""

    def __init__(self, case, replicas):
        self.turns = itertools.cycle(replicas)
        super().__init__(case, None)
        self.open(passes_call=True)

    def next_replica(self):
        return next(self.turns)
