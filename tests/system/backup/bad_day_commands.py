"""A row for each command of rkv: what it must print and do while the first server is odd."""

from typing import NamedTuple


class Row(NamedTuple):
    line: str  # the arguments, as in a shell
    output: str  # a pattern
    needs: str = ''  # words: paxos, txn, writes, all (members), nothing (no server)
    effect: tuple = ()  # a key and its value in the cluster afterwards; None: it is gone


# The cluster has these keys, and the odd server has other values or none. Before them lie more
# than a page of a listing. {cluster} is its id, {second} its second server.
KEYS = {'color': 'fresh', 'doomed': 'fresh', 'number': '41', 'text': 'fresh', 'only/here': 'fresh',
        'undone': 'fresh'}
FILES = {'two.tsv': 'loaded\t1\n', 'steps.txn': 'if value color = fresh\nthen\nput by-txn 1\n',
         'lines': 'get color\n'}

# These run at the same time.
ROWS = {
    'put': Row('put new 1', 'ok version 1', 'writes', ('new', '1')),
    'get': Row('get color', '^fresh$'),
    'ls': Row('ls only/ {listing}', '^only/here$'),
    'del': Row('del doomed', 'ok|deleted', 'writes', ('doomed', None)),
    'incr': Row('incr number', '42', 'writes txn', ('number', '42')),
    'append': Row('append text er', '', 'writes txn', ('text', 'fresher')),
    'txn': Row('txn steps.txn', '', 'writes txn', ('by-txn', '1')),
    'watch': Row('watch color --initial --count 1', 'color\tfresh', 'paxos'),
    'lease': Row('lease show {lease}', 'session', 'paxos'),
    'lock': Row('lock job -- {rkv} -s {second} ls job/', '^job/', 'paxos'),
    'log': Row('log only/here', 'only/here|fresh', 'paxos'),
    'undo': Row('undo --yes {mistake}', '', 'paxos', ('undone', 'fresh')),
    'du': Row('du', 'only/'),
    'load': Row('load two.tsv', '1 key', 'writes', ('loaded', '1')),
    'dump': Row('backup {listing}', '(?s)"cluster":"{cluster}".*"only/here"'),
    'status': Row('--timeout 4 status', '{verdict}', 'all'),
    'health': Row('health --write', '^ok$', 'writes'),
    'trace': Row('trace put traced 1', 'ok version 1', 'writes', ('traced', '1')),
    'limit': Row('limit', r'^2\.\d MiB'),
    'whoami': Row('whoami', '127.0.0'),
    'replicas': Row('replicas', r'\A#id.*\n{ids}\Z'),
    'member': Row('member list', r'\Aid.*\n{ids}the last'),
    'shell': Row('shell --init lines', '^fresh$'),
    'bench': Row('bench put --operations 20 --keys 5 --in-flight 2', '20', 'writes'),
    'demo': Row('demo', '(?i)del', 'writes'),
    'completion': Row('completion bash', 'complete', 'nothing'),
    'version': Row('version', r'\d\.\d', 'nothing'),
}
# These follow in turn.
LAST_ROWS = {
    'purge': Row('--timeout 4 purge --yes', '(?i)purged', 'paxos all'),
    'restore': Row('--timeout 4 restore --dry-run saved.dump', 'all data of cluster {cluster}',
                   'all'),
}
