"""The bytes of rkv's calls, written only from kv.x, RFC 5531 (RPC) and RFC 4506 (XDR).

This part of kv_client.py has three layers: Encoder and Decoder for XDR, TcpTransport and
UdpTransport for a call and its reply, and the types of kv.x with their decoders.
"""

from __future__ import annotations

import builtins  # int, bool and bytes are also names of methods here
import socket
import ssl
import struct
import time
from typing import Callable, NamedTuple, Sequence, TypeVar

T = TypeVar("T")

# ---- kv.x ----------------------------------------------------------------------------------------

KV_PROG = 0x20006B76
KV_V1 = 1
NULL, PUT, GET, DEL, REPLICAS, STATUS, TXN, RANGE, SESSION = range(9)
LINEAGE = 28

KV_KEY_MAX = 1024
KV_VALUE_MAX = 1048576
KV_REASON_MAX = 511
KV_HOST_MAX = 255
KV_NAME_MAX = 63
KV_REPLICAS_MAX = 16
KV_COUNTERS_MAX = 64
KV_FORMER_IDS_MAX = 64
KV_CLUSTER_ID_SIZE = KV_DISK_ID_SIZE = KV_STATE_HASH_SIZE = 16

KV_OK, KV_NOT_FOUND, KV_INVALID, KV_UNAVAILABLE, KV_UNKNOWN, KV_DENIED = range(6)
KV_OVER_LIMIT, KV_ERROR, KV_PARTLY_APPLIED, KV_BUSY = range(6, 10)
KV_USE_TCP = 13
KV_EXPIRED = 14

KV_REPLICATION_FORWARD, KV_REPLICATION_PAXOS, KV_REPLICATION_2PC = 1, 2, 3
KV_STEP_INCR = 4
KV_IN_DOUBT_MAX = 16
STATUS_NAMES = (
    "KV_OK KV_NOT_FOUND KV_INVALID KV_UNAVAILABLE KV_UNKNOWN KV_DENIED KV_OVER_LIMIT KV_ERROR "
    "KV_PARTLY_APPLIED KV_BUSY KV_WRONG_CLUSTER KV_WRONG_REPLICA KV_WRONG_REPLICATION KV_USE_TCP "
    "KV_EXPIRED KV_REVISION_GONE"
).split()

# ---- RFC 5531, sections 9 and 11 -----------------------------------------------------------------

RPC_VERSION = 2
CALL, REPLY = 0, 1
MSG_ACCEPTED, MSG_DENIED = 0, 1
SUCCESS, PROG_UNAVAIL, PROG_MISMATCH, PROC_UNAVAIL, GARBAGE_ARGS, SYSTEM_ERR = range(6)
ACCEPT_NAMES = "SUCCESS PROG_UNAVAIL PROG_MISMATCH PROC_UNAVAIL GARBAGE_ARGS SYSTEM_ERR".split()
RPC_MISMATCH, AUTH_ERROR = 0, 1
AUTH_NONE, AUTH_TLS = 0, 7
AUTH_BODY_MAX = 400

LAST_FRAGMENT = 0x80000000
RECORD_MAX = KV_VALUE_MAX + 65536  # longest reply that is accepted, in bytes
DATAGRAM_MAX = 65507  # longest reply over UDP, in bytes; rkvd sends shorter ones


class WireError(Exception):
    """The received bytes do not follow kv.x or RFC 5531."""


class RpcError(Exception):
    """The server's RPC layer refused the call: it was not run, except perhaps after SYSTEM_ERR."""

    def __init__(self, name: str, low: int | None = None, high: int | None = None) -> None:
        super().__init__(name if low is None else f"{name}, {low} to {high} would do")
        self.name, self.low, self.high = name, low, high


class KvError(Exception):
    """The status of the result is not KV_OK."""

    def __init__(self, status: int, reason: str = "", replica: int = 0,
                 missing: Sequence[int] = ()) -> None:
        name = STATUS_NAMES[status] if 0 <= status < len(STATUS_NAMES) else f"status {status}"
        super().__init__(f"{name}: {reason}")
        self.status, self.reason, self.replica, self.missing = status, reason, replica, missing


