"""A context that is large enough for mirrors and listed layers, random edits of it, and the comparison with a clean build."""
import contextlib
import glob
import hashlib
import os
import shutil
from pathlib import Path

from images import HandMade, entry, folder, shell_layer, tar
from world import busybox

from support.docker_world import SERIALS

START_TIME = 1_600_000_000
# The names of edits. Few, so that edits meet each other; `a.b` and `a0` stand on either side of `a/` in a tar.
NAMES = ['a', 'a.b', 'a0', 'below', 'skip', 'é']
FILE_BYTES, FILE_COUNT = 8192, 400
LIST = ("busybox find . -mindepth 1 | sort | busybox xargs stat -c '%N %f %u:%g %Y' && "
        "busybox find . -type f -links 1 | sort | busybox xargs sha256sum")
COPY = 'COPY {}\nRUN cd /app && (' + LIST + ') > /copied\n'
MOUNTS = (f'RUN --mount=target=/in,rw cd /in && ({LIST}) > /writable && rm -r src/0 && echo >> src/1/1\n'
          f'RUN --mount=target=/in cd /in && ({LIST}) > /mounted && ! touch new\n')


def listed(store):
    """The layers that are stored as lists of files."""
    return glob.glob(f'{store}/layers/*/list')


def _mirrors(store, of_layers):
    summaries = [Path(path) for path in glob.glob(f'{store}/contexts/*/summary')]
    with contextlib.suppress(FileNotFoundError):
        return [str(path.with_name('fs')) for path in summaries if (b' layer ' in path.read_bytes()) == of_layers]
    return []


def mirrors(store):
    """Those of contexts."""
    return _mirrors(store, of_layers=False)


def layer_mirrors(store):
    return _mirrors(store, of_layers=True)


def blob_of(store, data):
    return Path(store, 'blobs/sha256', hashlib.sha256(data).hexdigest())


def stored_bytes(*stores):
    """Without the blobs that were made for pushes, which are gzip."""
    def is_gzip(path):
        with open(path, 'rb') as file:
            return file.read(2) == b'\x1f\x8b'

    paths = [path for store in stores for path in Path(store).rglob('*') if 'run' not in path.relative_to(store).parts[:1]]
    return sum(path.stat().st_size for path in paths if path.is_file() and not path.is_symlink() and not is_gzip(path))


class Sources:
    """The base has /app/below, which a COPY of `src` covers until an edit removes that file."""

    def __init__(self, builder, steps, random):
        below = tar([folder('app'), entry('app/below', b'of the base')])
        HandMade([shell_layer(busybox()), below]).push(builder.registry, 'with-app', '1')
        files = {f'src/{number % 20}/{number}': random.randbytes(FILE_BYTES) for number in range(FILE_COUNT)}
        files |= dict.fromkeys(['src/below', 'src/skip', 'src/a/a', 'src/a/skip/a', 'src/a0'], 'first')
        self.directory = builder.directory(f'FROM {builder.registry.host}/with-app:1\n{steps}', files)
        self.root, self.random, self.time = Path(self.directory.folder), random, START_TIME
        self.settle()

    def settle(self, everything=False):
        """Gives what was just changed a time in the past, which is the same in each build."""
        self.time += self.random.randrange(2) + everything
        for path in [self.root, *self.root.rglob('*')]:
            if '.git' not in path.parts and (everything or path.lstat().st_mtime > self.time):
                os.utime(path, (self.time, self.time), follow_symlinks=False)

    def write(self, text):
        self.directory.write({'src/a0': text})
        self.settle()

    def edit(self):
        """Gives what it did."""
        parents = [self.root / 'src' / name for name in ['.', '.', '7', *NAMES]]
        parents = [each for each in parents if each.is_dir() and not each.is_symlink()]
        path = self.random.choice(parents) / self.random.choice(NAMES)
        action = self.random.choice(['write', 'write', 'remove', 'remove', 'link', 'directory', 'chmod', 'touch'])
        if action in ('chmod', 'touch'):
            path = path if path.exists() and not path.is_symlink() else path.parent
        elif path.is_dir() and not path.is_symlink():
            shutil.rmtree(path)
        else:
            path.unlink(missing_ok=True)
        if action == 'write':
            path.write_bytes(self.random.randbytes(self.random.choice([0, 5, 5, 3000])))
        elif action == 'link':
            path.symlink_to(self.random.choice(['3', 'missing']))
        elif action == 'directory' and path.name != 'below':
            (path / 'a').mkdir(parents=True)
        elif action == 'chmod':
            path.chmod(self.random.choice([0o700, 0o755, 0o2775]))
        elif action == 'touch':
            path.touch()
        self.settle()
        return f'{action} {path.relative_to(self.root)}'

    def build(self, builder, *flags):
        """The digest of the blob of the first step, and the image."""
        tag = f'build-{next(SERIALS)}'
        builder.build(self.directory, '--push', '-t', builder.name(tag), *flags)
        return builder.registry.manifest('app', tag)[0]['layers'][2]['digest'], builder.read(tag)

    def check(self, builder, clean=None, flags=(), says=''):
        """The first step must be a COPY. `clean` builds on one host."""
        clean = (clean or builder).with_empty_store()
        (blob, image), (clean_blob, clean_image) = self.build(builder, *flags), self.build(clean, '--no-cache', *flags)
        different = [path for path in image | clean_image if image.get(path) != clean_image.get(path)]
        assert not different and blob == clean_blob, f'{says}: {different or "the blob"}'
        shutil.rmtree(clean.store)
        return image
