#!/usr/bin/env python3
"""Measures the resident memory of mesh nodes by the number of builds that they have served.

    sudo benchmarks/peers/soak.py [--builds N] [--nodes N] [--clients N] [--growth-max KIB] [--weft PATH] [--json FILE]

Each build is a new client process with new connections. It builds a new commit: a COPY of a changed file and a RUN with a cache
mount run on a node, and the client fetches their layers. Every tenth image is published to a loopback registry through the mesh's
ledger, and the others to the client's store, which takes less time. Every 50 builds a client begins with an empty store and a new
repository, so that a late build costs what an early one does.

Memory is the node process's RssAnon: its heap and stacks, without the pages of the executable and without etcd's process.
Growth is the least-squares slope over the second half of the builds. The exit code is 1 if it exceeds --growth-max.
Needs root, git, etcd, busybox-static, docker-registry and an OCI runtime.
"""
# mypy: allow-untyped-calls, disable-error-code="import-not-found"
import argparse
import concurrent.futures
import contextlib
import json
import os
import pathlib
import shutil
import socket
import statistics
import subprocess
import sys
import tempfile
import time
from collections.abc import Iterator
from dataclasses import asdict, dataclass
from typing import Any

sys.dont_write_bytecode = True
import bounds  # noqa: E402
import meshnodes  # noqa: E402
import rounds  # noqa: E402

ROOT = pathlib.Path(__file__).resolve().parents[2]
REGISTRY = ('127.0.0.1', 5000)
BUILDS_PER_STORE = 50
BUILDS_PER_PUSH = 10
# In a short run the slope mostly shows the heap's initial growth.
SHORT_BUILDS = 100
GROWTH_KIB_MAX = 2
SAMPLES = 50
ROWS = 10
STEPS = ['COPY source /source',
         'RUN --mount=type=cache,target=/cache ["/bin/busybox", "sh", "-c", "echo >/cache/used; /bin/busybox cp /source /out"]']
PACKAGES = {'git': 'git', 'setpriv': 'util-linux', 'etcd': 'etcd-server', 'busybox': 'busybox-static',
            'docker-registry': 'docker-registry'}


@dataclass
class Usage:
    anonymous_kib: int
    resident_kib: int
    threads: int
    descriptors: int

    @staticmethod
    def of(pid: int) -> 'Usage':
        status = dict(line.split(':', 1) for line in pathlib.Path(f'/proc/{pid}/status').read_text().splitlines())
        anonymous, resident, threads = (int(status[name].split()[0]) for name in ('RssAnon', 'VmRSS', 'Threads'))
        return Usage(anonymous, resident, threads, len(os.listdir(f'/proc/{pid}/fd')))


@dataclass
class Sample:
    builds: int
    seconds: float
    nodes: dict[str, Usage]


class Client:
    def __init__(self, mesh: meshnodes.Mesh, name: str) -> None:
        self.mesh, self.name, self.builds = mesh, name, 0
        self.project = meshnodes.Project(f'{mesh.folder}/{name}-project', {'app': STEPS}, {'source': b''}).folder
        self.local: list[str] = []
        self.pushing: list[str] = []

    def renew(self) -> None:
        """Not beside a build: it rewrites the config that all clients read."""
        shutil.rmtree(f'{self.mesh.folder}/{self.name}', ignore_errors=True)
        repo = f'{REGISTRY[0]}:{REGISTRY[1]}/{self.name}-{self.builds}'
        self.local = self.mesh.command(self.project, store=self.name)
        self.pushing = [*self.mesh.command(self.project, store=self.name, repo=repo), '--insecure-registry']

    def build(self, count: int) -> None:
        for _ in range(count):
            self.builds += 1
            pathlib.Path(self.project, 'source').write_text(f'{self.name} {self.builds}\n')
            subprocess.run(['git', '-C', self.project, '-c', 'user.name=bench', '-c', 'user.email=bench@example.org',
                            '-c', 'gc.auto=0', 'commit', '-qam', 'Change the source'], check=True)
            done = rounds.run(rounds.Command(self.local if self.builds % BUILDS_PER_PUSH else self.pushing), 'weft build')
            if not meshnodes.built_by(done.output + done.errors).keys() & self.mesh.nodes.keys():
                raise SystemExit(f'no node built a stage:\n{done.output}{done.errors}')


@contextlib.contextmanager
def registry(work: str) -> Iterator[None]:
    def listens() -> bool:
        with socket.socket() as probe:
            return probe.connect_ex(REGISTRY) == 0
    config = pathlib.Path(work, 'registry.yml')
    config.write_text(json.dumps({'version': 0.1, 'log': {'level': 'error', 'accesslog': {'disabled': True}},
                                  'storage': {'filesystem': {'rootdirectory': f'{work}/registry'}},
                                  'http': {'addr': f'{REGISTRY[0]}:{REGISTRY[1]}'}}))
    with subprocess.Popen(['setpriv', '--pdeathsig', 'KILL', 'docker-registry', 'serve', config],
                          stderr=subprocess.DEVNULL) as process:
        try:
            meshnodes.wait_until(listens, 'docker-registry listens')
            yield
        finally:
            process.kill()


