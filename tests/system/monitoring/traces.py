"""Traces of real clusters: each effect comes after its cause, and what is missing is named."""

import json
import os
import re
import signal
import subprocess
from xml.etree import ElementTree

import access_calls as calls
import http_harness
import tls_harness as tls
from tls_harness import DEADLINE_S, wait_until

CLIENT = None
SECRET = 'a-secret-value'
PAXOS = ()
TWO_PC = '--replication', '2pc'
FAILED = 'the condition has failed'
FOR_EVER = ':0.001:1000000'


def named(trace, name):
    return [each for each in trace['steps'] if each['step'] == name]


def notes_of(trace):
    return [note for each in trace['replicas'] for note in each['notes']]


def paths_in(picture, kind):
    return [it.get('d') for it in ElementTree.parse(picture).iter() if it.get('class') == kind]


class Case(http_harness.Case):
    def trace(self, servers, *arguments, status=0):
        ended = self.try_rkv(servers, '-w', 'json', 'trace', *arguments)
        self.assertEqual(ended.returncode, status, ended.stderr)
        return json.loads(ended.stdout)

    def begin_trace(self, servers, *arguments):
        """Returns a function that ends the trace as Ctrl-C does, and returns it."""
        process = subprocess.Popen(
            [os.environ['RKV'], '-s', servers.address, '-w', 'json', 'trace', '--for', '5m',
             *arguments], stdout=subprocess.PIPE, stderr=subprocess.PIPE, text=True)
        self.addCleanup(process.kill)
        self.assertIn('recording', process.stderr.readline())

        def end():
            process.send_signal(signal.SIGINT)
            return json.loads(process.communicate(timeout=DEADLINE_S)[0])
        return end

    def expect_order(self, trace, *wanted):
        """Each is (step, replica) or (step, from, to). The trace has them in this order."""
        lines = [(each['step'], each['from'], each['to']) for each in trace['steps']]
        shown = '\n'.join(map(str, trace['steps']))
        place = 0
        for name, *ends in wanted:
            line = name, ends[0], ends[-1]
            self.assertIn(line, lines[place:], shown)
            place = lines.index(line, place) + 1
        times = [each['ms'] for each in trace['steps']]
        self.assertEqual(times, sorted(times))

    def expect_chosen(self, trace, leader, followers):
        for each in followers:
            self.expect_order(trace, ('accept', leader, each), ('write', each), ('sync', each),
                              ('accepted', each, leader))
            self.expect_order(trace, ('chosen', leader), ('chosen', leader, each), ('apply', each))
        before = trace['steps'][:trace['steps'].index(named(trace, 'chosen')[0])]
        self.assertGreaterEqual(len({it['from'] for it in before if it['step'] == 'sync'}), 2)
        self.assertEqual(len({it['slot'] for it in named(trace, 'accept')}), 1)

    def expect_commit(self, trace):
        for each in 2, 3:
            self.expect_order(
                trace, ('call', CLIENT, 1), ('prepare', 1, each), ('write', each), ('sync', each),
                ('vote', each, 1), ('write', 1), ('sync', 1), ('commit', 1, each), ('sync', each),
                ('ack', each, 1), ('apply', each))
        self.expect_order(trace, ('sync', 1), ('apply', 1), ('reply', 1, CLIENT))
        self.assertEqual(len({it['transaction'] for it in trace['steps']} - {None}), 1)
        self.assertEqual(notes_of(trace), [])

    def expect_failed_conditions(self, replica):
        self.rkv(0, replica, 'put', 'k', 'v')
        reads = tls.write('reads', 'if value k = w\nthen\nget k\n')
        writes = tls.write('writes', 'if value k = w\nthen\ndel k\nelse\nput other 1\n')
        for command in (['put', '--if-absent', 'k', 'w'], ['del', '--if-version', '9', 'k'],
                        ['txn', reads], ['txn', writes]):
            reply, = named(self.trace(replica, *command, status=1), 'reply')
            self.assertIn(FAILED, reply['text'])
        reply, = named(self.trace(replica, 'put', '--if-value', 'v', 'k', 'x'), 'reply')
        self.assertEqual(reply['text'], 'ok')

    def paxos_cluster(self):
        """The leader is the first."""
        replicas = self.cluster(3)
        # A new cluster raises its level by itself. That write must not fall into a trace.
        self.rkv(0, replicas, 'limit', 'none')
        leader = replicas[0].client().status().leader
        return sorted(replicas, key=lambda each: each.id != leader)

    def restart(self, replicas, replica, *options, **how):
        replica.stop()
        replica.start(*options, **how)
        clients = [each.client() for each in replicas]
        wait_until(lambda: all(peer.up for each in clients for peer in each.status().peers),
                   replica.log)

    def stop_role(self, replicas, replica, role):
        self.restart(replicas, replica, '--fail', role + FOR_EVER)
        replica.wait_for_log(f'the {role} is stopped')

    def slow_down(self, replicas, replica, delay_ms):
        self.restart(replicas, replica, program=f'{os.environ["BUILD"]}/failpoints/rkvd',
                     env={'RKVD_FAILPOINTS': f'disk_before_sync=delay:{delay_ms}'})

    def begin_load(self, replica):
        self.spawn([os.environ['RKV'], '-s', replica.address, 'bench', 'mix', '--duration', '300',
                    '--keys', '100', '--key-prefix', 'load/'], 'bench.log')
        client = replica.client()
        wait_until(lambda: client.status().counters['reads'] > 500, 'the load does not begin')


