#!/usr/bin/env python3
"""Times a mesh build of one large layer over a slow and a fast client link, and counts the bytes on that link.

    sudo benchmarks/peers/uploads.py [--rounds N] [--weft PATH] [--megabytes N] [--rate RATE]

  node      the node's config lists the registry, and the node uploads the layer
  streamed  it does not, and the layer streams through the client

The node, the registry and the client each have a network namespace, joined by a bridge. The slow link is limited with tbf in
both directions, the fast one is not. The layer is random bytes from one RUN, new in each build, on a busybox base that the
node and the repo already have. The clock runs around the whole command. Bytes are the client's, both directions, with
headers.
To reach with `node`: under 2 MB through the client, and at most 1.2 times the time on the fast link.
Needs root, git, iproute2, an OCI runtime, docker-registry and a static busybox. Run it on a quiet machine.
"""
# mypy: allow-untyped-calls, disable-error-code="import-not-found"
import argparse
import os
import pathlib
import statistics
import sys
import time
from dataclasses import dataclass

HERE = pathlib.Path(__file__).resolve().parent
sys.dont_write_bytecode = True
sys.path.append(f'{HERE}/../../Tests/EndToEnd')
import bounds  # noqa: E402
import rounds  # noqa: E402
from mesh_world import CLIENT, Mesh, network  # noqa: E402
from world import SHELL, World, busybox, image, werf  # noqa: E402

BUILD_SECONDS_MAX = 900
MEGABYTE = 1_000_000


@dataclass
class Sample:
    seconds: float
    megabytes: float


class Bench:
    """A node and two registries, of which its config lists one."""

    def __init__(self, world: World, megabytes: int) -> None:
        self.world, self.megabytes, self.builds = world, megabytes, 0
        self.mesh = Mesh(world, 'a', start=False)
        self.registries = {'node': self.mesh.registry(), 'streamed': self.mesh.registry()}
        rule = {'registry': self.registries['node'].host, 'plainHTTP': True}
        self.mesh['a'].settings = {'uploads': [rule], 'log': {'level': 'info'}}
        self.mesh.start()
        self.project = world.project({'busybox': busybox(), 'werf.yaml': werf(image('app'))})

    def limit(self, rate: str | None) -> None:
        for space, device in ((self.mesh.space(CLIENT), 'eth0'), (self.mesh.hub, f'v-{CLIENT}')):
            network('tc', '-n', space, 'qdisc', 'del', 'dev', device, 'root', check=False)
            if rate:
                shape = ['tbf', 'rate', rate, 'burst', '128kb', 'latency', '50ms']
                network('tc', '-n', space, 'qdisc', 'add', 'dev', device, 'root', *shape)

    def build(self, way: str, size: int) -> Sample:
        self.builds += 1
        self.project.write({'Dockerfile': f'{SHELL}RUN head -c {size} /dev/urandom > /big-{self.builds}\n'})
        self.project.commit()
        registry = self.registries[way]
        before, start = sum(self.mesh.traffic()), time.monotonic()
        run = self.mesh.build(self.project, f'--repo={registry.host}/bench', '--insecure-registry', timeout=BUILD_SECONDS_MAX)
        sample = Sample(time.monotonic() - start, (sum(self.mesh.traffic()) - before) / MEGABYTE)
        layer = registry.manifest('bench', run.report['Images']['app']['DockerTag'])[0]['layers'][-1]
        if layer['size'] < size or registry.request('HEAD', f'/v2/bench/blobs/{layer["digest"]}')[0] != 200:
            sys.exit(f'uploads: the registry lacks the layer of {size} bytes: {layer}')
        return sample


def measure(bench: Bench, count: int, rate: str) -> str:
    samples: dict[tuple[str, str | None], list[Sample]] = {(way, link): [] for way in bench.registries for link in (None, rate)}
    for way in bench.registries:
        bench.build(way, 1)
    for number in range(count):
        # A build is slowed by what the one before left to write, so every other round runs in reverse.
        for (way, link), found in list(samples.items())[::-1 if number % 2 else 1]:
            bench.limit(link)
            os.sync()
            found.append(bench.build(way, bench.megabytes * MEGABYTE))
    rows = []
    for (way, link), found in samples.items():
        times = [sample.seconds for sample in found]
        fast = statistics.median(sample.seconds for sample in samples[way, None])
        rows.append([way, link or 'unlimited', *(f'{pick(times):.1f}' for pick in (statistics.median, min, max)),
                     f'{statistics.median(times) / fast:.2f}', f'{max(sample.megabytes for sample in found):.2f}'])
    heads = ['Upload', 'Client link', 'Median s', 'Min', 'Max', 'Ratio to unlimited', 'Most MB through the client']
    return str(rounds.markdown_table(heads, rows, text_columns=2))


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument('--rounds', type=int, default=bounds.Sized(2, 6), metavar='N', help='default: %(default)s')
    parser.add_argument('--weft', default=f'{HERE}/../../.build/release/weft', metavar='PATH')
    parser.add_argument('--megabytes', type=int, default=bounds.Sized(20, 200), metavar='N',
                        help='size of the layer (default: %(default)s)')
    parser.add_argument('--rate', default='50mbit', help='of the slow link, as tc writes it (default: 50mbit)')
    options = bounds.parse(parser)
    if os.geteuid() != 0:
        sys.exit('uploads: only root may create network namespaces: sudo benchmarks/peers/uploads.py')
    bounds.enter(options)
    world = World(rounds.weft_program(options.weft), 0)
    try:
        print(measure(Bench(world, options.megabytes), options.rounds, options.rate))
    finally:
        world.close()


if __name__ == '__main__':
    main()
