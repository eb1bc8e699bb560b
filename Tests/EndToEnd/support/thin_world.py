"""A client without privileges: user 65534, no capabilities, no unshare(2), no OCI runtime, an empty home and no flags."""
import glob
import os
import shutil
import subprocess
import sys
from pathlib import Path
from types import SimpleNamespace

from mesh_world import CLIENT, Mesh
from world import SHELL, World, busybox, image, need, werf

from support.kernel_probes import FILTER

NOBODY = 65534
UNSHARE = {'x86_64': 272, 'aarch64': 97}
# All that is on its PATH.
PROGRAMS = ('git', 'setpriv', 'setsid', 'sh', 'ssh', 'ssh-add', 'ssh-agent')


def give(path):
    subprocess.run(['chown', '-hR', f'{NOBODY}:{NOBODY}', path], check=True)


class ThinClient(World):
    """Runs weft as `World` does. With a `mesh` it runs in the client's network namespace."""

    def __init__(self, world, mesh=None, name='nobody'):
        self.random, self.folder = world.random, world.path(name)
        self.home, self.program, self.variables = self.path('home'), self.path('bin/weft'), {}
        self.store = self.home + '/.local/share/weft'
        os.chmod(world.folder, 0o755)
        os.makedirs(self.home)
        give(self.folder)
        os.makedirs(self.path('bin'))
        for program in PROGRAMS:
            if path := shutil.which(program):
                os.symlink(path, self.path('bin', program))
        # The binary may be in a directory that only root enters.
        Path(self.program).touch()
        subprocess.run(['mount', '--bind', world.program, self.program], check=True)
        world.mounts.add(self.program)
        self.prefix = [
            *(mesh.inside(CLIENT) if mesh else []), sys.executable, '-c', FILTER, str(UNSHARE[os.uname().machine]),
            need('setpriv'), f'--reuid={NOBODY}', f'--regid={NOBODY}', '--clear-groups', '--no-new-privs',
            '--bounding-set=-all', '--pdeathsig=keep', need('env'), f'PATH={self.path("bin")}']

    def environment(self, **extra):
        return {'PATH': os.environ['PATH'], 'HOME': self.home, **self.variables, **extra}

    def command(self, *arguments, store=None, home=None):
        return [self.program, *arguments]

    def configure(self, mesh, more=''):
        """Puts the client's directory, as `weft ca` wrote it, where weft looks for it."""
        shutil.copytree(f'{mesh.tls}/clients/{CLIENT}', self.home + '/.weft', dirs_exist_ok=True)
        with open(self.home + '/.weft/mesh.yaml', 'a') as file:
            file.write(more)
        give(self.home + '/.weft')
        return self

    def checkout(self, project):
        """The user's own copy of a project as it is now."""
        folder = self.path('checkout')
        shutil.rmtree(folder, ignore_errors=True)
        shutil.copytree(project.folder, folder, symlinks=True)
        give(folder)
        return SimpleNamespace(folder=folder, name=project.name)


def thin(world, names='a', **settings):
    mesh = Mesh(world, names, **settings)
    return mesh, ThinClient(world, mesh).configure(mesh)


def small(world, steps):
    return world.project({'busybox': busybox(), 'Dockerfile': SHELL + steps, 'werf.yaml': werf(image('app'))})


def assert_nothing_unpacked(client):
    assert os.path.isdir(client.store + '/layers') and not glob.glob(client.store + '/layers/*/fs')
