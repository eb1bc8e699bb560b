#!/usr/bin/env python3
"""Times builds of images that depend on each other: how busy a mesh's slots stay, and how the cost grows with a chain's length.

    sudo benchmarks/peers/chains.py slots [--baseline PATH] [--slots N]... [--latency MS]... [--chains N] [--depth N]
    sudo benchmarks/peers/chains.py length [--baseline PATH] [--repo local|registry|mesh]... [--images N] [--factor 10]

  slots   Chains of images on three nodes with a ledger of one voter. Each image is FROM the one before, and has one RUN that
          sleeps for a second and writes a file. "Busy" is the time that the nodes report for their steps, as a share of all
          slots during the whole command. "Sleeping" counts only the second, so the start of a container is idle time.
          "Start" is the time until the first step is assigned, and "End" the time after the last one.
  length  One chain, and one that is --factor times as long: a first build, and then one with nothing to do. Each image is
          FROM scratch and copies a file out of the one before, so all have the same size. It is built on one host without a
          registry (`local`) or with one (`registry`), or on the three nodes with a registry (`mesh`).

Every build has a new store, registry and mesh, which has run for 4 s.
In `slots`, requests pass through slowlink.py, which adds --latency.
Slots are idle before the first step and during the last publications. With many slots, this host's cores are the limit.
Needs root, git, iproute2, an OCI runtime, etcd, docker-registry and a static busybox. Run it on a quiet machine.
"""
# mypy: allow-untyped-calls, disable-error-code="import-not-found"
import argparse
import contextlib
import json
import os
import pathlib
import re
import shutil
import statistics
import sys
import time
from collections.abc import Iterator
from typing import Any

HERE = pathlib.Path(__file__).resolve().parent
sys.dont_write_bytecode = True
sys.path.append(f'{HERE}/../../Tests/EndToEnd')
import bounds  # noqa: E402
import meshnodes  # noqa: E402
import rounds  # noqa: E402
from images import files, push_shell, sha256  # noqa: E402
from slowlink import SlowLink  # noqa: E402
from world import World, busybox, image, werf  # noqa: E402

NODES = 'abc'
STEP_SECONDS = 1
# Nodes that have just started grant no claim for 3 s (ClaimLimits.settleTime).
SETTLE_SECONDS = 4
REPOSITORY = 'shop'
Sample = dict[str, float]


@contextlib.contextmanager
def new_world(program: str) -> Iterator[World]:
    world = World(program, 0)
    try:
        yield world
    finally:
        world.close()


def above(name: str) -> list[dict[str, object]]:
    return [{'image': name, 'imports': [{'type': 'ImageName', 'targetBuildArg': 'BELOW'}]}]


def build(world: World, words: list[str], count: int, rebuilt: bool) -> tuple[rounds.Sample, dict[str, Any]]:
    """The run, and the images of its report."""
    report = world.path('report.json')
    os.sync()
    words = [*words, '--save-build-report', f'--build-report-path={report}']
    run = rounds.run(rounds.Command(words, environment=world.environment()), 'weft build')
    records = json.loads(pathlib.Path(report).read_text())['Images']
    if len(records) != count or any(record['Rebuilt'] != rebuilt for record in records.values()):
        sys.exit(f'chains: not all of {count} images were {"built" if rebuilt else "reused"}')
    return run, records


def busy_cores_seconds() -> float:
    user, nice, system, _, _, *interrupts = map(int, pathlib.Path('/proc/stat').read_text().partition('\n')[0].split()[1:])
    return (user + nice + system + sum(interrupts[:2])) / os.sysconf('SC_CLK_TCK')


def start_mesh(world: World, registry: str, slots: int) -> meshnodes.Mesh:
    folder = world.path('mesh')

    def settings(name: str) -> dict[str, object]:
        keys = f'{folder}/tls/nodes/{name}'
        voter = {'certificate': f'{keys}/ledger.pem', 'key': f'{keys}/ledger.key', 'authority': f'{keys}/ledger-authority.pem'}
        return {'ledger': {'voters': [NODES[0]], **(voter if name == NODES[0] else {})},
                'administrators': [f'client:{meshnodes.CLIENT}'], 'uploads': [{'registry': registry, 'plainHTTP': True}]}

    mesh = meshnodes.Mesh(world.program, folder, NODES, slots, settings=settings, ca_flags=['--voters=1'])
    world.services.append(mesh)
    mesh.weft('mesh', 'ledger', 'init', f'--mesh={mesh.client()}')
    time.sleep(SETTLE_SECONDS)
    return mesh


