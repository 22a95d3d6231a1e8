"""The measurements of undo.sh, which starts it. Bytes read include the page cache's."""

import json
import os
import pathlib
import random
import subprocess
import sys
import time

import access_calls as calls
import store_cluster as store

PATIENCE_S = 600


def cluster(count):
    return store.running_cluster(count, f'{os.environ["BUILD"]}/rkvd', '--memory-mb', 128,
                                 '--compare-s', 0)


def measure(replicas, *arguments):
    """Runs rkv in 128 MiB, and returns its output."""
    read_before = sum(each.wait_for_rest(PATIENCE_S) for each in replicas)
    for each in replicas:
        pathlib.Path(f'/proc/{each.process.pid}/clear_refs').write_text('5')  # resets the peak
    began = time.monotonic()
    output = subprocess.check_output(['prlimit', f'--data={128 << 20}', os.environ['RKV'], '-s',
                                      replicas[0].address, *arguments], text=True)
    read_mb = (sum(each.read_bytes() for each in replicas) - read_before) / 10**6
    peak_mib = max(each.peak_mib() for each in replicas)
    print(f'{" ".join(arguments):<40}{time.monotonic() - began:6.2f} s, {read_mb:.1f} MB read, '
          f'{len(output.splitlines())} lines; rkvd: {peak_mib} MiB')
    return output


def undo_after_a_crash():
    print('three replicas, 100,000 keys of 8,000 bytes')
    with cluster(3) as replicas:
        def dump():
            return json.loads(replicas[0].rkv('-w', 'json', 'dump', 'file').stdout)
        replicas[0].run(store.puts(store.names('app/', 100_000), 8000))
        before = dump()
        measure(replicas, 'del', '--prefix', 'app/')
        for each in replicas:
            each.kill()
        store.start_all(replicas, PATIENCE_S)
        assert replicas[0].rkv('ls', '--count-only', f'--timeout={PATIENCE_S}').stdout == '0\n'
        measure(replicas, 'undo', '--yes', f'--since={before["revision"] + 1}')
        assert dump()['xxh3_128'] == before['xxh3_128']
        store.equal_hash(replicas, PATIENCE_S)


def du_and_purge():
    print('one replica, 100 prefixes with 12,500 keys of 3,200 bytes each')
    with cluster(1) as replicas:
        for number in range(100):
            replicas[0].run(store.puts(store.names(f'team-{number}/', 12_500), 3200))
        replicas[0].restart()
        measure(replicas, 'du')
        assert measure(replicas, 'du', '--limit=100').count(' 12500 ') == 100
        measure(replicas, 'du', '--depth=2')
        measure(replicas, 'du', '--since=1h')
        measure(replicas, 'purge', '--yes')


def past_reads():
    for count in 100_000, 1_000_000:
        print(f'one replica, {count:,} keys of 500 bytes, overwritten in random order')
        with cluster(1) as replicas:
            keys = random.Random(1).sample(store.names('app/', count), count)
            replicas[0].run(store.puts(keys, 500))
            before = json.loads(replicas[0].rkv('-w', 'json', 'dump', 'file').stdout)
            replicas[0].run(store.in_transactions(
                calls.words(2) + calls.opaque(key, os.urandom(500)) + calls.words(False)
                for key in keys))
            replicas[0].restart()
            past = f'--timeout={PATIENCE_S}', f'--at={before["revision"]}'
            for key in keys[0], keys[count // 2], keys[-1]:
                measure(replicas, 'get', *past, key, '-wjson')
            assert before['xxh3_128'] in measure(replicas, 'dump', *past, 'file')


if __name__ == '__main__':
    for part in undo_after_a_crash, du_and_purge, past_reads:
        if part.__name__ in sys.argv or len(sys.argv) == 1:
            part()
