"""A program with librkv and a gateway. Their calls return None if they are refused."""

import base64
import contextlib
import http.client
import json
import os
import subprocess

from launcher import DEADLINE_S, Server
from tls_harness import TOP


def addresses(replicas):
    return ','.join(each.address for each in replicas)


def encoded(text):
    return base64.b64encode(text.encode()).decode()


class Program:
    name = 'librkv'

    def __init__(self, case, replicas):
        self.process = case.enterContext(subprocess.Popen(
            [f'{TOP}/bad_day_client', addresses(replicas)], text=True, stdin=subprocess.PIPE,
            stdout=subprocess.PIPE))
        self.said = ''

    def call(self, *words):
        print(*words, file=self.process.stdin, flush=True)
        self.said = self.process.stdout.readline()
        return self.said[3:-1] if self.said.startswith('ok ') else None

    def get(self, key):
        return self.call('get', key)

    def put(self, key):
        return self.call('put', key)

    def log(self):
        return self.said


class Gateway(Server):
    def __init__(self, case, replicas):
        super().__init__('gateway', f'{os.environ["BUILD"]}/rkv-etcd', starter=case.spawn)
        self.start('--servers', addresses(replicas), '--listen', self.address)

    def lines(self, path, timeout_s=DEADLINE_S, **body):
        link = http.client.HTTPConnection(self.host, self.port, timeout=timeout_s)
        with contextlib.closing(link):
            link.request('POST', f'/v3/{path}', json.dumps(body))
            return [json.loads(line) for line in link.getresponse()]

    def call(self, path, **body):
        try:
            answer = self.lines(path, 3, **body)[0]
        except TimeoutError:
            return None
        return answer if 'header' in answer else None

    def get(self, key):
        answer = self.call('kv/range', key=encoded(key))
        return answer and ''.join(base64.b64decode(each['value']).decode()
                                  for each in answer.get('kvs', []))

    def put(self, key):
        return self.call('kv/put', key=encoded(key), value=encoded('1'))
