"""What the tests of --name, --join and --init share: hosts, a checked load, and expectations."""

import base64
import contextlib
import http.client
import itertools
import json
import os
import pathlib
import shutil
import subprocess
import threading

import http_harness
import launcher
import network
import tls_harness as tls
from launcher import DEADLINE_S, LOCAL, wait_until

RKVD, RKV = os.environ['RKVD'], os.environ['RKV']
HTTP_PORT = 8411
# Rules for Machine.block(). A host without its peer port can register, but gets no state.
PEER_PORT = 'dport 7412', 'sport 7412'
CALLS_TO_CLIENT_PORTS = 'dport 7411'
NO_ANSWER = OSError, http.client.HTTPException
JOIN_DEADLINE_S = 3 * DEADLINE_S
ROUNDS = 3  # of questions, in which an empty host must get nothing
WRITE_PAUSE_S = 0.2
UNAVAILABLE, UNKNOWN, DENIED = 3, 4, 5  # exit statuses of rkv


def names_of(hosts):
    return ','.join(each.name for each in hosts)


def step(text):
    print(f'- {text}', flush=True)


class Host(launcher.Server):
    """An rkvd on a machine of its own, at the default ports. `join` is its --join."""

    def __init__(self, case, name, join='', folder=None):
        super().__init__('host', RKVD, starter=self.spawn)
        self.case, self.name, self.join = case, name, join
        self.data = pathlib.Path(folder or name).absolute()
        self.log_file = pathlib.Path(f'{self.data}.log')
        self.base = ['--data-dir', self.data, '--http', HTTP_PORT]
        self.machine = self.https = None
        case.all_hosts.append(self)

    def plug_in(self, *own_name_and_address):
        self.machine = network.Machine(*own_name_and_address)
        self.host = self.machine.address
        self.address = f'{self.host}:7411'
        return self

    def publish(self):
        self.case.dns.publish({self.name: [self.host]})
        return self

    def spawn(self, command, log, env=None):
        if command[0] == RKVD and self.case.trusted:  # older releases refuse the variable
            env = {'RKVD_TRUST': ','.join(self.case.trusted), **(env or {})}
        return self.case.spawn([*self.machine.prefix, *command], log, env)

    def up(self, *options, **how):
        """Starts it with the one command line, and does not wait."""
        return self.launch('--name', self.name, '--join', self.join, *options, **how)

    def kill(self):
        self.check_alive()
        self.process.kill()
        self.process.wait()

    def empty(self):
        shutil.rmtree(self.data)
        self.data.mkdir()

    def lose_disk(self):
        self.kill()
        self.empty()

    def files(self):
        """The contents of all files of its data directory, by their paths."""
        return {path: path.read_bytes() for path in self.data.rglob('*') if path.is_file()}

    def has_replica(self):
        return (self.data / 'store').exists()

    def page(self, path):
        return http_harness.fetch(self.name if self.https else self.host, HTTP_PORT, path,
                                  context=self.https)

    def is_ready(self):
        self.check_alive()
        with contextlib.suppress(*NO_ANSWER):
            return self.page('/readyz').status == 200
        return False

    def wait_until_it_says(self, *words):
        """Until /readyz is 503 and has these words. Returns its text."""
        seen = []

        def says():
            self.check_alive()
            seen[:] = [self.page('/readyz')]
            return seen[0].status == 503 and all(word in seen[0].text for word in words)
        wait_until(says, lambda: f'/readyz of {self.name} lacks {words}: {seen}',
                   tolerated=NO_ANSWER)
        return seen[0].text

    def wait_for_rounds(self):
        """Until it has asked the hosts of its --join some more times."""
        key = self.host, self.join.split(',')[-1]
        enough = self.case.dns.questions[key] + ROUNDS
        wait_until(lambda: self.check_alive() or self.case.dns.questions[key] >= enough,
                   f'{self.name} does not go on asking')

    def begin(self, *options):
        """Starts a further rkvd on its directory. outcome() waits for that."""
        process = subprocess.Popen([*self.machine.prefix, RKVD, '--data-dir', self.data, *options],
                                   stdin=subprocess.DEVNULL, stdout=subprocess.PIPE,
                                   stderr=subprocess.PIPE, text=True)
        self.case.addCleanup(process.communicate)
        self.case.addCleanup(process.kill)
        return process

    def run(self, status, *options):
        """The same, and it must end with this status. Returns its stderr."""
        return self.case.outcome(self.begin(*options), status)


