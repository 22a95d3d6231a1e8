#!/usr/bin/env python3
"""A client of rkv in plain Python 3.10. Copy this file and kv_wire.py into your program.

KvClient reads, writes and counts keys. It has no conditions, transactions, ranges or watches. It
keeps the rules of docs/clients.txt for retries, epochs and other clusters. As rkv does, the command
uses TLS if RKV_TLS_CA is set, and reads RKV_TLS_CERT and RKV_TLS_KEY.

    kv_client.py [--udp] HOST,... PORT put KEY VALUE | get KEY | del KEY | replicas | status
"""

from __future__ import annotations

import collections
import ipaddress
import math
import os
import random
import re
import secrets
import ssl
import sys
import time
from typing import Callable

if __name__ == "__main__":
    sys.dont_write_bytecode = True  # the command leaves no __pycache__ in the manual's folder

import kv_wire as wire
from kv_wire import *  # noqa: F401,F403 - programs find all names of kv_wire here too
from kv_wire import Decoder, Encoder, KvError, RpcError, T, TcpTransport, UdpTransport, WireError

DEFAULT_PORT = 7411
FIRST_TRY_S = 2.0  # the time for one of several servers; it doubles whenever it runs out
PAUSE_MIN_S, PAUSE_MAX_S = 0.01, 0.5  # between tries; shortened at random by up to half
BUSY_TRIES = 3  # at one server, before the next one is asked
TIMEOUT_MAX_S = 1e6  # stands for a timeout of None
EPOCH_SHIFT = 32  # the upper half of a sequence is its epoch
# A write asks SESSION first if the last answer is older. Its id so lasts for about an epoch. And
# SESSION, which is safe to repeat, is the call that finds an idle connection closed.
SESSION_AGE_MAX_S = 1.0

FAILURES = OSError, KvError, RpcError, WireError
EMPTY_ARGS = Encoder().extension().bytes()


class UnknownOutcome(KvError, OSError):
    """The write may have happened, or may yet. The status is KV_UNKNOWN. It is an OSError too,
    because its usual cause is a lost connection."""


class Tries:
    """Decides from the failures of one call whether it is sent again, and whether it may have run.
    It uses no clock and no network."""

    REFUSED = -1  # stands for the status if the RPC layer has not run the call
    RESULTS = wire.KV_NOT_FOUND, wire.KV_PARTLY_APPLIED  # true for all copies of a write
    UNCLEAR = wire.KV_UNKNOWN, wire.KV_ERROR
    TEMPORARY = wire.KV_UNAVAILABLE, wire.KV_UNKNOWN, wire.KV_BUSY, wire.KV_EXPIRED
    OF_ONE_SERVER = REFUSED, wire.KV_ERROR  # each server is asked once

    def __init__(self, server_count: int) -> None:
        self.in_doubt = False  # a copy of the write may have run
        self.status = wire.KV_OK  # of the last failure
        self.pause_s = PAUSE_MIN_S / 2
        self.busy_count = 0
        self.refusals_left = server_count
        self.last_round: collections.deque[Exception] = collections.deque(maxlen=server_count)

    @staticmethod
    def status_of(error: Exception) -> int:
        if isinstance(error, KvError):
            return error.status
        if isinstance(error, RpcError):
            return wire.KV_UNKNOWN if error.name == "SYSTEM_ERR" else Tries.REFUSED
        is_bad_tls = isinstance(error, ssl.SSLError) and error.errno == ssl.SSL_ERROR_SSL
        return wire.KV_ERROR if is_bad_tls or isinstance(error, WireError) else wire.KV_UNKNOWN

    def failed(self, error: Exception, writes_sent: int) -> None:
        """`error` has ended a try that has sent this many copies of a write."""
        self.status = self.status_of(error)
        self.last_round.appendleft(error)
        if writes_sent > 0 and self.status in self.RESULTS:
            self.in_doubt = False
        elif writes_sent > 1 or (writes_sent == 1 and self.status in self.UNCLEAR):
            self.in_doubt = True
        self.pause_s = min(2 * self.pause_s, PAUSE_MAX_S)
        self.busy_count += self.status == wire.KV_BUSY
        self.refusals_left -= self.status in self.OF_ONE_SERVER

    def leaves_server(self) -> bool:
        if self.status == wire.KV_BUSY:
            return self.busy_count % BUSY_TRIES == 0
        return self.status in self.TEMPORARY + self.OF_ONE_SERVER

    def may_go_on(self, ids_protect: bool) -> bool:
        if self.in_doubt and (self.status == wire.KV_EXPIRED or not ids_protect):
            return False
        if self.status in self.OF_ONE_SERVER:
            return self.refusals_left > 0
        return self.status in self.TEMPORARY

    def outcome(self) -> Exception:
        """What the call raises in the end. The reason of a server says more than a lost one."""
        error = next((each for each in self.last_round if not isinstance(each, OSError)),
                     self.last_round[0])
        if self.in_doubt:
            return UnknownOutcome(wire.KV_UNKNOWN, f"the write may have happened ({error})")
        return error


