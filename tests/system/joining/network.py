"""Machines on a bridge, and their name server. The network has no way out.

The test itself is at the bridge's address. It needs root and namespaces of its own (lib.sh).
"""

import collections
import functools
import ipaddress
import os
import re
import socket
import struct
import subprocess
import threading
import time

from tls_harness import TOP, write

ADDRESSES = map(str, ipaddress.ip_network('10.94.0.0/22').hosts())
PREFIX_BITS = 22
BRIDGE_ADDRESS = next(ADDRESSES)
TYPE_A = 1
FOUND, NO_SUCH_NAME = 0x8580, 0x8583


def ip(*lines, enter=()):
    subprocess.run([*enter, 'ip', '-batch', '-'], input='\n'.join(lines), text=True, check=True)


class NameServer:
    """Answers with the IPv4 addresses of names. An asker may have a cache that lags behind."""

    def __init__(self):
        self.forget()
        self.socket = socket.socket(type=socket.SOCK_DGRAM)
        self.socket.bind((BRIDGE_ADDRESS, 53))
        threading.Thread(target=self.serve, daemon=True).start()

    def forget(self):
        self.versions = [(0, {})]  # since when the names have had these addresses
        self.lag_s = {}  # by asker
        self.stuck = {}  # the addresses that an asker gets for a name, by both
        self.questions = collections.Counter()  # by asker and name
        self.late_answers = self.stale_answers = 0

    def publish(self, names):
        """Changes some names at once. A name without addresses is unknown."""
        self.versions.append((time.monotonic(), {**self.versions[-1][1], **names}))

    def addresses(self, name, asker=None):
        if (asker, name) in self.stuck:
            return self.stuck[asker, name]
        seen = time.monotonic() - self.lag_s.get(asker, 0)
        return next(names for since, names in self.versions[::-1] if since <= seen).get(name, [])

    def is_current(self):
        """Whether no cache lags any more."""
        return self.versions[-1][0] + max(self.lag_s.values(), default=0) < time.monotonic()

    def serve(self):
        while True:
            query, sender = self.socket.recvfrom(512)
            self.socket.sendto(self.answer(query, sender[0]), sender)

    def answer(self, query, asker):
        end = query.index(0, 12)
        name = re.sub(rb'[\x01-\x1f]', b'.', query[13:end]).decode()
        known, records = self.addresses(name, asker), []
        if query[end + 2] == TYPE_A:
            records = [struct.pack('>3HIH', 0xc00c, TYPE_A, 1, 0, 4) + socket.inet_aton(each)
                       for each in known]
            self.questions[asker, name] += 1
            if known != self.addresses(name):
                self.stale_answers += bool(known)
                self.late_answers += not known
        head = struct.pack('>5H', FOUND if known else NO_SUCH_NAME, 1, len(records), 0, 0)
        return query[:2] + head + query[12:end + 5] + b''.join(records)


@functools.cache
def name_server():
    """The first call makes the bridge, and has all programs of the test use this server."""
    ip('link set lo up', 'link add name bridge0 address 02:00:00:00:00:01 type bridge',
       f'address add {BRIDGE_ADDRESS}/{PREFIX_BITS} dev bridge0', 'link set bridge0 up')
    for name, text in (('resolv.conf', f'nameserver {BRIDGE_ADDRESS}\n'),
                       ('nsswitch.conf', 'hosts: files dns\n'),
                       ('hosts', '127.0.0.1 localhost\n')):
        subprocess.run(['mount', '--bind', write(f'{TOP}/{name}', text), f'/etc/{name}'],
                       check=True)
    return NameServer()


class Machine:
    """A network namespace with a new address.

    Its /etc/hosts has `own_name` with that address, as in a pod, or with `own_address`.
    """

    def __init__(self, own_name=None, own_address=None):
        self.address = next(ADDRESSES)
        self.link = 'v' + self.address.replace('.', '-')
        namespace = write(f'{self.address}.net', '')
        subprocess.run(['unshare', f'--net={namespace}', 'true'], check=True)
        self.enter = ['nsenter', f'--net={namespace}']
        ip(f'link add name {self.link} type veth peer name eth0 netns {namespace}',
           f'link set {self.link} master bridge0 up')
        ip(f'address add {self.address}/{PREFIX_BITS} dev eth0', 'link set eth0 up',
           'link set lo up', enter=self.enter)
        self.prefix = self.enter  # of a command that runs there
        if own_name:
            hosts = write(f'{self.address}.hosts',
                          f'127.0.0.1 localhost\n{own_address or self.address} {own_name}\n')
            self.prefix = [*self.enter, 'unshare', '--mount', 'sh', '-c',
                           'mount --bind "$0" /etc/hosts && exec "$@"', os.path.abspath(hosts)]

    def unplug(self):
        ip(f'link delete {self.link}')

    def block(self, *rules):
        """Drops the TCP packets that it sends and that match a rule, such as 'dport 7412'."""
        ip(*(f'rule add ipproto tcp {rule} prohibit' for rule in rules), enter=self.enter)

    def unblock(self, *rules):
        ip(*(f'rule delete ipproto tcp {rule} prohibit' for rule in rules), enter=self.enter)
