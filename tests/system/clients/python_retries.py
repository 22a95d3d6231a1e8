"""What docs/examples/kv_client.py does when a call fails. The replicas are real."""

import contextlib
import select
import shutil
import socket
import socketserver
import struct
import threading

import kv_client as kv
import tls_harness as harness
from kv_client import KvClient, KvError, UnknownOutcome
from launcher import DEADLINE_S, LOCAL, wait_until

PATIENCE_S = 3 * DEADLINE_S  # for a call that must work
SHORT_S = 1  # for a call that cannot


def failure(status):
    """A fault of a Relay: the call is not run, and gets this status."""
    def answer(message, _):
        result = kv.Encoder().uint(status).opaque(b'made up').uint(1).extension().bytes()
        return message[:4] + struct.pack('>5I', kv.REPLY, kv.MSG_ACCEPTED, 0, 0, 0) + result
    return answer


def lose_reply(message, run):
    """A fault of a Relay: the call is run. Then the connection ends, or the datagram is lost."""
    run(message)


class Relay:
    """Passes calls on to a replica. Each of `faults` handles one write, and `ids` lists the
    clients and sequences of all writes. Over UDP, a copy waits until the one before has ended."""

    def __init__(self, case, replica, *faults, udp=False):
        self.replica, self.faults, self.ids = replica, list(faults), []
        kind = socketserver.UDPServer if udp else socketserver.ThreadingTCPServer
        server = kind((LOCAL, 0), self.take_datagram if udp else self.take_connection)
        server.daemon_threads = True
        self.address = f'{LOCAL}:{server.server_address[1]}'
        threading.Thread(target=server.serve_forever, args=(0.02,), daemon=True).start()
        case.addCleanup(server.server_close)
        case.addCleanup(server.shutdown)

    def run(self, message):
        with contextlib.closing(kv.TcpTransport(LOCAL, self.replica.port, DEADLINE_S)) as onward:
            return onward.exchange(message)

    def answer(self, message):
        if struct.unpack_from('>I', message, 20)[0] in (kv.PUT, kv.TXN):
            self.ids.append(struct.unpack_from('>QQ', message, 40))
            if self.faults:
                return self.faults.pop(0)(message, self.run)
        return self.run(message)

    def take_connection(self, connection, *_):
        transport = kv.TcpTransport.__new__(kv.TcpTransport)
        transport.socket = connection
        with contextlib.suppress(OSError):
            while reply := self.answer(transport.receive()):
                transport.send(reply)

    def take_datagram(self, request, sender, _):
        if reply := self.answer(request[0]):
            request[1].sendto(reply, sender)


class Case(harness.Case):
    def client(self, *servers, timeout_s=PATIENCE_S, **how):
        client = KvClient(','.join(each.address for each in servers), timeout_s=timeout_s, **how)
        self.addCleanup(client.close)
        return client

    def serving(self, *options):
        replica = self.single(*options)
        self.wait_for_writes(replica)
        return replica

    def cluster(self, count, *options):
        replicas = [each.start() for each in self.members(count, *options)]
        self.wait_for_cluster(replicas)
        return replicas

    def kill(self, *replicas):
        for each in replicas:
            each.process.kill()
            each.process.wait()

    def number(self, replica):
        return int(self.rkv(0, replica, 'get', 'n'))

    def expire_ids(self, replica):
        """Returns when all ids that were given out so far are too old."""
        with KvClient(replica.address, timeout_s=PATIENCE_S) as other:
            last = other.session() >> kv.EPOCH_SHIFT
            wait_until(lambda: other.put(b'tick', b'') and
                       other.session() >> kv.EPOCH_SHIFT >= last + 2, 'the epoch stays')

    def expect_status(self, status, call, *arguments):
        with self.assertRaises(KvError) as caught:
            call(*arguments)
        self.assertEqual(caught.exception.status, status, caught.exception)
        self.assertEqual(isinstance(caught.exception, UnknownOutcome), status == kv.KV_UNKNOWN)
        return str(caught.exception)