class ClusterGuard:
    """Keeps a client with one cluster, although a host with an empty disk may answer at the address
    of a member. It uses no clock and no network."""

    def __init__(self, server_count: int) -> None:
        self.server_count = server_count
        self.cluster = b""  # empty until one is chosen
        self.disks: dict[int, bytes] = {}
        self.members = server_count
        self.seen = math.inf  # the highest position in the chosen cluster
        # How many servers the client has left since one of the chosen cluster has answered, and
        # since one has had a quorum.
        self.since_answer = self.since_quorum = 0

    def served(self, position: int) -> None:
        self.seen = max(self.seen, position)
        self.since_answer = self.since_quorum = 0

    def left_server(self) -> None:
        self.since_answer += 1
        self.since_quorum += 1

    def why_not(self, status: wire.Status, disks: dict[int, bytes]) -> str:
        """Judges a new connection. Returns "" if the client may use it."""
        if status.replication.startswith("redis"):
            return ""  # such a server has no data of its own
        members = len(status.peers) + 1
        has_quorum = status.leader != 0 or 2 * (sum(peer.up for peer in status.peers) + 1) > members
        # A restore, and --recover-alone, lead to higher positions.
        if 2 * members <= self.members and status.applied < self.seen:
            return (f"its cluster has {members} of the {self.members} members that were expected. "
                    "Start the others. If they are gone, leave them out and restart this program")
        if status.cluster == self.cluster and all(
                self.disks.get(member, disk) == disk for member, disk in disks.items()):
            self.seen = max(self.seen, status.applied)
            self.disks.update(disks)
        elif self.may_choose(members, has_quorum):
            self.cluster, self.disks, self.seen = status.cluster, dict(disks), status.applied
        else:
            return "it may be of another cluster"
        self.members, self.since_answer = members, 0
        if has_quorum:
            self.since_quorum = 0
        return ""

    def may_choose(self, members: int, has_quorum: bool) -> bool:
        """Another cluster is taken only after all servers were asked for a better one. A member
        without a quorum may be left over from a restore: it counts only against a smaller one."""
        if not self.cluster and members >= self.server_count:
            return True
        asked = self.since_answer if members < self.members else self.since_quorum
        return has_quorum and asked >= self.server_count


def address_of(server: str, default_port: int) -> tuple[str, int]:
    """Splits HOST, HOST:PORT or [HOST]:PORT."""
    found = re.fullmatch(r"(\[.+\]|[^:]+):([0-9]+)", server)
    host = (found[1] if found else server).strip("[]")
    if re.fullmatch(r"[0-9.]+", host):
        ipaddress.IPv4Address(host)  # ValueError for 10.0.0.010, which the system reads as octal
    return host, int(found[2]) if found else default_port


