"""lossy_relay.py PORT RKVD: passes calls on, and loses the first good answer to a COMPACT."""

import contextlib
import socket
import sys
import threading

from grpc_client import connect

COMPACT = (17).to_bytes(4, 'big')  # the procedure of kv.x
XID, PROCEDURE, STATUS = slice(4, 8), slice(24, 28), slice(28, 32)  # in a record with its mark
has_lost = threading.Event()


def pass_on(source, target, is_lost):
    """A lost record ends the connection."""
    with contextlib.suppress(OSError), source.makefile('rb') as records:
        while mark := records.read(4):
            record = mark + records.read(int.from_bytes(mark, 'big') % 2**31)
            if is_lost(record):
                break
            target.sendall(record)
        target.shutdown(socket.SHUT_RDWR)


def relay(gateway, replica):
    compactions = set()

    def note_call(call):
        if call[PROCEDURE] == COMPACT:
            compactions.add(call[XID])
        return False

    def loses_answer(answer):
        if has_lost.is_set() or answer[XID] not in compactions or any(answer[STATUS]):
            return False
        has_lost.set()
        print('an answer is lost', flush=True)
        return True

    replica.settimeout(None)
    for way in (gateway, replica, note_call), (replica, gateway, loses_answer):
        threading.Thread(target=pass_on, args=way).start()


if __name__ == '__main__':
    listener = socket.create_server(('127.0.0.1', int(sys.argv[1])))
    while True:
        relay(listener.accept()[0], connect(sys.argv[2]))
