#!/usr/bin/env python3
"""Counts the bytes that a client with an empty store receives and keeps when it pushes a large image over a mesh.

    sudo benchmarks/peers/empty_clients.py [--rounds N] [--weft PATH] [--megabytes N]

The client is `weft build --repo`, `weft docker build --push`, or `weft docker serve` with buildx beside it. Two nodes, the
registry and the client each have a network namespace, and the nodes pull from the registry and upload to it. The image is a
busybox base and one RUN of random bytes, new in each build. Received bytes are those of the client's interface, with headers;
for the server they include buildx's. The clock runs around the whole command.
To reach: under 2 MB received.
Needs root, git, iproute2, an OCI runtime, docker-registry, a static busybox, and Docker's CLI with docker-buildx.
"""
# mypy: allow-untyped-calls, disable-error-code="import-not-found"
import argparse
import os
import pathlib
import statistics
import sys
from dataclasses import dataclass

HERE = pathlib.Path(__file__).resolve().parent
sys.dont_write_bytecode = True
sys.path.append(f'{HERE}/../../Tests/EndToEnd')
import bounds  # noqa: E402
import rounds  # noqa: E402
from mesh_world import Mesh  # noqa: E402
from support.buildx_world import Buildx, Server  # noqa: E402
from support.docker_world import Builder, pulling_from  # noqa: E402
from world import World, image, werf  # noqa: E402

MEGABYTE = 1_000_000
WERF, DOCKER, SERVER = WAYS = 'weft build', 'weft docker build', 'weft docker serve'


@dataclass
class Sample:
    seconds: float
    received_bytes: int
    stored_bytes: int


class Bench:
    def __init__(self, world: World) -> None:
        self.world, self.builds = world, 0
        self.mesh = Mesh(world, 'ab', start=False)
        self.registry = self.mesh.registry()
        for node in self.mesh.nodes.values():
            node.settings = {'uploads': [{'registry': self.registry.host, 'plainHTTP': True}],
                             'registry': pulling_from(self.registry)}
        self.mesh.start()
        self.flags = [*self.mesh.flags(work={'here': 'never'}), '--require-mesh', '--insecure-registry']

    def build(self, way: str, size: int) -> Sample:
        self.builds += 1
        name, store = f'app-{self.builds}', self.world.path(f'store-{self.builds}')
        server = Server(self.world, *self.flags, store=store) if way == SERVER else None
        builder = (Buildx(self.world, server.create, self.registry) if server
                   else Builder(self.world, self.registry, self.flags, store))
        files = {'Dockerfile': builder.dockerfile(f'RUN head -c {size} /dev/urandom > /{name}\n'),
                 'werf.yaml': werf(image('app'))}
        project, repository, tag = self.world.project(files, folder=name), f'{self.registry.host}/{name}', 'latest'
        os.sync()
        before = self.mesh.traffic()[0]
        if way == WERF:
            run = self.world.build(project, *self.flags, f'--repo={repository}', store=store)
            tag = run.report['Images']['app']['DockerTag']
        else:
            run = builder.build(project, '--push', '--provenance=false', '-t', repository)
        received = self.mesh.traffic()[0] - before
        if server:
            server.stop()
        layer = self.registry.manifest(name, tag)[0]['layers'][-1]
        if layer['size'] < size or self.registry.request('HEAD', f'/v2/{name}/blobs/{layer["digest"]}')[0] != 200:
            sys.exit(f'empty_clients: the registry lacks the layer of {size} bytes: {layer}')
        return Sample(run.seconds, received, sum(path.lstat().st_size for path in pathlib.Path(store).rglob('*')))


def measure(bench: Bench, count: int, size: int) -> str:
    samples: dict[str, list[Sample]] = {way: [] for way in WAYS}
    bench.build(WERF, 1)
    for number in range(count):
        for way in WAYS[::-1 if number % 2 else 1]:
            samples[way].append(bench.build(way, size))
    seconds = {way: statistics.median(sample.seconds for sample in found) for way, found in samples.items()}
    rows = [[way, f'{max(sample.received_bytes for sample in found) / MEGABYTE:.2f}',
             f'{max(sample.stored_bytes for sample in found) / MEGABYTE:.2f}', f'{seconds[way]:.1f}',
             f'{seconds[way] / seconds[WERF]:.2f}'] for way, found in samples.items()]
    heads = ['Client', 'Most MB received', 'Most MB stored', 'Median s', f'Ratio to {WERF}']
    return str(rounds.markdown_table(heads, rows, text_columns=1))


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument('--rounds', type=int, default=bounds.Sized(1, 3), metavar='N', help='default: %(default)s')
    parser.add_argument('--weft', default=f'{HERE}/../../.build/release/weft', metavar='PATH')
    parser.add_argument('--megabytes', type=int, default=bounds.Sized(20, 200), metavar='N',
                        help='size of the layer (default: %(default)s)')
    options = bounds.parse(parser)
    if os.geteuid() != 0:
        sys.exit('empty_clients: only root may create network namespaces: sudo benchmarks/peers/empty_clients.py')
    bounds.enter(options)
    world = World(rounds.weft_program(options.weft), 0)
    try:
        print(measure(Bench(world), options.rounds, options.megabytes * MEGABYTE))
    finally:
        world.close()


if __name__ == '__main__':
    main()