class KvClient:
    """The procedures of kv.x, one call at a time. For one thread of one process.

    `host` names one or more servers of a cluster: "kv1,kv2,kv3:7000". The constructor connects to
    one, and fails at once if it reaches none. `tls` is a context from tls_context().

    A method tries the servers in turn for `timeout_s`, and then raises KvError, RpcError,
    WireError, or OSError for the network. A write that may have happened raises UnknownOutcome
    instead. The client can be used again after each of them.

    call(), null(), session() and operation() send at most once, on the present connection. With
    repeats=False all methods do so, and raise each failure as it is.
    """

    def __init__(self, host: str, port: int = DEFAULT_PORT,
                 transport: wire.Transport = TcpTransport, timeout_s: float | None = 20.0, *,
                 tls: ssl.SSLContext | None = None, repeats: bool = True) -> None:
        self.xid = secrets.randbits(32)
        self.client_id = secrets.randbits(63) | 1  # below 2^63; 0 would mean: no identity
        self.sequence: int | None = None  # of the last write; SESSION returns the first one
        self.calls = 0
        self._servers = collections.deque(  # the present one is first
            address_of(server.strip(), port) for server in host.split(","))
        self._open, self._tls, self._tls_name, self._repeats = transport, tls, "", repeats
        self._timeout_s = self._first_try_s = timeout_s or TIMEOUT_MAX_S
        if len(self._servers) > 1:
            self._first_try_s = min(FIRST_TRY_S, self._timeout_s / len(self._servers))
        self._guard = ClusterGuard(len(self._servers))
        self._session_end = -math.inf  # of time.monotonic()
        self._ids_protect = False
        self._is_left = self._is_checked = False  # of the present connection
        self._connect_to_any()

    def __enter__(self) -> KvClient:
        return self

    def __exit__(self, *_: object) -> None:
        self.close()

    def close(self) -> None:
        self._repeats = False
        self.transport.close()

    # ---- calls that are repeated ----

    def get(self, key: bytes) -> wire.Value:
        args = wire.encode_key(Encoder(), key).extension()
        return self.request(wire.GET, args, wire.decode_value)

    def put(self, key: bytes, value: bytes) -> wire.Written:
        if len(value) > wire.KV_VALUE_MAX:
            raise ValueError(f"a value has 0 to {wire.KV_VALUE_MAX} bytes, this one {len(value)}")
        args = wire.encode_key(Encoder(), key).opaque(value).extension()
        return self.request(wire.PUT, args, wire.decode_written, writes=True)

    def delete(self, key: bytes) -> wire.Written:
        args = wire.encode_key(Encoder(), key).extension()
        return self.request(wire.DEL, args, wire.decode_written, writes=True)

    def incr(self, key: bytes, amount: int = 1) -> wire.Counted:
        """Adds to a decimal number of 64 bits. A missing key counts as 0."""
        args = wire.encode_incr(Encoder(), key, amount)
        return self.request(wire.TXN, args, wire.decode_counted, writes=True)

    def replicas(self) -> tuple[int, list[wire.Replica]]:
        return self.request(wire.REPLICAS, Encoder().extension(), wire.decode_replicas)

    def status(self, state_hash: bool = False) -> wire.Status:
        args = Encoder().uint(int(state_hash)).extension()
        return self.request(wire.STATUS, args, wire.decode_status)

    def request(self, procedure: int, args: Encoder, decode_ok: Callable[[Decoder], T],
                writes: bool = False) -> T:
        """Calls any procedure by the rules above. If it writes, `args` lacks the operation id."""
        if not self._repeats:
            operation = self.operation().bytes() if writes else b""
            return self._ask(procedure, operation + args.bytes(), decode_ok)
        end, try_s = time.monotonic() + self._timeout_s, self._first_try_s
        tries, operation = Tries(len(self._servers)), b""
        while True:
            is_write_sent = False
            try:
                self._prepare(min(try_s, time_until(end)))
                if writes and not tries.in_doubt:
                    operation = self.operation().bytes()
                if writes and not self._ids_protect:  # no other server can take over
                    self._set_timeout(time_until(end))
                is_write_sent = writes
                answer = self._ask(procedure, operation + args.bytes(), decode_ok)
                self._guard.served(getattr(answer, "position", 0))
                return answer
            except FAILURES as error:
                has_resent = isinstance(self.transport, UdpTransport) and self.transport.has_resent
                tries.failed(error, is_write_sent * (1 + has_resent))
                if tries.leaves_server():
                    self._leave()
                if isinstance(error, TimeoutError):
                    try_s *= 2
                if not tries.may_go_on(self._ids_protect) or time_until(end) <= 2 * tries.pause_s:
                    raise tries.outcome()
            except BaseException:  # such as KeyboardInterrupt: half a message may be under way
                self._leave()
                raise
            finally:
                self._set_timeout(self._timeout_s)
            time.sleep(tries.pause_s * random.uniform(0.5, 1))

    # ---- calls that are sent once ----

    def call(self, procedure: int, args: bytes = b"", program: int = wire.KV_PROG,
             version: int = wire.KV_V1, **head: int) -> Decoder:
        """Calls a procedure with encoded arguments; returns a Decoder at its result."""
        self.xid = (self.xid + 1) & 0xFFFFFFFF
        self.calls += 1
        message = wire.encode_call(self.xid, program, version, procedure, args, **head)
        _, result = wire.decode_reply(self.transport.exchange(message))
        if isinstance(result, RpcError):
            raise result
        return result

    def null(self) -> None:
        self.call(wire.NULL).end()

    def session(self) -> int:
        """The sequence of a client's first write."""
        return self._ask(wire.SESSION, EMPTY_ARGS, wire.decode_session)

    def operation(self) -> Encoder:
        """The next kv_operation_id; with one call at a time, it is the first outstanding too."""
        sequence = 0 if self.sequence is None else self.sequence + 1
        now = time.monotonic()
        if self.sequence is None or (self._repeats and now >= self._session_end):
            first, replication = self._ask(wire.SESSION, EMPTY_ARGS, wire.decode_session_ok)
            if sequence >> EPOCH_SHIFT > (first >> EPOCH_SHIFT) + 1:
                # A new cluster refuses sequences so far ahead, and no id may be used twice.
                self.client_id, sequence = secrets.randbits(63) | 1, 0
            sequence = max(sequence, first)
            self._session_end = now + SESSION_AGE_MAX_S
            self._ids_protect = replication != wire.KV_REPLICATION_FORWARD
        self.sequence = sequence
        return Encoder().uhyper(self.client_id).uhyper(sequence).uhyper(sequence)

    def _ask(self, procedure: int, args: bytes, decode_ok: Callable[[Decoder], T]) -> T:
        return wire.decode_result(self.call(procedure, args), decode_ok)

    # ---- connections ----

    def _connect_to_any(self) -> None:
        for _ in range(len(self._servers) - 1):
            try:
                self._connect(self._first_try_s)
                self._set_timeout(self._timeout_s)
                return
            except FAILURES:
                self._servers.rotate(-1)
        self._connect(self._timeout_s)

    def _connect(self, timeout_s: float) -> None:
        host, port = self._servers[0]
        transport = self._open(host, port, timeout_s)
        try:
            if self._tls and not isinstance(transport, TcpTransport):
                raise ValueError("TLS needs TCP")
            if self._tls and isinstance(transport, TcpTransport) and not transport.tls:
                transport.start_tls(self._tls, self._tls_name or host)
        except BaseException:
            transport.close()
            raise
        self.transport = transport

    def _leave(self) -> None:
        """The next try goes to the next server."""
        self._servers.rotate(-1)
        self._guard.left_server()
        self._is_left = True

    def _prepare(self, timeout_s: float) -> None:
        """Makes sure of a connection to the right cluster, and sets its timeout."""
        if self._is_left:
            self._keep_tls()
            self.transport.close()
            self._connect(timeout_s)
            self._is_left = self._is_checked = False
            self._session_end = -math.inf
        self._set_timeout(timeout_s)
        if not self._is_checked:
            self._check_cluster()
            self._is_checked = True

    def _keep_tls(self) -> None:
        """A program may have called transport.start_tls() itself. It must not fall back to TCP."""
        if not self._tls and isinstance(self.transport, TcpTransport) and self.transport.tls:
            self._tls, name = self.transport.tls
            self._tls_name = name if len(self._servers) == 1 else ""

    def _check_cluster(self) -> None:
        """A server that does not name its cluster is trusted: its rules deny that, or the answer is
        too long for UDP."""
        status, disks = None, {}
        try:
            status = self._ask(wire.STATUS, Encoder().uint(0).extension().bytes(),
                               wire.decode_status)
            disks = self._ask(wire.LINEAGE, EMPTY_ARGS, wire.decode_disks)
        except (KvError, RpcError) as error:
            if Tries.status_of(error) not in (wire.KV_DENIED, wire.KV_USE_TCP, Tries.REFUSED):
                raise
        if status and (reason := self._guard.why_not(status, disks)):
            host, port = self._servers[0]
            raise KvError(wire.KV_UNAVAILABLE, f"{host}, port {port}: {reason}", status.replica)

    def _set_timeout(self, timeout_s: float) -> None:
        if isinstance(self.transport, UdpTransport):
            self.transport.timeout_s = timeout_s
        elif self.transport.socket.fileno() >= 0:
            self.transport.socket.settimeout(timeout_s)


