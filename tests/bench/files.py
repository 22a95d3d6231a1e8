"""The measurements of files.sh, which starts it."""

import base64
import glob
import json
import os
import pathlib
import random
import resource
import subprocess
import sys
import time

import launcher
import store_cluster as store

VALUE_BYTES = 2048
KEYS = int(sys.argv[1]) * 10**6 // VALUE_BYTES
BUILDS = sys.argv[2:]
PATIENCE_S = 600
COMMANDS = {'load': ['load', 'all.dump'],
            'backup': ['backup', 'again.dump'],
            'restore of a dump': ['restore', '--yes', 'all.dump'],
            'restore of a snapshot': ['restore', '--yes', 'all.db'],
            'the same, --no-backup': ['restore', '--yes', '--no-backup', 'all.db']}


def cluster_of(build, size):
    return store.running_cluster(size, f'{build}/rkvd')


def command_of(build, replicas, *arguments):
    return [f'{build}/rkv', '-s', ','.join(each.address for each in replicas),
            '--timeout', str(PATIENCE_S), *arguments]


def run(command, **how):
    subprocess.run(command, check=True, stdout=subprocess.DEVNULL, **how)


def make_files(build):
    """The keys are put in random order. A snapshot keeps that order, as those of Kubernetes do."""
    with open('first.dump', 'w', encoding='ascii') as file:
        print(json.dumps({'rkv_dump': 1}), file=file)
        for number in random.sample(range(KEYS), KEYS):
            value = base64.b64encode(os.urandom(VALUE_BYTES)).decode()
            print(f'{{"key":"/registry/pods/{number:010}","value_base64":"{value}"}}', file=file)
    with cluster_of(build, 1) as replicas:
        run(command_of(build, replicas, 'load', '--ignore-hash', 'first.dump'))
        os.remove('first.dump')
        run(command_of(build, replicas, 'backup', 'all.dump'))
        gateway = launcher.Server('gateway', f'{build}/rkv-etcd')
        gateway.start('-s', replicas[0].address, '--listen', gateway.address)
        try:
            run(['etcdctl', '--endpoints', gateway.address, 'snapshot', 'save', 'all.db'],
                stderr=subprocess.DEVNULL)
        finally:
            gateway.stop()


def totals_s(replicas):
    """The clock, the processor time of rkv, and that of the replicas."""
    def ticks(replica):
        stat = pathlib.Path(f'/proc/{replica.process.pid}/stat').read_text('ascii')
        return sum(map(int, stat.split()[13:15]))
    client = resource.getrusage(resource.RUSAGE_CHILDREN)
    return (time.monotonic(), client.ru_utime + client.ru_stime,
            sum(map(ticks, replicas)) / os.sysconf('SC_CLK_TCK'))


def measure(build):
    costs = {}
    with cluster_of(build, 3) as replicas:
        for name, arguments in COMMANDS.items():
            for each in replicas:
                each.status(state_hash=True)  # saves the state
                each.wait_for_rest(PATIENCE_S)
            os.sync()
            before = totals_s(replicas)
            run(command_of(build, replicas, *arguments))
            costs[name] = [now - then for now, then in zip(totals_s(replicas), before)]
            assert max(each.status().keys for each in replicas) == KEYS
            for path in glob.glob('again.dump') + glob.glob('rkv-before-restore-*'):
                os.remove(path)
    return costs


def main():
    make_files(BUILDS[0])
    first = None
    for build in BUILDS:
        costs = measure(build)
        first = first or costs
        print(f'{build}\n{"seconds":>36}{"of rkv":>10}{"of rkvd":>10}{"times the first":>18}')
        for name, (seconds, client_s, servers_s) in costs.items():
            print(f'    {name:24}{seconds:8.1f}{client_s:10.1f}{servers_s:10.1f}'
                  f'{seconds / first[name][0]:18.2f}')


if __name__ == '__main__':
    main()
