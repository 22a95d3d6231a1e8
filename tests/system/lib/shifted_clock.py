"""A time of day that a test can set for one server."""

import os


def give_clock(server):
    """For each later start of a launcher.Server."""
    start = server.starter
    shift = {'LD_PRELOAD': f'{os.environ["BUILD"]}/shifted_clock.so',
             'SHIFTED_CLOCK': f'{server.data}.clock',
             'ASAN_OPTIONS': os.environ.get('ASAN_OPTIONS', '') + ':verify_asan_link_order=0'}
    server.starter = lambda command, log, env: start(command, log, shift | (env or {}))
    return server


def set_clock(server, ahead_s):
    os.symlink(str(ahead_s), f'{server.data}.next')
    os.replace(f'{server.data}.next', f'{server.data}.clock')
