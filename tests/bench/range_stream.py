"""range_stream.py ADDRESS PID: lists of 2 GB beside other clients. For range_stream.sh."""

import concurrent.futures
import os
import pathlib
import random
import re
import sys
import time
import zlib

import grpc_client as h2
from json_client import Client, expect, meanwhile, put_step

KEYS, VALUE_BYTES = 250_000, 8000
address, pid = sys.argv[1:]


def key_of(number):
    return b'a/%06d' % number


def value_of(number):
    """Random bytes behind their checksum."""
    noise = os.urandom(VALUE_BYTES - 4)
    return zlib.crc32(noise, number).to_bytes(4, 'big') + noise


def read_list(keys, mb_per_s):
    """Checks that each key comes once, whole, and as it was at the revision of the list."""
    connection, began = h2.Connection(address, window=4 << 20), time.monotonic()
    stream = connection.begin_call(h2.RANGE_STREAM, h2.framed({1: b'a/', 2: key_of(keys)}))
    number, newest, part = 0, 0, {}
    while 1 not in part:
        message = connection.message(stream)[1][0]
        part = h2.fields_of(message)
        for pair in map(h2.fields_of, part[2]):
            value = pair[5][0]
            expect(pair[1] == [key_of(number)] and
                   zlib.crc32(value[4:], number).to_bytes(4, 'big') == value[:4], number)
            number, newest = number + 1, max(newest, pair[3][0])
        time.sleep(max(0, began + number * VALUE_BYTES / 1e6 / mb_per_s - time.monotonic()))
        connection.widen(stream, len(message))
    expect(connection.end_of(stream) == 0 and part[4] == [keys] == [number], 'the count')
    expect(newest <= h2.fields_of(part[1][0])[3][0], 'a key is newer than the list')


def measure(readers, mb_per_s):
    times_s = []

    def put_and_list(client):
        number, began = random.randrange(KEYS), time.monotonic()
        client.put(key_of(number), value_of(number))
        client.call('kv/range', key=key_of(number), range_end=key_of(number + 10))
        times_s.append(time.monotonic() - began)
        time.sleep(0.02)

    pathlib.Path(f'/proc/{pid}/clear_refs').write_text('5')  # resets the peak
    began = time.monotonic()
    with (meanwhile(address, put_and_list), meanwhile(address, put_and_list),
          concurrent.futures.ProcessPoolExecutor(readers) as pool):
        list(pool.map(read_list, [KEYS // readers] * readers, [mb_per_s] * readers))
    peak_kb = int(re.search(r'VmHWM:\s*(\d+)', pathlib.Path(f'/proc/{pid}/status').read_text())[1])
    times_s.sort()
    print(f'{readers} at up to {mb_per_s} MB/s: {time.monotonic() - began:.0f} s, peak '
          f'{peak_kb >> 10} MiB; {len(times_s)} other rounds, median '
          f'{times_s[len(times_s) // 2] * 1000:.1f} ms, longest {times_s[-1] * 1000:.0f} ms')


if __name__ == '__main__':
    writer = Client(address)
    for first in range(0, KEYS, 100):
        writer.call('kv/txn', success=[put_step(key_of(number), value_of(number))
                                       for number in range(first, first + 100)])
    for row in (1, 10), (1, 10_000), (100, 0.5):
        measure(*row)
