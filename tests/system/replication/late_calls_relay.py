"""late_calls_relay.py PORT RKVD_PORT: passes one connection on.

It keeps the calls that follow rkvd's word that it is stopping. So they are still on their way when
rkvd hangs up, as on a slow link.
"""

import socket
import sys
import threading

is_stopping = threading.Event()
has_late_call = threading.Event()


def pass_calls(client, replica):
    while data := client.recv(1 << 16):
        if is_stopping.is_set():
            has_late_call.set()
        else:
            replica.sendall(data)


def main():
    with socket.create_server(('127.0.0.1', int(sys.argv[1]))) as listener:
        print('listening', flush=True)
        client = listener.accept()[0]
    replica = socket.create_connection(('127.0.0.1', int(sys.argv[2])))
    threading.Thread(target=pass_calls, args=(client, replica)).start()
    with replica.makefile('rb') as replies:
        while mark := replies.read(4):
            reply = replies.read(int.from_bytes(mark, 'big') % 2**31)
            if b'is stopping' in reply:
                is_stopping.set()
            client.sendall(mark + reply)
    if is_stopping.is_set():
        has_late_call.wait()
    client.shutdown(socket.SHUT_WR)


if __name__ == '__main__':
    main()