class Paxos(Case):
    def test_a_write_and_a_read_at_a_follower(self):
        leader, asked, other = self.paxos_cluster()
        trace = self.trace(asked, 'put', 'color', 'blue')
        self.expect_chosen(trace, leader.id, [asked.id, other.id])
        self.expect_order(trace, ('call', CLIENT, asked.id), ('submit', asked.id, leader.id),
                          ('chosen', leader.id), ('apply', asked.id), ('reply', asked.id, CLIENT))
        self.assertEqual(named(trace, 'accept')[0]['slot'], trace['result']['position'])
        self.assertRegex(named(trace, 'accepted')[0]['ballot'], rf'^\d+\.{leader.id}$')
        self.assertAlmostEqual(sum(it['ms'] for it in trace['time']), trace['total_ms'], delta=0.02)
        self.assertEqual(named(trace, 'heartbeat') + notes_of(trace), [])
        for read in ['color'], ['color', 'color'], ['--prefix', 'c']:
            self.expect_order(self.trace(asked, 'get', *read), ('call', CLIENT, asked.id),
                              ('read-index', asked.id, leader.id), ('read-at', leader.id, asked.id),
                              ('reply', asked.id, CLIENT))
        # The status page of each replica tries a read now and then.
        wait_until(lambda: not self.trace(asked, '--for', '0.5')['steps'], 'no trace is empty')
        wait_until(lambda: named(self.trace(asked, '--for', '0.5', '--heartbeats'), 'heartbeat'),
                   'no heartbeat')

    def test_an_election_after_a_kill(self):
        old, *rest = self.paxos_cluster()
        end = self.begin_trace(rest[0], '--plot', 'election.svg')
        self.kill(old)
        self.wait_for_writes(rest[0])
        trace = end()
        new = named(trace, 'elected')[-1]['from']
        voter, = {each.id for each in rest} - {new}
        self.expect_order(trace, ('peer-down', new), ('pre-vote', new, voter), ('sync', new),
                          ('prepare', new, voter), ('sync', voter), ('promise', voter, new),
                          ('elected', new), ('accept', new, voter), ('chosen', new))
        self.expect_order(trace, ('campaign', new), ('pre-vote', new, voter))
        self.assertIn(f'replica {old.id} is down', named(trace, 'campaign')[0]['text'])
        self.assertRegex(notes_of(trace)[0], f'^replica {old.id} is only partly in the trace: ')
        self.assertEqual(len(paths_in('election.svg', 'cross')), 1)
        self.assertRegex(self.rkv(0, rest, 'trace', 'put', 'k', 'v'),
                         f'\nreplica {old.id} is not in the trace: .*refused\ntook .*\n$')

    def test_a_restarted_acceptor_does_not_promise_anew(self):
        leader, _, failing = replicas = self.paxos_cluster()
        self.restart(replicas, failing, '--fail', 'acceptor:0.3:0.5')

        def trace_with_a_vote_after_a_start():
            failing.wait_for_log('the acceptor is stopped', len(failing.log()))
            end = self.begin_trace(leader)
            failing.wait_for_log('the acceptor starts again', len(failing.log()))
            self.rkv(0, leader, 'bench', 'put', '--keys', '1', '--operations', '50')
            steps = [it for it in end()['steps'] if it['from'] == it['to'] == failing.id]
            names = [it['step'] for it in steps]
            return names[:2] == ['stop', 'start'] and 'write' in names and steps

        steps = wait_until(trace_with_a_vote_after_a_start, failing.log)
        self.assertNotIn('promise', str(steps))

    def test_a_stopped_acceptor(self):
        leader, voter, stopped = replicas = self.paxos_cluster()
        self.stop_role(replicas, stopped, 'acceptor')
        trace = self.trace(leader, 'put', 'k', 'v')
        self.expect_chosen(trace, leader.id, [voter.id])
        self.expect_order(trace, ('stop', stopped.id), ('chosen', leader.id))
        self.assertEqual([it['from'] for it in named(trace, 'accepted')], [voter.id])
        # After each refusal, the leader sends that replica only heartbeats for a while.
        trace = wait_until(lambda: named(it := self.trace(leader, '--for', '0.5', '--heartbeats'),
                                         'reject') and it, 'no reject')
        self.expect_order(trace, ('heartbeat', leader.id, stopped.id),
                          ('reject', stopped.id, leader.id))
        self.assertIn('acceptor is stopped', named(trace, 'reject')[0]['text'])

    def test_roles_that_stop_and_start(self):
        replica = tls.Case.single(self, '--fail', 'learner:0.05:0.05')
        client = replica.client()
        end = self.begin_trace(replica)
        before = client.status().counters['role_failures']
        wait_until(lambda: client.status().counters['role_failures'] > before + 2, replica.log)
        self.expect_order(end(), ('stop', 1), ('start', 1), ('stop', 1))

    def test_a_slow_disk_outside_the_quorum_is_not_blamed(self):
        leader, _, slow = replicas = self.paxos_cluster()
        self.slow_down(replicas, slow, 1000 * tls.FACTOR)
        trace = self.trace(leader, 'put', 'k', 'v')
        self.assertNotIn(f'replica {slow.id}', str(trace['time']))


