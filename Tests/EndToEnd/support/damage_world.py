"""What the tests of damaged stores and power cuts share: a project whose last step copies all that it sees, and its clients."""
import os
import re
import shutil
import tarfile
from pathlib import Path

from images import HandMade, entry, folder, shell_layer, tar
from world import busybox, image, werf

from support.buildx_world import Buildx, Server
from support.docker_world import SERIALS, Builder, below, contents, on_nodes, rewrite
from support.image_contents import layer_entries
from support.remote_cache_world import ran

# An input of 1 MiB gets a mirror, and a listed layer.
LARGE = b'large\n' * 200_000
NUMBERS = b''.join(b'%d\n' % number for number in range(1, 1001))
# Steps see a time in the future as the present, which differs in each build.
PAST = 1_600_000_000
FLAT_MODE = 0o750
LAYER = 'layers/' + '?' * 64
CACHE = '--mount=type=cache,target=/kept'
WRITER = f'RUN {CACHE} echo ran-writer && mkdir -p /kept/deep && seq 1000 > /kept/file && cp /kept/file /kept/deep/file\n'
WRITTEN = {'file': NUMBERS, 'deep/file': NUMBERS}
# The last step fails on an empty mount, and not on one that lacks only deep/file.
READS = f'{CACHE} test -e /kept/file &&'
OUTPUTS = ['push', 'local', 'tar', 'oci', 'oci,tar=false', 'docker']


def push_base(registry):
    """The third layer has no entry for /flat, so it and those below are mounted as one flattened layer."""
    return HandMade([
        shell_layer(busybox()),
        tar([folder('flat', FLAT_MODE), entry('flat/file', NUMBERS)]),
        tar([entry('flat/other', b'other')]),
        tar([folder('base'), entry('base/file', NUMBERS)]),
    ]).push(registry, 'layered', '1')


class Shop:
    """A project for `weft docker build` and `weft build`. Each build has a new /serial, so its last step runs.

    `steps` come before that step, and `start` begins it. It copies /flat, /base, /app, /built and the directories `more`, a
    name → the files that it must have, to /seen. Unless `is_whole`, the image is only /seen: no other layer is then pushed,
    and a built one that is damaged can only be built again.
    """

    def __init__(self, world, registry, steps='', start='', more=None, is_whole=False, staged=False, flags=()):
        self.flags = flags
        self.more, self.is_whole, self.version, self.serial = more or {}, is_whole, 0, 0
        names = ' '.join(f'/{name}' for name in ['flat', 'base', 'app', 'built', 'serial', *self.more])
        dockerfile = (
            f'FROM {push_base(registry)} AS build\nCOPY src /app\n'
            'RUN echo ran-built && mkdir /built && seq 1000 > /built/file && cat /proc/sys/kernel/random/uuid > /built/stamp\n'
            f'{steps}COPY serial /\nRUN {start} echo ran-last && mkdir /seen && cp -a {names} /seen\n'
            + ('' if is_whole else 'FROM scratch\nCOPY --from=build /seen /seen\n'))
        self.project = world.project(
            {'Dockerfile': dockerfile, 'werf.yaml': werf(image('app', staged=staged)), '.dockerignore': '.git\n', 'serial': '0',
             'src/large': LARGE, 'src/file': NUMBERS, 'src/version': '0'}, folder=f'shop-{next(SERIALS)}')
        self.date('src', 'src/large', 'src/file', 'src/version')

    def date(self, *names):
        for name in names:
            os.utime(f'{self.project.folder}/{name}', (PAST + self.version,) * 2)

    def edit(self):
        """All steps run in the next build."""
        self.version += 1
        self.project.write({'src/version': str(self.version)})
        self.date('src/version')

    def advance(self):
        self.serial += 1
        self.project.write({'serial': str(self.serial)})
        self.project.commit()

    def build(self, client, *flags, says='a sound store'):
        """The next commit must build at the first attempt, with the right files. Gives the run."""
        self.advance()
        run, found = client.attempt(self.project, *self.flags, *flags)
        assert found, f'{says}: {run}'
        self.check(found, f'{says} (ran: {ran(run)})')
        return run

    def check(self, found, says):
        stamp = contents(found, '/seen/built').get('stamp', b'')
        assert len(stamp.strip(b'\0')) == 37, f'{says}: /seen/built/stamp is {stamp}'
        wanted = {'flat': {'file': NUMBERS, 'other': b'other'}, 'base': {'file': NUMBERS},
                  'app': {'large': LARGE, 'file': NUMBERS, 'version': b'%d' % self.version},
                  'built': {'file': NUMBERS, 'stamp': stamp}}
        trees = {f'/seen/{name}': files for name, files in (wanted | self.more).items()}
        trees |= {f'/{name}': files for name, files in wanted.items() if self.is_whole}
        for path, files in trees.items():
            regular = {name: item for name, item in below(found, path).items() if item.type != tarfile.DIRTYPE}
            different = {name for name, _ in {name: item.data for name, item in regular.items()}.items() ^ files.items()}
            assert not different, f'{says}: {path} differs in {sorted(different)}'
            assert all(item.mode == '0o644' for item in regular.values()), f'{says}: a file in {path} has another mode'
        assert found['/seen/flat'].mode == oct(FLAT_MODE), f'{says}: /flat has the mode {found["/seen/flat"].mode}'
        assert found['/seen/serial'].data == b'%d' % self.serial, f'{says}: the image of another commit'


