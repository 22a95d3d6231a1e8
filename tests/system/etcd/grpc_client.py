"""As much of protobuf, HTTP/2 and gRPC as the tests need. It can also break their rules."""

import collections
import re
import socket
import struct

from json_client import DEADLINE_S, expect

PREFACE = b'PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n'
DATA, HEADERS, PRIORITY, RESET, SETTINGS, PUSH, PING, GOAWAY, WINDOW, CONTINUATION = range(10)
END_STREAM, ACK, END_HEADERS = 1, 1, 4
TABLE_SIZE, STREAM_WINDOW = 1, 4  # settings
FRAME_BYTES, FIRST_WINDOW, WINDOW_MAX = 16384, 65535, 2**31 - 1
RANGE, PUT, TXN = (f'/etcdserverpb.KV/{name}' for name in ('Range', 'Put', 'Txn'))
RANGE_STREAM = '/etcdserverpb.KV/RangeStream'
WATCH, KEEP_ALIVE = '/etcdserverpb.Watch/Watch', '/etcdserverpb.Lease/LeaseKeepAlive'
# The server may use no header table, so the name is there: plain or in Huffman's code. That code
# does not shorten two digits.
STATUS = re.compile(rb'(?:grpc-status|\x9a\xca\xc8\xb2\x12\x34\xda\x8f)(?:\x01(\d)|\x02(\d\d))')


def varint(number):
    number %= 2**64
    return bytes([number]) if number < 128 else bytes([number & 127 | 128]) + varint(number >> 7)


def protobuf(fields):
    """The message of a dictionary from field numbers to integers, bytes or dictionaries."""
    message = b''
    for number, value in fields.items():
        if isinstance(value, int):
            message += varint(number << 3) + varint(value)
        else:
            value = protobuf(value) if isinstance(value, dict) else value
            message += varint(number << 3 | 2) + varint(len(value)) + value
    return message


def fields_of(message):
    """The list of values of each field number."""
    fields, position = collections.defaultdict(list), 0

    def take_varint():
        nonlocal position
        byte = message[position]
        position += 1
        return byte if byte < 128 else byte & 127 | take_varint() << 7

    while position < len(message):
        tag, value = take_varint(), take_varint()
        if tag & 7 == 2:
            value, position = message[position:position + value], position + value
        fields[tag >> 3].append(value)
    return fields


def framed(message):
    """A message of gRPC, from bytes or fields."""
    message = protobuf(message) if isinstance(message, dict) else message
    return struct.pack('>BI', 0, len(message)) + message


def frame(kind, flags, stream, payload=b''):
    return len(payload).to_bytes(3, 'big') + struct.pack('>BBI', kind, flags, stream) + payload


def header_block(path, more=None):
    def text(words):
        size = len(words)
        return (bytes([size]) if size < 127 else b'\x7f' + varint(size - 127)) + words.encode()
    headers = {':method': 'POST', ':scheme': 'http', ':path': path, ':authority': 'test',
               'content-type': 'application/grpc', 'te': 'trailers', **(more or {})}
    return b''.join(b'\0' + text(name) + text(value) for name, value in headers.items()
                    if value is not None)


def connect(address):
    host, port = address.split(':')
    connection = socket.create_connection((host, int(port)), DEADLINE_S)
    connection.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
    return connection


