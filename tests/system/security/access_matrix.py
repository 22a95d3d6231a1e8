"""Every procedure of kv.x with every kind of caller.

A caller is described by what it has, and a call by what it needs. A call must be KV_DENIED exactly
if its caller lacks something, and must then change nothing. Otherwise it must end as it does for
an admin.
"""

import re
from typing import NamedTuple

import access_calls as calls
from access_calls import ask
from live_restore_calls import Step, restore
from tls_harness import (HERE, LOCAL, Case, as_client, certificate, free_port, main, peer_options,
                         read, tls_options, write)

RULES = '''
net  127.0.1.0/30  read,write  a/
net  127.0.2.1     admin
net  127.0.3.1     write       a/
name reader.test   read        a/
name writer.test   write       a/
name both.test     read,write  a/
name twice.test    read        a/
name twice.test    write       a/
name other.test    read,write  b/
name all.test      read,write  ""
name admin.test    admin
'''
NO_LEASE = 12345

# What a caller can have: 'line', some line; 'read' and 'write', on a/; 'read all' and 'write all';
# 'write some', on any prefix; 'admin'; 'look', the procedures that replicas need too; 'member'.
# 'tcp' is added to each caller that does not use UDP.
LINE = {'line', 'look'}
READ = LINE | {'read'}
WRITE = LINE | {'write', 'write some'}
ALL = READ | WRITE | {'read all', 'write all'}
ADMIN = ALL | {'admin', 'member'}


class Caller(NamedTuple):
    name: str
    has: set
    how: dict  # for Replica.client()


def member_certificate():
    """It also has the name of an admin, which must not count."""
    return certificate('member', f'DNS:admin.test,IP:{LOCAL}', 'peer-ca')


def callers():
    def named(name, has):
        return Caller(f'name {name}', has, {'files': certificate(name)})

    return [
        Caller('no line', set(), {'source': '127.0.1.4'}),
        Caller('no line, UDP', set(), {'source': '127.0.1.4', 'udp': True}),
        Caller('no line, TLS', set(), {'tls': True}),
        named('unlisted', set()),
        Caller('a common name', set(), {'files': certificate('admin.test', '')}),
        Caller('a longer name', set(), {'files': certificate('longer', 'DNS:x.admin.test')}),
        Caller('a wildcard', set(), {'files': certificate('wildcard', 'DNS:*.test')}),
        Caller('net', READ | WRITE, {'source': '127.0.1.3'}),
        Caller('net, TLS', READ | WRITE, {'source': '127.0.1.3', 'tls': True}),
        Caller('net, UDP', READ, {'source': '127.0.1.3', 'udp': True}),
        Caller('net admin', ADMIN, {'source': '127.0.2.1'}),
        Caller('net admin, UDP', READ | {'read all'}, {'source': '127.0.2.1', 'udp': True}),
        Caller('net and name', READ | WRITE,
               {'source': '127.0.3.1', 'files': certificate('reader')}),
        named('reader', READ),
        named('writer', WRITE),
        named('both', READ | WRITE),
        named('twice', READ | WRITE),
        Caller('a second name', READ,
               {'files': certificate('second', 'DNS:unlisted.test,DNS:reader.test')}),
        named('other', LINE | {'write some'}),
        named('all', ALL),
        named('admin', ADMIN),
    ]


# By the names in kv.x.
STEPS = {
    'GET': [(calls.get_step('a/k'), {'read'}), (calls.get_step('a/k', False), {'read'})],
    'PUT': [(calls.put_step('a/k'), {'write'}), (calls.put_step('a/k', True), {'read', 'write'})],
    'DEL': [(calls.del_step('a/k'), {'write'}), (calls.del_step('a/k', True), {'read', 'write'})],
    'INCR': [(calls.incr_step('a/k'), {'read', 'write'})],
    'APPEND': [(calls.append_step('a/k'), {'write'})],
    'DEL_RANGE': [(calls.del_range_step('a/', 'a0'), {'write'}),
                  (calls.del_range_step('a/', ''), {'write all'})],
    'PUT_LEASED': [(calls.put_leased_step('a/k', NO_LEASE), {'write'}),
                   (calls.put_leased_step('a/k', NO_LEASE, True), {'read', 'write'})],
}
ALL_STEPS = [step for steps in STEPS.values() for step in steps]

