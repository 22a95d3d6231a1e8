#!/usr/bin/env python3
"""Runs the include rules, lint_test, the unit tests and tests/system/*/*_test.sh.

    run.py [-j JOBS] [NAME...]      all, or those of these names: unit, include_rules, cluster_test
    run.py --set quick|long         one of the two sets. Each test is in one
    run.py --set long --set lint    also `make lint`, as one more job among the tests

Ends with an excerpt of each failure, then "N passed, N failed", and ", N skipped" if a test was.
The programs to test are in $BUILD (build). JOBS tests run at once, the longest first, by the times
in ${XDG_CACHE_HOME:-~/.cache}/rkv. The line of a test has its elapsed time, and the CPU time of all
its processes. Each test has an empty directory of its own, which is removed when it passes, and a
network of its own, so that no two can take the same port. Without root that needs user namespaces;
else tests run one at a time. No process of a test may be left behind.

The first lines of a test say what it is about:

    # needs: root rpcinfo     what it cannot do without: root, programs, or terminals (/dev/pts).
                              As root, a program that is missing is a failure: deps.sh installs it.
    # timeout: 60             seconds that it may take (120). This limit is for a test that hangs:
                              at least three times what it takes on a busy machine.
    # quick                   it is in the quick set, as the unit tests are. It needs neither root
                              nor an older release, and passes on a crowded machine.
    # alone                   it judges times, so it runs while no other test does.
    # only computes           it runs beside the JOBS others, and takes the processor time that they
                              leave. Its timeout is the processor time of each of its processes.
    # on disk                 its directory is on a disk. Other tests get one in memory, unless
                              TMPDIR is set or /dev/shm is too small.
    # also with TLS           it runs a second time, as NAME_test+tls, with WITH_TLS=1. Its replicas
                              then require TLS and have access rules (tests/system/lib/lib.sh).
    # also made small         it runs a second time, as NAME_test+small, with MADE_SMALL=1: on a
                              large cluster made small (tests/system/lib/made_small.sh).

A test that leaves a step out prints "SKIPPED: " and the reason. Each such step counts as skipped. A
test that has run no step ends with status 77, and does not count as passed.

TIMEOUT_FACTOR=4 gives every test four times as long, and runs fewer at once: for sanitizers and
slow machines. A test fails when the sanitizer of any program that it ran has something to report.

--passed FILE notes each test that passes with all its steps. A later run with that file counts
those tests as passed, and runs only the others.
"""

import argparse
import concurrent.futures
import glob
import os
import re
import select
import shutil
import signal
import subprocess
import sys
import tempfile
import threading
import time

sys.dont_write_bytecode = True
from run_records import Passes, Times

TOP = os.path.dirname(os.path.dirname(os.path.abspath(__file__)))
IS_ROOT = os.geteuid() == 0
UNIT_TIMEOUT = 600
LINT_TIMEOUT = 1800
DEFAULT_TIMEOUT = 120
GRACE = 15  # seconds between SIGTERM and SIGKILL
MEMORY = '/dev/shm'
MEMORY_FREE_MIN = 8 << 30  # bytes
COUNTS = re.compile(r'(\d+) passed, (\d+) failed')
# The first line of a failure: of lib.sh, Python, CppUnit, the lint, a sanitizer, or this program.
FAILURE = re.compile(r'FAIL|^ERROR: |^Traceback|:\d+: error: |sanitizer of|did not end within|'
                     r'^left behind')
HELPER = re.compile(r'\S*llvm-symbolizer|strace -D ')
SKIPPED_STEP = 'SKIPPED: '
SKIPPED_STATUS = 77
EXCERPT_LINES = 16
EXCERPT_COLUMNS = 300
# Adopts the daemons of a test, so that their CPU time counts too.
REAPER = ['tini', '-s', '--'] if shutil.which('tini') else []


def runs(*command):
    """Whether a command succeeds."""
    return subprocess.run(command, stdin=subprocess.DEVNULL, stdout=subprocess.DEVNULL,
                          stderr=subprocess.DEVNULL, check=False).returncode == 0


def has_loop_device():
    """Whether a file can be mounted as a disk."""
    if not IS_ROOT or not runs('losetup', '--find'):
        return False
    with tempfile.TemporaryDirectory() as folder:
        disk = f'{folder}/disk'
        with open(disk, 'wb') as file:
            file.truncate(8 << 20)
        return runs('mkfs.ext4', '-q', disk) and runs('unshare', '--mount', 'mount', disk, '/mnt')


