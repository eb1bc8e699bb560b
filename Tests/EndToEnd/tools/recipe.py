"""What the test needs to know of a tool: its programs, its packages, and a project with the Dockerfile of its guide."""
import gzip
import io
import os
import zipfile

from images import entry, folder, link, tar
from support.programs import REPOSITORY
from support.toolchains import installed

from tools.package_server import SCRIPTS

# A COPY of 256 entries or more gives a listed layer.
DATA_FILES = 260
APPLETS = 'basename chmod dirname expr tr unzip wget'


class Recipe:
    """A subclass has `name`, `dockerfile`, `held` and the three methods that raise.

    dockerfile  `FROM BASE` names the base. The image of each of `targets` has the program's output in /result.
    held        a part of the command of the step in which a job is cancelled, or waits for the job that overlaps it
    varying     a pattern of the paths whose content differs between two clean builds
    """

    targets = ('app',)
    data_directory = 'data'
    varying = '^$'
    is_in_ci = True

    def layers(self):
        """The base's layers above busybox."""
        raise NotImplementedError

    def pages(self):
        """What the package server has."""
        raise NotImplementedError

    def sources(self, commit):
        raise NotImplementedError

    def other_images(self):
        """A word of the Dockerfile → the layers of the image that it stands for."""
        return {}

    def arguments(self, commit):
        return {}

    def compared_tree(self, setting, event):
        """The tree whose counts with BuildKit are the limits. No time shows that a file was removed, so weft may treat that as
        a fresh checkout."""
        return 'fresh' if event == 'removed file' else setting.tree

    def files(self, commit):
        data = {f'{self.data_directory}/{number}.txt': f'{number}\n' for number in range(DATA_FILES)}
        return {'.dockerignore': '.git\n', **data, **self.sources(commit)}


def image_of(stage, *paths, name='app'):
    """The last stage: an image with /out of `stage` as its root, and with its further `paths`."""
    return f'FROM scratch AS {name}\nCOPY --from={stage} /out /\n' + ''.join(
        f'COPY --from={stage} {path} {path}\n' for path in paths)


def scripts(texts):
    """Entries for shell scripts in /usr/bin."""
    return [entry(f'usr/bin/{name}', f'#!/bin/sh\n{text}\n'.encode(), 0o755) for name, text in texts.items()]


def common_layer():
    """Tools keep their caches in root's home, which must be /root for the mounts to hold them."""
    return tar([*map(folder, ['build', 'out', 'root']), entry('etc/passwd', b'root:x:0:0:root:/root:/bin/sh\n'),
                *[link(f'bin/{name}', 'busybox') for name in APPLETS.split()], *scripts(SCRIPTS)])


def conda_prefix(name):
    """Where cluster-config/test has installed a package of conda-forge."""
    return os.path.realpath(*installed(f'{REPOSITORY}/.build/{name}'))


def tar_gz(files, directory='.'):
    """Equal files give equal bytes, as the checksums in lock files need."""
    entries = [entry(f'{directory}/{name}', text.encode(), 0o755 if text.startswith('#!') else 0o644)
               for name, text in files.items()]
    return gzip.compress(tar(entries), mtime=0)


def zipped(files):
    data = io.BytesIO()
    with zipfile.ZipFile(data, 'w') as archive:
        for name, text in files.items():
            archive.writestr(zipfile.ZipInfo(name), text)
    return data.getvalue()