class TwoPhaseCommit(Case):
    def test_a_commit_with_tls_and_rules(self):
        rules = tls.write('access', 'name admin.test admin\nname app.test read,write ""\n')
        first, *_ = self.secure_cluster(3, *TWO_PC, '--access', rules)
        admin, app = (tls.as_client(tls.certificate(name)) for name in ('admin', 'app'))
        self.assertRegex(self.rkv(5, first, *app, 'trace', 'put', 'k', 'v'), 'admin.*nothing happ')
        self.rkv(1, first, *app, 'get', 'k')
        self.expect_commit(self.trace(first, *admin, 'put', 'k', 'v'))
        first.wait_for_log('admin.test.* calls TRACE')
        read = self.trace(first, *admin, 'get', 'k', 'k')
        self.expect_order(read, ('prepare', 1, 2), ('vote', 2, 1), ('reply', 1, CLIENT))
        self.assertEqual(notes_of(read), [])

    def test_an_abort(self):
        replicas = self.cluster(3, *TWO_PC, '--coordinator', '1')
        self.stop_role(replicas, replicas[2], 'participant')
        for asked, last in (1, ('abort', 1)), (2, ('ended', 1, 2)):
            trace = self.trace(replicas[asked - 1], 'put', 'k', 'v', status=3)
            self.expect_order(trace, ('prepare', 1, 3), ('vote', 3, 1), ('abort', 1),
                              ('abort', 1, 2), ('ack', 2, 1))
            self.expect_order(trace, last, ('reply', asked, CLIENT))
            self.assertRegex(named(trace, 'abort')[0]['text'], 'replica 3 has voted no.*stopped')
            self.assertEqual(named(trace, 'commit') + named(trace, 'apply'), [])

    def test_the_last_line_names_a_slow_disk(self):
        replicas = self.cluster(3, *TWO_PC)
        self.slow_down(replicas, replicas[1], 600)
        self.assertRegex(self.rkv(0, replicas[0], 'trace', 'put', 'k', 'v').splitlines()[-1],
                         r'^took .* \d{3,} ms on the disk of replica 2')

    def test_the_last_line_names_a_replica_that_does_not_vote(self):
        replicas = self.cluster(3, *TWO_PC)
        self.slow_down(replicas, replicas[1], 3000)
        trace = self.trace(replicas[0], 'put', 'k', 'v', status=3)
        self.assertRegex(' '.join(each['text'] for each in named(trace, 'abort')),
                         'replica 2 has not voted')
        self.assertEqual(trace['time'][0]['where'], 'waiting for replica 2')