class Connection:
    """Reads only when it is told to wait. With a window of 0, the server can send no replies."""

    def __init__(self, address, window=WINDOW_MAX):
        self.socket = connect(address)
        self.input = self.socket.makefile('rb')
        self.last_stream = -1
        self.data = collections.defaultdict(bytes)
        self.ends = {}  # of streams: a status of gRPC, 'reset' or 'no status'
        self.heads = {}  # the first header block of each stream
        self.credit = collections.Counter()  # of streams, and of the connection as stream 0
        self.stream_window = FIRST_WINDOW
        self.pings = 0
        self.goaway = None  # its error code
        self.is_closed = False
        settings = struct.pack('>HIHI', TABLE_SIZE, 0, STREAM_WINDOW, window)
        self.write(PREFACE + frame(SETTINGS, 0, 0, settings) +
                   frame(WINDOW, 0, 0, struct.pack('>I', WINDOW_MAX - FIRST_WINDOW)))
        self.ping()

    def write(self, data):
        try:
            self.socket.sendall(data)
        except ConnectionError:
            pass  # the next read says so

    def read_frame(self):
        try:
            head = self.input.read(9)
            payload = self.input.read(int.from_bytes(head[:3], 'big'))
        except ConnectionError:
            head = b''
        if len(head) < 9:
            self.is_closed = True
        else:
            self.take(*struct.unpack('>BBI', head[3:]), payload)

    def take(self, kind, flags, stream, payload):
        if kind == DATA:
            self.data[stream] += payload
        elif kind == HEADERS:
            self.heads.setdefault(stream, payload)
        elif kind == RESET:
            self.ends.setdefault(stream, 'reset')
        elif kind == WINDOW:
            self.credit[stream] += int.from_bytes(payload, 'big')
        elif kind == PING and flags & ACK:
            self.pings += 1
        elif kind == GOAWAY:
            self.goaway = int.from_bytes(payload[4:8], 'big')
        elif kind == SETTINGS and not flags & ACK:
            self.stream_window = dict(struct.iter_unpack('>HI', payload)).get(
                STREAM_WINDOW, self.stream_window)
            self.write(frame(SETTINGS, ACK, 0))
        if kind in (DATA, HEADERS) and flags & END_STREAM:
            status = STATUS.search(payload)
            self.ends[stream] = int(status[1] or status[2]) if status else 'no status'

    def wait(self, condition):
        """Reads until the condition holds or the server closes the connection."""
        while not condition() and not self.is_closed:
            self.read_frame()

    def ping(self):
        """Returns when the server has read all that was sent."""
        before = self.pings
        self.write(frame(PING, 0, 0, bytes(8)))
        self.wait(lambda: self.pings > before)

    def new_stream(self):
        self.last_stream += 2
        return self.last_stream

    def open(self, path, headers=None):
        self.write(frame(HEADERS, END_HEADERS, self.new_stream(), header_block(path, headers)))
        return self.last_stream

    def send(self, stream, data, end=False):
        """Keeps to the server's windows. Gives up if the stream ends."""
        def room():
            return min(FRAME_BYTES, FIRST_WINDOW + self.credit[0],
                       self.stream_window + self.credit[stream])
        data = memoryview(data)
        while True:
            self.wait(lambda: room() > 0 or stream in self.ends)
            if self.is_closed or stream in self.ends:
                return
            part, data = data[:room()], data[room():]
            self.credit.subtract({0: len(part), stream: len(part)})
            self.write(frame(DATA, END_STREAM if end and not data else 0, stream, bytes(part)))
            if not data:
                return

    def begin_call(self, path, data, headers=None):
        stream = self.open(path, headers)
        self.send(stream, data, end=True)
        return stream

    def cancel(self, stream):
        self.write(frame(RESET, 0, stream, struct.pack('>I', 8)))

    def widen(self, stream, size):
        """Lets the server send this many more bytes."""
        self.write(frame(WINDOW, 0, stream, struct.pack('>I', size)))

    def end_of(self, stream):
        self.wait(lambda: stream in self.ends)
        return self.ends.get(stream, 'closed')

    def status_of(self, path, data, headers=None):
        return self.end_of(self.begin_call(path, data, headers))

    def message(self, stream):
        """The fields of the next reply."""
        def end():
            return 5 + int.from_bytes(self.data[stream][1:5], 'big')
        self.wait(lambda: len(self.data[stream]) >= end() or stream in self.ends)
        expect(len(self.data[stream]) >= end(), f'no reply, but {self.ends.get(stream, "closed")}')
        message, self.data[stream] = self.data[stream][5:end()], self.data[stream][end():]
        return fields_of(message)

    def close(self):
        self.input.close()
        self.socket.close()