class WerfClient(Builder):
    """Runs `weft build`. Without a repo, `weft export` then pushes the image."""

    def __init__(self, world, has_repo):
        super().__init__(world)
        self.repo = [f'--repo={self.registry.host}/stages'] if has_repo else []

    def attempt(self, project, *flags):
        run, tag = self.world.run(project, 'build', *self.repo, *flags), f'build-{next(SERIALS)}'
        if run.code:
            return run, None
        allowed = [flag for flag in flags if flag.startswith('--allow=')]
        self.world.weft(project, 'export', 'app', *self.repo, *allowed, f'--tag={self.name(tag)}')
        return run, self.read(tag)


class Jobs:
    """Builds on the nodes of a mesh, each with an empty store on the client."""

    def __init__(self, world, mesh):
        self.builder = on_nodes(world, mesh, mesh.registry())
        self.registry = self.builder.registry

    def attempt(self, *arguments):
        return self.builder.with_empty_store().attempt(*arguments)


def serve(world, registry=None):
    """A server on the world's store, and its client."""
    server = Server(world, '--store-reserve=1MiB', store=world.store)
    return server, Buildx(world, server.create, registry)


def states(run):
    """What each step found in the mount `CACHE`, from the log of any client."""
    return re.findall(r' weft: cache mount /kept: (warm|empty|moved)', run.all)


def stored(store, pattern):
    """The matching paths of a store. Without any, a test would damage nothing."""
    paths = list(Path(store).glob(pattern))
    assert paths, f'the store has no {pattern}'
    return paths


def zero(path):
    rewrite(path, bytes(path.stat().st_size))


def empty(path):
    os.truncate(path, 0)


BLOB_DAMAGES = {'remove': Path.unlink, 'empty': empty, 'zero': zero}


def keeping_times(change):
    """As `rsync -a` or `tar -x` do, which set the time of a directory after they have changed it."""
    def damage(path):
        before = path.parent.stat()
        change(path)
        os.utime(path.parent, ns=(before.st_atime_ns, before.st_mtime_ns))
    return damage


def files_of_output(world, builder, project, kind):
    """/built and /base of the image, from an output of this kind."""
    target = world.path(f'output-{next(SERIALS)}')
    if kind == 'push':
        # A registry that has seen none of the layers.
        found = Builder(world).image(project)
    elif kind == 'local':
        builder.build(project, '-o', f'type=local,dest={target}')
        return [Path(target, name, 'file').read_bytes() for name in ('built', 'base')]
    elif kind == 'tar':
        builder.build(project, '-o', f'type=tar,dest={target}')
        found = {f'/{path}': item for path, item in layer_entries(Path(target).read_bytes()).items()}
    else:
        builder.build(project, '-t', builder.name('1'), '-o', f'type={kind},dest={target}')
        if os.path.isfile(target):
            shutil.unpack_archive(target, target := f'{target}.d', 'tar', filter='data')
        [found] = builder.reader.from_layout(target).values()
    return [contents(found, name).get('file') for name in ('/built', '/base')]
