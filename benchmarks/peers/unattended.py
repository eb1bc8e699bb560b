#!/usr/bin/env python3
"""Soaks a mesh that nobody looks after: full disks, and nodes that break, drain and restart.

    sudo benchmarks/peers/unattended.py [--large] [--builds N] [--faults break,drain,restart|none] [--weft PATH] [--json FILE]

Three voters keep their stores on small tmpfs mounts, with the default `capacity.reserve` and no `capacity.disk`. Each build is
of a new commit with a new context file: a multi-stage Dockerfile with cache mounts, or every fourth time a Stapel image with a
tmp_dir. Clients run no steps. Each image is read back from a loopback registry and compared with what its commit must give.

One node at a time has a fault:
    break    its OCI runtime fails until the node has reported itself unhealthy; then it must recover by itself
    drain    `weft mesh drain`, later `--undo`
    restart  SIGTERM and a new process, once for each node and early, so that memory is measured on processes that last

The exit code is 1 if a build fails or gives a wrong image. From 500 builds on it is also 1 if nodes evicted less than ten times
their disks' size, or if a node's memory is not level: the median of its RssAnon over the last 30% of the builds is compared with
that of the 30% before. Needs root, git, etcd, busybox-static, bash-static, docker-registry and an OCI runtime.
"""
# mypy: allow-untyped-calls, disable-error-code="import-not-found"
import argparse
import concurrent.futures
import contextlib
import hashlib
import io
import json
import os
import pathlib
import random
import shutil
import signal
import statistics
import subprocess
import sys
import tarfile
import tempfile
import threading
import time
import urllib.request
from collections.abc import Callable, Iterator
from dataclasses import asdict, dataclass
from typing import Any

sys.dont_write_bytecode = True
import bounds  # noqa: E402
import meshnodes  # noqa: E402
import rounds  # noqa: E402
import soak  # noqa: E402

MIB = 1 << 20
NAMES = 'abc'
FAULTS = ('break', 'drain', 'restart')
ETCD_PORT = 5096
FULL_BUILDS = 500
FILLS_MIN = 10
GROWTH_MIB_MAX = 3
BUILDS_PER_FAULT = 18
BUILDS_PER_REPO = 25
BUILDS_PER_CACHE = 10
STAPEL_EVERY = 4
TIMEOUT_SECONDS = 180
SAMPLE_SECONDS = 0.5
REGISTRY = f'{soak.REGISTRY[0]}:{soak.REGISTRY[1]}'
MANIFEST_TYPES = 'application/vnd.oci.image.manifest.v1+json, application/vnd.docker.distribution.manifest.v2+json'
# /out/data is so many copies of the context file.
COPIES = 10
SHELL = 'FROM scratch AS shell\nCOPY busybox /bin/busybox\nRUN ["/bin/busybox", "--install", "-s", "/bin"]\n'
DOCKERFILE = SHELL + '''FROM shell AS work
COPY source /source
RUN --mount=type=cache,id={cache},target=/cache cp /source /cache/{number} && \
    for n in $(seq {copies}); do cat /cache/{number}; done >/data
FROM shell
COPY --from=work /data /out/data
RUN --mount=type=cache,id=shared,target=/cache touch /cache/{number} && sha256sum </out/data >/out/sum
'''
WERF = f'''configVersion: 1
project: bench
---
image: app
dockerfile: Dockerfile
---
image: shell
dockerfile: Dockerfile.shell
final: false
---
image: stapel
fromImage: shell
git: [{{add: /source, to: /source, stageDependencies: {{install: ['**/*']}}}}]
mount: [{{from: tmp_dir, to: /scratch}}]
shell:
  cacheVersion: 'NUMBER'
  install: head -c 4096 /source >/scratch/head
  setup:
  - head -c 4096 /source | cmp - /scratch/head
  - mkdir /out && for n in $(seq {COPIES}); do cat /source; done >/out/data
  - sha256sum </out/data >/out/sum
'''


