#!/usr/bin/env python3
"""Bakes through two `weft docker serve` behind one address, while servers and workers restart in turn.

    sudo benchmarks/peers/server_soak.py [--large] [--builds N] [--callers N] [--weft PATH] [--buildx PATH] [--keep DIR]

Callers have certificates of their own, and run `docker buildx bake --push` over tcp:// without a retry. A bake has five targets,
each of which is a build: a parent, and four that link to it. Each copies a new file of 128 KiB and hashes it in a RUN step.
The mesh has one voter and three workers, which upload to a loopback registry. At the end every image is pulled and checked.

One process at a time gets SIGTERM and starts again with its store. A restart hides a leak, so the first server restarts only
once, at the beginning. Its RssAnon and the size of both servers' stores (du) are sampled from then on. Growth is the median of
the last third of the samples less that of the middle third.

The exit code is 1 if a build fails or an image is wrong. From 1,000 builds on, it is also 1 if a growth exceeds --growth-max
or the first server had fewer than 300 of them.
Needs root, nftables, openssl, etcd, an OCI runtime, docker-registry, a static busybox, Docker's CLI and buildx.
"""
# mypy: allow-untyped-calls, disable-error-code="import-not-found"
import argparse
import concurrent.futures
import functools
import hashlib
import itertools
import os
import pathlib
import random
import shutil
import signal
import statistics
import sys
import threading
import time
from collections.abc import Callable, Iterator
from dataclasses import asdict, dataclass
from typing import Any

HERE = pathlib.Path(__file__).resolve().parent
sys.dont_write_bytecode = True
sys.path.append(f'{HERE}/../../Tests/EndToEnd')
import bounds  # noqa: E402
import meshnodes  # noqa: E402
import rounds  # noqa: E402
import soak  # noqa: E402
from images import shell_layer  # noqa: E402
from server_pair import BUDGET_MIB, EXIT_SECONDS_MAX, ServerPair  # noqa: E402
from services import Deadline  # noqa: E402
from shared_pool import Pool, new_pool  # noqa: E402
from support.buildx_world import Buildx  # noqa: E402
from support.image_contents import ImageReader  # noqa: E402
from world import busybox  # noqa: E402

FULL_BUILDS = 1000
JUDGED_BUILDS_MIN = 300
WORKERS = 3
TARGETS = 5
FILE_BYTES = 128 << 10
RESTARTS = 24
SAMPLE_SECONDS = 1
GROWTH_MIB_MAX = 4


class Bake:
    def __init__(self, number: int) -> None:
        self.names = [f'bake{number}-{target}' for target in range(TARGETS)]
        self.parent = self.names[0]

    @staticmethod
    def file(name: str) -> bytes:
        return random.Random(name).randbytes(FILE_BYTES)

    def run(self, buildx: Buildx) -> bool:
        steps = {name: f'COPY {name} /\nRUN sha256sum /{name} >>/sums\n' for name in self.names}
        directory = buildx.bake_directory({name: (text, None) if name == self.parent else (f'FROM parent\n{text}', self.parent)
                                           for name, text in steps.items()})
        directory.write({name: self.file(name) for name in self.names})
        client = buildx.start(directory, 'bake', '--push')
        try:
            client.finish()
        except Deadline:
            client.stop()
        shutil.rmtree(directory.folder)
        if code := client.process.returncode:
            print(f'{client.log_path.name} ends with exit code {code}:\n{client.log[-1500:]}', file=sys.stderr, flush=True)
        return not code

    def is_right(self, name: str, image: dict[str, Any]) -> bool:
        files = {f'/{each}': self.file(each) for each in (self.parent, name)}
        files['/sums'] = ''.join(f'{hashlib.sha256(data).hexdigest()}  {path}\n' for path, data in files.items()).encode()
        return files == {path: entry.data for path, entry in image.items() if path.startswith(('/bake', '/sums'))}


@dataclass
class Sample:
    first_builds: int
    first_usage: soak.Usage
    stores_mib: list[float]


