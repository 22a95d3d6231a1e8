"""Hosts in network namespaces without a way out. relay.c joins them, so TCP is the real one."""

import contextlib
import ctypes
import fcntl
import itertools
import os
import struct
import subprocess

CLONE_NEWNET = 0x40000000
TUNSETIFF, IFF_TUN, IFF_NO_PI = 0x400454ca, 0x1, 0x1000


def address(host):
    return f'10.79.0.{host + 1}'


class Hosts(contextlib.ExitStack):
    """Hosts 1 to `count` are for servers. This process moves to host 0, whose links stay fast.

    It must have no other thread yet. All processes of the hosts end with the context.
    """

    def __init__(self, count, relay):
        super().__init__()
        self.ids = list(range(1, count + 1))
        self.namespaces = {}
        devices = [self.move_to_new(host) for host in range(count, -1, -1)][::-1]
        self.relay = self.enter_context(subprocess.Popen(
            [relay, *map(str, devices)], pass_fds=devices, stdin=subprocess.PIPE,
            stdout=subprocess.PIPE, text=True))

    def move_to_new(self, host):
        """Returns the descriptor of the host's network device."""
        if ctypes.CDLL(None, use_errno=True).unshare(CLONE_NEWNET) != 0:
            raise OSError(ctypes.get_errno(), 'a network namespace needs root')
        self.namespaces[host] = os.open('/proc/self/ns/net', os.O_RDONLY)
        device = os.open('/dev/net/tun', os.O_RDWR | os.O_NONBLOCK)
        fcntl.ioctl(device, TUNSETIFF, struct.pack('16sH22x', b'tun0', IFF_TUN | IFF_NO_PI))
        subprocess.run(['ip', '-batch', '-'], check=True, text=True, input=(
            'link set lo up\n'
            'link set tun0 txqueuelen 10000 up\n'
            f'address add {address(host)}/32 dev tun0\n'
            f'route add {address(-1)}/24 dev tun0 congctl cubic\n'))
        return device

    def spawn(self, host, command, log):
        namespace = f'--net=/proc/{os.getpid()}/fd/{self.namespaces[host]}'
        with open(log, 'ab') as output:
            process = subprocess.Popen(['nsenter', namespace, *map(str, command)],
                                       stdin=subprocess.DEVNULL, stdout=output, stderr=output)
        self.enter_context(process)
        self.callback(process.kill)
        return process

    def one_way(self, source, target, round_trip_ms=0, mbit=0, loss_percent=0):
        """Replaces all settings of this direction. The defaults make it fast."""
        print(source, target, round_trip_ms * 500, int(mbit * 1e6), loss_percent * 10_000,
              file=self.relay.stdin, flush=True)
        if not self.relay.stdout.readline():
            raise OSError('the relay has ended')

    def link(self, one, other, **settings):
        self.one_way(one, other, **settings)
        self.one_way(other, one, **settings)

    def links_of(self, host, **settings):
        for other in set(self.ids) - {host}:
            self.link(host, other, **settings)

    def all_links(self, **settings):
        for one, other in itertools.combinations(self.ids, 2):
            self.link(one, other, **settings)
