"""What two builds of the same inputs must agree on: an image's files and config, without times and service labels."""
import collections
import io
import json
import tarfile

from images import sha256

Entry = collections.namedtuple('Entry', 'type mode uid gid data')
SERVICE_LABELS = ('werf', 'weft.')
DIFFERENCES_MAX = 12


def layer_entries(layer):
    """Path → Entry, in the layer's order."""
    entries = {}
    with tarfile.open(fileobj=io.BytesIO(layer)) as archive:
        for member in archive:
            is_file = member.isreg() or member.islnk()
            data = archive.extractfile(member).read() if is_file else member.linkname.encode()
            entries[member.name.removeprefix('./').strip('/')] = Entry(
                tarfile.REGTYPE if is_file else member.type, oct(member.mode), member.uid, member.gid, data)
    return entries


def apply_layer(files, entries):
    for path, entry in entries.items():
        directory, slash, name = path.rpartition('/')
        if name == '.wh..wh..opq':
            hidden = directory
        elif name.startswith('.wh.'):
            hidden = directory + slash + name.removeprefix('.wh.')
            files.pop(hidden, None)
        elif path in files and entry.type != tarfile.DIRTYPE:
            hidden = path
        else:
            continue
        for below in [below for below in files if below.startswith(hidden + '/')]:
            del files[below]
    files.update((path, entry) for path, entry in entries.items() if not path.rpartition('/')[2].startswith('.wh.'))


class ImageReader:
    """Reads images that share their base layers, which it unpacks once."""

    def __init__(self, base_layers):
        self.known = {sha256(layer): layer_entries(layer) for layer in base_layers}

    def read(self, manifest, blob):
        """A flat dictionary of files, settings and history. `blob` gives the bytes of a digest."""
        config = json.loads(blob(manifest['config']['digest']))
        files = {}
        for layer, diff_id in zip(manifest['layers'], config['rootfs']['diff_ids'] or [], strict=True):
            apply_layer(files, self.known.get(diff_id) or layer_entries(blob(layer['digest'])))
        settings = config['config'] | {key: config[key] for key in config.keys() - {'config', 'created', 'history', 'rootfs'}}
        settings['Labels'] = {name: value for name, value in (settings.get('Labels') or {}).items()
                              if not name.startswith(SERVICE_LABELS)}
        return {**{f'/{path}': entry for path, entry in files.items()}, **settings,
                'history': [step.get('created_by') for step in config.get('history', [])]}

    def from_layout(self, directory):
        """Name → contents, of an OCI layout."""
        def blob(digest):
            with open(f'{directory}/blobs/{digest.replace(":", "/")}', 'rb') as file:
                return file.read()
        with open(f'{directory}/index.json') as file:
            index = json.load(file)
        return {item['annotations']['org.opencontainers.image.ref.name']: self.read(json.loads(blob(item['digest'])), blob)
                for item in index['manifests']}

    def from_registry(self, registry, repository, tag):
        return self.read(registry.manifest(repository, tag)[0], lambda digest: registry.blob(repository, digest))


def differences(warm, cold):
    """Lines that say how two sets of images differ."""
    lines = []
    for name in sorted(warm.keys() | cold.keys()):
        one, other = warm.get(name, {}), cold.get(name, {})
        keys = [key for key in sorted(one.keys() | other.keys()) if one.get(key) != other.get(key)]
        for key in keys[:DIFFERENCES_MAX]:
            lines += [f'{name} {key}', f'  warm: {str(one.get(key))[:700]}', f'  cold: {str(other.get(key))[:700]}']
        if len(keys) > DIFFERENCES_MAX:
            lines.append(f'{name}: {len(keys) - DIFFERENCES_MAX} more')
    return lines
