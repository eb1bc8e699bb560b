"""What the tests of the remote cache share: its two kinds, ways to damage it, and CI jobs that start with an empty store."""
import gzip
import json
import re
import subprocess
from pathlib import Path

from images import sha256
from world import finish, need

from support.image_contents import layer_entries

# A segment or an index, a node's marker of a refresh, and an entry of format 1.
LOG_TAG = re.compile(r'weft-cache-(?P<log>[0-9a-f]{16})-(?P<kind>[sri])-(?P<sequence>\d+)-\d+-[0-9a-f]{64}')
MARKER_TAG, FORMAT_1_TAG = re.compile(r'weft-cache-0-[0-9a-f]{16}-\d+'), re.compile(r'weft-cache-[0-9a-f]{56}')
TAG = re.compile('|'.join(each.pattern for each in (LOG_TAG, MARKER_TAG, FORMAT_1_TAG)))
OCI_MANIFEST, OCI_INDEX = 'application/vnd.oci.image.manifest.v1+json', 'application/vnd.oci.image.index.v1+json'
ENTRY, USED, LAYOUT_TAG = 'weft.cache.entry', 'weft.cache.used', 'weft.cache.tag'
UNREADABLE, UNWRITABLE, EMPTY = 'cannot read the cache', 'cannot write the cache', 'has no entry for this build'
DAMAGED, UNFETCHED, IGNORED = 'has a damaged entry', 'cannot fetch', 'is ignored'
DAY_SECONDS = 86400
MOUNT = '--mount=type=cache,target=/kept'
KIB = 1024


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
    """`read`, `write` (all steps and mounts) and `write_min` are flags of a build, and `place` is that of `weft cache prune`."""

    def __init__(self, source, destination, place):
        self.read, self.write_min, self.place = f'--cache-from={source}', f'--cache-to={destination}', place
        self.write = f'{self.write_min},mode=max,mounts=true'
        self.both = self.read, self.write

    def manifests(self):
        return list({json.dumps(manifest): manifest for manifest in self.tagged().values()}.values())

    def segments(self, kinds='sr'):
        """Tag → manifest, the earliest first. The kind `r` is that of segments with a refresh, and `i` that of indexes."""
        found = [(match, manifest) for tag, manifest in self.tagged().items() if (match := LOG_TAG.fullmatch(tag))]
        found.sort(key=lambda each: int(each[0]['sequence']))
        return {match[0]: manifest for match, manifest in found if match['kind'] in kinds}

    def text(self, manifest):
        """The lines of a segment, or of an entry of format 1."""
        return manifest['annotations'].get(ENTRY) or unpacked(self.records_of(manifest).read_bytes()).decode()

    def records_of(self, manifest):
        return self.blob_path(manifest['layers'][0]['digest'])

    def layers(self):
        """Digest → size, of the blobs that entries name."""
        return {layer['digest']: layer['size'] for manifest in self.segments().values() for layer in manifest['layers'][1:]}

    def holding(self, data):
        """The files of all blobs that have these bytes, whether or not an entry names them."""
        return [path for path in self.blob_paths() if data in unpacked(path.read_bytes())]

    def layer_of(self, word):
        """The file of the layer that `step(word)` wrote."""
        [path] = [path for path in map(self.blob_path, self.layers()) if word in layer_entries(unpacked(path.read_bytes()))]
        return path

    def rewrite(self, change, days=0):
        """Writes each segment anew, `days` older and with the text that `change` makes of its own."""
        for tag, manifest in self.segments().items():
            used = str(int(manifest['annotations'][USED]) - days * DAY_SECONDS)
            text = re.sub(r'(?m)^used \d+$', f'used {used}', change(self.text(manifest))).encode()
            config = json.loads(self.blob_path(manifest['config']['digest']).read_bytes())
            config['rootfs']['diff_ids'][0] = sha256(text)
            manifest['layers'][0].update(records := self.save_blob(gzip.compress(text)))
            manifest['config'].update(self.save_blob(json.dumps(config).encode()))
            manifest['annotations'][USED] = used
            self.replace(tag, f'{tag.rsplit("-", 2)[0]}-{records["size"]}-{records["digest"].removeprefix("sha256:")}', manifest)

    def age(self, days):
        self.rewrite(lambda text: text, days)

    def check_format(self):
        assert self.manifests()
        for manifest in self.manifests():
            assert manifest['mediaType'] == OCI_MANIFEST and USED in manifest['annotations'], manifest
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

    def tagged(self):
        return {tag: self.registry.manifest(self.repository, tag)[0] for tag in self.tags()}

    def untagged(self):
        """The digests of manifests that were replaced, which only a garbage collection would delete."""
        links = Path(self.registry.folder, 'data/docker/registry/v2/repositories', self.repository, '_manifests/revisions/sha256')
        stored = {f'sha256:{link.parent.name}' for link in links.glob('*/link')}
        return stored - set(self.registry.digests(self.repository).values())

    def save_blob(self, data):
        """What a descriptor says of it."""
        self.registry.push_blob(self.repository, data, sha256(data))
        return {'digest': sha256(data), 'size': len(data)}

    def replace(self, old, tag, manifest):
        self.registry.delete_manifest(self.repository, self.registry.manifest(self.repository, old)[1])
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

    def save_blob(self, data):
        self.blob_path(sha256(data)).write_bytes(data)
        return {'digest': sha256(data), 'size': len(data)}

    def tagged(self):
        roots = json.loads(self.index.read_bytes())['manifests'] if self.index.exists() else []
        return {item['annotations'][LAYOUT_TAG]: self.load(item) for root in roots for item in self.load(root)['manifests']}

    def replace(self, old, tag, manifest):
        top = json.loads(self.index.read_bytes())
        for root in top['manifests']:
            index = self.load(root)
            for item in index['manifests']:
                if item['annotations'][LAYOUT_TAG] == old:
                    item.update(self.save_blob(json.dumps(manifest).encode()), annotations={LAYOUT_TAG: tag})
            root.update(self.save_blob(json.dumps(index).encode()))
        self.index.write_text(json.dumps(top))

    def blob_path(self, digest):
        return Path(self.name, 'blobs', *digest.split(':'))

    def blob_paths(self):
        return sorted(Path(self.name).glob('blobs/sha256/*'))


