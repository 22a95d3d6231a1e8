#!/usr/bin/env python3
"""Takes the place of systemctl and journalctl at the hosts of light.sh.

It takes commands, environment and restarts from the real unit files. It has no users, sandboxes or
dependencies, so it leaves out the commands that begin with +. A timer never fires.
"""

import fnmatch
import os
import re
import shlex
import signal
import socket
import subprocess
import sys
import threading
import time
from pathlib import Path

UNITS = Path('/etc/systemd/system')
WANTS = UNITS / 'multi-user.target.wants'
STATES = Path('/run/systemd/system')   # a folder for each unit, with a file for each property
LOGS = Path('/var/log')
DEFAULTS = {'ActiveState': 'inactive', 'MainPID': '0', 'NRestarts': '0'}
POLL_S = 0.02
RESTART_S = 0.5


class Unit:
    def __init__(self, name):
        self.name = name
        instance = ''.join(re.findall(r'@(.*)\.', name))
        self.file = UNITS / name.replace('@' + instance, '@')
        self.text = self.file.read_text().replace('%i', instance).replace('\\\n', ' ')
        self.state = STATES / name
        self.state.mkdir(exist_ok=True)

    def settings(self, key):
        return re.findall(f'^{key}=-?(.*)', self.text, re.MULTILINE)

    def get(self, key):
        path = self.state / key
        return path.read_text() if path.exists() else DEFAULTS.get(key, '')

    def set(self, **properties):
        for key, value in properties.items():
            new = self.state / f'.{threading.get_native_id()}'
            new.write_text(str(value))
            new.rename(self.state / key)

    def runs(self):
        return self.get('ActiveState') in ('activating', 'active')

    def environment(self):
        found = {key: value for key, value in os.environ.items()
                 if key == 'PATH' or key.endswith('SAN_OPTIONS')}
        found.update(each.split('=', 1) for each in self.settings('Environment'))
        for path in filter(Path.exists, map(Path, self.settings('EnvironmentFile'))):
            found.update(re.findall(r'^ *(\w+)=(.*)', path.read_text(), re.MULTILINE))
        return {**found, 'NOTIFY_SOCKET': str(self.state / 'notify')}

    def listen(self, notices):
        while True:
            fields = dict(re.findall(r'(\w+)=(.*)', notices.recv(4096).decode()))
            if 'READY' in fields:
                self.set(StatusText=fields.get('STATUS', ''), ActiveState='active')

    def launch(self, command):
        environment = self.environment()
        words = [re.sub(r'\$\{(\w+)}', lambda found: environment[found[1]], word)
                 for word in shlex.split(re.sub(r'^/usr/local/\S*/', '', command))]
        return subprocess.Popen(words, env=environment, cwd='/', stdin=subprocess.DEVNULL,
                                umask=int(''.join(self.settings('UMask')) or '022', 8))

    def run_once(self):
        for folder in self.settings('StateDirectory'):
            os.makedirs('/var/lib/' + folder, 0o700, exist_ok=True)
        for command in self.settings('ExecStartPre'):
            if not command.startswith('+') and (status := self.launch(command).wait()) != 0:
                return status
        process = self.launch(self.settings('ExecStart')[0])
        self.set(MainPID=process.pid)
        if not self.settings('Type'):
            self.set(ActiveState='active')
        status = process.wait()
        self.set(MainPID=0, StatusText='', ActiveState='activating')
        return status

    def supervise(self):
        """Runs the program until it stays off. Returns whether it has ended well."""
        os.setsid()
        with open(LOGS / self.name, 'a') as log:
            for stream in (1, 2):
                os.dup2(log.fileno(), stream)
        notices = socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM)
        (self.state / 'notify').unlink(missing_ok=True)
        notices.bind(str(self.state / 'notify'))
        threading.Thread(target=self.listen, args=[notices], daemon=True).start()
        while not self.get('Stops') and (status := self.run_once()) != 0:
            is_final = str(status) in self.settings('RestartPreventExitStatus')
            is_much_later = ''.join(self.settings('RestartSec')).endswith('min')
            if is_final or is_much_later or not self.settings('Restart'):
                return bool(self.get('Stops'))
            time.sleep(RESTART_S)
            self.set(NRestarts=int(self.get('NRestarts')) + 1)
        return True

    def start(self, waits):
        if not self.runs() and self.settings('ExecStart'):
            self.set(ActiveState='activating', NRestarts=0, Stops='')
            if os.fork() == 0:
                has_ended_well = False
                try:
                    has_ended_well = self.supervise()
                finally:
                    self.set(ActiveState='inactive' if has_ended_well else 'failed')
                sys.exit()
        restarts = self.get('NRestarts')
        while waits and (state := self.get('ActiveState')) not in ('active', 'inactive'):
            if state == 'failed' or self.get('NRestarts') != restarts:
                sys.exit(f'{self.name} has failed')
            time.sleep(POLL_S)

    def stop(self):
        self.set(Stops='yes')
        signalled = {0}
        while self.runs():
            if (pid := int(self.get('MainPID'))) not in signalled:
                signalled.add(pid)
                try:
                    os.kill(pid, signal.SIGTERM)
                except ProcessLookupError:
                    pass
            time.sleep(POLL_S)


def act(verb, unit, options):
    link = WANTS / unit.name
    if verb in ('enable', 'disable'):
        link.unlink(missing_ok=True)
        if verb == 'enable':
            link.symlink_to(unit.file)
        if '--now' in options:
            act('start' if verb == 'enable' else 'stop', unit, options)
    elif verb in ('start', 'stop', 'restart'):
        if verb != 'start':
            unit.stop()
        if verb != 'stop':
            unit.start('--no-block' not in options)
    elif verb in ('reload', 'try-reload-or-restart'):
        if unit.get('ActiveState') == 'active':
            os.kill(int(unit.get('MainPID')), signal.SIGHUP)
        elif verb == 'reload':
            sys.exit(f'{unit.name} is not active')
    elif verb == 'show':
        print(unit.get(options['--property']))
    elif verb == 'cat':
        print(unit.text)
    elif verb == 'is-enabled':
        sys.exit(0 if link.exists() else 1)
    else:
        sys.exit(f'systemctl.py has no command {verb}')


def main():
    options = dict(word.partition('=')[::2] for word in sys.argv[1:] if word.startswith('-'))
    if sys.argv[0].endswith('journalctl'):
        for log in LOGS.glob(options['--unit']):
            print(*log.read_text().splitlines()[-int(options['--lines']):], sep='\n')
        return
    verb, *names = (word for word in sys.argv[1:] if not word.startswith('-'))
    if verb == 'default':
        verb, names, options = 'start', os.listdir(WANTS), {'--no-block': ''}
    for name in names:
        name += '' if '.' in name else '.service'
        for each in fnmatch.filter(os.listdir(STATES), name) if '*' in name else [name]:
            act(verb, Unit(each), options)


if __name__ == '__main__':
    main()
