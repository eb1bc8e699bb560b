"""Reads the images of the history test, with their hard links and extended attributes."""
import collections
import hashlib
import io
import json
import tarfile
from pathlib import Path

from images import sha256
from support.image_contents import ImageReader
from support.remote_cache_world import unpacked

from histories.history_recipes import STAMP

# `names` are the paths that share the file in its layer. `data` is a file's bytes or their hash, or a link's target.
Entry = collections.namedtuple('Entry', 'type mode uid gid names attributes data')
KEPT_BYTES_MAX = 32_000
XATTR = 'SCHILY.xattr.'
# The key of an image's config without its time, and of that time.
IDENTITY = 'identity'


def layer_entries(layer):
    entries, names = {}, collections.defaultdict(list)
    with tarfile.open(fileobj=io.BytesIO(layer)) as archive:
        for member in archive:
            path, target = (name.removeprefix('./').strip('/') for name in (member.name, member.linkname))
            if member.islnk():
                entries[path] = entries[target]
                names[target].append(path)
                continue
            data = archive.extractfile(member).read() if member.isreg() else member.linkname.encode()
            attributes = {key.removeprefix(XATTR): value for key, value in member.pax_headers.items() if key.startswith(XATTR)}
            entries[path] = Entry(member.type, oct(member.mode), member.uid, member.gid, [], attributes,
                                  data if len(data) <= KEPT_BYTES_MAX else hashlib.sha256(data).hexdigest())
    for target, others in names.items():
        entries |= dict.fromkeys([target, *others], entries[target]._replace(names=sorted([target, *others])))
    return entries


class Images(ImageReader):
    """Unpacks each blob once, and checks it against its digest and diff ID."""

    def __init__(self):
        super().__init__([])
        self.diff_ids = {}

    def read(self, manifest, blob):
        config = blob(manifest['config']['digest']).decode()
        diff_ids, created = json.loads(config)['rootfs']['diff_ids'], json.loads(config)['created']
        for digest, diff_id in zip((layer['digest'] for layer in manifest['layers']), diff_ids, strict=True):
            if digest not in self.diff_ids:
                data = blob(digest)
                assert sha256(data) == digest, f'the blob {digest} has other bytes'
                layer = unpacked(data)
                self.diff_ids[digest] = sha256(layer)
                self.known[sha256(layer)] = layer_entries(layer)
            assert self.diff_ids[digest] == diff_id, f'the blob {digest} is not the layer {diff_id}'
        return super().read(manifest, blob) | {IDENTITY: (config.replace(created, ''), created)}

    def only_image(self, document, manifest, blob):
        """Follows indexes, and passes over attestations."""
        while 'manifests' in document:
            [item] = [item for item in document['manifests'] if item.get('platform', {}).get('os') != 'unknown']
            document = manifest(item['digest'])
        return self.read(document, blob)

    def from_registry(self, registry, repository, tag):
        def manifest(reference):
            return registry.manifest(repository, reference)[0]

        return self.only_image(manifest(tag), manifest, lambda digest: registry.blob(repository, digest))

    def of_layout(self, directory):
        """The image of an OCI layout that has one."""
        def blob(digest):
            return Path(directory, 'blobs', *digest.split(':')).read_bytes()

        index = json.loads(Path(directory, 'index.json').read_bytes())
        return self.only_image(index, lambda digest: json.loads(blob(digest)), blob)


def differences(built, clean, count_max=6):
    """Lines that say how two images differ. For a listing they show the lines that only one image has."""
    keys = [key for key in sorted((built.keys() | clean.keys()) - {STAMP, IDENTITY}) if built.get(key) != clean.get(key)]
    lines = []
    for key in keys[:count_max]:
        pair = [built.get(key), clean.get(key)]
        if all(isinstance(each, Entry) and isinstance(each.data, bytes) for each in pair):
            common = set(pair[0].data.splitlines()) & set(pair[1].data.splitlines())
            pair = [each._replace(data=[line for line in each.data.splitlines() if line not in common]) for each in pair]
        lines += [key, f'  built: {str(pair[0])[:600]}', f'  clean: {str(pair[1])[:600]}']
    return lines + [f'and {len(keys) - count_max} more'] * (len(keys) > count_max)
