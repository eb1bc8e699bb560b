"""A mesh whose first node has no slots, and workstations that join it with a `node` token, as root or as a user."""
import json
import os
import signal
from pathlib import Path

from services import wait_until
from world import SHELL, busybox, image, need, werf

from support.docker_world import SERIALS
from support.joined_hosts import SMALL, Hosts
from support.rootless_user import RootlessUser

NO_SLOTS = 'capacity: {slots: 0, reserve: 1MiB}\n'
# The promise of the manual is 30 s. A loaded test host gets more.
BACK_SECONDS_MAX = 60


class Workstations(Hosts):
    def __init__(self, world, extra=''):
        super().__init__(world)
        self.user, self.options = None, {}
        flags = self.flags('a')
        flags[-1].write_text(NO_SLOTS + extra)
        self.ok('a', 'mesh', 'init', *flags)
        self.command = self.token('node', '--uses=10')
        world.prefix = self.network.inside('me')

    def directory(self, host):
        return self.home / '.weft' if host in self.options else super().directory(host)

    @property
    def home(self):
        return Path(self.world.path('user-home'))

    def make_rootless(self, host):
        """From now on, the commands of this host are those of a user with subordinate IDs."""
        need('newuidmap')
        self.user = RootlessUser(self.world.folder, self.world.program, str(self.home))
        self.user.own(str(self.home))
        self.options[host] = {'prefix': self.user.prefix, 'program': self.user.program, 'HOME': str(self.home), 'WEFT_MESH': ''}
        self.directories.append(self.directory(host))
        config = Path(self.world.path('small.yaml'))
        config.write_text(SMALL)
        return ['--name', host, '--extra-config', config]

    def start(self, host, *words, **options):
        return super().start(host, *words, **{**self.options.get(host, {}), **options})

    def join_rootless(self, host):
        """With the default directory and store."""
        return self.ok(host, *self.command, *self.make_rootless(host))

    def restart(self, host):
        return super().restart(host, **self.options.get(host, {}))

    def pid(self, host):
        return int((self.directory(host) / 'node.pid').read_text())

    def sleep(self, host):
        """As a suspended host: its node stands still, and it has no address."""
        os.kill(self.pid(host), signal.SIGSTOP)
        self.unplug(host)

    def wake(self, host, address):
        os.kill(self.pid(host), signal.SIGCONT)
        self.plug(host, address)

    def status(self):
        return {row['name']: row for row in json.loads(self.ask('status', '--json').output or '[]')}

    def wait_alive(self, host):
        def is_alive():
            row = self.status().get(host, {})
            return (row.get('state'), row.get('address'), row.get('draining')) == ('alive', f'{self.addresses[host]}:5090', False)
        wait_until(is_alive, f'{host} is alive at {self.addresses[host]}', BACK_SECONDS_MAX, pause=0.3)

    def job(self, dockerfile, mesh=None, files=None):
        """A fresh checkout, and the arguments of its build by a client with an empty store."""
        name = f'job-{next(SERIALS)}'
        text = dockerfile if dockerfile.startswith('FROM') else SHELL + dockerfile
        project = self.world.project(
            {'werf.yaml': werf(image('app')), 'busybox': busybox(), 'Dockerfile': text, **(files or {})}, folder=name)
        flags = [f'--mesh={mesh or self.directory("a") / "mesh.yaml"}', '--require-mesh', '--insecure-registry']
        return project, flags, {'store': self.world.path(f'{name}-store'), 'home': self.world.path(f'{name}-home')}

    def build(self, dockerfile, *more, **options):
        project, flags, host = self.job(dockerfile, **options)
        return self.world.build(project, *flags, *more, **host)

    def fails(self, dockerfile, says, **options):
        project, flags, host = self.job(dockerfile, **options)
        return self.world.fails(project, 'build', *flags, says=says, **host)

    def start_build(self, dockerfile):
        project, flags, host = self.job(dockerfile)
        return self.world.start(project, 'build', *flags, **host)
