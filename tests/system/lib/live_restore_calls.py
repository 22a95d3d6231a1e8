"""The arguments and results of RESTORE, written from kv.x."""

import enum
import struct
from typing import NamedTuple

from access_calls import END, array, hypers, opaque, words
from kv_client import KV_REASON_MAX, KV_REPLICAS_MAX

Step = enum.IntEnum('Step', 'REPORT PLAN BEGIN PART END COMMIT DROP')
Phase = enum.IntEnum('Phase', 'IDLE STAGING STAGED MARKING HELD DECIDING DECIDED RELEASING')
NO_ID = bytes(16)
HIGHEST_LEVEL = (1 << 21) - 1
SOURCE_MAX = 300
CONTENTS = struct.Struct('>I6Q')


class Configuration(NamedTuple):
    cluster: bytes
    members_slot: int
    disks: list  # encoded
    size_limit: int

    def encode(self):
        return (self.cluster + hypers(self.members_slot) + array(self.disks) +
                hypers(self.size_limit))

    @classmethod
    def decode(cls, result):
        return cls(result.take(16), result.uhyper(),
                   result.array(KV_REPLICAS_MAX, lambda: result.take(20)), result.uhyper())


class Contents(NamedTuple):
    is_snapshot: bool = False
    revision: int = 0
    level: int = 0
    keys: int = 1
    size: int = 1 << 22
    leases: int = 0
    lease_memory: int = 1 << 20


class Plan(NamedTuple):
    id: bytes
    old: Configuration
    contents: Contents
    source: bytes
    revision: int
    epoch: int
    level: int

    def encode(self):
        return (self.id + self.old.encode() + CONTENTS.pack(*self.contents) + opaque(self.source) +
                hypers(self.revision, self.epoch, self.level))

    @classmethod
    def decode(cls, result):
        return cls(result.take(16), Configuration.decode(result),
                   Contents(*CONTENTS.unpack(result.take(CONTENTS.size))),
                   result.opaque(SOURCE_MAX), result.uhyper(), result.uhyper(), result.uhyper())


class Report:
    def __init__(self, result):
        self.number, self.disk, self.is_paxos = result.uint(), result.take(16), result.bool()
        self.configuration = Configuration.decode(result)
        self.are_members_changing, self.problem = result.bool(), result.string(KV_REASON_MAX)
        self.position, self.epoch, self.level = (result.uhyper() for _ in range(3))
        self.keys, self.size, self.disk_room, self.memory = (result.uhyper() for _ in range(4))
        self.phase = Phase(result.uint())
        self.plan = Plan.decode(result) if result.bool() else None
        self.queued_bytes, self.receipt = result.uhyper(), result.take(24)
        self.why_dropped = result.string(KV_REASON_MAX)
        result.extension()
        result.end()

    def draft(self, **contents):
        return Plan(NO_ID, self.configuration, Contents(**contents), b'a test', self.position,
                    self.epoch, HIGHEST_LEVEL if self.is_paxos else 0)


def record(key, value='1', version=0, created=0, modified=0, lease=0, ttl_ms=0):
    return opaque(key, value) + hypers(version, created, modified, lease, ttl_ms)


def restore(step=Step.REPORT, restore_id=NO_ID, plan=None, part=0, records=b'', receipts=()):
    """A call for access_calls.ask(). `receipts` has pairs of a member's number and its receipt."""
    return 'RESTORE', (words(step) + restore_id + array([plan.encode()] if plan else []) +
                       hypers(0, part) + opaque(records) +
                       array([words(number) + receipt for number, receipt in receipts]) + END)