class Soak:
    def __init__(self, pool: Pool, builds: int, callers: int) -> None:
        self.mesh, self.servers, self.bakes = pool.mesh, ServerPair(pool), builds // TARGETS
        self.callers = [Buildx(pool.world, self.servers.admit(f'caller{number}'), pool.docker_registry)
                        for number in range(callers)]
        self.numbers = iter(range(self.bakes))
        self.stopping = threading.Event()
        self.passed: dict[Bake, bool] = {}
        self.samples: list[Sample] = []
        self.restarts: list[str] = []

    def call(self, buildx: Buildx) -> None:
        while not self.stopping.is_set() and (number := next(self.numbers, None)) is not None:
            bake = Bake(number)
            self.passed[bake] = bake.run(buildx)
        if len(self.passed) == self.bakes:
            self.stopping.set()

    def restart_worker(self, node: meshnodes.Node) -> None:
        node.signal(signal.SIGTERM)
        if not node.process or node.process.wait(EXIT_SECONDS_MAX):
            raise SystemExit(f'{node.name} did not stop cleanly:\n{node.log[-2000:]}')
        node.start([voter.address for voter in self.mesh.voters])
        meshnodes.wait_until(node.is_up, f'{node.name} starts')

    def turns(self) -> Iterator[tuple[str, Callable[[], None]]]:
        for index, node in enumerate(itertools.cycle(self.mesh.workers)):
            yield 'server', functools.partial(self.servers.restart, self.servers.replicas[min(index, 1)])
            yield 'worker', functools.partial(self.restart_worker, node)

    def restart_in_turn(self) -> None:
        for index, (kind, restart) in enumerate(self.turns(), 1):
            while len(self.passed) < index * self.bakes / (RESTARTS + 1) and not self.stopping.is_set():
                self.stopping.wait(SAMPLE_SECONDS)
            if self.stopping.is_set() or index > RESTARTS:
                return
            print(f'after {len(self.passed) * TARGETS} builds: restarting a {kind}', file=sys.stderr, flush=True)
            restart()
            self.restarts.append(kind)

    def sample(self) -> None:
        first = self.servers.replicas[0]
        self.samples.append(Sample(first.builds(), soak.Usage.of(first.server.process.pid),
                                   [replica.store_mib() for replica in self.servers.replicas]))

    def run(self) -> None:
        with concurrent.futures.ThreadPoolExecutor(len(self.callers) + 1) as threads:
            running = {threads.submit(self.restart_in_turn), *(threads.submit(self.call, buildx) for buildx in self.callers)}
            try:
                while running:
                    ended, running = concurrent.futures.wait(running, SAMPLE_SECONDS)
                    for thread in ended:
                        thread.result()
                    if self.restarts or not running:
                        self.sample()
            finally:
                self.stopping.set()

    def wrong_images(self) -> list[str]:
        """Not beside a push: docker-registry fails requests for a blob while a client pushes it again."""
        buildx = self.callers[0]
        buildx.reader = ImageReader([shell_layer(busybox())])
        return [name for bake, passed in self.passed.items() if passed
                for name in bake.names if not bake.is_right(name, buildx.read(name))]


