#!/usr/bin/env python3
"""Measures the overhead of a RUN on a rootless node, and on a node that root runs.

    sudo benchmarks/peers/rootless_node.py [--rounds N] [--weft PATH] [--steps N]

Two meshes of one node each run side by side, with the same config. A client that runs no step itself builds a Dockerfile with
one RUN, and one with --steps more. Each RUN writes a small file, and has never run before. The overhead is the difference
between the two commands' times, divided by --steps. It is measured with `--network none`, and with the default network (`nat`).
The nodes take turns at going first, after a round that is not counted. The ratio is that of the medians. Nothing is pushed.
Needs root, iproute2, nftables, an OCI runtime, slirp4netns, newuidmap, docker-registry and a static busybox. Run it on a quiet
machine.
"""
# mypy: allow-untyped-calls, disable-error-code="import-not-found"
import argparse
import itertools
import os
import pathlib
import statistics
import sys

HERE = pathlib.Path(__file__).resolve().parent
sys.dont_write_bytecode = True
sys.path.append(f'{HERE}/../../Tests/EndToEnd')
import bounds  # noqa: E402
import rounds  # noqa: E402
from images import push_shell  # noqa: E402
from support.loopback_nodes import LoopbackNodes  # noqa: E402
from world import World, busybox  # noqa: E402

KINDS = ('root', 'rootless')
NETWORKS = ('none', 'default')


class Bench:
    def __init__(self, world: World) -> None:
        self.world, self.serials = world, itertools.count()
        self.base = push_shell(world.registry(), busybox())
        os.chmod(world.folder, 0o755)
        self.meshes = {kind: LoopbackNodes(world.path(kind), world.program, world.environment(), 1, kind == 'rootless',
                                           network=f'127.0.{number}') for number, kind in enumerate(KINDS, 1)}
        for mesh in self.meshes.values():
            world.services.append(mesh)
            mesh.start()

    def seconds(self, kind: str, network: str, steps: int) -> float:
        mesh, serial = self.meshes[kind], next(self.serials)
        context = pathlib.Path(self.world.path(f'context-{serial}'))
        context.mkdir()
        runs = ''.join(f'RUN echo {serial} > /{step}\n' for step in range(steps))
        (context / 'Dockerfile').write_text(f'FROM {self.base}\n{runs}')
        words = self.world.command('docker', 'build', f'--mesh={mesh.client_config}', '--require-mesh', f'--network={network}',
                                   str(context), store=self.world.path(f'{kind}-client'))
        before = mesh.steps_started()
        os.sync()
        run = rounds.run(rounds.Command(words, environment=self.world.environment()), f'the build on the {kind} node')
        if (started := mesh.steps_started() - before) != steps:
            sys.exit(f'rootless_node: the {kind} node started {started} steps, not {steps}')
        return float(run.wall)

    def overhead(self, kind: str, network: str, steps: int) -> float:
        return (self.seconds(kind, network, steps + 1) - self.seconds(kind, network, 1)) / steps


def measure(bench: Bench, count: int, steps: int) -> str:
    rows = []
    for network in NETWORKS:
        times: dict[str, list[float]] = {kind: [] for kind in KINDS}
        for number in range(-1, count):
            for kind in rounds.rotated(KINDS, number):
                milliseconds = 1000 * bench.overhead(kind, network, steps)
                if number >= 0:
                    times[kind].append(milliseconds)
        cells = [f'{statistics.median(found):.1f} ({min(found):.1f} to {max(found):.1f})' for found in times.values()]
        rows.append([network, *cells, f'{statistics.median(times["rootless"]) / statistics.median(times["root"]):.2f}'])
    return str(rounds.markdown_table(['Network', 'Root node, ms per RUN', 'Rootless node, ms per RUN', 'Ratio'], rows))


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument('--rounds', type=rounds.positive, default=bounds.Sized(3, 9), metavar='N', help='default: %(default)s')
    parser.add_argument('--weft', default=f'{HERE}/../../.build/release/weft', metavar='PATH')
    parser.add_argument('--steps', type=rounds.positive, default=bounds.Sized(10, 30), metavar='N', help='default: %(default)s')
    options = bounds.parse(parser)
    if os.geteuid() != 0:
        sys.exit('rootless_node: only root may run the other node: sudo benchmarks/peers/rootless_node.py')
    rounds.need_programs({'ip': 'iproute2', 'nft': 'nftables', 'slirp4netns': 'slirp4netns', 'newuidmap': 'uidmap',
                          'docker-registry': 'docker-registry'})
    bounds.enter(options)
    world = World(rounds.weft_program(options.weft), 0)
    try:
        print(measure(Bench(world), options.rounds, options.steps))
    finally:
        world.close()


if __name__ == '__main__':
    main()
