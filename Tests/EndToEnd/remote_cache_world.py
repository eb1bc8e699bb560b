"""What the tests of the remote cache share: its two kinds, ways to damage it, and CI jobs that start with an empty store."""
import copy
import gzip
import json
import re
import subprocess
from pathlib import Path

from image_contents import layer_entries
from images import sha256
from world import need

TAG = re.compile(r'weft-cache-[0-9a-f]{56}')
OCI_MANIFEST, OCI_INDEX = 'application/vnd.oci.image.manifest.v1+json', 'application/vnd.oci.image.index.v1+json'
ENTRY, CHECKSUM, USED = 'weft.cache.entry', 'weft.cache.checksum', 'weft.cache.used'
UNREADABLE, UNWRITABLE, EMPTY = 'cannot read the cache', 'cannot write the cache', 'has no entry for this build'
DAMAGED, UNFETCHED, IGNORED = 'has a damaged entry', 'cannot fetch', 'is ignored'
DAY_SECONDS = 86400


def step(word, command='true', flags=''):
    """A RUN that `ran` reports, and that writes other bytes to /WORD each time."""
    return f'RUN {flags} echo ran-{word} && {command} && cat /proc/sys/kernel/random/uuid > /{word}\n'


# `tool` is not in the image. An edit of `source` leaves `deps` cached.
STEPS = (f'FROM BASE AS tools\n{step("tool")}FROM BASE\n{step("deps")}COPY source /\n{step("app", "cat /deps /source > /seen")}'
         'COPY --from=tools /tool /\n')
ALL = 'app deps tool'


def ran(run):
    return ' '.join(sorted(re.findall(r' ran-(\S+)$', run.all, re.MULTILINE)))


def check_run(run, runs, warns=()):
    """Exactly the steps `runs` ran, unless that is None. The cache gave the warnings `warns`, and no other but EMPTY."""
    assert run.code == 0, run
    assert runs is None or ran(run) == runs, f'{ran(run)!r} ran instead of {runs!r}: {run}'
    said = {text for text in (UNREADABLE, UNWRITABLE, EMPTY, DAMAGED, UNFETCHED, IGNORED) if text in run.all}
    assert set(warns) <= said <= {*warns, EMPTY}, f'the warnings are {said} instead of {warns}: {run}'


def build(builder, directory, *flags, runs, warns=(), **options):
    """A build that pushes and passes `check_run`. The run has its `image`."""
    run, image = builder.attempt(directory, *flags, **options)
    check_run(run, runs, warns)
    run.image = image
    return run


def job(builder, *arguments, **options):
    return build(builder.with_empty_store(), *arguments, **options)


def unpacked(data):
    if data.startswith(b'\x28\xb5\x2f\xfd'):
        return subprocess.run([need('zstd'), '-d'], input=data, capture_output=True, check=True).stdout
    return gzip.decompress(data) if data.startswith(b'\x1f\x8b') else data


