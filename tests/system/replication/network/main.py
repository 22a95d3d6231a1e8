"""Puts clusters with default times on slow and broken networks, and prints a table. Needs root.

A cell has the elections, the longest time in seconds without a successful put or get at a replica
that can reach a quorum, and the failed calls. "no" means that the row's own check has failed.

    rkv, tls                    must keep the limits of rows.py
    old-leader, old-follower    one replica is of the last release. The cluster must keep the
                                limits, or do no worse than a cluster of that release
    old, etcd                   for comparison

A failure has a "!", and its files are kept. The calls of rkv's clients must be linearizable.
"""

import argparse
import concurrent.futures
import contextlib
import json
import pathlib
import re
import shutil
import subprocess
import sys
import tempfile

sys.path.append(str(pathlib.Path(__file__).resolve().parents[2] / 'lib'))
import load_rows  # noqa: E402, F401
from hosts import Hosts  # noqa: E402
from launcher import Violation  # noqa: E402
from rows import ROWS  # noqa: E402
from stores import CALL_ERRORS, Etcd, Rkv  # noqa: E402
from trial import Trial  # noqa: E402

SYSTEMS = ['rkv', 'tls', 'old-leader', 'old-follower', 'old', 'etcd']
NOISE = 1.3  # between two runs of a cluster that is in trouble


def run_here(options, row, system):
    with Hosts(row.replicas, options.build / 'network_relay') as hosts:
        old = {'old-leader': [1], 'old-follower': [2], 'old': hosts.ids}.get(system, [])
        store = Etcd(hosts) if system == 'etcd' else Rkv(
            hosts, options.build, dict.fromkeys(old, options.released / 'rkvd'), row.options,
            system == 'tls')
        for host in hosts.ids:
            store.start(host)
        store.await_service(hosts.ids)
        if store.leaders()[-1:] not in ([], [1]):
            store.move_leader(1)
            store.await_service(hosts.ids)
        trial = Trial(store)
        with contextlib.nullcontext() if row.replaces_data else store.checking_history():
            try:
                row.act(trial)
            except (Violation, *CALL_ERRORS) as error:
                return {'problem': str(error)}
            return trial.result()


def run_apart(options, row, system):
    """Each trial has a process and a folder of its own. Returns its result, with that folder."""
    folder = tempfile.mkdtemp(prefix='rkv-network.')
    done = subprocess.run(
        [sys.executable, '-B', pathlib.Path(__file__).resolve(), '--build', options.build,
         '--released', options.released, '--here', row.name, system],
        cwd=folder, capture_output=True, text=True)
    if done.returncode != 0:
        pathlib.Path(folder, 'stderr').write_text(done.stderr)
        return {'folder': folder, 'problem': done.stderr.strip().split('\n')[-1], 'is_wrong': True}
    return {'folder': folder, **json.loads(done.stdout)}


def passes(row, system, results):
    result, old = results[system], results.get('old')
    if 'is_wrong' in result:  # its history, or the trial itself
        return False
    if system in ('old', 'etcd') or ('problem' not in result and row.allows(result)):
        return True
    if system in ('rkv', 'tls') or old is None:
        return False
    if 'problem' in old or 'problem' in result:
        return 'problem' in old
    limits = {'elections': row.elections, 'gap_s': row.gap_s,
              'failures': result['failures'] if row.may_fail else 0}
    return all(result[name] <= max(limit, old[name] * NOISE) for name, limit in limits.items())


def print_row(row, systems, results):
    """Returns the number of failures."""
    failed = [system for system in results if not passes(row, system, results)]
    cells = dict.fromkeys(systems, '-')
    for system, result in results.items():
        text = 'no' if 'problem' in result else '{elections} {gap_s:4.1f} {failures:3}'
        cells[system] = '! ' * (system in failed) + text.format(**result)
        if system not in failed:
            shutil.rmtree(result['folder'])
    print(f'{row.name:38}', *(f'{cell:>13}' for cell in cells.values()), flush=True)
    if notes := [f'{name}: {each["note"]}' for name, each in results.items() if each.get('note')]:
        print('   ', '; '.join(notes))
    for system in failed:
        print(f'    {system}: {results[system]["folder"]}', results[system].get('problem', ''))
    return len(failed)


def run_rows(options, rows, jobs):
    """Returns the number of rows that have failed."""
    pool = concurrent.futures.ThreadPoolExecutor(jobs)
    try:
        runs = [(row, {system: pool.submit(run_apart, options, row, system)
                       for system in options.systems if row.applies_to(system)}) for row in rows]
        return sum(print_row(row, options.systems,
                             {system: run.result() for system, run in trials.items()}) > 0
                   for row, trials in runs)
    finally:
        pool.shutdown(cancel_futures=True)


def read_options():
    parser = argparse.ArgumentParser(description=__doc__,
                                     formatter_class=argparse.RawDescriptionHelpFormatter)
    for name in '--build', '--released':
        parser.add_argument(name, required=True, type=lambda path: pathlib.Path(path).resolve())
    parser.add_argument('--rows', default='', help='a regular expression for their names')
    parser.add_argument('--jobs', type=int, default=2, help='trials at once')
    parser.add_argument('--here', help=argparse.SUPPRESS)
    parser.add_argument('systems', nargs='*', default=SYSTEMS)
    options = parser.parse_args()
    if not set(options.systems) <= set(SYSTEMS):
        parser.error('the systems are ' + ', '.join(SYSTEMS))
    if not any(re.search(options.rows, name) for name in ROWS):
        parser.error('no row has such a name')
    needed = ['ip', 'nsenter', 'strace', 'etcdctl'] + ['etcd'] * ('etcd' in options.systems)
    needed += [options.released / 'rkvd' for each in options.systems if each.startswith('old')]
    for program in needed:
        if not shutil.which(program):
            parser.error(f'{program} is missing')
    return options


def main():
    options = read_options()
    if options.here:
        print(json.dumps(run_here(options, ROWS[options.here], options.systems[0])))
        return 0
    print(' ' * 38, *(f'{system:>13}' for system in options.systems))
    rows = [row for row in ROWS.values() if re.search(options.rows, row.name)]
    failed = run_rows(options, [row for row in rows if not row.is_alone], options.jobs)
    failed += run_rows(options, [row for row in rows if row.is_alone], 1)
    print(f'{len(rows) - failed} passed, {failed} failed')
    return 1 if failed else 0


if __name__ == '__main__':
    sys.exit(main())