class SmallMesh(meshnodes.Mesh):
    def __init__(self, program: str, work: str, disk_mib: int) -> None:
        self.disk_mib = disk_mib
        super().__init__(program, f'{work}/mesh', NAMES, slots=2, settings=self.node_settings,
                         ca_flags=[f'--voters={len(NAMES)}'])

    def node_settings(self, name: str) -> dict[str, Any]:
        tls = f'{self.folder}/tls/nodes/{name}'
        return {'administrators': [f'client:{meshnodes.CLIENT}'], 'capacity': {'slots': 2, 'memory': '1GiB'},
                'drainTimeout': '20s',
                # etcd's log alone would fill the small disk.
                'ledger': {'voters': list(NAMES), 'data': f'{self.folder}/ledger-{name}', 'certificate': f'{tls}/ledger.pem',
                           'key': f'{tls}/ledger.key', 'authority': f'{tls}/ledger-authority.pem',
                           'client': f'127.0.0.1:{ETCD_PORT + NAMES.index(name)}'}}

    def switch(self, name: str) -> pathlib.Path:
        """The node's runtime fails while this file exists."""
        return pathlib.Path(self.folder, f'runtime-{name}', 'broken')

    def start(self) -> None:
        runtime = shutil.which('crun') or shutil.which('runc') or sys.exit('unattended: install crun or runc')
        for name, node in self.nodes.items():
            os.mkdir(node.store)
            subprocess.run(['mount', '-t', 'tmpfs', '-o', f'size={self.disk_mib}m,mode=700', 'tmpfs', node.store], check=True)
            wrapper = self.switch(name).with_name(os.path.basename(runtime))
            wrapper.parent.mkdir()
            wrapper.write_text(f'#!/bin/sh\n[ -e {self.switch(name)} ] || exec {runtime} "$@"\necho broken runtime >&2\nexit 1\n')
            wrapper.chmod(0o755)
            node.place = ['env', f'WEFT_OCI_RUNTIME={wrapper}']
        super().start()


def pulled_files(image: str) -> dict[str, bytes]:
    """The regular files of an image in the registry. The images here delete none."""
    repo, tag = image.removeprefix(f'{REGISTRY}/').split(':')

    def get(path: str) -> bytes:
        request = urllib.request.Request(f'http://{REGISTRY}/v2/{repo}/{path}', headers={'Accept': MANIFEST_TYPES})
        with urllib.request.urlopen(request, timeout=TIMEOUT_SECONDS) as answer:
            return bytes(answer.read())
    files = {}
    for layer in json.loads(get(f'manifests/{tag}'))['layers']:
        with tarfile.open(fileobj=io.BytesIO(get(f'blobs/{layer["digest"]}'))) as archive:
            for member in archive:
                if member.isfile() and (file := archive.extractfile(member)):
                    files[os.path.normpath(member.name)] = file.read()
    return files


