"""Busybox of other architectures, base images of several platforms, and the entries of a published index."""
import json
import os
import subprocess

from images import HandMade, entry, folder, link, sha256, tar
from world import Missing

REPOSITORY = os.path.abspath(f'{os.path.dirname(__file__)}/../../..')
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