class EveryProtocol(Case):
    def test_forward(self):
        trace = self.trace(self.cluster(2, '--replication', 'forward')[0], 'put', 'k', 'v')
        self.expect_order(trace, ('call', CLIENT, 1), ('apply', 1), ('sync', 1), ('forward', 1, 2),
                          ('apply', 2), ('sync', 2), ('ack', 2, 1), ('reply', 1, CLIENT))

    def test_redis_has_no_trace(self):
        gateway, _ = self.redis_gateway()
        self.assertIn('no trace under', self.rkv(2, gateway, 'trace', 'put', 'k', 'v'))
        self.rkv(1, gateway, 'get', 'k')

    def test_logs_have_the_steps_and_nothing_has_a_value(self):
        for replication in 'paxos', '2pc', 'forward':
            replicas = self.cluster(2, '--replication', replication, '--log-level', 'trace')
            traces = [self.trace(replicas[0], 'put', 'color', SECRET),
                      self.trace(replicas[0], 'get', 'color')]
            if replication != 'forward':
                file = tls.write('txn', f'if value color = {SECRET}\nthen\nappend b {SECRET}\n')
                traces += [self.trace(replicas[0], 'txn', file),
                           self.trace(replicas[0], 'put', '--if-absent', 'b', SECRET, status=1),
                           self.trace(replicas[0], 'incr', 'color', status=2)]
            traces.append(self.trace(replicas[0], 'del', 'none', status=1))
            for trace in traces:
                self.expect_order(trace, ('call', CLIENT, 1), ('reply', 1, CLIENT))
                self.assertNotIn(SECRET, str(trace['steps']))
            for each in replicas:
                each.wait_for_log(r' trace +\d -> \d +(accept|prepare|forward) .*color \(14 bytes')
                self.assertNotIn(SECRET, each.log())

    def test_other_clients_do_not_hide_the_traced_call(self):
        for options in PAXOS, TWO_PC, ('--replication', 'forward'):
            first, _ = self.cluster(2, *options)
            self.begin_load(first)
            trace = self.trace(first, 'put', 'mine', 'v')
            self.assertEqual(len(named(trace, 'apply')), 2)
            self.assertNotIn('load/', str(trace))
            self.assertEqual([each['dropped'] for each in trace['replicas']], [0, 0])
            hot = self.rkv(0, first, 'ls', '--consistency', 'eventual', 'load/').split()[0]
            self.assertEqual(len(named(self.trace(first, 'get', hot), 'call')), 1)
            self.doCleanups()

    def test_a_key_stays_text(self):
        said = self.rkv(0, self.single(), 'trace', '--plot', 'put.svg', 'put',
                        '<script>"\'&\x1b[2J\n\uffff]]>', 'v')
        shown = r"""put <script>"'&\x1b[2J\x0a\xef\xbf\xbf]]> (1 byte)"""
        self.assertIn(shown, said)
        picture = ElementTree.parse('put.svg').getroot()
        self.assertLessEqual({shown, 'client', 'replica 1'}, {it.text for it in picture.iter()})
        self.assertEqual({re.sub('{.*}', '', it.tag) for it in picture.iter()},
                         {'svg', 'title', 'style', 'rect', 'text', 'path', 'g'})


