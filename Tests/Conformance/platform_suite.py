"""The cases of platform-cases as `platform-reference` and `run` both see them: their bases, and what is compared of an image."""
import io
import json
import os

import compare
import image
import suite
from images import folder
from support import multiarch

CASES = f'{suite.HERE}/platform-cases'
# Stands for the test's registry in the Dockerfiles.
REGISTRY = 'registry.test'
# References hold this value of BUILDPLATFORM.
BUILD_PLATFORM = 'linux/amd64'


def selected(prefixes):
    return [name for name in sorted(os.listdir(CASES)) if not prefixes or name.startswith(tuple(prefixes))]


def lines(name, file):
    """The lines of a case's file; none if it has no such file."""
    if not os.path.exists(f'{CASES}/{name}/{file}'):
        return []
    with open(f'{CASES}/{name}/{file}') as text:
        return text.read().splitlines()


def arguments(name):
    return dict(line.split('=', 1) for line in lines(name, 'args'))


def name_registry(context, registry):
    """Makes the Dockerfile of a copied case name `registry`."""
    with open(f'{context}/Dockerfile', 'r+b') as file:
        text = file.read().replace(REGISTRY.encode(), registry.host.encode())
        file.seek(0)
        file.truncate()
        file.write(text)


def base(platform, config=None):
    # The references are of a rootless BuildKit, whose steps have no /sys and so do not create that mount point.
    return multiarch.base_image(platform, config, [folder('sys')])


def with_triggers(platform):
    return base(platform, {
        'OnBuild': ['ARG TARGETPLATFORM', f'RUN echo "trigger of {platform}: $TARGETPLATFORM $(uname -m)" > /triggered']})


def push_bases(registry):
    indexes = {'base': map(base, [*multiarch.PLATFORMS, 'linux/386']),
               'old': map(base, ['linux/amd64', 'linux/arm64/v8', 'linux/arm/v5', 'linux/arm/v6']),
               'narrow': map(base, ['linux/386', 'linux/arm/v7']),
               'onbuild': map(with_triggers, multiarch.PLATFORMS)}
    for repository, images in indexes.items():
        multiarch.push_index(registry, repository, 'latest', images)
    base('linux/arm64').push(registry, 'single-arm64', 'latest')


def without_applets(rows):
    """The bases' links to busybox would be most of each reference."""
    return [row for row in rows if not (row['path'].startswith('/bin/') and row.get('target') == 'busybox')]


def describe(registry, repository, reference, ignored_labels=('werf', 'weft.input-record', 'weft.cache-mounts')):
    """Platform → `image.flatten` with the config's platform, for each entry of an index; a plain image is under `image`."""
    document, digest = registry.manifest(repository, reference)
    entries = multiarch.index_entries(registry, repository, digest) if 'manifests' in document else {'image': digest}
    described = {}
    for platform, digest in sorted(entries.items()):
        config = registry.config(repository, digest)
        layers = [registry.blob(repository, layer['digest']) for layer in registry.manifest(repository, digest)[0]['layers']]
        value = compare.without_labels(image.flatten(config, map(io.BytesIO, layers)), ignored_labels)
        described[platform] = {'platform': multiarch.platform_of(config), 'config': value['config'],
                               'rootfs': without_applets(value['rootfs'])}
    return json.loads(json.dumps(described))


def differences(want, have):
    if want.keys() != have.keys():
        yield from (f'- entries {" ".join(want)}', f'+ entries {" ".join(have)}')
        return
    for entry in want:
        if want[entry]['platform'] != have[entry]['platform']:
            yield from (f'{entry}: - platform {want[entry]["platform"]}', f'{entry}: + platform {have[entry]["platform"]}')
        yield from (f'{entry}: {line}' for line in compare.differences(want[entry], have[entry]))
