"""Hosts that become a mesh with `weft mesh init` and `weft mesh join`."""
import json
import os
import re
import shutil
import signal
import subprocess
from pathlib import Path

from mesh_world import CRASH, NET, Mesh, ip
from services import wait_until
from world import SHELL, busybox, finish, image, need, werf

NOBODY = 65534
GROWTH_SECONDS_MAX = 90
SMALL = 'capacity: {slots: 2, memory: 1GiB, reserve: 1MiB}\n'
CLASSES = "classes: [{name: default, publish: ['**']}, {name: trial, publish: ['try/**']}]\n"


class Hosts:
    """Hosts with nothing of a mesh on them: a network namespace and a directory each. Nodes run as detached processes."""

    def __init__(self, world):
        need('etcd', 'curl')
        self.world = world
        self.network = Mesh(world, names='', start=False)
        self.addresses = {'me': self.network.client_address}
        self.directories = []
        world.services.append(self)

    def directory(self, host):
        return Path(self.world.path('hosts', host))

    def start(self, host, *words, prefix=(), program=None, **variables):
        if host not in self.addresses:
            self.addresses[host] = self.network.plug(host)
        return subprocess.Popen(
            [*self.network.inside(host), *prefix, program or self.world.program, *map(str, words)], cwd=self.world.folder,
            stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=subprocess.PIPE, text=True,
            env=self.network.environment(**variables))

    def run(self, host, *words, **options):
        return finish(self.start(host, *words, **options))

    def ok(self, host, *words, **options):
        run = self.run(host, *words, **options)
        assert run.code == 0, run
        return run

    def flags(self, host, extra=''):
        """Keep a node out of the real host's /etc, /var and systemd."""
        config = Path(self.world.path(f'mesh/{host}-extra.yaml'))
        config.write_text(SMALL + extra)
        self.directories.append(self.directory(host))
        return ['--name', host, '--dir', self.directory(host), '--store', self.world.path('nodes', host),
                '--service', 'process', '--extra-config', config]

    def init(self, host='a', extra=''):
        """The join commands that it prints, without the program's name: for voters, and for a client."""
        printed = self.ok(host, 'mesh', 'init', *self.flags(host, extra)).output
        return [line.split() for line in re.findall(r'^  weft (mesh join .*)$', printed, re.M)]

    def join(self, host, command):
        return self.ok(host, *command, *self.flags(host))

    def token(self, *words, **options):
        return self.ok('a', 'mesh', 'token', 'create', *words, '--dir', self.directory('a'), **options).output.split()[1:]

    def ask(self, *words, via='a'):
        return self.run(via, 'mesh', *words, '--mesh', self.directory(via) / 'mesh.yaml')

    def voters(self, via='a'):
        run = self.ask('voter', '--json', via=via)
        return {row['name']: row['state'] for row in json.loads(run.output)} if run.code == 0 else {}

    def wait_for_voters(self, names, via='a'):
        def grown():
            found = self.voters(via)
            return set(found) == set(names) and set(found.values()) <= {'leader', 'voter'}
        wait_until(grown, f'the voters {names}', GROWTH_SECONDS_MAX, pause=0.3)

    def log(self, host):
        return (self.directory(host) / 'node.log').read_text()

    def refused(self, host='a'):
        page = self.ok(host, '-sS', 'http://127.0.0.1:5070/metrics', program='curl').output
        rows = re.findall(r'^weft_refused_total{listener="peers",reason="(\w+)"} (\d+)$', page, re.M)
        return {reason: int(count) for reason, count in rows if int(count)}

    def end(self, host, number=signal.SIGTERM):
        process = int((self.directory(host) / 'node.pid').read_text())
        self.network.started.append(process)
        os.kill(process, number)
        wait_until(lambda: process not in dict(self.network.leftovers()), f'node {host} has ended')

    def restart(self, host, prefix=(), program=None, **variables):
        with open(self.directory(host) / 'node.log', 'a') as log:
            process = subprocess.Popen(
                [*self.network.inside(host), *prefix, program or self.world.program, 'node', '--config',
                 self.directory(host) / 'node.yaml'],
                stdin=subprocess.DEVNULL, stdout=log, stderr=log, env=self.network.environment(**variables))
        (self.directory(host) / 'node.pid').write_text(str(process.pid))
        return process

    def unplug(self, host):
        ip('-n', self.network.space(host), 'addr', 'flush', 'dev', 'eth0')

    def plug(self, host, address):
        """In place of the host's address."""
        self.unplug(host)
        ip('-n', self.network.space(host), 'addr', 'add', f'{address}/24', 'dev', 'eth0')
        ip('-n', self.network.space(host), 'route', 'replace', 'default', 'via', f'{NET}.1')
        self.addresses[host] = address

    def files(self, name):
        return [path for directory in self.directories if (path := directory / name).exists()]

    def crashes(self):
        return [f'{path} shows a crash' for path in self.files('node.log') if CRASH.search(path.read_text())]

    def stop(self):
        """The network ends the processes; it needs their IDs for their cgroups."""
        self.network.started += [int(path.read_text()) for path in self.files('node.pid')]


def shop(world):
    return world.project({'werf.yaml': werf(image('app')), 'busybox': busybox(), 'Dockerfile': SHELL + 'RUN echo hi >/hi\n'})


def as_nobody(world):
    """Options for a run by a user without privileges, and that user's home."""
    home = Path(world.path('nobody'))
    home.mkdir()
    os.chown(home, NOBODY, NOBODY)
    os.chmod(world.folder, 0o711)
    program = shutil.copy(world.program, world.path('weft'))
    prefix = ['setpriv', f'--reuid={NOBODY}', f'--regid={NOBODY}', '--clear-groups']
    return {'prefix': prefix, 'program': program, 'HOME': str(home), 'WEFT_MESH': ''}, home
