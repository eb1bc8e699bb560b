"""What the tests of `weft docker serve` share: the server, and Docker's CLI with the real buildx as its client."""
import base64
import contextlib
import json
import os
import select
import signal
import subprocess
import time
from pathlib import Path

from mesh_world import CRASH, FAULT_SIGNALS
from services import START_SECONDS_MAX, Deadline, Registry
from world import RUN_SECONDS_MAX, Run, need

from support.docker_world import SERIALS, Builder

CREATE = 'docker buildx create --name weft --use --driver remote '
STOP_SECONDS_MAX = 30


def buildx_program():
    return os.path.abspath(need(os.environ.get('WEFT_BUILDX') or 'docker-buildx'))


class ServerProcess:
    """A `weft docker serve` that listens. `create` is the command that it has printed."""

    def __init__(self, command, environment, log_path):
        self.log_path = Path(log_path)
        with open(log_path, 'wb') as log:
            self.process = subprocess.Popen(command, env=environment, cwd=self.log_path.parent, stdin=subprocess.DEVNULL,
                                            stdout=subprocess.PIPE, stderr=log, text=True)
        if not select.select([self.process.stdout], [], [], START_SECONDS_MAX)[0]:
            self.process.kill()
            raise Deadline(f'the server printed no command within {START_SECONDS_MAX} s: {self.log}')
        self.create = self.process.stdout.readline().removesuffix('\n')
        assert self.create.startswith(CREATE), f'the server printed {self.create!r}: {self.log}'

    @property
    def log(self):
        return self.log_path.read_text(errors='replace')

    def crashes(self):
        has_crashed = -(self.process.poll() or 0) in FAULT_SIGNALS or CRASH.search(self.log)
        return [f'the server crashed: {self.log[-3000:]}'] if has_crashed else []

    def stop(self):
        """Its exit code."""
        self.process.send_signal(signal.SIGINT)
        with contextlib.suppress(subprocess.TimeoutExpired):
            self.process.wait(STOP_SECONDS_MAX)
        self.process.kill()
        return self.process.wait()


class Server(ServerProcess):
    """In a `World`, by default with an empty store of its own. Without `listen` it has a unix socket."""

    def __init__(self, world, *flags, listen=None, env=None, store=None):
        name = f'server-{next(SERIALS)}'
        self.store, self.socket = store or world.path(f'{name}-store'), world.path(f'{name}.sock')
        command = world.command('docker', 'serve', f'--listen={listen or "unix://" + self.socket}', *flags,
                                store=self.store, home=world.path(f'{name}-home'))
        super().__init__([*world.prefix, *command], world.environment(**(env or {})), world.path(f'{name}.log'))
        world.services.append(self)


def docker_variables(config):
    """Makes the directory of a Docker CLI that has buildx, no builder and no engine, and gives its environment."""
    need('docker')
    os.makedirs(f'{config}/cli-plugins')
    os.symlink(buildx_program(), f'{config}/cli-plugins/docker-buildx')
    return {'DOCKER_CONFIG': config, 'DOCKER_HOST': f'unix://{config}/absent', 'BUILDKIT_PROGRESS': 'plain'}


def add_builder(create, environment, prefix=()):
    """Runs the server's command as someone does who pastes it."""
    done = subprocess.run([*prefix, 'sh', '-c', create], env=environment, stdin=subprocess.DEVNULL, capture_output=True,
                          text=True, timeout=RUN_SECONDS_MAX)
    assert done.returncode == 0, f'{create}: {done.stderr}'


def last_error(errors):
    """The message with which buildx ends, without the progress before it; empty if there is none."""
    _, mark, message = f'\n{errors}'.rpartition('\nERROR: ')
    return message if mark else ''


def assert_refused(run, *texts):
    assert run.code == 1 and last_error(run.errors), f'expected an error: {run}'
    for text in texts:
        assert text in last_error(run.errors), f'the error lacks {text!r}: {run}'