def has_slow_networks():
    """Whether a network can be given a rate."""
    return runs('unshare', '--net', 'tc', 'qdisc', 'add', 'dev', 'lo', 'root', 'tbf',
                'rate', '1mbit', 'burst', '32k', 'latency', '50ms')


def has_lint_tools():
    """Whether the packages of the lint are installed: scripts/check.sh does without them."""
    return all(map(shutil.which, ('git', 'clang-tidy-22', 'clang-format-22', 'shellcheck', 'flake8',
                                  'mypy')))


def own_network():
    """The words that give a command a network of its own, with a loopback; none if that fails."""
    words = ['--net', 'sh', '-c', 'ip link set lo up && exec "$@"', 'sh']
    if not IS_ROOT:  # the user keeps its id, and gives the capabilities up again
        words = ['--map-current-user', '--keep-caps', *words, 'setpriv', '--inh-caps=-all']
    return ['unshare', *words] if runs('env', 'unshare', *words, 'true') else []


def memory_folder():
    """A folder in memory that suits the files and programs of tests, or None."""
    if 'TMPDIR' in os.environ or not os.access(MEMORY, os.W_OK):
        return None
    suits = shutil.disk_usage(MEMORY).free >= MEMORY_FREE_MIN and \
        not os.statvfs(MEMORY).f_flag & os.ST_NOEXEC
    return MEMORY if suits else None


# The only tests that may be skipped as root, and what a machine must have for them.
MACHINE_NEEDS = {
    'failed_write_back_test': ('a loop device', has_loop_device),
    'lint_test': ('the tools of the lint (sh scripts/deps.sh lint)', has_lint_tools),
    'power_cut_test': ('a loop device', has_loop_device),
    'slow_network_test': ('the packet scheduler tbf', has_slow_networks),
}


class Test:
    """A command, and what is known of it before it runs."""

    def __init__(self, name, command, timeout=DEFAULT_TIMEOUT, needs=(), traits=()):
        self.name = name
        self.set = next((name for name in ('quick', 'lint') if name in traits), 'long')
        self.is_alone = 'alone' in traits
        self.only_computes = 'only computes' in traits
        self.timeout = timeout * int(os.environ['TIMEOUT_FACTOR'])
        humble = ['nice', '-n', '19', 'prlimit', f'--cpu={self.timeout}']
        self.command = [*humble, *command] if self.only_computes else command
        self.needs = needs
        self.on_disk = 'on disk' in traits

    def missing(self):
        """What it needs and is not here, and whether that is a failure; or None."""
        for need in self.needs:
            if need == 'root':
                found = IS_ROOT
            elif need == 'terminals':
                found = runs('script', '-qec', 'true', '/dev/null')
            else:
                found = shutil.which(need) is not None
            if not found:
                return need, IS_ROOT
        if self.name in MACHINE_NEEDS:
            what, is_there = MACHINE_NEEDS[self.name]
            if not is_there():
                return what, False
        return None


def read_tests(path):
    """The runs of a script in tests/system, with what its first lines say."""
    with open(path, encoding='utf-8') as file:
        text = file.read()
    head = text.splitlines()[:20]
    needs = ' '.join(line[9:] for line in head if line.startswith('# needs: ')).split()
    timeouts = [int(line[11:]) for line in head if line.startswith('# timeout: ')]
    name, timeout = os.path.basename(path)[:-3], timeouts[0] if timeouts else DEFAULT_TIMEOUT
    traits = {line.removeprefix('# ') for line in head}
    if 'quick' in traits and ('alone' in traits or 'root' in needs or 'needs_release' in text):
        sys.exit(f'run.py: {name} cannot be quick: it needs root, a release or a quiet machine')
    yield Test(name, ['bash', path], timeout, needs, traits)
    if 'also with TLS' in traits:
        yield Test(f'{name}+tls', ['env', 'WITH_TLS=1', 'bash', path], timeout,
                   [*needs, 'openssl'], traits)
    if 'also made small' in traits:
        yield Test(f'{name}+small', ['env', 'MADE_SMALL=1', 'bash', path], timeout, needs,
                   traits - {'quick'})