# ---- XDR -----------------------------------------------------------------------------------------


class Encoder:
    """Appends XDR items: big-endian, each a multiple of 4 bytes long."""

    def __init__(self) -> None:
        self.parts: list[bytes] = []

    def uint(self, number: int) -> Encoder:
        self.parts.append(struct.pack(">I", number))
        return self

    def uhyper(self, number: int) -> Encoder:
        self.parts.append(struct.pack(">Q", number))
        return self

    def opaque(self, data: builtins.bytes) -> Encoder:
        """Opaque data of variable length: the length, the bytes, zeros up to a multiple of 4."""
        self.parts.append(struct.pack(">I", len(data)) + data + bytes(-len(data) % 4))
        return self

    def extension(self) -> Encoder:
        """kv_extension in this version: revision 0 without further data."""
        return self.uint(0)

    def bytes(self) -> builtins.bytes:
        return b"".join(self.parts)


class Decoder:
    """Reads XDR items from untrusted bytes: every length has a limit."""

    def __init__(self, data: bytes) -> None:
        self.data, self.offset = data, 0

    def take(self, count: builtins.int) -> bytes:
        if count > len(self.data) - self.offset:
            raise WireError(f"{count} bytes wanted at {self.offset}, of {len(self.data)}")
        self.offset += count
        return self.data[self.offset - count:self.offset]

    def uint(self) -> builtins.int:
        return struct.unpack(">I", self.take(4))[0]

    def int(self) -> builtins.int:
        """A signed number, or an enum."""
        return struct.unpack(">i", self.take(4))[0]

    def uhyper(self) -> builtins.int:
        return struct.unpack(">Q", self.take(8))[0]

    def bool(self) -> builtins.bool:
        number = self.uint()
        if number > 1:
            raise WireError(f"{number} is neither TRUE nor FALSE")
        return number == 1

    def fixed(self, count: builtins.int) -> bytes:
        """opaque NAME[count]"""
        data = self.take(count)
        if any(self.take(-count % 4)):
            raise WireError("the padding is not zero")
        return data

    def opaque(self, limit: builtins.int) -> bytes:
        count = self.uint()
        if count > limit:
            raise WireError(f"{count} bytes, where there may be {limit}")
        return self.fixed(count)

    def string(self, limit: builtins.int) -> str:
        return self.opaque(limit).decode("utf-8", "replace")

    def array(self, limit: builtins.int, item: Callable[[], T]) -> list[T]:
        count = self.uint()
        if count > limit:
            raise WireError(f"{count} items, where there may be {limit}")
        return [item() for _ in range(count)]

    def extension(self) -> None:
        if self.uint() != 0:
            raise WireError("an extension that this client has not asked for")

    def end(self) -> None:
        if self.offset != len(self.data):
            raise WireError(f"{len(self.data) - self.offset} bytes too many")


# ---- calls and replies ---------------------------------------------------------------------------


def encode_call(xid: int, program: int, version: int, procedure: int, args: bytes,
                rpc_version: int = RPC_VERSION, flavor: int = AUTH_NONE) -> bytes:
    """A call with an empty credential of this flavor and an empty verifier."""
    head = Encoder().uint(xid).uint(CALL).uint(rpc_version)
    head.uint(program).uint(version).uint(procedure)
    head.uint(flavor).opaque(b"").uint(AUTH_NONE).opaque(b"")
    return head.bytes() + args