class Started:
    """A client in a process group of its own, as a shell starts it."""

    def __init__(self, world, command, stdin, **options):
        self.log_path, self.started = Path(world.path(f'client-{next(SERIALS)}.log')), time.monotonic()
        with open(self.log_path, 'wb') as log:
            self.process = subprocess.Popen(command, stdin=stdin, stdout=log, stderr=log, process_group=0, **options)
        world.services.append(self)

    @property
    def log(self):
        return self.log_path.read_text(errors='replace')

    def still(self, condition):
        """`condition`, which can no longer come true if the client has ended."""
        assert condition or self.process.poll() is None, f'the client has ended: {self.log[-3000:]}'
        return condition

    def signal(self, number):
        os.killpg(self.process.pid, number)

    def finish(self):
        try:
            return Run(self.process.wait(RUN_SECONDS_MAX), '', self.log, time.monotonic() - self.started)
        except subprocess.TimeoutExpired:
            raise Deadline(f'no end after {RUN_SECONDS_MAX} s: {self.log[-3000:]}') from None

    def stop(self):
        if self.process.poll() is None:
            self.signal(signal.SIGKILL)
            self.process.wait()


class Buildx(Builder):
    """A `Builder` that runs `docker buildx build`, as a person with a Docker config of their own."""

    def __init__(self, world, create, registry=None):
        super().__init__(world, registry)
        self.config = world.path(f'docker-{next(SERIALS)}')
        self.variables = docker_variables(self.config)
        add_builder(create, self.environment(), world.prefix)

    def environment(self, env=None):
        return self.world.environment(**self.variables, **(env or {}))

    def docker(self, *words, directory=None, stdin=b'', env=None):
        started = time.monotonic()
        done = subprocess.run([*self.world.prefix, 'docker', *words], cwd=(directory or self.world).folder,
                              env=self.environment(env), input=stdin, capture_output=True, timeout=RUN_SECONDS_MAX)
        run = Run(done.returncode, done.stdout.decode(errors='replace'), done.stderr.decode(errors='replace'),
                  time.monotonic() - started)
        run.data = done.stdout
        return run

    def start(self, directory, *words, env=None, stdin=subprocess.DEVNULL):
        return Started(self.world, [*self.world.prefix, 'docker', 'buildx', *words], stdin, cwd=directory.folder,
                       env=self.environment(env))

    def run(self, directory, *flags, context='.', **options):
        return self.docker('buildx', 'build', *flags, context, directory=directory, **options)

    def fails(self, directory, *flags, says, **options):
        run = self.run(directory, *flags, **options)
        assert_refused(run, *says)
        return run

    def attempt(self, directory, *flags, **options):
        tag = f'build-{next(SERIALS)}'
        run = self.run(directory, '--push', '-t', self.name(tag), *flags, **options)
        return run, None if run.code else self.read(tag)

    def read(self, reference):
        """Of an index, its only image."""
        document, _ = self.registry.manifest('app', reference)
        if 'manifests' in document:
            [reference] = [item['digest'] for item in document['manifests'] if item['platform']['os'] != 'unknown']
        return super().read(reference)

    def bake_directory(self, targets):
        """A context with a bake file. `targets`: name → its steps and the target that `parent` stands for, or None."""
        described = {
            name: {'dockerfile': f'{name}.Dockerfile', 'tags': [self.name(name)],
                   'contexts': {'parent': f'target:{parent}'} if parent else {}} for name, (_, parent) in targets.items()}
        # Without its context `parent` is a stage that fails, and so never an image of docker.io.
        files = {f'{name}.Dockerfile': self.dockerfile('FROM BASE AS parent\nRUN false\n' * bool(parent) + steps)
                 for name, (steps, parent) in targets.items()}
        bake = {'group': {'default': {'targets': list(targets)}}, 'target': described}
        return self.directory('', {**files, 'docker-bake.json': json.dumps(bake)})


def served(world):
    """A server on this host, and a client of it."""
    server = Server(world)
    return server, Buildx(world, server.create)


def both_ways(world):
    """buildx with a server, and `weft docker build`. They share a registry, and no store."""
    _, buildx = served(world)
    return buildx, Builder(world, buildx.registry)


def log_in(config, registry):
    os.makedirs(config, exist_ok=True)
    login = base64.b64encode(f'{Registry.USER}:{Registry.PASSWORD}'.encode()).decode()
    Path(config, 'config.json').write_text(json.dumps({'auths': {registry.host: {'auth': login}}}))