def time_until(end: float) -> float:
    """In seconds. It is never 0, which is no timeout to a socket."""
    return max(end - time.monotonic(), PAUSE_MIN_S)


def tls_context(ca: str, certificate: str | None = None, key: str | None = None) -> ssl.SSLContext:
    """The arguments name PEM files, as rkv's --ca, --cert and --key do."""
    context = ssl.create_default_context(cafile=ca)
    context.minimum_version = ssl.TLSVersion.TLSv1_3
    context.set_alpn_protocols(["sunrpc"])
    if certificate:
        context.load_cert_chain(certificate, key)
    return context


def run_command(client: KvClient, command: str, words: list[bytes]) -> None:
    if command == "get":
        sys.stdout.buffer.write(client.get(*words).value + b"\n")
    elif command == "replicas":
        print(*client.replicas()[1], sep="\n")
    elif command == "status":
        print(client.status())
    else:
        print(client.put(*words) if command == "put" else client.delete(*words))


def main(arguments: list[str]) -> int:
    transport: wire.Transport = TcpTransport
    if arguments[:1] == ["--udp"]:
        transport, arguments = UdpTransport, arguments[1:]
    commands = {"put": 2, "get": 1, "del": 1, "replicas": 0, "status": 0}
    if len(arguments) < 3 or commands.get(arguments[2]) != len(arguments) - 3:
        print(str(__doc__).strip().splitlines()[-1].strip(), file=sys.stderr)
        return 2
    host, port, command = arguments[:3]
    words = [word.encode("utf-8", "surrogateescape") for word in arguments[3:]]
    try:
        tls = None
        if ca := os.environ.get("RKV_TLS_CA"):
            tls = tls_context(ca, os.environ.get("RKV_TLS_CERT"), os.environ.get("RKV_TLS_KEY"))
        with KvClient(host, int(port), transport, tls=tls) as client:
            run_command(client, command, words)
    except (*FAILURES, ValueError) as error:
        print(f"kv_client.py: {error}", file=sys.stderr)
        status = error.status if isinstance(error, KvError) else wire.KV_ERROR
        return status if status <= wire.KV_PARTLY_APPLIED else wire.KV_ERROR
    return 0


if __name__ == "__main__":
    sys.exit(main(sys.argv[1:]))
