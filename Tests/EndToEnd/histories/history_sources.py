"""The files of the history test's monorepo as a value, and the directories into which they are checked out."""
import collections
import copy
import hashlib
import os
import shutil
import time

from world import Project

from histories.history_recipes import BULK_IMAGES, IMAGES, dockerfile, generated_files

# `type` is file, directory or link. `time` is the modification time in nanoseconds; a directory has none.
File = collections.namedtuple('File', 'type mode data time')
DIRECTORY = File('directory', 0o755, b'', None)
# With a fraction of a second, without which a server never trusts a time.
START_TIME = 1_600_000_000_004_000_000
# Together over 1 MiB, from which weft uses mirrors and listed layers.
BULK_FILES, BULK_BYTES = 20, 60_000
GIT_CONFIG = '[user]\nname = Test\nemail = test@localhost\n[commit]\ngpgsign = false\n[maintenance]\nauto = false\n'


def filled(text, size):
    return (text.encode() * size)[:size] if text else bytes(size)


class Sources:
    """`files`: path → File. `recipes`: image → what its Dockerfile is made from."""

    def __init__(self, recipes, base):
        self.recipes, self.base, self.files = copy.deepcopy(recipes), base, {}
        for number, (name, image) in enumerate(IMAGES.items()):
            # The services differ in the content of some files, and in no path or size.
            texts = {'config': name, 'deps.txt': 'one', 'src/a0': name, 'src/a/a': 'first', 'src/a/skip': 'first',
                     'src/below': 'first', 'src/dir/x': name}
            files = {path: File('file', 0o644, filled(text, 5), None) for path, text in texts.items()}
            files |= {'src/tool': File('file', 0o4755, b'first', None), 'src/a.b': File('link', 0o777, b'a0', None),
                      'src/empty': DIRECTORY._replace(mode=0o1777)}
            files |= {f'src/bulk/{index}': File('file', 0o644, filled(f'{index} ', BULK_BYTES), None)
                      for index in range(BULK_FILES * (name in BULK_IMAGES))}
            for path, file in files.items():
                self.put(f'{image.context}/{path}', file, START_TIME + number * 1_000_000)
        self.render()

    def copy(self):
        other = copy.copy(self)
        other.recipes, other.files = copy.deepcopy(self.recipes), dict(self.files)
        return other

    def below(self, path):
        """Includes `path` itself."""
        return {other: file for other, file in self.files.items() if other == path or other.startswith(path + '/')}

    def remove(self, path):
        for other in self.below(path):
            del self.files[other]

    def put(self, path, file, moment=None):
        """Replaces what is at `path`, and any parent that is no directory. The time is `moment`, or the present."""
        self.remove(path)
        self.files[path] = file._replace(time=None if file.type == 'directory' else moment or time.time_ns())
        while path := os.path.dirname(path):
            if path not in self.files or self.files[path].type != 'directory':
                self.files[path] = DIRECTORY

    def render(self):
        """Brings the Dockerfiles and werf.yaml up to date with `recipes`."""
        files = generated_files(self.recipes, self.base) | {
            f'{IMAGES[name].context}/Dockerfile': dockerfile(name, recipe, self.base).encode()
            for name, recipe in self.recipes.items()}
        for path, data in files.items():
            if path not in self.files or self.files[path].data != data:
                self.put(path, File('file', 0o644, data, None))

    def checked_out_over(self, old):
        """A copy with the times that git gives: those of `old` where a file is the same, and otherwise the present."""
        other = self.copy()
        for path, file in self.files.items():
            if file.time:
                is_same = path in old.files and old.files[path][:3] == file[:3]
                other.files[path] = file._replace(time=old.files[path].time if is_same else time.time_ns())
        return other

    def digest(self, name):
        """Covers every input of an image, and no time."""
        image = IMAGES[name]
        state = hashlib.sha256(repr((name, self.recipes.get(name), image.parent and self.digest(image.parent))).encode())
        for path, file in sorted(self.below(image.context).items()):
            state.update(repr((path, file.type, file.mode, len(file.data))).encode() + file.data)
        return state.hexdigest()


class Checkout(Project):
    """A work tree that holds `sources`. It has the commits and branches of the checkout `origin`."""

    def __init__(self, folder, sources, origin=None):
        self.folder, self.files = folder, {}
        os.makedirs(folder)
        self.update(sources)
        if origin:
            shutil.copytree(f'{origin.folder}/.git', f'{folder}/.git')

    def update(self, sources):
        """Touches only what differs, and rewrites files in place, as an editor does."""
        old, new = self.files, sources.files
        for path in sorted(old, reverse=True):
            if path not in new or new[path].type != old[path].type or (old[path].type == 'link' and new[path] != old[path]):
                (os.rmdir if old[path].type == 'directory' else os.unlink)(f'{self.folder}/{path}')
        for path, file in sorted(new.items()):
            place = f'{self.folder}/{path}'
            if old.get(path) == file:
                continue
            if file.type == 'directory':
                os.makedirs(place, exist_ok=True)
            elif file.type == 'link':
                os.symlink(file.data, place)
            elif not os.path.exists(place) or old[path].data != file.data:
                with open(place, 'wb') as output:
                    output.write(file.data)
            if file.type != 'link':
                os.chmod(place, file.mode)
            if file.time:
                os.utime(place, ns=(file.time, file.time), follow_symlinks=False)
        self.files = dict(new)

    def init(self):
        self.git('init', '-q', '--template=', '--initial-branch=main')
        with open(f'{self.folder}/.git/config', 'a') as file:
            file.write(GIT_CONFIG)
        self.commit()
        return self

    def commit(self):
        # With an index, git itself misses an edit that keeps the size and the time.
        if os.path.exists(index := f'{self.folder}/.git/index'):
            os.unlink(index)
        super().commit()
