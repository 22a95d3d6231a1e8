#!/usr/bin/env python3
"""redis_wrong_server.py PORT FILE: plays a Redis primary that answers wrongly. FILE says how.

    twice     two replies to each command
    http      no reply of Redis's protocol
    outcome   a write has an outcome that does not exist
    step      a write has a step of a kind that does not exist
    old       it has version 6
"""

import pathlib
import socketserver
import sys


def encode(value):
    if isinstance(value, int):
        return b':%d\r\n' % value
    if isinstance(value, list):
        return b'*%d\r\n' % len(value) + b''.join(map(encode, value))
    return b'$%d\r\n%s\r\n' % (len(value), value)


def reply_to(command, behaviour):
    if behaviour == 'http':
        return b'HTTP/1.1 400 Bad Request\r\n\r\n'
    value = b''
    if command == b'INFO':
        version = b'6.0.16' if behaviour == 'old' else b'7.0.0'
        value = b'redis_version:%s\r\nredis_mode:standalone\r\nrole:master\r\n' % version
    elif command == b'EVALSHA':
        value = [[99, 0, 1]] if behaviour == 'outcome' else [[1, 0, 1, 1, [99, 0, b'']]]
    return encode(value) * (2 if behaviour == 'twice' else 1)


class Connection(socketserver.StreamRequestHandler):
    def handle(self):
        behaviour = pathlib.Path(sys.argv[2])
        while count := self.rfile.readline():
            words = [self.rfile.read(int(self.rfile.readline()[1:]) + 2)[:-2]
                     for _ in range(int(count[1:]))]
            self.wfile.write(reply_to(words[0], behaviour.read_text().strip()))


socketserver.ThreadingTCPServer.allow_reuse_address = True
socketserver.ThreadingTCPServer(('127.0.0.1', int(sys.argv[1])), Connection).serve_forever()
