#!/usr/bin/env python3
"""Times mesh builds of a client that reaches all nodes, and of one that reaches only a load balancer.

    sudo benchmarks/peers/relay.py [--rounds N] [--weft PATH] [--megabytes N]

  steps  eight images of five small steps each
  layer  two images with a layer of random bytes each, which streams through the client to the registry
  noop   nothing has changed

A node without slots is behind the load balancer; two workers run the steps, and one of them is the voter. For the relayed
client a firewall drops packets to the nodes' own addresses, which is its slowest case. The direct client lists all nodes. Each
build publishes. The clock runs around the whole command, and the two clients take turns at going first.
Needs root, git, iproute2, nftables, etcd, an OCI runtime, docker-registry and a static busybox. Run it on a quiet machine.
"""
# mypy: allow-untyped-calls, disable-error-code="import-not-found"
import argparse
import os
import pathlib
import statistics
import sys
import time

HERE = pathlib.Path(__file__).resolve().parent
sys.dont_write_bytecode = True
# First: both directories have a layer_compression.
sys.path.insert(0, f'{HERE}/../../Tests/EndToEnd')
import bounds  # noqa: E402
import rounds  # noqa: E402
from mesh_nodes import numbers  # noqa: E402
from services import wait_until  # noqa: E402
from support.capacity_world import project  # noqa: E402
from support.load_balancer import BALANCER, balance, fronted  # noqa: E402
from world import World  # noqa: E402

BUILD_SECONDS_MAX = 600


class Bench:
    def __init__(self, world: World) -> None:
        self.world, self.builds = world, 0
        self.mesh = fronted(world, 'a', 'bc', voters='b')
        for node in self.mesh.nodes.values():
            node.settings['log'] = {'level': 'info'}
        self.mesh.start()
        wait_until(lambda: self.mesh.weft('mesh', 'ledger', 'init').code == 0, 'the ledger is open')
        self.repo = f'--repo={self.mesh.registry().host}/bench'

    def relayed_bytes(self) -> float:
        return float(numbers(self.mesh, 'a')['weft_relay_bytes_total'])

    def seconds(self, steps: str, images: int, is_relayed: bool) -> float:
        """Without steps, the last project is built again."""
        if steps:
            self.builds += 1
            self.project = project(self.world, 'app', steps, images, salt=f'-{self.builds}')
        before = self.relayed_bytes()
        balance(self.mesh, 'a', others='drop' if is_relayed else 'accept')
        flags = self.mesh.flags(join=[BALANCER]) if is_relayed else self.mesh.flags()
        os.sync()
        start = time.monotonic()
        self.mesh.build(self.project, self.repo, '--insecure-registry', '--require-mesh', mesh=flags, timeout=BUILD_SECONDS_MAX)
        seconds = time.monotonic() - start
        if (self.relayed_bytes() > before) != is_relayed:
            sys.exit('relay: a build took the other route')
        return seconds


def measure(bench: Bench, count: int, megabytes: int) -> str:
    cases = {'steps': ('\n'.join(f'RUN echo $N > /{number}' for number in range(5)), 8),
             'layer': (f'RUN dd if=/dev/urandom of=/big bs=1000000 count={megabytes}', 2), 'noop': ('', 0)}
    rows = []
    for name, (steps, images) in cases.items():
        bench.seconds(steps, images, False)
        times: dict[bool, list[float]] = {False: [], True: []}
        for number in range(count):
            for is_relayed in rounds.rotated([False, True], number):
                times[is_relayed].append(bench.seconds(steps, images, is_relayed))
        cells = [f'{statistics.median(found):.2f} ({min(found):.2f} to {max(found):.2f})' for found in times.values()]
        rows.append([name, *cells, f'{statistics.median(times[True]) / statistics.median(times[False]):.2f}'])
    return str(rounds.markdown_table(['Build', 'Direct, s', 'Relayed, s', 'Ratio'], rows))


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument('--rounds', type=int, default=bounds.Sized(2, 8), metavar='N', help='default: %(default)s')
    parser.add_argument('--weft', default=f'{HERE}/../../.build/release/weft', metavar='PATH')
    parser.add_argument('--megabytes', type=int, default=bounds.Sized(20, 100), metavar='N',
                        help='size of each layer (default: %(default)s)')
    options = bounds.parse(parser)
    if os.geteuid() != 0:
        sys.exit('relay: only root may create network namespaces: sudo benchmarks/peers/relay.py')
    bounds.enter(options)
    world = World(rounds.weft_program(options.weft), 0)
    try:
        print(measure(Bench(world), options.rounds, options.megabytes))
    finally:
        world.close()


if __name__ == '__main__':
    main()