def start_mesh(program: str, work: str, names: str) -> meshnodes.Mesh:
    """Node a is the ledger's only voter."""
    def settings(name: str) -> dict[str, Any]:
        tls = f'{work}/mesh/tls/nodes/a'
        keys = {'certificate': f'{tls}/ledger.pem', 'key': f'{tls}/ledger.key', 'authority': f'{tls}/ledger-authority.pem'}
        return {'administrators': [f'client:{meshnodes.CLIENT}'], 'ledger': {'voters': ['a'], **(keys if name == 'a' else {})}}
    return meshnodes.Mesh(program, f'{work}/mesh', names, slots=2, settings=settings, ca_flags=['--voters=1'])


def soak(mesh: meshnodes.Mesh, builds: int, client_count: int) -> list[Sample]:
    clients = [Client(mesh, f'client{number}') for number in range(client_count)]
    each = min(max(builds // SAMPLES // client_count, 1), BUILDS_PER_STORE)
    start = time.monotonic()
    samples: list[Sample] = []
    with concurrent.futures.ThreadPoolExecutor(client_count) as pool:
        while True:
            usage = {name: Usage.of(node.process.pid) for name, node in mesh.nodes.items() if node.process}
            samples.append(Sample(sum(client.builds for client in clients), time.monotonic() - start, usage))
            print(f'{samples[-1].builds} builds, {samples[-1].seconds:.0f} s:',
                  *(f'{name} {one.anonymous_kib} KiB' for name, one in usage.items()), file=sys.stderr, flush=True)
            if samples[-1].builds >= builds:
                return samples
            for client in clients:
                if client.builds % BUILDS_PER_STORE < each:
                    client.renew()
            list(pool.map(lambda client: client.build(each), clients))


def growth(samples: list[Sample], node: str) -> float:
    """KiB a build."""
    late = samples[(len(samples) - 1) // 2:]
    return statistics.linear_regression([one.builds for one in late], [one.nodes[node].anonymous_kib for one in late]).slope


def table(samples: list[Sample]) -> str:
    names = list(samples[0].nodes)
    shown = [*samples[:-1:max((len(samples) - 1) // ROWS, 1)], samples[-1]]
    rows = [[str(one.builds), f'{one.seconds:.0f}', *(f'{one.nodes[name].anonymous_kib / 1024:.1f}' for name in names),
             f'{max(usage.resident_kib for usage in one.nodes.values()) / 1024:.1f}',
             str(max(usage.threads for usage in one.nodes.values())), str(max(usage.descriptors for usage in one.nodes.values()))]
            for one in shown]
    heads = ['Builds', 'Seconds', *(f'Node {name}, MiB' for name in names), 'Largest RSS, MiB', 'Threads', 'Descriptors']
    return str(rounds.markdown_table(heads, rows, text_columns=0))


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument('--builds', type=rounds.positive, default=bounds.Sized(SHORT_BUILDS, 5000), metavar='N',
                        help='default: %(default)s')
    parser.add_argument('--nodes', type=int, choices=(1, 2, 3), default=2, help='default: %(default)s')
    parser.add_argument('--clients', type=rounds.positive, default=2, metavar='N', help='at once; default: %(default)s')
    parser.add_argument('--growth-max', type=float, metavar='KIB',
                        help=f'for each build; default: {GROWTH_KIB_MAX} above {SHORT_BUILDS} builds, else no limit')
    parser.add_argument('--weft', default=ROOT / '.build/release/weft', metavar='PATH')
    parser.add_argument('--json', metavar='FILE', help='all samples')
    options, load = bounds.parse(parser), os.getloadavg()
    if options.growth_max is None:
        options.growth_max = GROWTH_KIB_MAX if options.builds > SHORT_BUILDS else float('inf')
    if os.geteuid():
        sys.exit('soak: only root may run nodes: sudo benchmarks/peers/soak.py')
    rounds.need_programs(PACKAGES)
    program = rounds.weft_program(options.weft)
    bounds.enter(options)
    names = 'abc'[:options.nodes]
    with tempfile.TemporaryDirectory(prefix='weft-soak-') as work, registry(work), start_mesh(program, work, names) as mesh:
        mesh.weft('mesh', 'ledger', 'init', '--mesh', mesh.client())
        samples = soak(mesh, options.builds, options.clients)
        report = {'machine': rounds.machine(work, load), 'rounds': 1,
                  'versions': {'weft': rounds.first_line([program, '--version'])}}
    slopes = {name: growth(samples, name) for name in names}
    print(rounds.heading(report) + table(samples))
    for name, slope in slopes.items():
        print(f'Node {name} grew by {slope:.2f} KiB a build over the second half.')
    if options.json:
        report |= {'samples': [asdict(one) for one in samples], 'growth': slopes}
        pathlib.Path(options.json).write_text(json.dumps(report, indent=1))
    if max(slopes.values()) > options.growth_max:
        sys.exit(f'soak: a node grows by more than {options.growth_max} KiB a build')


if __name__ == '__main__':
    main()
