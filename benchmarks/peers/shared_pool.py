"""The mesh of shared_mesh.py and server_soak.py: voters without slots, workers, a registry, and clients with empty stores."""
# mypy: allow-untyped-calls, disable-error-code="import-not-found"
import argparse
import contextlib
import pathlib
import resource
import shutil
import subprocess
import sys
import time
from collections.abc import Callable, Iterator
from dataclasses import dataclass
from typing import Any

import chains
import meshnodes
import shared_projects
from images import push_shell
from support.buildx_world import Buildx, Server, Started
from world import Project, World, busybox

WORKER_SLOTS = 2
JOIN_SECONDS_MAX = 120
POLL_SECONDS, SAMPLE_SECONDS = 0.01, 0.5
FINISHED = 'finished'

# The name of a figure, and its value.
Figures = dict[str, Any]


class SeededMesh(meshnodes.Mesh):
    """Nodes start one after another, and know only the voters."""

    def start(self) -> None:
        nodes, begun = list(self.nodes.values()), time.monotonic()
        self.voters: list[Any] = [node for node in nodes if node.name.startswith('voter')]
        self.workers: list[Any] = [node for node in nodes if node not in self.voters]
        for node in self.voters:
            node.slots = 0
        for node in nodes:
            node.start([voter.address for voter in self.voters if voter is not node])
            meshnodes.wait_until(node.is_up, f'{node.name} answers')
        meshnodes.wait_until(self.has_met, 'nodes have met', JOIN_SECONDS_MAX, SAMPLE_SECONDS)
        self.join_seconds = time.monotonic() - begun

    def has_met(self) -> bool:
        try:
            return all(node.metrics().get(('weft_members', 'alive')) == len(self.nodes) for node in self.nodes.values())
        except TimeoutError:
            # The handshakes of many joins saturate the cores.
            return False

    def stop(self) -> None:
        """Leaves the logs beside the mesh's directory."""
        directory = pathlib.Path(self.folder)
        for log in directory.glob('*.log'):
            shutil.copy(log, directory.parent)
        super().stop()


@dataclass(frozen=True)
class Counters:
    seconds: float
    nodes_cpu: float
    clients_cpu: float
    starts: int