def decode_reply(message: bytes) -> tuple[int, Decoder | RpcError]:
    """Returns the xid of a reply, and a Decoder at its result, or an RpcError if the call was not
    run."""
    reply = Decoder(message)
    xid = reply.uint()
    if reply.uint() != REPLY:
        raise WireError("this is not a reply")
    if reply.int() == MSG_DENIED:
        if reply.int() == RPC_MISMATCH:
            return xid, RpcError("RPC_MISMATCH", reply.uint(), reply.uint())
        return xid, RpcError(f"AUTH_ERROR {reply.int()}")
    reply.uint()  # the verifier's flavor
    reply.opaque(AUTH_BODY_MAX)
    how = reply.int()
    if how == SUCCESS:
        return xid, reply
    name = ACCEPT_NAMES[how] if 0 < how < len(ACCEPT_NAMES) else f"accept_stat {how}"
    if how == PROG_MISMATCH:
        return xid, RpcError(name, reply.uint(), reply.uint())
    return xid, RpcError(name)


class TcpTransport:
    """Messages as records of a TCP connection (RFC 5531, section 11). For one thread."""

    tls: tuple[ssl.SSLContext, str] | None = None  # the arguments of start_tls(), once it is called

    def __init__(self, host: str, port: int, timeout_s: float) -> None:
        self.socket = socket.create_connection((host, port), timeout_s)
        self.socket.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)

    def close(self) -> None:
        self.socket.close()

    def start_tls(self, context: ssl.SSLContext, host: str) -> None:
        """RFC 9289, before the first call. The context must offer the ALPN protocol "sunrpc"."""
        self.tls = context, host
        reply = self.exchange(encode_call(1, KV_PROG, KV_V1, NULL, b"", flavor=AUTH_TLS))
        if reply[8:28] != struct.pack(">III", MSG_ACCEPTED, AUTH_NONE, 8) + b"STARTTLS":
            raise WireError("the server does not offer TLS")
        self.socket = context.wrap_socket(self.socket, server_hostname=host)

    def exchange(self, message: bytes) -> bytes:
        """Sends a call and returns its reply."""
        self.send(message)
        while True:
            if (reply := self.receive())[:4] == message[:4]:
                return reply

    def send(self, message: bytes) -> None:
        self.socket.sendall(struct.pack(">I", LAST_FRAGMENT | len(message)) + message)

    def receive(self) -> bytes:
        """The next record, which may have several fragments."""
        fragments, total, last = [], 0, False
        while not last:
            (mark,) = struct.unpack(">I", self.receive_bytes(4))
            last, size = bool(mark & LAST_FRAGMENT), mark & ~LAST_FRAGMENT
            total += size
            if total > RECORD_MAX:
                raise WireError(f"a record of more than {RECORD_MAX} bytes")
            fragments.append(self.receive_bytes(size))
        return b"".join(fragments)

    def receive_bytes(self, count: int) -> bytes:
        parts = []
        while count > 0:
            if not (part := self.socket.recv(min(count, 65536))):
                raise ConnectionError("the server has closed the connection")
            parts.append(part)
            count -= len(part)
        return b"".join(parts)


class UdpTransport:
    """Messages as datagrams. A call is sent again until its reply comes: the same bytes from the
    same port, so that the replica recognises it, within the limits that kv.x states. For one
    thread."""

    FIRST_RETRY_S = 0.5
    has_resent = False  # whether the last call was sent more than once

    def __init__(self, host: str, port: int, timeout_s: float) -> None:
        found = socket.getaddrinfo(host, port, type=socket.SOCK_DGRAM)[0]
        self.socket = socket.socket(*found[:3])
        self.socket.connect(found[4])
        self.timeout_s = timeout_s

    def close(self) -> None:
        self.socket.close()

    def exchange(self, message: bytes) -> bytes:
        """Sends a call and returns its reply. Other replies are late ones to earlier calls."""
        end = time.monotonic() + self.timeout_s
        retry_s = self.FIRST_RETRY_S
        while time.monotonic() < end:
            self.has_resent = retry_s > self.FIRST_RETRY_S
            self.socket.send(message)
            resend = min(end, time.monotonic() + retry_s)
            retry_s *= 2
            while (left := resend - time.monotonic()) > 0:
                self.socket.settimeout(left)
                try:
                    reply = self.socket.recv(DATAGRAM_MAX)
                except TimeoutError:
                    break
                if reply[:4] == message[:4]:
                    return reply
        raise TimeoutError(f"no reply within {self.timeout_s} s")


