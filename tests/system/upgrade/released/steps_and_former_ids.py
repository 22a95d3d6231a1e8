"""Prints two things that 0.5.0 stores and rkv does not show: how many former ids a cluster has, and
the steps of the events below steps/.

    steps_and_former_ids.py HOST:PORT REVISION
"""
import sys

import kv_wire as wire
from kv_client import KvClient, address_of

WATCH, WITH_STEPS = 12, 3
EVENTS = 2


def count_former_ids(client):
    result = client.call(wire.LINEAGE, wire.Encoder().extension().bytes())
    assert result.int() == wire.KV_OK
    result.take(wire.KV_CLUSTER_ID_SIZE)
    return result.uint()


def steps_of_events(client, revision):
    args = wire.Encoder().opaque(b'steps/').opaque(b'steps0').uint(0).uhyper(revision)
    for field in (0, 0, 1 << 16, 0, 0, 0, WITH_STEPS):
        args.uint(field)
    result = client.call(WATCH, args.bytes())
    assert result.int() == wire.KV_OK
    assert result.uint() == EVENTS
    return result.data[-4:][:EVENTS]  # the last field of the reply


with KvClient(*address_of(sys.argv[1], 0)) as connection:
    print(count_former_ids(connection), *steps_of_events(connection, int(sys.argv[2])))