def measure_slots(program: str, options: argparse.Namespace, slots: int, latency: float) -> Sample:
    with new_world(program) as world:
        registry = world.registry()
        link = SlowLink(registry.port, latency)
        world.services.append(link)
        base = push_shell(registry, busybox()).replace(registry.host, link.host)
        chains = [[f'chain{chain}-{place}' for place in range(options.depth)] for chain in range(options.chains)]
        images = [image(name, args={'NAME': name}, dependencies=above(chain[place - 1])) if place else
                  image(name, args={'NAME': name, 'BELOW': base}) for chain in chains for place, name in enumerate(chain)]
        dockerfile = f'ARG BELOW\nFROM $BELOW\nARG NAME\nRUN sleep {STEP_SECONDS} && echo $NAME >> /names\n'
        project = world.project({'Dockerfile': dockerfile, 'werf.yaml': werf(*images)})
        mesh, trace = start_mesh(world, link.host, slots), world.path('trace.json')
        words = [*mesh.command(project.folder, repo=f'{link.host}/{REPOSITORY}'), f'--trace={trace}']
        before = busy_cores_seconds()
        run, records = build(world, words, len(images), True)
        cores = (busy_cores_seconds() - before) / run.wall
        for chain in chains:
            found = files(registry, REPOSITORY, records[chain[-1]]['DockerTag'])['names'][-1]
            if f'sha256:{found}' != sha256(''.join(f'{name}\n' for name in chain).encode()):
                sys.exit(f'chains: {chain[-1]} lacks the lines of its chain')
        steps = [event for event in json.loads(pathlib.Path(trace).read_text())['traceEvents'] if event.get('cat') == 'run']
        if options.trace:
            shutil.copyfile(trace, options.trace)
        offered = len(NODES) * slots * run.wall
        in_steps = sum(map(float, re.findall(r' built \d+ stages? in ([\d.]+) seconds', run.output + run.errors)))
        return {'seconds': run.wall, 'sleeping': len(images) * STEP_SECONDS / offered, 'busy': in_steps / offered,
                'cores': cores, 'start': min(step['ts'] for step in steps) / 1e6,
                'end': run.wall - max(step['ts'] + step['dur'] for step in steps) / 1e6}


def measure_length(program: str, count: int, repo: str) -> dict[str, Sample]:
    with new_world(program) as world:
        images = [image(f'link{number}', args={'NUMBER': str(number)}, dependencies=above(f'link{number - 1}'))
                  for number in range(1, count)]
        project = world.project({
            'werf.yaml': werf(image('link0', dockerfile='Dockerfile.first'), *images), 'word': 'word\n',
            'Dockerfile.first': 'FROM scratch\nCOPY word /word0\n',
            'Dockerfile': 'ARG BELOW\nFROM $BELOW AS below\nFROM scratch\nARG NUMBER\nCOPY --from=below /word* /word$NUMBER\n'})
        place = ':local' if repo == 'local' else f'{world.registry().host}/{REPOSITORY}'
        if repo == 'mesh':
            words = start_mesh(world, place.partition('/')[0], 4).command(project.folder, repo=place)
        else:
            words = world.command('build', f'--dir={project.folder}', f'--repo={place}')
        first = build(world, words, count, True)[0]
        again = min((build(world, words, count, False)[0] for _ in range(3)), key=lambda run: run.wall)
        return {name: {'seconds': run.wall, 'cpu': run.cpu} for name, run in (('first', first), ('nothing to do', again))}


def median(samples: list[Sample], key: str) -> float:
    return statistics.median(sample[key] for sample in samples)


