#!/usr/bin/env python3
"""Measures a mesh as a shared service: many jobs, many targets, many nodes, and a distant client.

    sudo benchmarks/peers/shared_mesh.py CASE [--weft PATH] [--keep DIR] [--json FILE] [the sizes in CASE --help]
    sudo benchmarks/peers/shared_mesh.py jobs --jobs 40 --images 1 --slots 14 --over 10
    sudo benchmarks/peers/shared_mesh.py idle --nodes 100 --build 20 --large

Every mesh is new, on loopback: voters without slots, and workers of two. Nodes pull from a registry and upload to it. Steps
sleep, and each client has an empty store. The default sizes are those of the goals: --large only lifts the limits.
Starts are counted in the nodes' logs. In a build, the nodes' CPU time includes their steps. It never includes etcd.
The exit code is 1 if a build fails or does not finish, and does not depend on the goals.
Needs root, git, iproute2, nftables, etcd, an OCI runtime, docker-registry and a static busybox. `bake` and `targets` need
Docker's CLI and buildx, and `trips` needs /dev/net/tun. Run it on a quiet machine.
"""
# mypy: allow-untyped-calls, disable-error-code="import-not-found"
import argparse
import inspect
import os
import pathlib
import shutil
import sys
import tempfile
from collections.abc import Callable
from typing import Any

HERE = pathlib.Path(__file__).resolve().parent
sys.dont_write_bytecode = True
sys.path.append(f'{HERE}/../../Tests/EndToEnd')
import bounds  # noqa: E402
import rounds  # noqa: E402
import shared_cases as cases  # noqa: E402
from shared_pool import FINISHED, WORKER_SLOTS, Figures  # noqa: E402
from shared_projects import BASES, RUNTIMES  # noqa: E402


def numbers(text: str) -> list[int]:
    return [int(word) for word in text.split(',')]


FLAGS: dict[str, tuple[Callable[[str], Any], str]] = {
    'jobs': (rounds.positive, 'concurrent builds'),
    'images': (rounds.positive, 'images of a build'),
    'slots': (rounds.positive, 'slots of all workers together'),
    'over': (float, 'seconds between the start of the first job and that of the last'),
    'shared': (float, 'seconds of the shared step'),
    'sleep': (float, "mean seconds of an image's own RUN"),
    'targets': (rounds.positive, 'targets of all bakes together'),
    'per-bake': (rounds.positive, 'targets of one bake'),
    'nodes': (numbers, 'sizes of the meshes, with their voters'),
    'settle': (float, 'seconds before the window'),
    'window': (rounds.positive, 'seconds over which rates are measured'),
    'build': (int, 'images to build afterwards'),
    'delays': (numbers, 'round-trip times in milliseconds'),
    'rounds': (rounds.positive, 'builds for each delay'),
    'voters': (rounds.positive, 'nodes without slots that keep the ledger'),
    'timeout': (rounds.positive, 'seconds after which a build counts as unfinished'),
}
DEFAULTS: dict[Callable[[argparse.Namespace], cases.Columns], dict[str, object]] = {
    cases.jobs: {'jobs': 12, 'images': 2, 'slots': 10, 'over': 0, 'shared': 4, 'sleep': 10},
    cases.bake: {'images': 100, 'slots': 14, 'sleep': 4.5},
    cases.targets: {'targets': 1024, 'per-bake': 32, 'slots': 4, 'settle': 5, 'window': 10},
    cases.durations: {'images': 200, 'slots': 44, 'sleep': 14.8},
    cases.slots: {'slots': 16, 'sleep': 6},
    cases.idle: {'nodes': '5,30', 'settle': 35, 'window': 20, 'build': 0},
    cases.trips: {'slots': 4, 'delays': '0,100,200', 'rounds': 3},
}
COMMON_DEFAULTS = {'voters': 3, 'timeout': 240}
BUILDX_CASES = (cases.bake, cases.targets)