def thirds(values: list[float]) -> list[float]:
    """The median of each."""
    return [statistics.median(values[len(values) * part // 3:len(values) * (part + 1) // 3] or values) for part in range(3)]


def levels(samples: list[Sample]) -> tuple[str, float]:
    """The table, and the largest growth in MiB."""
    sizes = {'First server: memory, MiB': [one.first_usage.anonymous_kib / 1024 for one in samples],
             'First server: store, MiB': [one.stores_mib[0] for one in samples],
             'Second server: store, MiB': [one.stores_mib[1] for one in samples]}
    others = {'First server: builds': [float(one.first_builds) for one in samples],
              'First server: descriptors': [float(one.first_usage.descriptors) for one in samples],
              'First server: threads': [float(one.first_usage.threads) for one in samples]}
    rows = [[name, *(f'{value:.{int("MiB" in name)}f}' for value in (*thirds(values), max(values)))]
            for name, values in (sizes | others).items()]
    growth = max(last - middle for _, middle, last in map(thirds, sizes.values()))
    return rounds.markdown_table(['', 'First third', 'Middle third', 'Last third', 'Peak'], rows), growth


def parse_options() -> argparse.Namespace:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument('--builds', type=rounds.positive, default=bounds.Sized(100, FULL_BUILDS), metavar='N',
                        help=f'a multiple of {TARGETS}; default: %(default)s')
    parser.add_argument('--callers', type=rounds.positive, default=4, metavar='N', help='at once; default: %(default)s')
    parser.add_argument('--growth-max', type=float, default=GROWTH_MIB_MAX, metavar='MIB', help='default: %(default)s')
    parser.add_argument('--weft', default=soak.ROOT / '.build/release/weft', metavar='PATH')
    parser.add_argument('--buildx', default=os.environ.get('WEFT_BUILDX') or 'docker-buildx', metavar='PATH',
                        help='default: $WEFT_BUILDX, or docker-buildx')
    parser.add_argument('--keep', type=pathlib.Path, metavar='DIR', help='gets the logs of nodes, servers and callers')
    parser.add_argument('--json', metavar='FILE', help='all samples')
    parser.add_argument('--markdown', metavar='FILE', help='what is printed')
    parser.set_defaults(voters=1, log_level='info', timeout=EXIT_SECONDS_MAX)
    options = bounds.parse(parser)
    if options.builds % TARGETS:
        parser.error(f'--builds is a multiple of {TARGETS}')
    if not shutil.which(options.buildx):
        parser.error(f'{options.buildx} is not a program: pass --buildx')
    options.weft = rounds.weft_program(options.weft)
    return options


def main() -> None:
    options, load = parse_options(), os.getloadavg()
    if os.geteuid():
        sys.exit('server_soak: only root may run nodes: sudo benchmarks/peers/server_soak.py')
    rounds.need_programs(soak.PACKAGES | {'nft': 'nftables', 'openssl': 'openssl', 'docker': 'docker.io'})
    bounds.enter(options)
    os.environ['WEFT_BUILDX'] = options.buildx
    versions = {'weft': rounds.first_line([options.weft, '--version']), 'buildx': rounds.first_line([options.buildx, 'version'])}
    with new_pool(options, 'server_soak', WORKERS) as pool:
        run, start = Soak(pool, options.builds, options.callers), time.monotonic()
        run.run()
        seconds, wrong, machine = time.monotonic() - start, run.wrong_images(), rounds.machine(pool.world.folder, load)
    failed = options.builds - sum(run.passed.values()) * TARGETS
    table, growth = levels(run.samples)
    verdict = ('too few builds on the first server to judge' if run.samples[-1].first_builds < JUDGED_BUILDS_MIN
               else 'not level' if growth > options.growth_max else 'level')
    report = {'machine': machine, 'versions': versions, 'rounds': 1, 'builds': options.builds, 'failed': failed, 'wrong': wrong,
              'seconds': seconds, 'restarts': run.restarts, 'samples': [asdict(one) for one in run.samples]}
    rounds.write(options, report, (
        f'{rounds.heading(report)}{options.builds - failed - len(wrong)} of {options.builds} builds were right, in {seconds:.0f} '
        f's, with {run.restarts.count("server")} restarts of servers and {run.restarts.count("worker")} of workers.\n'
        f'Builds of failed bakes: {failed}. Wrong images: {", ".join(wrong) or "none"}.\n\n{table}\n'
        f"A store's budget is {BUDGET_MIB} MiB. The largest growth is {growth:.1f} MiB: {verdict}.\n"))
    sys.exit(int(bool(failed or wrong or (options.builds >= FULL_BUILDS and verdict != 'level'))))


if __name__ == '__main__':
    main()