def corrupt(path):
    """Keeps the size. The file is a new one, because the old one may have a second name in a store."""
    data = bytearray(path.read_bytes())
    data[len(data) // 2] ^= 0xff
    path.unlink()
    path.write_bytes(data)


class Cache:
    """`read`, `write` (mode=max) and `write_min` are flags of a build, and `place` is that of `weft cache prune`."""

    def __init__(self, source, destination, place):
        self.read, self.write_min, self.place = f'--cache-from={source}', f'--cache-to={destination}', place
        self.write = f'{self.write_min},mode=max'
        self.both = self.read, self.write

    def layers(self):
        """Digest → size."""
        return {layer['digest']: layer['size'] for manifest in self.manifests() for layer in manifest['layers']}

    def holding(self, data):
        """The files of all blobs that have these bytes, whether or not an entry names them."""
        return [path for path in self.blob_paths() if data in unpacked(path.read_bytes())]

    def layer_of(self, word):
        """The file of the layer that `step(word)` wrote."""
        [path] = [path for path in map(self.blob_path, self.layers()) if word in layer_entries(unpacked(path.read_bytes()))]
        return path

    def age(self, days):
        self.rewrite(lambda manifest: manifest['annotations'].update(
            {USED: str(int(manifest['annotations'][USED]) - days * DAY_SECONDS)}))

    def check_format(self):
        assert self.manifests()
        for manifest in self.manifests():
            assert manifest['mediaType'] == OCI_MANIFEST and {ENTRY, CHECKSUM, USED} <= manifest['annotations'].keys(), manifest
            descriptors = [manifest['config'], *manifest['layers']]
            blobs = [self.blob_path(each['digest']).read_bytes() for each in descriptors]
            assert [(sha256(blob), len(blob)) for blob in blobs] == [(each['digest'], each['size']) for each in descriptors]
            assert json.loads(blobs[0])['rootfs']['diff_ids'] == [sha256(unpacked(blob)) for blob in blobs[1:]], manifest


class RegistryCache(Cache):
    """`host` is that of a proxy before the registry."""

    def __init__(self, registry, repository='cache', tag='main', host=None):
        self.registry, self.repository = registry, repository
        self.blobs = Path(registry.folder, 'data/docker/registry/v2/blobs/sha256')
        repo = f'{host or registry.host}/{repository}'
        self.name = f'{repo}:{tag}'
        super().__init__(f'type=registry,ref={self.name}', f'type=registry,ref={self.name}', f'--repo={repo}')

    def tags(self):
        return [tag for tag in self.registry.tags(self.repository) if TAG.fullmatch(tag)]

    def entries(self):
        """Each manifest with its tags."""
        found = {}
        for tag in self.tags():
            manifest, digest = self.registry.manifest(self.repository, tag)
            found.setdefault(digest, (manifest, []))[1].append(tag)
        return list(found.values())

    def manifests(self):
        return [manifest for manifest, _ in self.entries()]

    def rewrite(self, change):
        """`change` edits each manifest in place."""
        for manifest, tags in self.entries():
            change(manifest)
            for tag in tags:
                self.registry.push_manifest(self.repository, tag, json.dumps(manifest).encode(), OCI_MANIFEST)

    def blob_path(self, digest):
        digits = digest.removeprefix('sha256:')
        return self.blobs / digits[:2] / digits / 'data'

    def blob_paths(self):
        return sorted(self.blobs.glob('*/*/data'))


class LocalCache(Cache):
    def __init__(self, directory, tag=None):
        self.name, self.index = directory, Path(directory, 'index.json')
        more = f',tag={tag}' if tag else ''
        super().__init__(f'type=local,src={directory}{more}', f'type=local,dest={directory}{more}', f'--dir={directory}')

    def load(self, descriptor):
        return json.loads(self.blob_path(descriptor['digest']).read_bytes())

    def save(self, document):
        """What a descriptor says of it."""
        data = json.dumps(document).encode()
        self.blob_path(sha256(data)).write_bytes(data)
        return {'digest': sha256(data), 'size': len(data)}

    def manifests(self):
        tags = json.loads(self.index.read_bytes())['manifests'] if self.index.exists() else []
        return list({item['digest']: self.load(item) for tag in tags for item in self.load(tag)['manifests']}.values())

    def rewrite(self, change):
        top, changed = json.loads(self.index.read_bytes()), {}
        for tag in top['manifests']:
            index = self.load(tag)
            for item in index['manifests']:
                if item['digest'] not in changed:
                    change(manifest := self.load(item))
                    changed[item['digest']] = self.save(manifest)
                item.update(changed[item['digest']])
            tag.update(self.save(index))
        self.index.write_text(json.dumps(top))

    def blob_path(self, digest):
        return Path(self.name, 'blobs', *digest.split(':'))

    def blob_paths(self):
        return sorted(Path(self.name).glob('blobs/sha256/*'))


def both_kinds(world):
    """The registry is not that of the images, so a push has to fetch every layer, and damage stays in the cache."""
    return RegistryCache(world.registry()), LocalCache(world.path('cache'))


def alter_text(manifest, _):
    text = manifest['annotations'][ENTRY]
    at = len(text) // 2
    manifest['annotations'][ENTRY] = text[:at] + ('1' if text[at] == '0' else '0') + text[at + 1:]


# Name → a function that damages a manifest in place, given another one of the same cache.
MANIFEST_DAMAGES = {
    'altered text': alter_text,
    'no annotations': lambda manifest, _: manifest.pop('annotations'),
    'layers of another entry': lambda manifest, other: manifest.update(layers=other['layers'], config=other['config']),
    'another entry': lambda manifest, other: manifest.update(copy.deepcopy(other)),
}
BLOB_DAMAGES = {'lost blob': Path.unlink, 'corrupt blob': corrupt}


def damage_at_random(cache, random, share):
    """Damages about this share of the entries, and of the layers."""
    manifests, layers = cache.manifests(), cache.layers()

    def damage(manifest):
        if random.random() < share:
            random.choice(list(MANIFEST_DAMAGES.values()))(manifest, random.choice(manifests))

    if manifests:
        cache.rewrite(damage)
    for digest in layers:
        if random.random() < share:
            random.choice(list(BLOB_DAMAGES.values()))(cache.blob_path(digest))