def all_tests(unit_parts):
    """Every test, and the lint."""
    tests = [test for path in glob.glob(f'{TOP}/tests/system/*/*_test.sh')
             for test in read_tests(path)]
    for part in range(1, unit_parts + 1):
        tests.append(Test(f'unit_{part}_of_{unit_parts}',
                          [f'{os.environ["BUILD"]}/tests', 'unit', '--part',
                           f'{part}/{unit_parts}'],
                          UNIT_TIMEOUT, traits={'quick', 'on disk'}))
    for name, its_set in (('include_rules', 'quick'), ('include_rules_test', 'quick'),
                          ('lint_test', 'long'), ('run_test', 'quick')):
        tests.append(Test(name, ['python3', '-B', f'{TOP}/tests/{name}.py'], 180, traits={its_set}))
    lint = ['env', '-u', 'MAKEFLAGS', '-u', 'MAKELEVEL', 'make', '-s', '-C', TOP, 'lint']
    return [*tests, Test('lint', lint, LINT_TIMEOUT, traits={'lint', 'only computes'})]


def choose(tests, names):
    """The tests of these names, with or without "_test.sh"; exits if there is none of a name."""
    chosen = []
    for name in names:
        name = os.path.basename(name).removesuffix('.sh').removesuffix('_test')
        found = [test for test in tests
                 if test.name == name or test.name.partition('+')[0] == f'{name}_test' or
                 name == 'unit' and test.name.startswith('unit_')]
        if not found:
            sys.exit(f'run.py: there is no test {name}')
        chosen += [test for test in found if test not in chosen]
    return chosen if names else tests


def processes_of(directory):
    """Pids and command lines of the processes that work in or on a directory."""
    for pid in filter(str.isdigit, os.listdir('/proc')):
        if int(pid) == os.getpid():
            continue
        try:
            with open(f'/proc/{pid}/cmdline', encoding='utf-8', errors='replace') as file:
                command = file.read().replace('\0', ' ')
            if not command:  # it has begun to exit
                continue
            if f'{directory}/' in command or f'{os.readlink(f"/proc/{pid}/cwd")}/'.startswith(
                    f'{directory}/'):
                yield int(pid), command
        except OSError:  # it has ended
            pass


def wait_for_helpers(directory):
    """Waits until symbolizers and detached tracers have ended. They outlive their program."""
    end = time.monotonic() + GRACE
    while time.monotonic() < end and any(HELPER.match(command)
                                         for _, command in processes_of(directory)):
        time.sleep(0.05)


def end_processes(directory):
    """Kills them and returns a line for each."""
    lines = []
    for pid, command in processes_of(directory):
        lines.append(f'left behind: {pid} {command}\n')
        try:
            os.kill(pid, signal.SIGKILL)
        except OSError:
            pass
    return lines


def excerpt(lines):
    """The output of a test from just before its first failure, or its end."""
    first = next((max(number - 1, 0) for number, line in enumerate(lines) if FAILURE.search(line)),
                 max(len(lines) - EXCERPT_LINES, 0))
    return [line.rstrip()[:EXCERPT_COLUMNS] for line in lines[first:first + EXCERPT_LINES]]