class Writes(Case):
    def test_increments(self):
        client = self.client(self.serving())
        self.assertEqual(client.incr(b'n')[:2], (1, 1))
        self.assertEqual(client.incr(b'n', -8)[:2], (-7, 2))
        self.assertEqual(client.get(b'n').value, b'-7')
        self.assertRaises(ValueError, client.incr, b'n', 2**63)
        client.put(b'n', b'a word')
        self.expect_status(kv.KV_INVALID, client.incr, b'n')

    def test_a_lost_reply_is_fetched_with_the_same_id(self):
        replica = self.serving()
        relay = Relay(self, replica, lose_reply, failure(kv.KV_BUSY), failure(kv.KV_UNAVAILABLE))
        self.assertEqual(self.client(relay).incr(b'n').number, 1)
        self.assertEqual(relay.ids, relay.ids[:1] * 4)
        self.assertEqual(self.number(replica), 1)

    def test_a_lost_reply_stays_unknown_when_its_epoch_is_over(self):
        replica = self.serving('--epoch-s', '1')

        def run_and_expire(message, run):
            is_run = run(message)[24:28] == bytes(4)  # a stalled test is too late for its epoch
            applied.append(is_run)
            self.expire_ids(replica)

        applied = []
        for transport in kv.TcpTransport, kv.UdpTransport:
            relay = Relay(self, replica, run_and_expire, udp=transport is kv.UdpTransport)
            client = self.client(relay, transport=transport)
            self.assertIn('KV_EXPIRED', self.expect_status(kv.KV_UNKNOWN, client.incr, b'n'))
            self.assertEqual(len(set(relay.ids)), 1)
            self.assertEqual(self.client(replica).incr(b'n', 0).number, sum(applied))

    def test_an_unclear_answer_counts_as_none(self):
        replicas = self.cluster(3)
        for unclear in kv.KV_UNKNOWN, kv.KV_ERROR:
            for later in kv.KV_EXPIRED, kv.KV_DENIED, kv.KV_OVER_LIMIT:
                relay = Relay(self, replicas[0], failure(unclear), failure(later))
                self.expect_status(kv.KV_UNKNOWN, self.client(relay, relay).incr, b'n')
                self.assertEqual(relay.ids, relay.ids[:1] * 2)

    def test_a_write_that_has_not_run_gets_a_new_id(self):
        replica = self.serving()
        refusals = [kv.KV_BUSY, kv.KV_UNAVAILABLE, kv.KV_EXPIRED]
        relay = Relay(self, replica, *map(failure, refusals))
        self.assertEqual(self.client(relay).incr(b'n').number, 1)
        self.assertNotIn(relay.ids[-1], relay.ids[:-1])

    def test_a_busy_server_is_left(self):
        replicas = self.cluster(2)
        busy = Relay(self, replicas[0], *[failure(kv.KV_BUSY)] * 100)
        self.assertEqual(self.client(busy, replicas[1]).incr(b'n').number, 1)
        self.assertTrue(busy.faults, 'the client has waited for the busy one')

    def test_forward_has_no_second_copy(self):
        replica = self.serving('--replication', 'forward')
        relay = Relay(self, replica, lose_reply)
        client = self.client(relay)
        self.expect_status(kv.KV_UNKNOWN, client.put, b'k', b'v')
        self.assertEqual(client.get(b'k').key_version, 1)

    def test_call_sends_once(self):
        replica = self.serving()
        relay = Relay(self, replica, failure(kv.KV_BUSY), lose_reply, lose_reply)
        client = self.client(relay, replica)
        args = kv.encode_incr(client.operation(), b'n', 1).bytes()
        self.assertEqual(client.call(kv.TXN, args).int(), kv.KV_BUSY)
        for _ in range(2):  # nor does it connect again
            self.assertRaises(ConnectionError, client.call, kv.TXN, args)
        self.assertEqual(len(relay.ids), 2)
        self.assertRaises(ConnectionError, self.client(relay, repeats=False).incr, b'n')
        self.assertEqual((len(relay.ids), self.number(replica)), (3, 2))


class Connections(Case):
    def wait_for_close(self, client):
        with socket.fromfd(client.transport.socket.fileno(), socket.AF_INET, 0) as connection:
            poll = select.poll()
            poll.register(connection, select.POLLRDHUP)
            self.assertTrue(poll.poll(DEADLINE_S * 1000), 'the connection stays open')

    def test_an_idle_connection_and_an_expired_id(self):
        replica = self.serving('--epoch-s', '1', '--idle-timeout-s', '1')
        client = self.client(replica)
        client.incr(b'n')
        self.expire_ids(replica)
        self.wait_for_close(client)
        self.assertEqual(client.incr(b'n').number, 2)
        self.wait_for_close(client)
        self.assertEqual(client.get(b'n').value, b'2')

    def test_a_new_connection_has_tls_too(self):
        replica = self.single(*harness.tls_options('require'), '--idle-timeout-s', '1',
                              '--client-cert', 'optional')
        context = kv.tls_context(harness.root())
        clients = self.client(replica, tls=context), KvClient(LOCAL, replica.port)
        self.addCleanup(clients[1].close)
        clients[1].transport.start_tls(context, LOCAL)
        for number, client in enumerate(clients, 1):
            self.wait_for_close(client)
            self.assertEqual(client.incr(b'n').number, number)
        self.assertRaisesRegex(kv.RpcError, 'AUTH_ERROR', self.client(replica).incr, b'n')

    def test_hung_and_dead_servers(self):
        replicas = self.cluster(3)
        running = self.client(*replicas)
        running.incr(b'n')
        replicas[0].pause()
        self.assertEqual(running.incr(b'n').number, 2)
        self.assertEqual(self.client(*replicas).incr(b'n').number, 3)
        over_udp = self.client(*replicas, transport=kv.UdpTransport)
        self.kill(replicas[0])
        self.assertEqual(over_udp.incr(b'n').number, 4)
        self.assertEqual(self.client(*replicas).incr(b'n').number, 5)

        hasty = self.client(*replicas, timeout_s=SHORT_S)
        self.kill(*replicas)
        self.assertRaises(ConnectionRefusedError, self.client, *replicas)
        with self.assertRaises(OSError) as caught:
            hasty.incr(b'n')
        self.assertNotIsInstance(caught.exception, UnknownOutcome)
        for each in replicas:
            each.start()
        self.assertEqual(running.incr(b'n').number, 6)

    def test_names_of_servers(self):
        for server, address in (('kv1', ('kv1', 5)), ('kv1:6', ('kv1', 6)), ('::1', ('::1', 5)),
                                ('[::1]', ('::1', 5)), ('[::1]:6', ('::1', 6))):
            self.assertEqual(kv.address_of(server, 5), address)


