"""What run.py remembers from one run to the next."""

import json
import os
import tempfile
from pathlib import Path

CACHE = Path(os.environ.get('XDG_CACHE_HOME') or Path.home() / '.cache', 'rkv')


class Passes:
    """The file of --passed, if there is one. A line has a test's name, a tab, and its counts."""

    def __init__(self, path):
        self.path = path
        self.earlier = {}
        if path and os.path.exists(path):
            with open(path, encoding='utf-8') as file:
                self.earlier = dict(line.rstrip('\n').split('\t') for line in file if '\t' in line)

    def note(self, test, counts):
        """Adds a line."""
        if self.path:
            with open(self.path, 'a', encoding='utf-8') as file:
                file.write(f'{test.name}\t{counts[0] if counts else ""}\n')


class Times:
    """How many seconds each test took when it last passed. They only decide the order."""

    def __init__(self):
        self.path = CACHE / 'test-times.json'
        try:
            self.seconds = json.loads(self.path.read_text('utf-8'))
        except (OSError, ValueError):
            self.seconds = {}

    def longest_first(self, tests):
        """The tests in the order in which to start them. An unknown one counts as its timeout."""
        return sorted(tests, key=lambda each: (-self.seconds.get(each.name, each.timeout),
                                               each.name))

    def note(self, test, seconds):
        """Remembers a time, until save()."""
        self.seconds[test.name] = round(seconds, 1)

    def save(self):
        """Replaces the file in one step, since another run may be reading it."""
        try:
            CACHE.mkdir(parents=True, exist_ok=True)
            with tempfile.NamedTemporaryFile('w', dir=CACHE, delete=False) as file:
                json.dump(self.seconds, file, indent=0, sort_keys=True)
            os.replace(file.name, self.path)
        except OSError as error:
            print(f'run.py: the times of this run are not recorded: {error}')
