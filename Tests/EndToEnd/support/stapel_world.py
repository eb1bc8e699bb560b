"""What the tests of Stapel images share: projects, edits, mounts and checks."""
import hashlib
import json
import os
import shutil
import tarfile

import images
from images import HandMade, entry, folder, link, push_shell, shell_layer, tar
from world import Missing, busybox, need, werf

from support.doctor_runs import cover

# Every container has them, and they stay as after a Dockerfile's RUN.
KERNEL_DIRECTORIES = {'dev', 'proc', 'sys'}
TEMPORARY = {'from': 'tmp_dir', 'to': '/scratch'}
KEPT = {'from': 'build_dir', 'to': '/kept'}
BRANCHES = {'werf-giterminism.yaml': 'giterminismConfigVersion: 1\nconfig: {stapel: {git: {allowBranch: true}}}\n'}
PACKAGES = '/usr/lib/python3/dist-packages'


def stapel(name, base, **more):
    return '\n'.join(f'{key}: {json.dumps(value)}' for key, value in {'image': name, 'from': base, **more}.items())


def allowing(**config):
    return json.dumps({'giterminismConfigVersion': 1, 'config': config})


def edit(project, *images):
    project.write({'werf.yaml': werf(*images)})
    project.commit()


def rebuilt(run, name='app'):
    return [stage['Name'] for stage in run.report['Images'][name]['Stages'] if stage['Rebuilt']]


def tag(run, name='app'):
    return run.report['Images'][name]['DockerTag']


def sha(text):
    return hashlib.sha256(text.encode()).hexdigest()


def started(world):
    """A registry, its base image with a shell, and the flag for a repo in it."""
    registry = world.registry()
    return registry, push_shell(registry, busybox()), f'--repo={registry.host}/shop'


class Link(str):
    pass


class Executable(str):
    pass


def put(root, path, content):
    """Whatever stands in the way is removed."""
    place = root
    for part in path.split('/'):
        os.makedirs(place, exist_ok=True)
        place = os.path.join(place, part)
        if os.path.islink(place) or os.path.isfile(place):
            os.remove(place)
    shutil.rmtree(place, ignore_errors=True)
    if isinstance(content, Link):
        os.symlink(content, place)
    elif content is not None:
        with open(place, 'wb') as file:
            file.write(content if isinstance(content, bytes) else content.encode())
        os.chmod(place, 0o755 if isinstance(content, Executable) else 0o644)


def document(**keys):
    return '\n'.join(f'{key.rstrip("_")}: {json.dumps(value)}' for key, value in keys.items())


def take(source, add, to=None, **more):
    return {'image': source, 'add': add, 'to': to or add, 'after': 'install', **more}


ALLOWED = allowing(
    stapel={'mount': {'allowBuildDir': True, 'allowFromPaths': ['**']}}, secrets={'allowEnvVariables': ['TOKEN']})


def served(mesh):
    """A registry that nodes reach, a base image in it, and the flags for a repo in it."""
    registry = mesh.registry()
    accounts = tar([entry('etc/passwd', b'root:x:0:0::/:\nshop:x:12:13::/:\n'), entry('etc/group', b'staff:x:50:\n')])
    base = HandMade([shell_layer(busybox()), accounts]).push(registry, 'base', '1')
    return registry, base, ['--insecure-registry', f'--repo={registry.host}/shop']


def hosts(run, name, stages=('install', 'setup')):
    """The nodes that built those stages of an image; '' is the client."""
    built = [stage for stage in run.report['Images'][name]['Stages'] if stage['Name'] in stages]
    assert len(built) == len(stages) and all(stage['Rebuilt'] for stage in built), built
    return {node for stage in built for node in stage.get('Nodes') or ['']}


MOUNTS_ALLOWED = allowing(stapel={'mount': {'allowBuildDir': True, 'allowFromPaths': ['**']}})


def hide_bash(world):
    """Until `umount` of the path that is returned."""
    path = os.path.realpath(need('bash-static'))
    cover(world, path)
    return path


class Repo:
    """Builds into a registry, and reads the images of the last build."""

    def __init__(self, world, registry=None, *flags):
        self.world, self.registry = world, registry or world.registry()
        self.flags = [f'--repo={self.registry.host}/shop', '--insecure-registry', *flags]

    def build(self, project, **options):
        self.run = self.world.build(project, *self.flags, **options)
        self.rows = self.run.report['Images']

    def files(self, name):
        found = images.files(self.registry, 'shop', self.rows[name]['DockerTag'])
        return {path: entry for path, entry in found.items() if entry[0] != tarfile.DIRTYPE}

    def holds(self, name, expected):
        """The image has these regular files and no others."""
        found = {path: entry[4] for path, entry in self.files(name).items()}
        assert found == {path: hashlib.sha256(text.encode()).hexdigest() for path, text in expected.items()}, (name, found)

    def rebuilt(self, name):
        return [stage['Name'] for stage in self.rows[name]['Stages'] if stage['Rebuilt']]


def need_ansible(*more):
    for package in ('ansible', *more):
        if not os.path.isdir(f'{PACKAGES}/{package}'):
            raise Missing(f'{PACKAGES}/{package} is not installed')


def push_busybox(registry, *extra, **config):
    """With busybox's own tar and unzip, which Ansible cannot use."""
    names = 'sh cat chmod chown env id ls mkdir rm sleep tar touch unzip'.split()
    layer = tar([
        folder('bin'), folder('etc'), folder('root', 0o700), folder('tmp', 0o1777), entry('bin/busybox', busybox(), 0o755),
        entry('etc/passwd', b'root:x:0:0:root:/root:/bin/sh\n'), entry('etc/group', b'root:x:0:\n'),
        *[link('bin/' + name, 'busybox') for name in names], *extra])
    return HandMade([layer], config).push(registry, 'base', '1')