class Runner:
    """Runs each test in a temporary directory, on disk or in memory."""

    def __init__(self, passes, times):
        self.passes = passes
        self.times = times
        self.cpu_seconds = 0
        self.disk, self.memory = (os.path.realpath(tempfile.mkdtemp(prefix='rkv-tests.', dir=place))
                                  for place in (None, memory_folder()))
        self.lock = threading.Lock()
        self.running = set()
        self.is_interrupted = False
        self.passed = self.failed = self.skipped = 0
        self.failures = []  # lines for the summary
        self.network = own_network()

    def directory(self, test):
        """The working directory of a test."""
        return f'{self.disk if test.on_disk else self.memory}/{test.name}'

    def environment(self, test):
        """Of the test: sanitizers write their reports beside its output."""
        reports = f'{self.directory(test)}.sanitizer'
        environment = dict(os.environ, TMPDIR=self.directory(test))
        for name, options in (('ASAN', ''), ('UBSAN', ':print_stacktrace=1'), ('TSAN', '')):
            before = environment.get(f'{name}_OPTIONS')
            environment[f'{name}_OPTIONS'] = (f'{before}:' if before else '') + \
                f'log_path={reports}{options}'
        return environment

    def wait(self, process, test):
        """Its exit status, its CPU time in seconds, and a line if it took too long."""
        complaints = []
        ended = os.pidfd_open(process.pid)
        if not select.select([ended], [], [], None if test.only_computes else test.timeout)[0]:
            complaints = [f'{test.name} did not end within {test.timeout} s\n']
            os.kill(process.pid, signal.SIGTERM)
            if not select.select([ended], [], [], GRACE)[0]:
                os.kill(process.pid, signal.SIGKILL)
        os.close(ended)
        _, status, usage = os.wait4(process.pid, 0)
        process.returncode = 1 if complaints else os.waitstatus_to_exitcode(status)
        return process.returncode, usage.ru_utime + usage.ru_stime, complaints

    def execute(self, test):
        """Runs a test: its result, what it has said, its counts if it ends so, and its CPU time."""
        directory = self.directory(test)
        os.mkdir(directory)
        command = REAPER + self.network + test.command
        with open(f'{directory}.out', 'w+', encoding='utf-8', errors='replace') as output:
            with subprocess.Popen(command, cwd=directory, env=self.environment(test), stdout=output,
                                  stdin=subprocess.DEVNULL, stderr=output) as process:
                self.running.add(process)
                status, cpu_seconds, complaints = self.wait(process, test)
                self.running.discard(process)
            output.seek(0)
            lines = output.readlines()
        wait_for_helpers(directory)
        left = end_processes(directory)
        reports = []
        for report in glob.glob(f'{directory}.sanitizer.*'):
            with open(report, encoding='utf-8', errors='replace') as file:
                reports += [f'the sanitizer of process {report.split(".")[-1]} reports:\n', *file]
        counts = COUNTS.fullmatch(lines[-1].strip()) if lines else None
        results = {} if left or reports else {0: 'ok', SKIPPED_STATUS: 'skipped'}
        lines += complaints + left + reports
        return results.get(status, 'FAILED'), lines, counts, cpu_seconds

    def run(self, test):
        """Runs a test and prints how it ended."""
        if self.is_interrupted:
            return
        if test.name in self.passes.earlier:
            counts = COUNTS.fullmatch(self.passes.earlier[test.name])
            self.report(test, 'ok', 'in an earlier run', [], counts)
            return
        began = time.monotonic()
        if missing := test.missing():
            need, is_failure = missing
            self.report(test, 'FAILED' if is_failure else 'skipped', f'needs {need}', [])
            return
        result, lines, counts, cpu_seconds = self.execute(test)
        seconds = time.monotonic() - began
        with self.lock:
            self.cpu_seconds += cpu_seconds
        skipped_steps = [line for line in lines if line.startswith(SKIPPED_STEP)]
        for line in skipped_steps:
            self.report(test, 'skipped', line.removeprefix(SKIPPED_STEP).strip(), [])
        if result == 'ok' and not skipped_steps and not self.is_interrupted:
            self.passes.note(test, counts)
            # A test that only computes waits for the others, so its elapsed time says little.
            self.times.note(test, cpu_seconds if test.only_computes else seconds)
        more = f'{seconds:.0f} s, CPU {cpu_seconds:.1f} s' + (f', {counts[0]}' if counts else '')
        directory = self.directory(test)
        if result != 'FAILED':
            shutil.rmtree(directory)
            os.remove(f'{directory}.out')
            lines = []
        else:
            more += f'; its files: {directory}, {directory}.out'
        if result != 'skipped':
            self.report(test, result, more, lines, counts)

    def report(self, test, result, more, lines, counts=None):
        """Counts a result, and prints it behind what the test has said."""
        with self.lock:
            if counts and test.name.startswith('unit_'):
                passed, failed = int(counts[1]), int(counts[2])
                self.passed += passed
                self.failed += failed or result == 'FAILED'
            elif result == 'skipped':
                self.skipped += 1
            else:
                self.passed += result == 'ok'
                self.failed += result == 'FAILED'
            sys.stdout.writelines(f'    {line.rstrip()}\n' for line in lines)
            print(f'{result:8} {test.name:30} {more}', flush=True)
            if result == 'FAILED':
                self.failures.append(f'== {test.name} has failed: {more.partition(";")[0]}')
                self.failures += (f'    {line}' for line in excerpt(lines))

    def interrupt(self):
        """Ends what runs, and leaves nothing behind."""
        self.is_interrupted = True
        for process in list(self.running):
            process.terminate()
        for process in list(self.running):
            try:
                process.wait(GRACE)
            except subprocess.TimeoutExpired:
                process.kill()
        for scratch in (self.disk, self.memory):
            end_processes(scratch)
            shutil.rmtree(scratch, ignore_errors=True)

    def summary(self):
        """The last lines. They repeat the failures, since a log may keep only its end."""
        for scratch in (self.disk, self.memory):
            if not os.listdir(scratch):  # tests that failed keep their files
                os.rmdir(scratch)
        skipped = f', {self.skipped} skipped' if self.skipped else ''
        return '\n'.join([*self.failures, f'{self.passed} passed, {self.failed} failed{skipped}'])