DATA_CALLS = [
    (calls.put('a/k'), {'write'}),
    (calls.put('a'), {'write all'}),
    (calls.get('a/k'), {'read'}),
    (calls.get('a/k', calls.words(1) + calls.EVENTUAL), {'read'}),
    (calls.get('a0'), {'read all'}),
    (calls.delete('a/k'), {'write'}),
    (calls.page('a/', 'a0'), {'read'}),
    (calls.page('a/', 'a0', what=2), {'read'}),
    (calls.page('a/', 'a0', reverse=True), {'read'}),
    (calls.page('', ''), {'read all'}),
    *((calls.txn(then=[step]), needs) for step, needs in ALL_STEPS),
    *((calls.txn(otherwise=[step]), needs) for step, needs in ALL_STEPS),
    *((calls.txn([calls.compare('a/k', target)]), {'read'}) for target in calls.COMPARE_TARGETS),
    (calls.bare('SESSION'), {'look'}),
    (calls.bare('REPLICAS'), {'look'}),
    (calls.status(), {'look'}),
    (calls.health(False), {'look'}),
    (calls.health(True), {'look', 'tcp'}),
    (calls.bare('WHOAMI'), set()),
]
OTHER_CALLS = [
    (calls.status(True), {'admin'}),
    (calls.bare('MEMBERS'), {'look'}),
    (calls.remove_member(9), {'admin'}),
    (calls.join(2), {'member'}),
    (calls.greet(), set()),
    (calls.watch('a/', 'a0'), {'read'}),
    (calls.watch('a/k', one_key=True), {'read'}),
    (calls.watch(''), {'read all'}),
    (calls.grant(), {'write some'}),
    (calls.renew(NO_LEASE), {'write some'}),
    (calls.revoke(NO_LEASE), {'write some'}),
    (calls.read_lease(NO_LEASE), {'line'}),
    (calls.read_lease(0, True), {'admin'}),
    (calls.read_ttls(NO_LEASE), {'read all'}),
    (calls.read_ttl(NO_LEASE), {'read all'}),
    (calls.compact(1), {'write all'}),
    (calls.review('a/', 'a0', 1), {'read'}),
    (calls.review('', '', 1), {'read all'}),
    (calls.kept_page('a/', 'a0', 1), {'read'}),
    (calls.kept_page('', '', 1), {'read all'}),
    (calls.times(), {'line'}),
    (calls.purge(1), {'write all'}),
    (calls.purge(2), {'write all'}),
    (calls.purge(3), {'admin'}),
    (calls.recent(), {'look'}),
    (calls.bare('LINEAGE'), {'look'}),
    (calls.notes(), {'look'}),
    (calls.notes(1), {'read all'}),
    (calls.notes(2), {'look'}),
    (calls.cancel(1), {'look'}),
    (calls.trace(names_reader=True), {'admin'}),
    *((restore(step), {'admin'}) for step in Step),
    (calls.limit(False), {'look'}),
    (calls.limit(True), {'admin'}),
]


class Matrix(Case):
    def test_nothing_of_the_interface_is_left_out(self):
        self.assertEqual({call[0] for call, _ in DATA_CALLS + OTHER_CALLS}, set(calls.PROCEDURES))
        text = read(f'{HERE}/../../../kv.x').decode()
        self.assertEqual(set(STEPS), set(re.findall(r'^ +KV_STEP_(\w+) = \d', text, re.M)))
        self.assertEqual(set(calls.COMPARE_TARGETS),
                         set(re.findall(r'^ +KV_COMPARE_(\w+) = \d', text, re.M)))

    def test_paxos(self):
        self.check_cluster('paxos', DATA_CALLS + OTHER_CALLS)

    def test_2pc(self):
        self.check_cluster('2pc', DATA_CALLS)

    def test_forward(self):
        self.check_cluster('forward', DATA_CALLS)

    def test_redis(self):
        gateway, _ = self.gateway_to_redis()
        gateway.start('--access', write('rules', RULES), *tls_options('offer'))
        self.check(gateway, callers(), DATA_CALLS)

    def check_cluster(self, replication, table):
        replica, = self.members(1, '--replication', replication)
        replica.start('--access', write('rules', RULES), *tls_options('offer'),
                      *peer_options(files=member_certificate()))
        member = Caller('peer', {'look', 'member'}, {'files': member_certificate()})
        if replication == 'paxos':
            self.prepare_join(replica)
        self.check(replica, [*callers(), member], table)

    def prepare_join(self, replica):
        """The first lease needs all members, and replica 2 never runs."""
        admin = as_client(certificate('admin'))
        self.wait_for_cluster([replica], *admin)
        self.rkv(0, replica, *admin, 'lease', 'grant', '600')
        self.rkv(0, replica, *admin, 'member', 'add', '--no-wait',
                 f'{LOCAL}:{free_port()}:{free_port()}')

    def check(self, replica, all_callers, table):
        self.wait_for_writes(replica, *as_client(certificate('admin')))
        admin = replica.client(certificate('admin'))
        wrong = []
        for caller in all_callers:
            client = replica.client(**caller.how)
            client.null()
            if 'udp' not in caller.how:
                caller = caller._replace(has=caller.has | {'tcp'})
            wrong += self.wrongly_allowed(admin, client, caller, table)
            wrong += self.wrongly_refused(admin, client, caller, table)
        self.assertEqual(len(wrong), 0, '\n' + '\n'.join(wrong))

    def wrongly_allowed(self, admin, client, caller, table):
        def state():
            """The keys are listed, since the status of a Redis gateway counts them with a delay."""
            all_keys = calls.page('', '', read=calls.EVENTUAL)
            return admin.get(b'a/k')[:2], calls.keys_and_token(ask(admin, all_keys))

        admin.put(b'a/k', b'1')
        before = state()
        for call, needs in table:
            if not needs <= caller.has and (answer := ask(client, call)).status != 'DENIED':
                yield f'{caller.name}: {call} needs {needs}, and is {answer[:2]}'
        if (after := state()) != before:
            yield f'{caller.name}: refused calls change {before} to {after}'

    def wrongly_refused(self, admin, client, caller, table):
        def from_the_same_state(who, call):
            admin.put(b'a/k', b'1')
            return ask(who, call)

        for call, needs in table:
            if not needs <= caller.has:
                continue
            answer = from_the_same_state(client, call)
            is_comparable = answer.status != 'USE_TCP'
            if answer.status == 'DENIED' or (
                    is_comparable and answer.status != from_the_same_state(admin, call).status):
                yield f'{caller.name}: {call} needs only {needs}, and is {answer[:2]}'


if __name__ == '__main__':
    main()