def slots_table(programs: dict[str, str], options: argparse.Namespace) -> str:
    samples: dict[tuple[int, float, str], list[Sample]] = {}
    for number in range(rounds.round_count(options)):
        for slots in options.slots or [4, 10]:
            for latency in options.latency or [0, 30]:
                for engine in rounds.rotated(programs, number):
                    sample = measure_slots(programs[engine], options, slots, latency)
                    samples.setdefault((slots, latency, engine), []).append(sample)
    rows = []
    for (slots, latency, engine), found in samples.items():
        baseline = samples.get((slots, latency, 'baseline'))
        rows.append([f'{len(NODES)} x {slots}', f'{latency:g} ms', engine, f'{median(found, "seconds"):.1f}',
                     f'{median(baseline, "seconds") / median(found, "seconds"):.2f}' if baseline else '',
                     *(f'{median(found, key):.0%}' for key in ('busy', 'sleeping')),
                     *(f'{median(found, key):.2f}' for key in ('start', 'end', 'cores'))])
    heads = ['Slots', 'Latency', 'Engine', 'Median s', 'Times as fast', 'Busy', 'Sleeping', 'Start s', 'End s', 'Cores busy']
    return str(rounds.markdown_table(heads, rows, text_columns=3))


def length_table(programs: dict[str, str], options: argparse.Namespace) -> str:
    counts = (options.images, options.images * options.factor)
    samples: dict[tuple[str, str, str], dict[int, list[Sample]]] = {}
    for number in range(rounds.round_count(options)):
        for repo in options.repo or ['local']:
            for engine in rounds.rotated(programs, number):
                for count in counts:
                    for case, sample in measure_length(programs[engine], count, repo).items():
                        samples.setdefault((repo, case, engine), {}).setdefault(count, []).append(sample)
    rows = []
    for names, found in sorted(samples.items()):
        row = list(names)
        for key in ('seconds', 'cpu'):
            short, long = (median(found[count], key) for count in counts)
            row += [f'{short:.3f}', f'{long:.3f}', f'{long / short:.1f}']
        rows.append(row)
    heads = [head for unit in ('s', 'CPU s') for head in (*(f'{count} images, {unit}' for count in counts), 'Ratio')]
    return str(rounds.markdown_table(['Repo', 'Build', 'Engine', *heads], rows, text_columns=3))


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument('case', choices=['slots', 'length'])
    rounds.add_options(parser, count=1)
    parser.add_argument('--weft', default=f'{HERE}/../../.build/release/weft', metavar='PATH')
    parser.add_argument('--baseline', metavar='PATH', help='a build of an earlier commit')
    parser.add_argument('--slots', type=rounds.positive, action='append', help='of a node; repeatable (default: 4 and 10)')
    parser.add_argument('--latency', type=float, action='append', metavar='MS', help='repeatable (default: 0 and 30)')
    parser.add_argument('--chains', type=rounds.positive, default=bounds.Sized(6, 30), help='default: %(default)s')
    parser.add_argument('--depth', type=rounds.positive, default=bounds.Sized(3, 10),
                        help='images in each chain (default: %(default)s)')
    parser.add_argument('--trace', metavar='FILE', help='keeps the trace of the last build of `slots`')
    parser.add_argument('--repo', choices=['local', 'registry', 'mesh'], action='append', help='repeatable (default: local)')
    parser.add_argument('--images', type=rounds.positive, default=bounds.Sized(20, 200),
                        help='of the short chain (default: %(default)s)')
    parser.add_argument('--factor', type=rounds.positive, default=10, help='default: %(default)s')
    options = bounds.parse(parser)
    if os.geteuid() != 0:
        sys.exit('chains: only root may create network namespaces: sudo benchmarks/peers/chains.py')
    rounds.need_programs({'git': 'git', 'ip': 'iproute2', 'docker-registry': 'docker-registry', 'etcd': 'etcd-server'})
    bounds.enter(options)
    paths = {'weft': options.weft, 'baseline': options.baseline}
    programs = {name: rounds.weft_program(path) for name, path in paths.items() if path}
    load = os.getloadavg()
    table = (slots_table if options.case == 'slots' else length_table)(programs, options)
    report = {'machine': rounds.machine(os.environ.get('TMPDIR', '/tmp'), load), 'rounds': rounds.round_count(options),
              'table': table, 'versions': {name: rounds.first_line([path, '--version']) for name, path in programs.items()}}
    rounds.write(options, report, rounds.heading(report) + table)


if __name__ == '__main__':
    main()