def both_kinds(world):
    """The registry is not that of the images, so a push has to fetch every layer, and damage stays in the cache."""
    return RegistryCache(world.registry()), LocalCache(world.path('cache'))


BLOB_DAMAGES = {'lost blob': Path.unlink, 'corrupt blob': corrupt}


def damage_at_random(cache, random, share):
    """Damages about this share of the segments, of the indexes and of the layers."""
    records = [manifest['layers'][0]['digest'] for manifest in cache.segments('sri').values()]
    for digest in [*records, *cache.layers()]:
        if random.random() < share and cache.blob_path(digest).exists():
            random.choice(list(BLOB_DAMAGES.values()))(cache.blob_path(digest))


# /seen has the sources of all builds that the mount has been through.
APPEND = 'COPY source /\n' + step('app', 'cat /source >> /kept/log && cp /kept/log /seen', MOUNT)


def restored(run):
    """The caches that the mount came from."""
    return re.findall(r'weft: cache mount /kept: restored from (\S+) \(', run.all)


def seen(builder, source, *flags, runs='app'):
    return job(builder, builder.directory(APPEND, {'source': source}), *flags, runs=runs).image['/seen'].data.decode()


def run_prune(world, *flags):
    return finish(subprocess.Popen([world.program, 'cache', 'prune', *flags], cwd=world.folder, env=world.environment(),
                                   stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=subprocess.PIPE, text=True))


def prune(world, cache, *flags):
    run = run_prune(world, cache.place, '--json', *flags)
    assert run.code == 0, run
    return json.loads(run.output)
