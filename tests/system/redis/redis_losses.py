#!/usr/bin/env python3
"""What a failover of Redis has lost, and whether the clients were told.

    redis_losses.py LOST KEPT HISTORY...

LOST is the value of rkv:lost. HISTORY is the history of one client (rkv --history), and HISTORY.log
what it has printed. Writes KEPT, the history without what has gone: the check of that file shows
whether the rest is in order. Prints the number of acknowledged writes that are lost, and of clients
that had seen any lost position. Exit status 1: such a client went on without having been told.
"""

import json
import sys

TOLD = 'Redis has lost writes that this client has seen'


def gaps_in(text):
    """Pairs of the last position before a gap, and the first one behind it."""
    numbers = [int(word) for word in text.split()]
    return list(zip(numbers[::2], numbers[1::2]))


def main():
    """Returns the exit status."""
    gaps = gaps_in(sys.argv[1])[1:]  # the first one is from before the first write
    lost_writes = clients = 0
    not_told = []
    with open(sys.argv[2], 'w', encoding='utf-8') as kept:
        for path in sys.argv[3:]:
            with open(path, encoding='utf-8') as file:
                calls = [(line, json.loads(line)) for line in file]
            last_lost = last = 0
            for line, call in calls:
                slot = call.get('slot', 0)
                last = max(last, slot)
                if any(before < slot < behind for before, behind in gaps):
                    last_lost = max(last_lost, slot)
                    lost_writes += call['operation'] in ('put', 'del')
                else:
                    kept.write(line)
            if last_lost:
                clients += 1
                with open(f'{path}.log', encoding='utf-8') as file:
                    if last > last_lost and TOLD not in file.read():
                        not_told.append(path)
    print(f'{lost_writes} acknowledged writes are lost, and {clients} clients had seen lost ones')
    for path in not_told:
        print(f'{path}: this client was not told')
    return 1 if not_told else 0


if __name__ == '__main__':
    sys.exit(main())
