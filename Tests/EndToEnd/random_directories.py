"""Random directories for never_stale.py: the contexts of random_projects.py, with all mode bits and empty directories."""
import collections
import os

from random_projects import RandomProject

FILE_MODES = (0o644, 0o600, 0o640, 0o664, 0o444, 0o755, 0o750, 0o4755, 0o2755)
DIRECTORY_MODES = (0o755, 0o700, 0o775, 0o1777)
# Of every file and directory, after every edit.
MODIFICATION_TIME = 1_600_000_000


class Node(collections.namedtuple('Node', 'type mode data')):
    """`type` is file, directory or link."""

    @property
    def kind(self):
        return f'{self.type} {self.mode:o}'


def write_directory(directory, old, new):
    """Touches only what differs, rewrites files in place, and leaves no modification time changed."""
    for path in sorted(old, reverse=True):
        if path not in new or new[path].type != old[path].type or (old[path].type == 'link' and new[path] != old[path]):
            (os.rmdir if old[path].type == 'directory' else os.unlink)(f'{directory}/{path}')
    for path, node in sorted(new.items()):
        place = f'{directory}/{path}'
        if old.get(path) == node:
            continue
        if node.type == 'link':
            os.symlink(node.data, place)
            continue
        if node.type == 'directory':
            os.makedirs(place, exist_ok=True)
        elif not os.path.exists(place) or old[path].data != node.data:
            with open(place, 'wb') as file:
                file.write(node.data)
        os.chmod(place, node.mode)
    for place in (f'{directory}/{path}' for path in new):
        if os.lstat(place).st_mtime != MODIFICATION_TIME:
            os.utime(place, (MODIFICATION_TIME, MODIFICATION_TIME), follow_symlinks=False)


class RandomDirectory(RandomProject):
    """One image. Its tree has the directory `context`, and the file `flags` with a flag on each line."""

    def __init__(self, random, host):
        super().__init__(random, host)
        self.images, self.dockerfiles = {'app': self.images['app']}, {'Dockerfile': self.dockerfiles['Dockerfile']}
        if random.random() < 0.5:
            self.dockerfiles['Dockerfile'].bodies[-1].append(['COPY ', random.choice(['.', '.', 'conf', 'apps']), ' /app/whole/'])
        self.modes = {path: random.choice(FILE_MODES) for path in random.sample(sorted(self.files), 4)}
        # These exist with or without files.
        self.directories = {path: random.choice(DIRECTORY_MODES) for path in ('conf/empty', 'apps/web/cache', 'docs/old')}

    def flags(self):
        settings = self.images['app']
        arguments = settings['args'] | {'LIB': f'{self.dockerfiles["Dockerfile"].bases}:plain'}
        return [*(f'--build-arg={name}={value}' for name, value in arguments.items()),
                *(f'--add-host={host}' for host in settings.get('addHost', [])),
                *([f'--target={settings["target"]}'] if 'target' in settings else [])]

    def tree(self):
        nodes = {path: Node('directory', mode, b'') for path, mode in self.directories.items()}
        for path, file in self.context_files().items():
            mode = self.modes.get(path, 0o755 if file.kind == 'executable' else 0o644)
            nodes[path] = Node('link', 0o777, file.data) if file.kind == 'link' else Node('file', mode, file.data)
        nodes = {f'context/{path}': node for path, node in nodes.items()}
        for path in list(nodes):
            while path := os.path.dirname(path):
                nodes.setdefault(path, Node('directory', 0o755, b''))
        return nodes | {'flags': Node('file', 0o644, '\n'.join(self.flags()).encode())}

    def edits(self):
        return super().edits() | {
            self.change_token: 10, self.change_content: 30, self.change_mode: 14, self.change_link: 8, self.swap_files: 5,
            self.change_ignore_rule: 10, self.change_directory_mode: 8, self.add_directory: 8, self.remove_directory: 5,
            self.ignore_entries: 5, self.replace_by_directory: 3}

    def directory(self):
        """Mostly one with a file that reached the image."""
        return os.path.dirname(self.path()) or 'conf'

    def change_mode(self):
        self.modes[self.path()] = self.random.choice(FILE_MODES)
        return 'chmod'

    def change_directory_mode(self):
        self.directories[self.random.choice([self.directory(), *self.directories])] = self.random.choice(DIRECTORY_MODES)
        return 'chmod of a directory'

    def add_directory(self):
        self.directories[os.path.join(self.directory(), self.random.choice(['new', 'new/inner', 'new.ini']))] = 0o755
        return 'new empty directory'

    def remove_directory(self):
        del self.directories[self.random.choice(list(self.directories))]
        return 'removed directory'

    def ignore_entries(self):
        self.ignored = [*self.ignored, self.directory() + '/*']
        return 'ignored entries of a directory'

    def replace_by_directory(self):
        path = self.path('file', 'link')
        del self.files[path]
        self.directories[path] = 0o755
        return 'file to directory'