class Tries(Case):
    def test_a_hung_first_server_is_blamed(self):
        leader, hung, other = self.paxos_cluster()
        hung.pause()
        for command in ('put', 'k', 'v'), ('get', 'k'):
            trace = self.trace([hung, leader, other], '--plot', 'hung.svg', *command)
            self.expect_order(trace, ('try', CLIENT, hung.id), ('call', CLIENT, leader.id))
            self.assertIn(hung.address, named(trace, 'no-answer')[0]['text'])
            self.assertGreaterEqual(trace['total_ms'], named(trace, 'call')[0]['ms'])
            waited = {it['where']: it['ms'] for it in trace['time']}
            self.assertGreater(waited[f'waiting for replica {hung.id}'], 1000)
            self.assertEqual(len(paths_in('hung.svg', 'cross')), 1)
            self.assertEqual(len(paths_in('hung.svg', 'life')), 3)

    def test_a_command_that_fails_shows_each_refusal(self):
        leader, dead, alone = self.paxos_cluster()
        self.kill(leader)
        self.kill(dead)
        wait_until(lambda: not alone.client().status().leader, alone.log)
        trace = self.trace([dead, alone], '--plot', 'failed.svg', 'put', 'k', 'v', status=3)
        self.expect_order(trace, ('try', CLIENT, dead.id), ('no-answer', CLIENT))
        self.assertIn('refused', named(trace, 'no-answer')[0]['text'])
        answers = [it['text'] for it in trace['steps'] if it['from'] and it['to'] is CLIENT]
        self.assertIn('not available', answers[-1])
        self.assertEqual(len(paths_in('failed.svg', 'cross')), 2)
        self.assertTrue(paths_in('failed.svg', 'lost'))

    def test_a_server_under_another_name(self):
        replica = self.single()
        for command in ('put', 'k', 'v'), ('get', 'k'):
            trace = self.trace(f'localhost:{replica.port}', *command)
            self.expect_order(trace, ('call', CLIENT, 1), ('reply', 1, CLIENT))
            self.assertNotIn('waiting for', str(trace['time']))


class Words(Case):
    def test_a_failed_condition_is_named(self):
        for options in PAXOS, TWO_PC:
            replica, _ = self.cluster(2, *options)
            end = self.begin_trace(replica)
            self.expect_failed_conditions(replica)
            self.assertEqual(str(named(end(), 'reply')).count(FAILED), 4)

    def test_forward_refuses_a_condition(self):
        trace = self.trace(self.single('--replication', 'forward'), 'put', '--if-absent', 'k', 'v',
                           status=2)
        self.assertRegex(named(trace, 'answer')[-1]['text'], '^TXN: .*forward')

    def test_the_legend_names_the_procedures(self):
        replica = self.single()
        for command, function in (('put k v', 'put'), ('get k', 'get'), ('incr n', 'txn'),
                                  ('get --prefix k', 'range'), ('del k', 'del')):
            said = self.rkv(0, replica, 'trace', '--plot', 'legend.svg', *command.split())
            for text in said, tls.read('legend.svg').decode():
                self.assertEqual(re.findall(r'(\w+)_1_svc', text), [function])
                self.assertIn(' rput ', text)

    def shell(self, replica, script, *options):
        return subprocess.run([os.environ['RKV'], '-s', replica.address, 'shell', *options],
                              input=script, text=True, capture_output=True, check=False,
                              timeout=DEADLINE_S)

    def test_the_shell_has_trace(self):
        replica = self.single()
        ended = self.shell(replica, 'put k 1\nTRACE PUT k 2 --plot shell.svg\ntrace get k\n'
                           'trace txn\nincr k\nend\ntrace --for 0.1\nhelp trace\n')
        self.assertEqual(ended.returncode, 0, ended.stderr)
        self.assertEqual(re.findall(r' call +(.*)', ended.stdout),
                         ['put k (1 byte)', 'get k', 'txn incr k'])
        self.assertRegex(ended.stdout, r'(?s)traced for 0.1 s.*--heartbeats')
        self.assertIn(b'put k', tls.read('shell.svg'))
        timed = self.shell(replica, 'trace -w json get k\n', '--timed')
        self.assertNotRegex(timed.stdout, '"result": ?null')

    def test_the_shell_does_not_run_the_lines_of_a_refused_trace(self):
        replica = self.single()
        for words in '--frob', '--plot none/a.svg', '--for 1':
            ended = self.shell(replica, f'trace txn {words}\nput k v\nend\nput {len(words)} v\n')
            self.assertIn("up to 'end' are dropped", ended.stderr)
            self.rkv(1, replica, 'get', 'k')
            self.rkv(0, replica, 'get', str(len(words)))