class Pool:
    def __init__(self, world: World, options: argparse.Namespace, workers: int, slots: int) -> None:
        self.world, self.timeout, self.serial = world, options.timeout, 0
        registry = world.registry()
        self.registry = f'127.0.0.1:{registry.port}'
        # Nodes upload only to the name that their config has.
        registry.host, self.docker_registry = self.registry, registry
        self.base = push_shell(registry, busybox())
        self.repo = f'{self.registry}/shop'
        self.voters = [f'voter{number}' for number in range(options.voters)]
        self.names = self.voters + [f'worker{number}' for number in range(workers)]
        self.log_level = options.log_level
        self.mesh = SeededMesh(world.program, world.path('mesh'), self.names, slots, settings=self.settings,
                               ca_flags=[f'--voters={options.voters}'])
        world.services.append(self.mesh)
        config = f'--mesh={self.mesh.client(*self.voters)}'
        self.flags = [config, '--require-mesh', '--insecure-registry']
        meshnodes.wait_until(lambda: self.mesh.total('weft_ledger_quorum') == options.voters, 'a quorum', pause=SAMPLE_SECONDS)
        self.mesh.weft('mesh', 'ledger', 'init', config)
        time.sleep(chains.SETTLE_SECONDS)

    def settings(self, name: str) -> dict[str, object]:
        keys, address = self.world.path('mesh/tls/nodes', name), f'{meshnodes.LOOPBACK}.{self.names.index(name) + 1}'
        voter = {'certificate': f'{keys}/ledger.pem', 'key': f'{keys}/ledger.key', 'authority': f'{keys}/ledger-authority.pem',
                 'client': f'{address}:5096'}
        return {'ledger': {'voters': self.voters, **(voter if name in self.voters else {})},
                'administrators': [f'client:{meshnodes.CLIENT}'], 'log': {'level': self.log_level},
                'uploads': [{'registry': self.registry, 'plainHTTP': True}],
                'registry': {'listen': f'{address}:{meshnodes.REGISTRY_PORT}',
                             'upstreams': [{'name': 'bases', 'url': f'http://{self.registry}', 'allow': ['**']}]}}

    def new_path(self, kind: str) -> str:
        self.serial += 1
        return str(self.world.path(f'{kind}-{self.serial}'))

    def project(self, images: list[shared_projects.Image], first_step: str = '', revision: int = 0) -> Project:
        files = shared_projects.files(images, self.base, self.repo, first_step, revision)
        return self.world.project(files, folder=self.new_path('project'))

    def build(self, project: Project, *flags: str, store: str | None = None) -> Started:
        store = store or self.new_path('store')
        command = self.world.command('build', *self.flags, f'--repo={self.repo}', *flags, store=store, home=f'{store}-home')
        return Started(self.world, [*self.world.prefix, *command], subprocess.DEVNULL, cwd=project.folder,
                       env=self.world.environment())

    def serve(self) -> tuple[Server, Buildx]:
        server = Server(self.world, *self.flags)
        return server, Buildx(self.world, server.create)

    def counters(self) -> Counters:
        nodes, ended = self.mesh.nodes.values(), resource.getrusage(resource.RUSAGE_CHILDREN)
        return Counters(time.monotonic(), sum(node.cpu_seconds() for node in nodes), ended.ru_utime + ended.ru_stime,
                        sum(node.log.count('stage started') for node in nodes))

    def finish(self, clients: list[Started], before: Counters, steps: int, sample: Callable[[], None] = lambda: None) -> Figures:
        """Waits for clients that need so many steps together, and kills those that run beyond the timeout."""
        sampled = 0.0
        while None in (codes := [client.process.poll() for client in clients]):
            if (now := time.monotonic()) > before.seconds + self.timeout:
                break
            if now > sampled + SAMPLE_SECONDS:
                sampled = now
                sample()
            time.sleep(POLL_SECONDS)
        failed = [client for client in clients if client.process.returncode]
        for client in clients:
            client.stop()
        after = self.counters()
        if failed:
            print(f'{failed[0].log_path.name} ends with:\n{failed[0].log[-1500:]}', file=sys.stderr)
        starts = after.starts - before.starts
        outcome = (f'{len(failed)} failed, {codes.count(None)} unfinished' if set(codes) != {0}
                   else 'too few steps ran' if starts < steps else FINISHED)
        return {'Outcome': outcome, 'Seconds': after.seconds - before.seconds, 'Steps': steps, 'Starts': starts,
                'Extra starts': starts - steps if outcome == FINISHED else None,
                'CPU s of nodes': after.nodes_cpu - before.nodes_cpu, 'CPU s of clients': after.clients_cpu - before.clients_cpu}

    def measure(self, images: list[shared_projects.Image], revision: int = 0,
                sample: Callable[[], None] = lambda: None) -> Figures:
        """One `weft build` in which every step runs."""
        project = self.project(images, revision=revision)
        before = self.counters()
        return self.finish([self.build(project)], before, len(images) * shared_projects.STEPS_PER_IMAGE, sample)


@contextlib.contextmanager
def new_pool(options: argparse.Namespace, name: str, workers: int, slots: int = WORKER_SLOTS) -> Iterator[Pool]:
    """With --keep, the logs go to its subdirectory `name`, also after a failure."""
    print(f'{name}: starting {options.voters + workers} nodes', file=sys.stderr, flush=True)
    with chains.new_world(options.weft) as world:
        try:
            yield Pool(world, options, workers, slots)
        finally:
            if options.keep:
                (options.keep / name).mkdir(parents=True, exist_ok=True)
                for pattern in ('*.log', 'mesh/*.log'):
                    for log in pathlib.Path(world.folder).glob(pattern):
                        shutil.copy(log, options.keep / name)