def prepare_environment():
    """Sets the variables of tests/system/lib/lib.sh. Removes the user's locale and rkv options."""
    build = os.path.abspath(os.path.join(TOP, os.environ.get('BUILD') or 'build'))
    for name in list(os.environ):
        if name.startswith(('RKV_', 'RKVD_', 'KV_R_', 'LANG', 'LC_')):
            del os.environ[name]
    # The Python that runs this one, first: what stands in its place may be a slow wrapper.
    path = [os.path.dirname(sys.executable), os.environ['PATH'], '/usr/sbin', '/sbin']
    os.environ.update(BUILD=build, RKVD=f'{build}/rkvd', RKV=f'{build}/rkv', PATH=':'.join(path))
    # For the programs that tests copy or compile themselves; see OWN_LIBSTDCXX in the Makefile.
    libraries = [f'{build}/lib/rkv', os.environ.get('LD_LIBRARY_PATH')]
    os.environ['LD_LIBRARY_PATH'] = ':'.join(filter(None, libraries))
    os.environ.setdefault('TSAN_OPTIONS',
                          f'suppressions={TOP}/tests/tsan.supp die_after_fork=0')
    if not re.fullmatch('[1-9][0-9]{0,2}', os.environ.setdefault('TIMEOUT_FACTOR', '1')):
        sys.exit('run.py: TIMEOUT_FACTOR must be a number from 1 to 999')


def main():
    """Returns the exit status: 1 if a test failed."""
    cores = os.cpu_count() or 1
    parser = argparse.ArgumentParser(description=__doc__,
                                     formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument('-j', '--jobs', type=int,
                        help='tests at once. The default is 2 * cores + 1, and cores + 1 with a '
                        'TIMEOUT_FACTOR')
    parser.add_argument('--passed', metavar='FILE', help='goes on where an earlier run has ended')
    parser.add_argument('--set', choices=('quick', 'long', 'lint'), action='append',
                        help='only the jobs of these sets; the default is quick and long')
    parser.add_argument('names', nargs='*')
    arguments = parser.parse_args()
    prepare_environment()
    tests = [test for test in all_tests(2 * cores)
             if test.set in (arguments.set or ('quick', 'long'))]
    runner = Runner(Passes(arguments.passed), Times())
    tests = runner.times.longest_first(choose(tests, arguments.names))
    # Slow programs on a crowded machine miss the timeouts of their elections.
    jobs = arguments.jobs or (2 if os.environ['TIMEOUT_FACTOR'] == '1' else 1) * cores + 1
    if not runner.network:
        print('run.py: without network namespaces, one test runs at a time', flush=True)
        jobs = 1

    def interrupted(*_):
        runner.interrupt()
        os._exit(1)

    for number in (signal.SIGINT, signal.SIGTERM, signal.SIGHUP):
        signal.signal(number, interrupted)
    began = time.monotonic()
    with concurrent.futures.ThreadPoolExecutor(jobs) as pool, \
            concurrent.futures.ThreadPoolExecutor(cores) as computing:
        for future in [(computing if test.only_computes and jobs > 1 else pool).submit(
                runner.run, test) for test in tests if not test.is_alone]:
            future.result()
        for test in tests:
            if test.is_alone:
                pool.submit(runner.run, test).result()
    runner.times.save()
    print(f'{time.monotonic() - began:.0f} s, CPU {runner.cpu_seconds:.0f} s, on {cores} cores')
    if arguments.set == ['quick']:
        print('That was the quick set. The other tests take much longer: sh scripts/check.sh long')
    print(runner.summary())
    return 1 if runner.failed else 0


if __name__ == '__main__':
    sys.exit(main())
