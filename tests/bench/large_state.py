"""The measurements of large_state.sh, which starts it. Bytes read include the page cache's."""

import base64
import collections
import contextlib
import itertools
import json
import multiprocessing
import os
import pathlib
import random
import shutil
import statistics
import sys
import time

import access_calls as calls
import json_client
import launcher
import store_cluster as store

KEYS, VALUE_BYTES, MIXED_S = map(int, sys.argv[1:])
BUILD = os.environ['BUILD']
MB = 10**6
LEASES = 100
PATIENCE_S = 3600
Cost = collections.namedtuple('Cost', 'seconds processor_s read_bytes')


def key(number):
    return f'/pods/{number:010}'


def report(what, figure):
    print(f'{what:<48}{figure}')


def spawn_in_1_gib(command, log, env):
    return launcher.spawn(['prlimit', f'--data={1 << 30}', *command], log, env)


def rkv(replica, *arguments):
    result = replica.rkv('--timeout', PATIENCE_S, *arguments)
    assert result.returncode == 0, result.stderr
    return result.stdout


def cost_of(replica, work):
    """It begins when the replica is at rest, and ends when the work is saved."""
    def totals():
        ticks = pathlib.Path(f'/proc/{replica.process.pid}/stat').read_text('ascii').split()[13:15]
        return sum(map(int, ticks)) / os.sysconf('SC_CLK_TCK'), replica.read_bytes()
    replica.wait_for_save()
    replica.wait_for_rest(PATIENCE_S)
    before, began = totals(), time.monotonic()
    work()
    seconds = time.monotonic() - began
    replica.wait_for_save()
    return Cost(seconds, *(now - then for now, then in zip(totals(), before)))


def fill(replica):
    """Each hundredth key is on a lease."""
    began = time.monotonic()
    replica.run(calls.grant(1 + number) for number in range(LEASES))
    replica.run(store.in_transactions(
        store.put_step(key(number), VALUE_BYTES, 0 if number % 100 else 1 + number // 100 % LEASES)
        for number in range(KEYS)))
    report('loading by calls', f'{time.monotonic() - began:.0f} s')


def count(replica, client):
    def ask(**fields):
        reply = client.call('kv/range', **json_client.prefix(b'/pods/'), **fields)
        assert int(reply['count']) == KEYS
    for what, work in (('a count of all', lambda: ask(count_only=True)),
                       ('the first page of 500', lambda: ask(limit=500))):
        cost = cost_of(replica, work)
        report(what, f'{cost.read_bytes / MB:.1f} MB read, {cost.seconds:.3f} s')


def random_put(keys):
    name = key(random.randrange(keys))
    return calls.put(name, store.noise(name, VALUE_BYTES))


def write_1000_a_second(replica, keys):
    def paced(began):
        for number in itertools.count():
            time.sleep(max(0, began + number / 1000 - time.monotonic()))
            yield random_put(keys)
    replica.run(paced(time.monotonic()), 64)


def list_pages(replica, client):
    """As Kubernetes does. It decodes only the last key of a page, to be quick."""
    keys = KEYS // 10

    def work():
        request = {'key': key(0).encode(), 'range_end': key(keys).encode(), 'limit': 500,
                   'revision': replica.status().applied}
        writer.start()
        for _ in range(0, keys, 500):
            page = client.send('/v3/kv/range', json_client.encode(request)).read()
            last = base64.b64decode(page.rsplit(b'"key":"', 1)[1].split(b'"')[0])
            request['key'] = last + b'\0'
        writer.kill()
        assert last.decode() == key(keys - 1)
    writer = multiprocessing.Process(target=write_1000_a_second, args=(replica, keys), daemon=True)
    cost = cost_of(replica, work)
    report('all pages of a tenth, beside 1,000 writes/s',
           f'{cost.read_bytes / keys / VALUE_BYTES:.2f} times the answer, {cost.seconds:.0f} s')


def watch_quiet_prefixes(replica):
    prefixes = [f'/quiet-{number}/' for number in range(20)]

    def work():
        oldest = replica.status().counters['history_oldest']
        for each in prefixes:
            rkv(replica, 'watch', '--prefix', each, '--from-revision', oldest, '--count', 1)
    replica.run(store.puts(prefixes, 1))
    read_bytes = cost_of(replica, work).read_bytes
    history_bytes = sum(replica.files('history/*').values())
    report('20 quiet watches from the oldest revision',
           f'{read_bytes / MB:.1f} MB read, of a history of {history_bytes // MB} MB')


def mix(replica):
    end, done = time.monotonic() + MIXED_S, itertools.count()

    def load():
        while time.monotonic() < end:
            yield random_put(KEYS) if next(done) % 2 else calls.get(key(random.randrange(KEYS)))
    replica.run(load(), 256)
    report('gets and puts of random keys', f'{next(done) // MIXED_S} a second')


def delete(replica):
    def cost_for(first, keys):
        before = replica.status().keys
        cost = cost_of(replica, lambda: rkv(replica, 'del', '--from', key(first),
                                            '--to', key(first + keys)))
        assert replica.status().keys == before - keys
        report(f'deleting {keys} keys', f'{cost.seconds:.1f} s, {cost.processor_s:.1f} s of a '
                                        f'processor, {cost.read_bytes // MB} MB read')
        return cost
    few, many = cost_for(KEYS // 4, KEYS // 100), cost_for(KEYS // 2, KEYS // 10)
    report('ten times the keys', f'{many.processor_s / few.processor_s:.1f} times the processor '
                                 f'time, {many.read_bytes / few.read_bytes:.1f} times the bytes')


def crash(replica):
    report('peak memory until then', f'{replica.peak_mib()} MiB')
    replica.kill()
    began = time.monotonic()
    replica.launch().wait_to_serve(PATIENCE_S)
    report('first read after kill -9', f'{time.monotonic() - began:.1f} s')


def measure_large_state():
    with contextlib.ExitStack() as stack:
        replica, = store.make_cluster(1, f'{BUILD}/rkvd', '--compare-s', 0, starter=spawn_in_1_gib)
        stack.callback(shutil.rmtree, replica.data)
        stack.callback(replica.kill)
        store.start_all([replica])
        fill(replica)
        gateway = launcher.Server('gateway', f'{BUILD}/rkv-etcd')
        gateway.start('-s', replica.address, '--listen', gateway.address)
        stack.callback(gateway.process.kill)
        count(replica, json_client.Client(gateway.address))
        list_pages(replica, json_client.Client(gateway.address))
        watch_quiet_prefixes(replica)
        mix(replica)
        crash(replica)
        delete(replica)
        report('peak memory since the start', f'{replica.peak_mib()} MiB')


def puts_a_second(program, value_bytes):
    replicas = store.make_cluster(3, program)
    try:
        store.start_all(replicas)
        result = rkv(store.leader_first(replicas)[0], '-w', 'json', 'bench', 'put',
                     '--value-size', value_bytes, '--duration', 8)
        return json.loads(result)['operations_per_second']
    finally:
        for each in replicas:
            each.kill()
            shutil.rmtree(each.data)


def compare_writes(old_program):
    for value_bytes in 1024, 16384:
        runs = [[puts_a_second(each, value_bytes) for each in (f'{BUILD}/rkvd', old_program)]
                for _ in range(5)]
        new, old = map(statistics.median, zip(*runs))
        report(f'three replicas: puts of {value_bytes} bytes',
               f'{new:.0f} a second, {new / old:.2f} of OLD_RKVD')


if __name__ == '__main__':
    measure_large_state()
    if os.environ['OLD_RKVD']:
        compare_writes(os.environ['OLD_RKVD'])