Transport = type[TcpTransport] | type[UdpTransport]

# ---- the procedures of kv.x ----------------------------------------------------------------------


class Written(NamedTuple):
    key_version: int
    position: int


class Value(NamedTuple):
    value: bytes
    key_version: int
    position: int


class Counted(NamedTuple):
    number: int
    key_version: int
    position: int


class Replica(NamedTuple):
    id: int
    host: str
    client_port: int
    peer_port: int


class Peer(NamedTuple):
    id: int
    up: bool
    reason: str
    since_ms: int


class Ballot(NamedTuple):
    round: int
    replica: int


class PaxosStatus(NamedTuple):
    ballot: Ballot
    promised: Ballot
    chosen: int
    synced: int
    cut: int
    lease_ms: int
    elections: int
    election_age_ms: int
    log_bytes: int


class TransactionId(NamedTuple):
    coordinator: int
    incarnation: int
    number: int


class InDoubt(NamedTuple):
    id: TransactionId
    key: bytes
    since_ms: int


class TwoPcStatus(NamedTuple):
    coordinator: int
    waiting: int
    voting: int
    unfinished: int
    prepared: int
    in_doubt_count: int
    in_doubt: list
    conflicts: int
    aborted: int
    log_bytes: int


class Status(NamedTuple):
    cluster: bytes
    replica: int
    incarnation: int
    replication: str
    role: str
    leader: int
    applied: int
    durable: int
    protocol: PaxosStatus | TwoPcStatus | None  # None for another protocol
    trouble: str
    keys: int
    software: str
    uptime_ms: int
    peers: list
    counters: dict
    state_hash: bytes | None  # None if it was not asked for


def encode_key(args: Encoder, key: bytes) -> Encoder:
    if not 1 <= len(key) <= KV_KEY_MAX:
        raise ValueError(f"a key has 1 to {KV_KEY_MAX} bytes, this one {len(key)}")
    return args.opaque(key)


def encode_incr(args: Encoder, key: bytes, amount: int) -> Encoder:
    """What follows the operation id in a TXN that has one step, an increment."""
    if not -2**63 <= amount < 2**63:
        raise ValueError(f"the amount {amount} does not fit into 64 bits")
    args.uint(0).uint(1).uint(KV_STEP_INCR)  # no compares, and one step in `then`
    encode_key(args, key).uhyper(amount % 2**64).uint(0)  # no step in `otherwise`
    return args.uint(0).uhyper(0).uint(0).extension()  # the options of a write are all 0


def decode_counted(result: Decoder) -> Counted:
    if (result.bool(), result.uint(), result.int()) != (True, 1, KV_STEP_INCR):
        raise WireError("this is not the result of an increment")
    key_version, number = struct.unpack(">Qq", result.take(16))
    counted = Counted(number, key_version, result.uhyper())
    result.extension()
    return counted


def decode_written(result: Decoder) -> Written:
    written = Written(result.uhyper(), result.uhyper())
    result.extension()
    return written


def decode_session_ok(result: Decoder) -> tuple[int, int]:
    """Returns the first sequence, and the replication of the cluster."""
    session = result.uhyper(), result.int()
    result.extension()
    return session


def decode_session(result: Decoder) -> int:
    return decode_session_ok(result)[0]


def decode_value(result: Decoder) -> Value:
    value = Value(result.opaque(KV_VALUE_MAX), result.uhyper(), result.uhyper())
    result.extension()
    return value


def decode_replicas(result: Decoder) -> tuple[int, list[Replica]]:
    """Returns the id of the replica that answers, and all replicas."""
    self_id = result.uint()
    replicas = result.array(KV_REPLICAS_MAX, lambda: Replica(
        result.uint(), result.string(KV_HOST_MAX), result.uint(), result.uint()))
    result.extension()
    return self_id, replicas