class Client:
    def __init__(self, mesh: SmallMesh, name: str) -> None:
        self.name, self.builds = name, 0
        self.project = pathlib.Path(meshnodes.Project(f'{mesh.folder}/{name}-project', {}, {
            'Dockerfile.shell': SHELL.encode(), 'Dockerfile': b'', 'source': b''}).folder)
        self.store, self.report = f'{mesh.folder}/{name}', pathlib.Path(mesh.folder, f'{name}-report.json')
        # Made once: `command` rewrites the config that all clients read.
        self.words = [*mesh.command(str(self.project), store=name), '--insecure-registry', '--save-build-report',
                      f'--build-report-path={self.report}']

    def build(self, number: int) -> str | None:
        """What went wrong, if anything did."""
        if self.builds % BUILDS_PER_REPO == 0:
            shutil.rmtree(self.store, ignore_errors=True)
            self.words[self.words.index('--repo') + 1] = f'{REGISTRY}/{self.name}-{self.builds}'
        self.builds += 1
        # 512 KiB that compress well: the registry keeps every layer.
        source = random.Random(number).randbytes(4096) * 128
        (self.project / 'source').write_bytes(source)
        (self.project / 'werf.yaml').write_text(WERF.replace('NUMBER', str(number)))
        (self.project / 'Dockerfile').write_text(
            DOCKERFILE.format(cache=number // BUILDS_PER_CACHE, number=number, copies=COPIES))
        subprocess.run(['git', '-C', self.project, '-c', 'user.name=bench', '-c', 'user.email=bench@example.org',
                        '-c', 'gc.auto=0', 'commit', '-qam', f'Build {number}'], check=True)
        image = 'app' if number % STAPEL_EVERY else 'stapel'
        try:
            done = subprocess.run([*self.words, image], stdin=subprocess.DEVNULL, stdout=subprocess.PIPE,
                                  stderr=subprocess.STDOUT, text=True, errors='replace', timeout=TIMEOUT_SECONDS)
            if done.returncode:
                return f'exit code {done.returncode}\n{done.stdout[-2000:]}'
            found = pulled_files(json.loads(self.report.read_text())['Images'][image]['DockerImageName'])
        except (subprocess.TimeoutExpired, OSError, tarfile.TarError) as error:
            return str(error)
        data = source * COPIES
        expected = {'bin/busybox': (self.project / 'busybox').read_bytes(), 'out/data': data,
                    'out/sum': f'{hashlib.sha256(data).hexdigest()}  -\n'.encode(),
                    **({'source': source} if image == 'stapel' else {})}
        wrong = sorted(path for path in expected.keys() | found.keys() if expected.get(path) != found.get(path))
        return f'the image {image} has wrong, missing or extra files: {wrong}' if wrong else None


@dataclass
class Sample:
    node: str
    pid: int
    builds: int
    anonymous_mib: float
    used_mib: float
    # By this process.
    evicted_mib: float


class Soak:
    """Clients build on threads. Faults and samples are on the main thread, since a node dies with the thread that started it."""

    def __init__(self, mesh: SmallMesh, builds: int, client_count: int) -> None:
        self.mesh, self.builds, self.config = mesh, builds, mesh.client()
        self.clients = [Client(mesh, f'client{number}') for number in range(client_count)]
        self.numbers = iter(range(1, builds + 1))
        self.stopping = threading.Event()
        self.workers: list[concurrent.futures.Future[None]] = []
        self.problems: dict[int, str | None] = {}
        self.samples: list[Sample] = []
        self.faults: list[str] = []

    def work(self, client: Client) -> None:
        while not self.stopping.is_set() and (number := next(self.numbers, 0)):
            self.problems[number] = client.build(number)
            if self.problems[number] or number % BUILDS_PER_REPO == 0:
                print(f'build {number}: {self.problems[number] or "ok"}', file=sys.stderr, flush=True)

    def sample(self) -> None:
        for name, node in self.mesh.nodes.items():
            if not node.process or node.process.poll() is not None:
                raise SystemExit(f'node {name} has ended:\n{node.log[-2000:]}')
            evicted = sum(value for key, value in node.metrics().items() if key[0] == 'weft_evicted_bytes_total')
            self.samples.append(Sample(name, node.process.pid, len(self.problems),
                                       soak.Usage.of(node.process.pid).anonymous_kib / 1024,
                                       shutil.disk_usage(node.store).used / MIB, evicted / MIB))

    def wait(self, is_so: Callable[[], bool], what: str, seconds: float = TIMEOUT_SECONDS) -> None:
        """Returns early when the last build has ended."""
        def check() -> bool:
            self.sample()
            return is_so() or all(worker.done() for worker in self.workers)
        meshnodes.wait_until(check, what, seconds, SAMPLE_SECONDS)

    def wait_for_builds(self, count: int) -> None:
        self.wait(lambda: len(self.problems) >= count, f'{count} builds', float('inf'))

    @contextlib.contextmanager
    def fault(self, kind: str, name: str) -> Iterator[None]:
        node = self.mesh.nodes[name]
        print(f'after {len(self.problems)} builds: {kind} {name}', file=sys.stderr, flush=True)
        self.faults.append(kind)
        if kind == 'break':
            self.mesh.switch(name).touch()
            self.wait(lambda: node.metrics().get('weft_node_healthy') == 0, f'node {name} reports its broken runtime')
            yield
            self.mesh.switch(name).unlink()
        elif kind == 'drain':
            self.mesh.weft('mesh', 'drain', name, '--mesh', self.config)
            yield
            self.mesh.weft('mesh', 'drain', name, '--undo', '--mesh', self.config)
        else:
            node.signal(signal.SIGTERM)
            if not node.process or node.process.wait(TIMEOUT_SECONDS):
                raise SystemExit(f'node {name} did not stop cleanly:\n{node.log[-2000:]}')
            node.start([other.address for other in self.mesh.nodes.values() if other is not node])
            meshnodes.wait_until(node.is_up, f'node {name} starts', TIMEOUT_SECONDS)
            yield
        meshnodes.wait_until(node.is_up, f'node {name} is healthy again', TIMEOUT_SECONDS)

    def run(self, kinds: list[str]) -> None:
        first = [(kind, name) for name in NAMES for kind in kinds]
        count = max(self.builds // BUILDS_PER_FAULT, len(first))
        turns = (first + [turn for turn in first if turn[0] != 'restart'] * count)[:count]
        spacing = max(self.builds // (count + 1), 1)
        with concurrent.futures.ThreadPoolExecutor(len(self.clients)) as pool:
            self.workers = [pool.submit(self.work, client) for client in self.clients]
            try:
                for index, (kind, name) in enumerate(turns, 1):
                    self.wait_for_builds(index * spacing)
                    if len(self.problems) < self.builds:
                        with self.fault(kind, name):
                            self.wait_for_builds(index * spacing + spacing // 2)
                self.wait_for_builds(self.builds)
            finally:
                self.stopping.set()
        for worker in self.workers:
            worker.result()


@dataclass
class NodeResult:
    name: str
    fills: float
    # Medians of the two last parts of the run.
    used_mib: list[float]
    anonymous_mib: list[float]
    peak_mib: float

    @staticmethod
    def of(name: str, run: Soak) -> 'NodeResult':
        own = [one for one in run.samples if one.node == name]
        parts = [[one for one in own if start < one.builds / run.builds <= end] or own[-1:]
                 for start, end in ((0.4, 0.7), (0.7, 1))]
        return NodeResult(name, sum({one.pid: one.evicted_mib for one in own}.values()) / run.mesh.disk_mib,
                          [statistics.median(one.used_mib for one in part) for part in parts],
                          [statistics.median(one.anonymous_mib for one in part) for part in parts],
                          max(one.anonymous_mib for one in own))

    def row(self) -> list[str]:
        pairs = [f'{before:.1f}, then {after:.1f}' for before, after in (self.used_mib, self.anonymous_mib)]
        return [self.name, f'{self.fills:.1f}', *pairs, f'{self.peak_mib:.1f}']


def fault_kinds(text: str) -> list[str]:
    kinds = [] if text == 'none' else text.split(',')
    if not set(kinds) <= set(FAULTS):
        raise argparse.ArgumentTypeError(f'expected none, or some of {",".join(FAULTS)}')
    return kinds


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument('--builds', type=rounds.positive, default=bounds.Sized(100, FULL_BUILDS), metavar='N',
                        help='default: %(default)s')
    parser.add_argument('--clients', type=rounds.positive, default=4, metavar='N', help='at once; default: %(default)s')
    parser.add_argument('--disk', type=rounds.positive, default=128, metavar='MIB', help='of each node; default: %(default)s')
    parser.add_argument('--faults', type=fault_kinds, default=','.join(FAULTS), metavar='LIST',
                        help='or none; default: %(default)s')
    parser.add_argument('--weft', default=soak.ROOT / '.build/release/weft', metavar='PATH')
    parser.add_argument('--json', metavar='FILE', help='all samples')
    parser.add_argument('--logs', metavar='DIRECTORY', help="keep the nodes' logs there")
    options, load = bounds.parse(parser), os.getloadavg()
    if os.geteuid():
        sys.exit('unattended: only root may run nodes: sudo benchmarks/peers/unattended.py')
    rounds.need_programs(soak.PACKAGES)
    program = rounds.weft_program(options.weft)
    bounds.enter(options)
    with (tempfile.TemporaryDirectory(prefix='weft-soak-') as work, soak.registry(work),
          SmallMesh(program, work, options.disk) as mesh):
        try:
            mesh.weft('mesh', 'ledger', 'init', '--mesh', mesh.client())
            run, start = Soak(mesh, options.builds, options.clients), time.monotonic()
            run.run(options.faults)
        finally:
            for node in mesh.nodes.values() if options.logs else ():
                os.makedirs(options.logs, exist_ok=True)
                shutil.copy(node.log_path, options.logs)
        report = {'seconds': time.monotonic() - start, 'machine': rounds.machine(work, load), 'rounds': 1,
                  'versions': {'weft': rounds.first_line([program, '--version'])}}
    nodes = [NodeResult.of(name, run) for name in NAMES]
    failed = {number: problem for number, problem in run.problems.items() if problem}
    heads = ['Node', 'Evicted, in disks', 'Disk used, MiB', 'Memory, MiB', 'Peak memory, MiB']
    print(rounds.heading(report) + rounds.markdown_table(heads, [node.row() for node in nodes], text_columns=1))
    print(f'{len(run.problems) - len(failed)} of {options.builds} builds gave the right image, in {report["seconds"]:.0f} s.',
          'Faults:', ', '.join(f'{kind} {run.faults.count(kind)}' for kind in FAULTS))
    if options.json:
        report |= {'failed': failed, 'faults': run.faults, 'nodes': [asdict(node) for node in nodes],
                   'samples': [asdict(one) for one in run.samples]}
        pathlib.Path(options.json).write_text(json.dumps(report, indent=1))
    complaints = [f'these builds failed: {sorted(failed)}'] if failed else []
    if options.builds >= FULL_BUILDS:
        if statistics.mean(node.fills for node in nodes) < FILLS_MIN:
            complaints.append(f'the disks were filled fewer than {FILLS_MIN} times')
        complaints += [f'node {node.name} grew by more than {GROWTH_MIB_MAX} MiB' for node in nodes
                       if node.anonymous_mib[1] - node.anonymous_mib[0] > GROWTH_MIB_MAX]
    if complaints:
        sys.exit('unattended: ' + '; '.join(complaints))


if __name__ == '__main__':
    main()
