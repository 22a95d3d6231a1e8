#!/usr/bin/env python3
"""image.py NAME ARCHIVE PROGRAM...: writes an image as `docker save` does, without an engine.

The image has these programs of PATH and their libraries, and no shell. Its user, variables and
volume are those of scripts/docker/Dockerfile. The first program runs, with the argument "infinity"
if it is sleep.
"""

import hashlib
import io
import json
import pathlib
import re
import shutil
import subprocess
import sys
import tarfile

DOCKERFILE = pathlib.Path(__file__).parents[3] / 'scripts/docker/Dockerfile'


def instruction(name):
    return re.search(rf'^{name} (.*)$', DOCKERFILE.read_text(), re.MULTILINE)[1]


def add_bytes(archive, name, content):
    info = tarfile.TarInfo(name)
    info.size = len(content)
    archive.addfile(info, io.BytesIO(content))


def make_layer(programs):
    paths = [shutil.which(program) for program in programs]
    libraries = re.findall(r'(/\S+) \(0x', subprocess.check_output(['ldd', *paths], text=True))
    layer = io.BytesIO()
    with tarfile.open(fileobj=layer, mode='w', dereference=True) as archive:
        for program, path in zip(programs, paths):
            archive.add(path, f'usr/bin/{program}', filter=owned_by_root)
        for path in sorted(set(libraries)):
            archive.add(path, path[1:], filter=owned_by_root)
    return layer.getvalue()


def owned_by_root(info):
    info.uid = info.gid = 0
    info.mode = 0o755
    return info


def main(name, path, *programs):
    layer = make_layer(programs)
    architecture = subprocess.check_output(['dpkg', '--print-architecture'], text=True)
    config = {
        'architecture': architecture.strip(),
        'os': 'linux',
        'config': {
            'Entrypoint': ['sleep', 'infinity'] if programs[0] == 'sleep' else programs[:1],
            'User': instruction('USER'),
            'Env': ['PATH=/usr/bin', *instruction('ENV').split()],
            'Volumes': {instruction('VOLUME'): {}},
        },
        'rootfs': {'type': 'layers', 'diff_ids': ['sha256:' + hashlib.sha256(layer).hexdigest()]},
    }
    manifest = [{'Config': 'config.json', 'RepoTags': [name], 'Layers': ['layer.tar']}]
    with tarfile.open(path, 'w') as archive:
        add_bytes(archive, 'layer.tar', layer)
        add_bytes(archive, 'config.json', json.dumps(config).encode())
        add_bytes(archive, 'manifest.json', json.dumps(manifest).encode())


if __name__ == '__main__':
    main(*sys.argv[1:])