def make_parser() -> argparse.ArgumentParser:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    commands = parser.add_subparsers(required=True, metavar='CASE')
    for case, defaults in DEFAULTS.items():
        command = commands.add_parser(case.__name__, help=case.__doc__, description=case.__doc__)
        command.set_defaults(case=case, rounds=1)
        for name, default in (defaults | COMMON_DEFAULTS).items():
            kind, text = FLAGS[name]
            command.add_argument(f'--{name}', type=kind, default=default, metavar='N', help=f'{text} (default: %(default)s)')
        command.add_argument('--weft', default=f'{HERE}/../../.build/release/weft', metavar='PATH')
        if case in BUILDX_CASES:
            command.add_argument('--buildx', default=os.environ.get('WEFT_BUILDX') or 'docker-buildx', metavar='PATH',
                                 help='default: $WEFT_BUILDX, or docker-buildx')
        command.add_argument('--keep', type=pathlib.Path, metavar='DIR', help='gets the logs of nodes, clients and the server')
        command.add_argument('--log-level', choices=('info', 'debug'), default='info', help='of the nodes')
        command.add_argument('--json', metavar='FILE', help='everything that was measured, for other programs')
        command.add_argument('--markdown', metavar='FILE', help='the table that is printed')
        bounds.add_option(command)
    return parser


def parse_options() -> argparse.Namespace:
    parser = make_parser()
    options = parser.parse_args()
    if options.case not in (cases.slots, cases.idle) and options.slots % WORKER_SLOTS:
        parser.error(f'--slots is a multiple of {WORKER_SLOTS}')
    if options.case in (cases.bake, cases.durations) and options.images <= BASES + RUNTIMES:
        parser.error(f'--images is more than {BASES + RUNTIMES}, the bases and runtimes')
    if options.case is cases.idle and min(options.nodes) <= options.voters:
        parser.error('each of --nodes is more than --voters')
    if options.case is cases.trips and len(set(options.delays)) < 2:
        parser.error('--delays needs two different values')
    if options.case in BUILDX_CASES and not shutil.which(options.buildx):
        parser.error(f'{options.buildx} is not a program: pass --buildx')
    options.weft = rounds.weft_program(options.weft)
    return options


def table(columns: dict[str, Figures]) -> str:
    def cell(value: object) -> str:
        return '' if value is None else f'{value:.2f}' if isinstance(value, float) else str(value)

    names = dict.fromkeys(name for figures in columns.values() for name in figures)
    rows = [[name, *(cell(figures.get(name)) for figures in columns.values())] for name in names]
    return str(rounds.markdown_table(['', *columns], rows))


def main() -> None:
    options = parse_options()
    if os.geteuid() != 0:
        sys.exit('shared_mesh: only root may run nodes: sudo benchmarks/peers/shared_mesh.py')
    rounds.need_programs({'git': 'git', 'ip': 'iproute2', 'nft': 'nftables', 'etcd': 'etcd-server',
                          'docker-registry': 'docker-registry'})
    bounds.enter(options)
    load, versions = os.getloadavg(), {'weft': rounds.first_line([options.weft, '--version'])}
    if options.case in BUILDX_CASES:
        os.environ['WEFT_BUILDX'] = options.buildx
        versions['buildx'] = rounds.first_line([options.buildx, 'version'])
    columns: dict[str, Figures] = {}
    try:
        columns.update(options.case(options))
    finally:
        # A mesh that fails does not take the earlier columns with it.
        if columns:
            report = {'versions': versions, 'rounds': options.rounds, 'columns': columns,
                      'machine': rounds.machine(tempfile.gettempdir(), load)}
            text = rounds.section(options.case.__name__, table(columns), inspect.getdoc(options.case))
            rounds.write(options, report, rounds.heading(report) + text)
    sys.exit(int(any(figures.get('Outcome', FINISHED) != FINISHED for figures in columns.values())))


if __name__ == '__main__':
    main()