def decode_peer(result: Decoder) -> Peer:
    return Peer(result.uint(), result.bool(), result.string(KV_REASON_MAX), result.uhyper())


def decode_state_hash(result: Decoder) -> bytes:
    state_hash = result.fixed(KV_STATE_HASH_SIZE)
    result.take(16)  # its position and its number of keys
    return state_hash


def decode_in_doubt(result: Decoder) -> InDoubt:
    transaction = TransactionId(result.uint(), result.uhyper(), result.uhyper())
    return InDoubt(transaction, result.opaque(KV_KEY_MAX), result.uhyper())


def decode_protocol(result: Decoder) -> PaxosStatus | TwoPcStatus | None:
    replication = result.int()
    if replication == KV_REPLICATION_PAXOS:
        ballot, promised = (Ballot(result.uhyper(), result.uint()) for _ in range(2))
        return PaxosStatus(ballot, promised, *(result.uhyper() for _ in range(7)))
    if replication == KV_REPLICATION_2PC:
        return TwoPcStatus(
            result.uint(),
            result.uhyper(), result.uhyper(), result.uhyper(), result.uhyper(), result.uhyper(),
            result.array(KV_IN_DOUBT_MAX, lambda: decode_in_doubt(result)),
            result.uhyper(), result.uhyper(), result.uhyper(),
        )
    return None


def decode_status(result: Decoder) -> Status:
    status = Status(  # in the order of the bytes
        cluster=result.fixed(KV_CLUSTER_ID_SIZE),
        replica=result.uint(),
        incarnation=result.uhyper(),
        replication=result.string(KV_NAME_MAX),
        role=result.string(KV_NAME_MAX),
        leader=result.uint(),
        applied=result.uhyper(),
        durable=result.uhyper(),
        protocol=decode_protocol(result),
        trouble=result.string(KV_REASON_MAX),
        keys=result.uhyper(),
        software=result.string(KV_NAME_MAX),
        uptime_ms=result.uhyper(),
        peers=result.array(KV_REPLICAS_MAX, lambda: decode_peer(result)),
        counters=dict(
            result.array(KV_COUNTERS_MAX, lambda: (result.string(KV_NAME_MAX), result.uhyper()))),
        state_hash=decode_state_hash(result) if result.bool() else None,
    )
    result.extension()
    return status


def decode_member_disk(result: Decoder) -> tuple[int, bytes]:
    member = result.uint()
    result.string(KV_HOST_MAX)
    result.take(8)  # its ports
    disk = result.fixed(KV_DISK_ID_SIZE)
    result.take(8)  # whether it votes, and whom it replaces
    return member, disk


def decode_disks(result: Decoder) -> dict[int, bytes]:
    """Returns the known disks in a LINEAGE, by the ids of their members."""
    result.take(KV_CLUSTER_ID_SIZE)
    result.array(KV_FORMER_IDS_MAX, lambda: result.take(KV_CLUSTER_ID_SIZE))
    result.take(24)  # the slot of the member list, and its head
    disks = result.array(KV_REPLICAS_MAX, lambda: decode_member_disk(result))
    result.take(8)  # whether the replica serves, and lacks the state
    result.extension()
    return {member: disk for member, disk in disks if any(disk)}


def decode_result(result: Decoder, decode_ok: Callable[[Decoder], T]) -> T:
    """Decodes a result union; raises KvError for every status except KV_OK."""
    status = result.int()
    if status == KV_OK:
        answer = decode_ok(result)
        result.end()
        return answer
    if status == KV_PARTLY_APPLIED:
        missing = result.array(KV_REPLICAS_MAX, result.uint)
        error = KvError(status, result.string(KV_REASON_MAX), missing=missing)
    else:
        error = KvError(status, result.string(KV_REASON_MAX), result.uint())
    result.extension()
    result.end()
    raise error
