"""Busybox of other architectures, base images of several platforms, the entries of a published index, and QEMU."""
import json
import os
import re
import struct
import subprocess

from images import HandMade, entry, folder, link, sha256, tar
from world import Missing, Skipped

from support.programs import REPOSITORY

BUSYBOXES = f'{REPOSITORY}/.build/busybox'
LIST_TYPE = 'application/vnd.docker.distribution.manifest.list.v2+json'
PLATFORMS = ('linux/amd64', 'linux/arm64', 'linux/arm/v7')
# What `uname -m` says natively or under QEMU. A kernel for amd64 runs linux/386 itself, and says x86_64.
MACHINE = {'linux/amd64': 'x86_64', 'linux/arm64': 'aarch64', 'linux/arm/v7': 'armv7l'}
HOST = 'linux/arm64' if os.uname().machine == 'aarch64' else 'linux/amd64'
# A platform that this host runs only by emulation.
FOREIGN = 'linux/amd64' if HOST == 'linux/arm64' else 'linux/arm64'
APPLETS = ('sh awk cat chmod chown cp date dd echo env false find grep head id ln ls mkdir mkfifo mv od readlink rm sed seq '
           'sha256sum sleep sort stat tail test touch tr true uname wc')
QEMU = f'/usr/bin/qemu-{MACHINE[FOREIGN]}-static'
# Machine code for exit(geteuid()). Busybox gives up what a setuid bit grants.
EXIT_WITH_EUID = {
    'linux/amd64': (62, bytes.fromhex('b86b000000 0f05 89c7 b83c000000 0f05')),
    'linux/arm64': (183, struct.pack('<4I', 0xd28015e8, 0xd4000001, 0xd2800ba8, 0xd4000001))}


def fetch():
    """Downloads what `busybox_for` gives. Runners call it, as tests have no network; if it fails, tests say what is missing."""
    subprocess.run([f'{REPOSITORY}/cluster-config/dev/fetch-busybox'], stdout=subprocess.DEVNULL)


def busybox_for(platform):
    """The bytes of Debian's static busybox for amd64, arm64, arm or 386."""
    path = f'{BUSYBOXES}/busybox-{platform.split("/")[1]}'
    if not os.path.exists(path):
        raise Missing(f'{path} is missing: run cluster-config/dev/fetch-busybox')
    with open(path, 'rb') as file:
        return file.read()


def platform_fields(platform):
    """`linux/arm/v7` as the fields of a config or of an index entry."""
    return dict(zip(('os', 'architecture', 'variant'), platform.split('/'), strict=False))


def platform_of(fields):
    """The reverse of `platform_fields`."""
    return '/'.join(fields[key] for key in ('os', 'architecture', 'variant') if fields.get(key))


def base_image(platform, config=None, more_entries=()):
    """An image with busybox, the users root and app (1000), and its platform in the file /platform."""
    image = HandMade([tar([
        folder('bin'), folder('etc'), folder('tmp', 0o1777), entry('bin/busybox', busybox_for(platform), 0o755),
        entry('etc/passwd', b'root:x:0:0:root:/:/bin/sh\napp:x:1000:1000:app:/tmp:/bin/sh\n'),
        entry('etc/group', b'root:x:0:\napp:x:1000:\n'), entry('platform', f'{platform}\n'.encode()),
        *[link(f'bin/{name}', 'busybox') for name in APPLETS.split()], *more_entries])], config)
    image.config |= platform_fields(platform)
    return image


def push_index(registry, repository, tag, images):
    """Pushes `HandMade` images under one tag, and returns the index's name."""
    entries = []
    for image in images:
        manifest = json.dumps(image.manifest).encode()
        image.push(registry, repository, sha256(manifest))
        entries.append({'mediaType': image.manifest_type, 'size': len(manifest), 'digest': sha256(manifest),
                        'platform': platform_fields(platform_of(image.config))})
    index = {'schemaVersion': 2, 'mediaType': LIST_TYPE, 'manifests': entries}
    registry.push_manifest(repository, tag, json.dumps(index).encode(), LIST_TYPE)
    return f'{registry.host}/{repository}:{tag}'


def push_base(registry, platforms=PLATFORMS, repository='base', tag='1'):
    """Pushes a `base_image` of each platform under one index, and returns its name for FROM."""
    return push_index(registry, repository, tag, [base_image(platform) for platform in platforms])


def index_entries(registry, repository, reference):
    """Platform → digest of its manifest, in the index's order."""
    index, _ = registry.manifest(repository, reference)
    assert 'manifests' in index, f'{repository}:{reference} is no index: {index}'
    entries = {platform_of(item['platform']): item['digest'] for item in index['manifests']}
    assert len(entries) == len(index['manifests']), f'a platform is listed twice: {index}'
    return entries


def need_qemu():
    if not os.path.exists(QEMU):
        raise Missing('qemu-user-static is not installed')


def program(platform, code=None):
    machine, default = EXIT_WITH_EUID[platform]
    code = code or default
    start, size = 0x400000, 120 + len(code)
    header = b'\x7fELF\2\1\1' + bytes(9) + struct.pack('<HHIQQQI6H', 2, machine, 1, start + 120, 64, 0, 0, 64, 56, 1, 0, 0, 0)
    return header + struct.pack('<II6Q', 1, 5, 0, start, start, size, size, 0x10000) + code


def need_own_tables():
    if [int(part) for part in re.findall(r'\d+', os.uname().release)[:2]] < [6, 7]:
        raise Skipped("before Linux 6.7 this test would change the host's binfmt_misc table")