class Limits(Case):
    def test_mistakes_write_nothing(self):
        replica = self.single()
        for words in ('--for 1', '-t UDP', '--plot none/a.svg', '--prefix a'):
            self.rkv(2, replica, 'trace', *words.split(), 'put', 'k', 'v')
        for words in '', 'status', 'put k', '--for 11m', '--for 1 --if-absent':
            self.rkv(2, replica, 'trace', *words.split())
        self.assertIn('rkv -s kv1:7411 put', self.rkv(2, replica, 'kv1', '7411', 'PUT', 'k', 'v'))
        self.rkv(1, replica, 'get', 'k')

    def test_two_traces_do_not_end_each_other(self):
        replica = self.single()
        end = self.begin_trace(replica)
        self.trace(replica, 'put', 'first', 'v')
        self.rkv(0, replica, 'put', 'second', 'v')
        self.assertRegex(str(named(end(), 'apply')), 'first.*second')

    def test_traces_are_bounded_in_number_and_time(self):
        replica = self.single()
        clients = [replica.client() for _ in range(8)]
        for wrong_ms in 0, 600_001:
            self.assertEqual(calls.ask(clients[0], calls.trace(wrong_ms)).status, 'INVALID')
        self.assertEqual(calls.ask(replica.client(udp=True), calls.trace()).status, 'INVALID')
        for each in clients:
            self.assertEqual(calls.ask(each, calls.trace(600_000)).status, 'OK')
        self.assertIn('8 traces are running', self.rkv(3, replica, 'trace', 'put', 'k', 'v'))
        clients[0].transport.close()
        last = replica.client()
        wait_until(lambda: calls.ask(last, calls.trace(1)).status == 'OK', 'no trace has ended')
        wait_until(lambda: calls.ask(last, calls.trace(1))[2].take(8) == calls.words(False, True),
                   'no answer is the last one')

    def test_dropped_steps_are_named_and_leave_room_for_events(self):
        leader, *rest = self.paxos_cluster()
        end = self.begin_trace(leader)
        self.rkv(0, leader, 'bench', 'put', '--keys', '10', '--operations', '5000')
        self.kill(rest[0])
        client = leader.client()
        wait_until(lambda: not all(peer.up for peer in client.status().peers), leader.log)
        trace = end()
        self.assertRegex(str(notes_of(trace)), rf'replica {leader.id} [^,]*\d+ steps dropped')
        self.expect_order(trace, ('peer-down', leader.id))


class StoppedRoles(Case):
    def test_status_page_events_and_metrics_name_the_role(self):
        leader, _, stopped = replicas = self.paxos_cluster()
        leader.http.wait_for_view(lambda view: view['may_fail'] == 1)
        for role in 'acceptor', 'proposer', 'learner':
            self.stop_role(replicas, stopped, role)
            line = f'--fail has stopped the {role} of replica {stopped.id}'
            view = leader.http.wait_for_view(
                lambda view: line in str(view['advice']) and line in str(view['events']))
            self.assertEqual(view['may_fail'], 0)
            self.assertEqual(view['replicas'][stopped.id - 1]['stopped_roles'], [role])
            self.assertIn(line, self.rkv(0, leader, 'status'))
            self.assertIn(line, self.rkv(0, leader, 'status', '--events'))
            rows = json.loads(self.rkv(0, leader, '-w', 'json', 'status'))
            self.assertEqual(sum((each['stopped_roles'] for each in rows), []), [role])
            self.assertEqual(stopped.http.metrics()[f'rkv_role_stopped{{role="{role}"}}'], 1)
            self.assertEqual(leader.http.metrics()[f'rkv_role_stopped{{role="{role}"}}'], 0)
        self.rkv(0, leader, 'put', 'k', 'v')
        view = leader.http.wait_for_view(
            lambda view: http_harness.states_in(view)[stopped.id] == 'lagging')
        self.assertNotIn('check its disk', str(view['advice']))

    def test_a_stopped_participant_stops_writes(self):
        replicas = self.cluster(2, *TWO_PC)
        self.stop_role(replicas, replicas[1], 'participant')
        self.assertIn('writes do not: --fail has stopped the participant of replica 2',
                      self.rkv(0, replicas[0], 'status'))


class Clocks(Case):
    """Each replica has its own time namespace, in which the clock that rkvd reads is shifted."""

    def spawn(self, command, log, env=None):
        shift_s = {'1': 600, '2': 0, '3': 180}[command[command.index('--id') + 1]]
        return super().spawn(['unshare', '--time', '--boottime', shift_s, '--monotonic', shift_s,
                              '--kill-child', *command], log, env)

    def test_clocks_that_are_minutes_apart(self):
        commit = self.trace(self.cluster(3, *TWO_PC)[0], 'put', 'k', 'v')
        self.expect_commit(commit)
        leader, *rest = self.paxos_cluster()
        chosen = self.trace(leader, 'put', 'k', 'v')
        self.expect_chosen(chosen, leader.id, [each.id for each in rest])
        self.assertLess(max(it['ms'] for it in commit['steps'] + chosen['steps']), 60_000)


tls.main()