class OtherClusters(Case):
    def empty_host(self, replica, *options):
        """Starts a cluster of one at the address of this replica."""
        host = harness.Replica(self, replica.host)
        host.port, host.address = replica.port, replica.address
        host.base = ['--data-dir', host.data, '--listen', host.address]
        self.wait_for_writes(host.start(*options))
        return host

    def expect_refusal(self, client):
        """On a busy machine, the client's time may run out before it has the reason."""
        def is_refused():
            with self.assertRaises(kv.FAILURES) as caught:
                client.incr(b'n')
            return 'has 1 of the 3 members' in str(caught.exception)
        wait_until(is_refused, 'the reason is not named')

    def test_an_empty_host_is_passed_over(self):
        replicas = self.cluster(3)
        running = self.client(*replicas)
        for _ in range(50):
            running.incr(b'n')
        self.kill(replicas[0])
        empty = self.empty_host(replicas[0], '--cluster-id', harness.CLUSTER_ID)
        self.assertEqual(running.get(b'n').value, b'50')
        self.assertEqual(self.client(*replicas).incr(b'n').number, 51)
        self.kill(*replicas[1:])
        self.expect_refusal(self.client(*replicas, timeout_s=SHORT_S))
        self.rkv(1, empty, 'get', 'n')

    def test_the_only_server_turns_into_an_empty_host(self):
        replicas = self.cluster(3)
        relay = Relay(self, replicas[0])
        client = self.client(relay, timeout_s=SHORT_S)
        wait_until(lambda: client.incr(b'n').number > 50, 'no counter', tolerated=kv.FAILURES)
        relay.replica = self.serving()
        client.transport.close()
        self.expect_refusal(client)
        self.rkv(1, relay.replica, 'get', 'n')

    def test_the_same_id_with_other_disks(self):
        ours, theirs = self.cluster(3), self.cluster(3)
        first = Relay(self, ours[0])
        client = self.client(first, ours[1], ours[2])
        client.incr(b'n')
        first.replica = theirs[0]
        for number in range(2, 6):  # once around
            client.transport.close()
            self.assertEqual(client.incr(b'n').number, number)

    def test_a_restore(self):
        replicas = self.cluster(3)
        clients = self.client(*replicas), self.client(*replicas, transport=kv.UdpTransport)
        for client in clients:
            client.incr(b'n')
        self.rkv(0, replicas, 'backup', 'two.dump')
        clients[0].incr(b'n', 100)
        self.rkv(0, replicas, 'restore', '--yes', 'two.dump')
        self.wait_for_cluster(replicas)
        for number, client in enumerate(clients, 2):
            self.assertEqual(client.get(b'n').value, b'%d' % number)
            self.assertEqual(client.incr(b'n').number, number + 1)

    def test_a_replica_that_was_recovered_alone(self):
        replicas = self.cluster(3)
        client = self.client(*replicas)
        client.incr(b'n')
        self.assertEqual(self.number(replicas[1]), 1)
        self.kill(replicas[0], replicas[2])
        replicas[1].stop()
        replicas[1].base = ['--data-dir', replicas[1].data]
        recovery = replicas[1].launch('--recover-alone', '--yes').process
        self.assertEqual(recovery.wait(PATIENCE_S), 0, replicas[1].log())
        replicas[1].start('--listen', replicas[1].address)
        self.assertEqual(client.get(b'n').value, b'1')
        self.assertEqual(client.incr(b'n').number, 2)

    def test_a_new_cluster_at_an_earlier_epoch(self):
        replica = self.serving('--epoch-s', '1')
        self.expire_ids(replica)
        client = self.client(replica)
        client.incr(b'n', 100)
        self.kill(replica)
        shutil.rmtree(replica.data)
        replica.start()
        self.expect_status(kv.KV_NOT_FOUND, client.get, b'n')
        self.assertEqual(client.incr(b'n').number, 1)


harness.main()