class Load:
    """Writes new keys all the time, and remembers which of them are acknowledged."""

    def __init__(self, put):
        """put(key, value) returns nothing if the write is acknowledged, and else the reason."""
        self.acknowledged, self.failures = {}, []
        self.is_over = threading.Event()
        self.thread = threading.Thread(target=self.write, args=(put,))
        self.thread.start()

    def write(self, put):
        for number in itertools.count():
            key, value = f'load/{number:06}', f'value-{number}'
            if failure := put(key, value):
                self.failures.append(failure)
            else:
                self.acknowledged[key] = value
            if self.is_over.wait(WRITE_PAUSE_S):
                return

    def wait_for_write(self):
        before = len(self.acknowledged)
        wait_until(lambda: len(self.acknowledged) > before,
                   lambda: f'no write works: {self.failures[-2:]}')

    def stop(self):
        self.is_over.set()
        self.thread.join()


class Case(tls.Case):
    """`client` are options of each rkv. A failure shows the end of each host's log.

    `trusted` is the --trust of the hosts. By default it makes the test an admin.
    """

    def setUp(self):
        super().setUp()
        self.dns = network.name_server()
        self.dns.forget()
        self.all_hosts, self.client, self.trusted = [], [], [network.BRIDGE_ADDRESS]

    def run(self, result=None):
        before = len(result.failures) + len(result.errors)
        super().run(result)
        if len(result.failures) + len(result.errors) > before:
            for each in self.all_hosts:
                if each.process:
                    print(f'== the log of {each.name}', *each.log().splitlines()[-12:], sep='\n')

    def outcome(self, process, status):
        """Fails unless a process of Host.begin() ends with this status. Returns its stderr."""
        output, error = process.communicate(timeout=JOIN_DEADLINE_S)
        self.assertEqual(process.returncode, status, output + error)
        return error

    def try_rkv(self, servers, *arguments, env=None):
        return super().try_rkv(servers, *self.client, *map(str, arguments), env=env)

    def rkv(self, status, servers, *arguments, env=None):
        return super().rkv(status, servers, *map(str, arguments), env=env)

    def json_of(self, servers, *arguments):
        """What rkv prints, whatever its exit status; None if that is nothing."""
        return json.loads(self.try_rkv(servers, '-w', 'json', *arguments).stdout or 'null')

    # ---- hosts -----------------------------------------------------------------------------------

    def hosts(self, count=3):
        """kv1.test and so on, not yet started. Each has all of them in its --join."""
        hosts = [self.host(f'kv{number}.test') for number in range(1, count + 1)]
        for each in hosts:
            each.join = names_of(hosts)
        return hosts

    def host(self, name, join=''):
        return Host(self, name, join).plug_in().publish()

    def with_one_name(self, hosts, name):
        """This name has the addresses of all, and is their --join. Returns them."""
        self.dns.publish({name: [each.host for each in hosts]})
        for each in hosts:
            each.join = name
        return hosts

    def start_empty(self, hosts):
        for each in hosts:
            each.up()
        for each in hosts:
            each.wait_until_it_says('--init')
        return hosts

    def found(self, hosts):
        """Makes a cluster of new hosts, with one key. Returns them."""
        self.start_empty(hosts)[0].run(0, '--init')
        self.rkv(0, hosts, 'put', 'first', 'one')
        self.wait_for_voters(hosts)
        return hosts

    def replace_disk(self, host, hosts):
        """The host comes back with an empty disk. It must get a new id, and the others keep theirs.

        Returns its old id and its new one.
        """
        before = self.wait_for_voters(hosts)
        host.lose_disk()
        host.up()
        after = self.wait_for_voters(hosts)
        self.assertGreater(after[host.name], max(before.values()))
        self.assertEqual(after, {**before, host.name: after[host.name]})
        return before[host.name], after[host.name]

    # ---- what the cluster says -------------------------------------------------------------------

    def rows(self, servers):
        """The member list; it is empty if no server answers."""
        return (self.json_of(servers, '--timeout', 2, 'member', 'list') or {}).get('members', [])

    def wait_for_learner(self, host, servers):
        """Until the host has joined, and has no vote. Returns its id."""
        return wait_until(lambda: [row['id'] for row in self.rows(servers) if
                                   row['host'] == host.name and row['joined'] and not row['votes']],
                          lambda: f'{host.name} is no learner: {self.rows(servers)}')[-1]

    def wait_for_voters(self, hosts):
        """Until all are ready, and each lists just these as voters. Returns their ids by name."""
        for each in hosts:
            wait_until(each.is_ready, f'{each.name} does not get ready', JOIN_DEADLINE_S)
        expected = sorted((each.name, True) for each in hosts)

        def agreed():
            first, *others = (self.rows(each) for each in hosts)
            return (all(rows == first for rows in others) and
                    sorted((row['host'], row['votes']) for row in first) == expected and first)
        rows = wait_until(agreed, lambda: f'the members are {self.rows(hosts)}')
        return {row['host']: row['id'] for row in rows}

    def status_of(self, host):
        """Its object of `rkv status`."""
        def own():
            return [each for each in self.json_of(host, '--timeout', 2, 'status') or []
                    if each['reachable'] and each['address'] == f'{host.name}:7411']
        return wait_until(own, f'{host.name} tells no status')[0]

    def wait_for_event(self, hosts, pattern):
        def events():
            return self.try_rkv(hosts, 'status', '--events').stdout
        wait_until(lambda: not self.assertRegex(events(), pattern), 'an event is missing',
                   tolerated=AssertionError)

    def expect_empty(self, *hosts):
        """They go on asking, and get nothing."""
        for each in hosts:
            each.wait_for_rounds()
        for each in hosts:
            self.assertFalse(each.has_replica(), each.name)
            self.assertEqual(each.page('/livez').status, 200)
            self.assertEqual(each.page('/readyz').status, 503)

    # ---- data ------------------------------------------------------------------------------------

    def start_load(self, servers, timeout_s=2):
        def put(key, value):
            ended = self.try_rkv(servers, '--timeout', timeout_s, 'put', key, value)
            return ended.returncode and f'status {ended.returncode}: {ended.stderr}'
        load = Load(put)
        self.addCleanup(load.stop)
        load.wait_for_write()
        return load

    def ask(self, gateway, path, **texts):
        body = {name: base64.b64encode(text.encode()).decode() for name, text in texts.items()}
        return http_harness.fetch(LOCAL, gateway.port, f'/v3/{path}', 'POST', json.dumps(body))

    def load_through_gateway(self, hosts):
        gateway = launcher.Server('gateway', f'{os.environ["BUILD"]}/rkv-etcd', starter=self.spawn)
        gateway.start('-s', names_of(hosts), '--listen', gateway.address)

        def put(key, value):
            try:
                answer = self.ask(gateway, 'kv/put', key=key, value=value)
            except NO_ANSWER as error:
                return repr(error)
            return answer.status != 200 and answer.text
        load = Load(put)
        self.addCleanup(load.stop)
        load.wait_for_write()
        return gateway, load

    def expect_keys(self, hosts, expected=None):
        """Each host has these values in its own state; by default the key of found()."""
        expected = dict(expected or {'first': 'one'})

        def missing(host):
            said = self.try_rkv(host, '--consistency', 'eventual', 'get', '--prefix',
                                os.path.commonprefix(list(expected))).stdout
            return expected.items() - {tuple(line.split('\t')) for line in said.splitlines()}
        for each in hosts:
            wait_until(lambda: not missing(each), lambda: f'{each.name} lacks {missing(each)}')

    def expect_writes(self, hosts, load):
        """A further write works, and no acknowledged one is lost."""
        load.wait_for_write()
        self.expect_keys(hosts, load.acknowledged)
